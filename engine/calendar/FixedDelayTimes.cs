namespace Sched.Calendar;

/// <summary>
/// Fires a fixed time after the previous run has finished. Run times are not known here, so a list of occurrences has
/// the earliest possible times.
/// </summary>
internal sealed class FixedDelayTimes(long delayMs, Zone zone) : OccurrenceTimes
{
    public long DelayMs => delayMs;

    /// <param name="occurrenceMs">When the previous run finished.</param>
    public override long NextAfter(long occurrenceMs) =>
        occurrenceMs < (Limits.EndUnixSeconds * 1_000) - delayMs
            ? Math.Max(0, occurrenceMs + delayMs)
            : NoNextOccurrence;

    public override long PreviousBefore(long occurrenceMs) => NoPreviousOccurrence;

    public override IEnumerable<Explanation> Explain(long fromMs, long toMs) =>
        new IntervalTimes(delayMs, fromMs, zone).Explain(fromMs, toMs);
}
