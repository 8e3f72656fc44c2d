using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>The final check of every round: the fixture's own check, and that the load has lost no job.</summary>
internal static class ConvergenceCheck
{
    private const int MinSubmits = 200;
    private const int MinSuccesses = 50;
    private const int LostShown = 3;

    /// <summary>Stops the traffic, checks the cluster and reads every job.</summary>
    public static async Task<Round> CheckAsync(
        string kind, int seed, string what, ProductionCluster cluster, BackgroundLoad traffic,
        CancellationToken cancellation)
    {
        await cluster.FindLeaderAsync(cancellation);
        await traffic.StopAsync();
        using var client = cluster.NewClient();
        var reading = traffic.FindWrongAsync(client, cancellation);
        var findings = await cluster.CheckAsync(cancellation);
        var lost = await reading;
        var end = findings.Length > 0 || lost.Count > 0 ? RoundResult.Failed
            : traffic.Submitted < MinSubmits || traffic.Succeeded < MinSuccesses ? RoundResult.Inconclusive
            : RoundResult.Held;
        return new Round(kind, seed, end, string.Join("; ", [what, .. lost.Take(LostShown), .. findings]))
        {
            Acknowledged = traffic.Submitted + traffic.Succeeded,
            Lost = lost.Count,
        };
    }
}
