namespace Sched.Calendar;

/// <summary>Fires at a fixed interval in milliseconds, before and after an anchor. Time zones do not matter.</summary>
internal sealed class IntervalTimes(long intervalMs, long anchorMs, Zone zone) : OccurrenceTimes
{
    private const long SupportedRangeEndMs = Limits.EndUnixSeconds * 1_000;

    // The first occurrence at or after 1970-01-01.
    private readonly long _phaseMs = ((anchorMs % intervalMs) + intervalMs) % intervalMs;

    public override long NextAfter(long occurrenceMs)
    {
        if (occurrenceMs < _phaseMs)
        {
            return _phaseMs < SupportedRangeEndMs ? _phaseMs : NoNextOccurrence;
        }

        if (occurrenceMs >= SupportedRangeEndMs)
        {
            return NoNextOccurrence;
        }

        var next = occurrenceMs - ((occurrenceMs - _phaseMs) % intervalMs) + intervalMs;
        return next < SupportedRangeEndMs ? next : NoNextOccurrence;
    }

    public override long PreviousBefore(long occurrenceMs)
    {
        var last = Math.Min(occurrenceMs, SupportedRangeEndMs) - 1;
        return last < _phaseMs ? NoPreviousOccurrence : last - ((last - _phaseMs) % intervalMs);
    }

    public override long? CountOccurrences(long firstMs, long lastMs) => ((lastMs - firstMs) / intervalMs) + 1;

    public override IEnumerable<Explanation> Explain(long fromMs, long toMs)
    {
        for (var occurrence = NextAfter(fromMs - 1); occurrence < toMs; occurrence = NextAfter(occurrence))
        {
            yield return Explanation.ForOccurrence(
                occurrence, zone.OffsetAt(occurrence / 1_000), Reason.Match, fires: true);
        }
    }
}
