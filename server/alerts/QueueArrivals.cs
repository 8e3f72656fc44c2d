namespace Sched.Server.Alerts;

/// <summary>
/// How many jobs a queue has received in the last ten minutes, and in its busiest ten minutes of the last week. Only
/// the leader keeps this, in memory.
/// </summary>
/// <param name="sinceMs">When the observation began.</param>
internal sealed class QueueArrivals(long sinceMs)
{
    public const long WindowMs = 600_000;
    public const long DayMs = 24 * HourMs;

    private const long HourMs = 3_600_000;
    private const long SampleIntervalMs = 60_000;

    private readonly Queue<(long AtMs, long Total)> _samples = [];

    // At most one for each hour. A peak counts once it cannot be the start of the current burst.
    private readonly List<(long FromMs, long UntilMs, long Jobs)> _peaks = [];

    public long SinceMs => sinceMs;

    /// <summary>Records how many jobs the queue has ever received. Returns those of the last ten minutes.</summary>
    public long Record(long nowMs, long total)
    {
        if (_samples.Count == 0 || nowMs - _samples.Last().AtMs >= SampleIntervalMs)
        {
            _samples.Enqueue((nowMs, total));
        }

        while (nowMs - _samples.Peek().AtMs > WindowMs)
        {
            _samples.Dequeue();
        }

        return total - _samples.Peek().Total;
    }

    /// <summary>Records the jobs of ten minutes for <see cref="GetPeak"/>.</summary>
    public void RecordPeak(long nowMs, long jobs)
    {
        var fromMs = nowMs - (nowMs % HourMs) + HourMs + WindowMs;
        if (_peaks is [.., var last] && last.FromMs == fromMs)
        {
            _peaks[^1] = last with { Jobs = Math.Max(last.Jobs, jobs) };
            return;
        }

        _peaks.RemoveAll(peak => peak.UntilMs < nowMs);
        _peaks.Add((fromMs, fromMs + (7 * DayMs), jobs));
    }

    /// <summary>
    /// Records jobs that arrived before the observation. They may have arrived at once, so they count as a peak until a
    /// whole day has been observed.
    /// </summary>
    public void RecordBacklog(long jobs) => _peaks.Add((sinceMs, sinceMs + DayMs + HourMs, jobs));

    public long GetPeak(long nowMs) => _peaks.Where(peak => peak.FromMs <= nowMs && nowMs <= peak.UntilMs)
        .Max(static peak => (long?)peak.Jobs) ?? 0;
}
