using System.Globalization;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench.Peers.Systems;

/// <summary>A Redis list, benchmarked with redis-benchmark. Also the backend for BullMQ.</summary>
internal sealed class RedisSystem(string directory) : ISystemUnderTest
{
    private static readonly string Payload = new('x', Submission.PayloadBytes);
    private static readonly Submission Consumers = new(Callers: 4, BatchSize: 1_000);

    private PeerProgram? _server;

    public static SystemProfile Profile => new(
        "redis",
        "Redis",
        """
        one node with `appendfsync always`. A job is an `LPUSH`, and a request of several jobs is a pipeline. The spike
        is moved to a second list (`LMOVE`) and deleted there (`LREM`), in pipelines of 1,000.
        """,
        static directory => new RedisSystem(directory))
    {
        IsReference = true,
        SpikeJobs = 200_000,
        Requires = ["redis-server", "redis-benchmark", "redis-cli"],
        InstallCommand = "apt-get install redis-server",
        NotApplicable = SystemProfile.DataStoreGaps(
            ("failover", "The server has one node here."), ("latency", SystemProfile.ExternalLoadGenerator)),
    };

    public string Port { get; } = $"{Ports.Hold()}";

    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        // BullMQ's "Going to production" guide requires noeviction and recommends the append-only file. Fsync every
        // write, like the other systems here: the default of once per second could lose acknowledged jobs.
        _server = PeerProgram.Start(
            directory,
            [
                "redis-server", "--port", Port, "--bind", "127.0.0.1", "--dir", directory, "--save", "",
                "--appendonly", "yes", "--appendfsync", "always", "--maxmemory-policy", "noeviction",
            ]);
        await _server.WaitForOutputAsync("Ready to accept connections", cancellation);
        return await PeerProgram.VersionOfAsync("redis-server", cancellation);
    }

    // redis-benchmark has no option for a time limit, so this method runs it repeatedly, for a fraction of a second
    // each time.
    public async Task<int> SubmitAsync(Submission load, CancellationToken cancellation)
    {
        var (start, jobs) = (TimeProvider.System.GetTimestamp(), 0);
        var jobsPerRun = load.BatchSize == 1 ? Math.Min(1_000 * load.Callers, 20_000) : 64_000;
        while (jobs < load.MaxJobs && TimeProvider.System.GetElapsedTime(start).TotalSeconds < load.MaxSeconds)
        {
            var commands = Math.Min(jobsPerRun, load.MaxJobs - jobs);
            await LoadAsync(load, commands, ["LPUSH", "jobs", Payload], cancellation);
            jobs += commands;
        }

        return jobs;
    }

    public async Task<long> CountUnfinishedAsync(CancellationToken cancellation)
    {
        const string Script = "return redis.call('LLEN', 'jobs') + redis.call('LLEN', 'taken')";
        var count = await PeerProgram.RunAsync(directory, ["redis-cli", "-p", Port, "EVAL", Script, "0"], cancellation);
        return long.Parse(count, CultureInfo.InvariantCulture);
    }

    public async Task ConsumeAsync(int jobs, CancellationToken cancellation)
    {
        await LoadAsync(Consumers, jobs, ["LMOVE", "jobs", "taken", "RIGHT", "LEFT"], cancellation);
        await LoadAsync(Consumers, jobs, ["LREM", "taken", "1", Payload], cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            // Use SIGTERM because, unlike SIGKILL, it also stops a child process that is rewriting the append-only
            // file.
            await _server.StopAsync(UnixSignal.Terminate);
        }
    }

    private Task<string> LoadAsync(Submission load, int commands, string[] command, CancellationToken cancellation) =>
        PeerProgram.RunAsync(
            directory,
            [
                "redis-benchmark", "-p", Port, "-q", "-c", $"{load.Callers}", "-P", $"{load.BatchSize}",
                "-n", $"{commands}", .. command,
            ],
            cancellation);
}
