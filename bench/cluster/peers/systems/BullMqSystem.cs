using Sched.Tests.Nodes;

namespace Sched.ClusterBench.Peers.Systems;

/// <summary>BullMQ on Redis. Its settings are in bench/bullmq/driver.mjs.</summary>
internal sealed class BullMqSystem(string directory) : DriverSystem
{
    private readonly RedisSystem _redis = new(directory);

    public static SystemProfile Profile => new(
        "bullmq",
        "BullMQ",
        "one Redis node with `appendfsync always`. One Node.js worker with a concurrency of 200.",
        static directory => new BullMqSystem(directory))
    {
        SpikeJobs = 20_000,
        MaxPendingSubmits = 1_000,
        Requires = ["redis-server", "node", Path.Combine(Project, "node_modules", "bullmq", "package.json")],
        InstallCommand = "apt-get install redis-server nodejs npm && npm ci --prefix bench/bullmq",
        NotApplicable = { ["rpc"] = NoCoalescing, ["failover"] = NoFailover },
    };

    private static string Project => Path.Combine(Checkout.Root, "bench", "bullmq");

    protected override async Task<string[]> StartServersAsync(CancellationToken cancellation)
    {
        await _redis.StartAsync(cancellation);
        return ["node", Path.Combine(Project, "driver.mjs"), _redis.Port];
    }

    protected override Task StopServersAsync() => _redis.DisposeAsync().AsTask();
}
