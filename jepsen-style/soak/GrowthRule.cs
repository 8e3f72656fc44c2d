namespace Sched.JepsenStyle.Soak;

/// <summary>A series' averages in the two halves of the window. A half without samples has NaN.</summary>
/// <param name="Limit">The highest average that the second half may have.</param>
internal sealed record Growth(string Metric, string Series, double First, double Second, double Limit)
{
    public bool IsTolerated => Second <= Limit;

    public override string ToString() => $"{Metric} of {Series}: {First:F0}, then {Second:F0} (limit {Limit:F0})"
        + (IsTolerated ? "" : ", EXCEEDED");
}

/// <summary>
/// Compares the averages in the two halves of the run's last 30 minutes. Each half contains both kinds of kill.
/// </summary>
internal static class GrowthRule
{
    // Usage that grows from the start, as with a leak, gains 14% from minute 105 to minute 120. The tolerance is about
    // a third of that. It covers the timing of garbage collections and compactions.
    private const double MaxUsageRatio = 1.05;

    // Latency depends on the machine's other work, whereas a growing backlog multiplies it.
    private const double MaxLatencyRatio = 2;

    // The slack covers steps that are large for a small value: a few heap regions, two steps of compaction, a
    // reconnection of all clients, a burst of pool threads, and an fsync.
    private static readonly (Metric Metric, double Ratio, double Slack)[] Tolerances =
    [
        (Metric.Memory, MaxUsageRatio, 64),
        (Metric.Disk, MaxUsageRatio, 128),
        (Metric.FileDescriptors, MaxUsageRatio, 16),
        (Metric.Threads, MaxUsageRatio, 8),
        (Metric.StartLatency, MaxLatencyRatio, 50),
    ];

    public static Growth[] Check(IReadOnlyList<Sample> samples, SoakPlan plan)
    {
        var (end, half) = (plan.Duration.TotalSeconds, plan.Window.TotalSeconds / 2);
        return
        [
            .. from tolerance in Tolerances
               let measured = samples.Where(sample => sample.Metric == tolerance.Metric.Name).ToArray()
               from series in measured.Select(static sample => sample.Series).Distinct().DefaultIfEmpty("nothing")
               let first = AverageOf(measured, series, end - (2 * half), end - half)
               let second = AverageOf(measured, series, end - half, end)
               select new Growth(
                   tolerance.Metric.Name, series, first, second, (first * tolerance.Ratio) + tolerance.Slack),
        ];
    }

    // Steady growth moves the mean as far as the peak, but the peaks of a flat sawtooth differ by more than the slack.
    // Latency uses the median sample, because the random length of an election would dominate its mean.
    private static double AverageOf(Sample[] measured, string series, double afterSeconds, double untilSeconds)
    {
        var sorted = measured
            .Where(each => each.Series == series && afterSeconds < each.Seconds && each.Seconds <= untilSeconds)
            .OrderBy(static each => each.Value).ToArray();
        return sorted.Length == 0 ? double.NaN
            : sorted[0].Metric == Metric.StartLatency.Name ? sorted[sorted.Length / 2].Value
            : sorted.Average(static each => each.Value);
    }
}
