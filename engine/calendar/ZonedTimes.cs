namespace Sched.Calendar;

/// <summary>
/// Converts local times to instants in a time zone and applies the DST policies. Within a zone segment the offset is
/// constant, so the conversion is an addition. Clock changes are handled at segment boundaries; they can have any
/// length and happen at any time of day.
/// </summary>
internal sealed partial class ZonedTimes : OccurrenceTimes
{
    private readonly LocalTimes _localTimes;
    private readonly Zone _zone;
    private readonly GapPolicy _gapPolicy;
    private readonly bool _skipsFirstDstRepeat;
    private readonly bool _skipsSecondDstRepeat;

    public ZonedTimes(LocalTimes times, Zone zone, GapPolicy gap, OverlapPolicy overlap)
    {
        _localTimes = times;
        _zone = zone;
        _gapPolicy = times.IsIntervalLike ? GapPolicy.Skip : gap;
        _skipsFirstDstRepeat = overlap == OverlapPolicy.Last;
        _skipsSecondDstRepeat = overlap == OverlapPolicy.First
            || (overlap == OverlapPolicy.Auto && !times.IsIntervalLike);
    }

    public override long NextAfter(long occurrenceMs)
    {
        if (occurrenceMs >= Limits.EndUnixSeconds * 1_000)
        {
            return NoNextOccurrence;
        }

        var found = FindAtOrAfter(occurrenceMs < 0 ? 0 : (occurrenceMs / 1_000) + 1);
        return found == LocalTimes.NoNextMatch ? NoNextOccurrence : found * 1_000;
    }

    public override long PreviousBefore(long occurrenceMs)
    {
        if (occurrenceMs <= 0)
        {
            return NoPreviousOccurrence;
        }

        // Search backward from the last whole second before the given time.
        var found = FindAtOrBefore(Math.Min((occurrenceMs - 1) / 1_000, Limits.EndUnixSeconds - 1));
        return found == LocalTimes.NoPreviousMatch ? NoPreviousOccurrence : found * 1_000;
    }

    /// <summary>
    /// Counts the occurrences in local time. Returns null if the range is at or near a clock change, where local times
    /// do not map one-to-one to instants.
    /// </summary>
    public override long? CountOccurrences(long firstMs, long lastMs)
    {
        var (first, last) = (firstMs / 1_000, lastMs / 1_000);
        var segment = _zone.SegmentAt(first);
        var avoidsClockChanges =
            (segment == 0 || first >= _zone.SegmentStart(segment) + Math.Abs(_zone.OffsetChangeAtStart(segment)))
            && last < _zone.SegmentEnd(segment) - Math.Abs(_zone.OffsetChangeAtEnd(segment));
        return avoidsClockChanges
            ? _localTimes.CountMatches(first + _zone.SegmentOffset(segment), last + _zone.SegmentOffset(segment))
            : null;
    }

    private long FindAtOrAfter(long occurrence)
    {
        for (var segment = _zone.SegmentAt(occurrence); segment < _zone.SegmentCount; segment++)
        {
            var found = FindFirstInSegment(segment, occurrence, out var local);
            if (found != LocalTimes.NoNextMatch)
            {
                return found < Limits.EndUnixSeconds ? found : LocalTimes.NoNextMatch;
            }

            if (local == LocalTimes.NoNextMatch && !IsInFirstDstRepeat(segment, occurrence))
            {
                return LocalTimes.NoNextMatch;
            }

            segment = SkipSegmentsForward(segment, occurrence, local);
        }

        return LocalTimes.NoNextMatch;
    }

    /// <summary>
    /// Returns the first fire time in the segment at or after the given time. <paramref name="local"/> receives the
    /// next matching local time, even if it is beyond the segment.
    /// </summary>
    private long FindFirstInSegment(int segment, long occurrence, out long local)
    {
        var offset = _zone.SegmentOffset(segment);
        var start = _zone.SegmentStart(segment);
        var jump = _zone.OffsetChangeAtStart(segment);
        var from = Math.Max(occurrence, start) + offset;
        var fromGap = LocalTimes.NoNextMatch;
        if (jump > 0 && _gapPolicy != GapPolicy.Skip && occurrence < start + jump)
        {
            fromGap = FindFirstInDstGap(start, offset, jump, occurrence);
        }
        else if (jump < 0 && _skipsSecondDstRepeat && occurrence < start - jump)
        {
            from = start + offset - jump;
        }

        local = _localTimes.FindAtOrAfter(from);
        return local < GetSegmentLocalEnd(segment, offset) ? Math.Min(fromGap, local - offset) : fromGap;
    }

    /// <summary>
    /// Applies the gap policy to the local times that a clock change skips. Returns the first resulting fire time at or
    /// after the given time.
    /// </summary>
    private long FindFirstInDstGap(long start, int offset, int jump, long occurrence)
    {
        var offsetBefore = offset - jump;
        if (_gapPolicy == GapPolicy.NextValid)
        {
            var isHit = occurrence <= start && _localTimes.FindAtOrAfter(start + offsetBefore) < start + offset;
            return isHit ? start : LocalTimes.NoNextMatch;
        }

        var local = _localTimes.FindAtOrAfter(Math.Max(occurrence, start) + offsetBefore);
        return local < GetEndOfShiftedTimes(start + offset, jump) ? local - offsetBefore : LocalTimes.NoNextMatch;
    }

