using Sched.Tests.Production;

namespace Sched.JepsenStyle.Gray;

/// <summary>Kills the leader while 25 busy loops run per core.</summary>
internal sealed class CpuContentionScenario(string schedd) : IGrayScenario
{
    private const int LoopsPerCore = 25;

    private static readonly TimeSpan MaxLeaderless = TimeSpan.FromSeconds(30);

    public string Name => "crowd";

    public async Task<ScenarioResult> RunAsync(string directory, bool isShort, CancellationToken cancellation)
    {
        using var cluster = new ProductionCluster(schedd, directory);
        var leader = await cluster.StartAsync(cancellation);
        await cluster.StartWorkloadAsync();
        var loops = LoopsPerCore * Environment.ProcessorCount;
        TimeSpan leaderless;
        using (new BusyLoops(loops, directory))
        {
            leaderless = await cluster.ReplaceAsync(leader, cancellation);
        }

        leader.Start();
        var result = new ScenarioResult(
            leaderless <= MaxLeaderless,
            $"with {loops} busy loops, {leaderless.TotalSeconds:0.0} s without a leader");
        return await result.CheckAsync(cluster, cancellation);
    }
}
