using Sched.JepsenStyle;

namespace Sched.ClusterBench;

/// <summary>Measures the time from killing the leader to the first acknowledged submit.</summary>
internal static class Failover
{
    // The pause between two kills, which gives the killed node time to rejoin the cluster.
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(3);

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var timesUs = new long[harness.Options.Number("--times", 10, 1, 1_000)];
        var cluster = await harness.StartThreeAsync(cancellation);
        for (var i = 0; i < timesUs.Length; i++)
        {
            await Task.Delay(Rest, cancellation);
            var leader = await cluster.FindLeaderAsync(cancellation);
            timesUs[i] = (long)(await cluster.ReplaceAsync(leader, cancellation)).TotalMicroseconds;
            cluster.Restart(leader);
        }

        Array.Sort(timesUs);
        harness.Print("failover", new
        {
            times = timesUs.Length,
            p50_ms = Percentile.Ms(timesUs, 50),
            p90_ms = Percentile.Ms(timesUs, 90),
            max_ms = Percentile.Ms(timesUs, 100),
        });
        return true;
    }
}
