namespace Sched.Calendar;

/// <summary>A rule that fires once, at a timestamp that was given with an explicit UTC offset.</summary>
internal sealed class SingleOccurrence(long atMs, Zone zone) : OccurrenceTimes
{
    public override long NextAfter(long occurrenceMs) => atMs > occurrenceMs ? atMs : NoNextOccurrence;

    public override long PreviousBefore(long occurrenceMs) => atMs < occurrenceMs ? atMs : NoPreviousOccurrence;

    public override IEnumerable<Explanation> Explain(long fromMs, long toMs) => atMs >= fromMs && atMs < toMs
        ? [Explanation.ForOccurrence(atMs, zone.OffsetAt(atMs / 1_000), Reason.Match, fires: true)]
        : [];
}
