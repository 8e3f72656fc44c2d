using Sched.ClusterBench.Peers;

namespace Sched.Drivers;

/// <summary>Records handler starts. Static, because Hangfire and Quartz.NET create their handlers by type.</summary>
internal static class StartLog
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    // Guards the list.
    private static readonly Lock Gate = new();
    private static readonly List<(long DueMs, double LatencyMs)> Starts = [];

    public static void Record(DateTimeOffset due)
    {
        var latency = TimeProvider.System.GetUtcNow() - due;
        lock (Gate)
        {
            Starts.Add((due.ToUnixTimeMilliseconds(), latency.TotalMilliseconds));
        }
    }

    public static async Task WaitForAsync(int starts)
    {
        while (Count() < starts)
        {
            await Task.Delay(PollInterval);
        }
    }

    /// <summary>Summarizes and clears the log.</summary>
    public static StartStats Take(DueWindow? window)
    {
        lock (Gate)
        {
            var measured = Starts.FindAll(
                start => window is null || (start.DueMs >= window.FromMs && start.DueMs < window.ToMs));
            double[] sortedMs = [.. measured.Select(static start => start.LatencyMs).Order()];
            double[] mediansMs = window is null ? [] : MediansMs(measured, window.FromMs);
            var stats = new StartStats(Starts.Count, Percentile(sortedMs, 0.5), Percentile(sortedMs, 0.99), mediansMs);
            Starts.Clear();
            return stats;
        }
    }

    private static double[] MediansMs(List<(long DueMs, double LatencyMs)> starts, long fromMs) =>
    [
        .. starts
            .GroupBy(start => (start.DueMs - fromMs) / 1_000, static start => start.LatencyMs)
            .OrderBy(static second => second.Key)
            .Select(static second => Percentile([.. second.Order()], 0.5)),
    ];

    private static double Percentile(double[] sorted, double share) =>
        sorted.ElementAtOrDefault((int)Math.Ceiling(share * sorted.Length) - 1);

    private static int Count()
    {
        lock (Gate)
        {
            return Starts.Count;
        }
    }
}
