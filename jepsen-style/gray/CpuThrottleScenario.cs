using Sched.Tests.Production;

namespace Sched.JepsenStyle.Gray;

/// <summary>Each node gets a tenth of a core. Then the leader is killed.</summary>
internal sealed class CpuThrottleScenario(string schedd) : IGrayScenario
{
    private const int PercentOfACore = 10;

    // The limit is generous because the election takes a few seconds, and the new leader must then JIT-compile its code
    // on a tenth of a core.
    private static readonly TimeSpan MaxLeaderless = TimeSpan.FromSeconds(30);

    public string Name => "busy";

    public async Task<ScenarioResult> RunAsync(string directory, bool isShort, CancellationToken cancellation)
    {
        if (CpuLimit.Rejection() is { } rejection)
        {
            return ScenarioResult.NotTried(rejection);
        }

        using var cluster = new ProductionCluster(schedd, directory);
        var leader = await cluster.StartAsync(cancellation);
        var limits = cluster.Nodes.Select(static node => new CpuLimit(node.ProcessId, PercentOfACore)).ToArray();
        TimeSpan leaderless;
        try
        {
            leaderless = await cluster.ReplaceAsync(leader, cancellation);
        }
        finally
        {
            Array.ForEach(limits, static limit => limit.Dispose());
        }

        // The workload starts only now, because it needs more than a tenth of a core.
        leader.Start();
        await cluster.StartWorkloadAsync();
        var result = new ScenarioResult(
            leaderless <= MaxLeaderless,
            $"with a tenth of a core each, {leaderless.TotalSeconds:0.0} s without a leader");
        return await result.CheckAsync(cluster, cancellation);
    }
}