    /// <summary>
    /// Returns the end of the local times in a gap that fire when they are shifted. The later ones would land after the
    /// rule's UNTIL. An UNTIL within the gap is shifted too, so it excludes no further time.
    /// </summary>
    private long GetEndOfShiftedTimes(long gapEnd, int jump) =>
        _localTimes.UntilLocal < gapEnd ? gapEnd : Math.Min(gapEnd, _localTimes.UntilLocal - jump + 1);

    /// <summary>
    /// Returns the local time at which the segment ends. Excludes the local times that a backward clock change repeats,
    /// if the schedule fires only at their second instance.
    /// </summary>
    private long GetSegmentLocalEnd(int segment, int offset)
    {
        if (segment + 1 == _zone.SegmentCount)
        {
            return long.MaxValue;
        }

        var jump = _zone.OffsetChangeAtEnd(segment);
        return _zone.SegmentEnd(segment) + offset + (jump < 0 && _skipsFirstDstRepeat ? jump : 0);
    }

    /// <summary>
    /// Skips the segments that end before the next matching local time, and returns the last one skipped. A rule for
    /// leap days can skip hundreds. Nothing is skipped if the clocks are about to go back, because the repeated local
    /// times may match.
    /// </summary>
    private int SkipSegmentsForward(int segment, long occurrence, long local)
    {
        if (IsInFirstDstRepeat(segment, occurrence) || local == LocalTimes.NoNextMatch)
        {
            return segment;
        }

        // Subtracting the largest possible UTC offset gives the earliest instant at which this local time could occur.
        var reached = _zone.SegmentAt(local - Limits.MaxUtcOffsetSeconds - 1);
        return Math.Max(segment, reached - 1);
    }

    private bool IsInFirstDstRepeat(int segment, long occurrence)
    {
        var jump = _zone.OffsetChangeAtEnd(segment);
        return jump < 0 && occurrence > _zone.SegmentEnd(segment) + jump;
    }

    private long FindAtOrBefore(long occurrence)
    {
        for (var segment = _zone.SegmentAt(occurrence); segment >= 0; segment--)
        {
            var found = FindLastInSegment(segment, occurrence, out var local);
            if (found != LocalTimes.NoPreviousMatch)
            {
                return found >= 0 ? found : LocalTimes.NoPreviousMatch;
            }

            if (local != LocalTimes.NoPreviousMatch)
            {
                segment = SkipSegmentsBackward(segment, occurrence, local);
            }
            else if (!IsInSecondDstRepeat(segment, occurrence))
            {
                return LocalTimes.NoPreviousMatch;
            }
        }

        return LocalTimes.NoPreviousMatch;
    }

    /// <summary>
    /// Returns the last fire time in the segment at or before the given time. <paramref name="local"/> receives the
    /// previous matching local time, even if it is before the segment.
    /// </summary>
    private long FindLastInSegment(int segment, long occurrence, out long local)
    {
        var offset = _zone.SegmentOffset(segment);
        var start = _zone.SegmentStart(segment);
        var jump = _zone.OffsetChangeAtStart(segment);
        var to = Math.Min(GetSegmentLocalEnd(segment, offset) - 1, occurrence + offset);
        local = _localTimes.FindAtOrBefore(to);

        // Search the gap only if its times can be later than that match.
        var fromGap = LocalTimes.NoPreviousMatch;
        if (jump > 0 && _gapPolicy != GapPolicy.Skip && local < start + offset + jump)
        {
            fromGap = FindLastInDstGap(start, offset, jump, occurrence);
        }

        var from = segment == 0 ? long.MinValue : start + offset - (jump < 0 && _skipsSecondDstRepeat ? jump : 0);
        return local >= from && local != LocalTimes.NoPreviousMatch ? Math.Max(fromGap, local - offset) : fromGap;
    }

    private long FindLastInDstGap(long start, int offset, int jump, long occurrence)
    {
        var offsetBefore = offset - jump;
        if (_gapPolicy == GapPolicy.NextValid)
        {
            return _localTimes.FindAtOrBefore(start + offset - 1) >= start + offsetBefore
                ? start
                : LocalTimes.NoPreviousMatch;
        }

        var local = _localTimes.FindAtOrBefore(
            Math.Min(occurrence + offsetBefore, GetEndOfShiftedTimes(start + offset, jump) - 1));
        return local >= start + offsetBefore ? local - offsetBefore : LocalTimes.NoPreviousMatch;
    }

    private int SkipSegmentsBackward(int segment, long occurrence, long local)
    {
        if (IsInSecondDstRepeat(segment, occurrence))
        {
            return segment;
        }

        // Find the latest instant at which this local time could fire. Add the maximum UTC offset once for the zone,
        // and twice for a possible shift out of a DST gap.
        var reached = _zone.SegmentAt(local + (3 * Limits.MaxUtcOffsetSeconds));
        return Math.Min(segment, reached + 1);
    }

    /// <summary>
    /// True if the given time falls in the repeated interval after clocks were set back. The previous segment then
    /// contains later local times, so a backward search must not skip that segment.
    /// </summary>
    private bool IsInSecondDstRepeat(int segment, long occurrence)
    {
        var jump = _zone.OffsetChangeAtStart(segment);
        return jump < 0 && occurrence < _zone.SegmentStart(segment) - jump;
    }
}
