using Sched.JepsenStyle;

namespace Sched.ClusterBench;

/// <summary>Measures the time from restarting three nearly empty nodes to the first acknowledged submit.</summary>
internal static class StartupBenchmark
{
    // A quorum can respond before the third node has started. The pause before each kill lets that node join.
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(3);

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var timesUs = new long[harness.Options.Number("--times", 10, 1, 1_000)];
        var cluster = await harness.StartThreeAsync(cancellation);
        for (var i = 0; i < timesUs.Length; i++)
        {
            await Task.Delay(Rest, cancellation);
            foreach (var node in cluster.Nodes)
            {
                await node.KillAsync();
            }

            timesUs[i] = (long)(await cluster.RestartAllAsync(cancellation)).TotalMicroseconds;
        }

        Array.Sort(timesUs);
        harness.Print("startup", new
        {
            times = timesUs.Length,
            p50_ms = Percentile.Ms(timesUs, 50),
            max_ms = Percentile.Ms(timesUs, 100),
        });
        return true;
    }
}
