namespace Sched.Calendar;

/// <summary>
/// Converts local times to instants in a time zone and applies the DST policies. Within a zone segment the offset is
/// constant, so the conversion is an addition. Clock changes are handled at segment boundaries; they can have any
/// length and happen at any time of day.
/// </summary>
internal sealed partial class ZonedTimes : OccurrenceTimes
{
    private readonly LocalTimes _times;
    private readonly Zone _zone;
    private readonly GapPolicy _gap;
    private readonly bool _isFirstPassSkipped;
    private readonly bool _isSecondPassSkipped;

    public ZonedTimes(LocalTimes times, Zone zone, GapPolicy gap, OverlapPolicy overlap)
    {
        _times = times;
        _zone = zone;
        _gap = times.IsIntervalLike ? GapPolicy.Skip : gap;
        _isFirstPassSkipped = overlap == OverlapPolicy.Last;
        _isSecondPassSkipped = overlap == OverlapPolicy.First
            || (overlap == OverlapPolicy.Auto && !times.IsIntervalLike);
    }

    public override long After(long occurrenceMs)
    {
        if (occurrenceMs >= Limits.SecondsEnd * 1_000)
        {
            return NoneAfter;
        }

        var found = AtOrAfter(occurrenceMs < 0 ? 0 : (occurrenceMs / 1_000) + 1);
        return found == LocalTimes.NoneAfter ? NoneAfter : found * 1_000;
    }

    public override long Before(long occurrenceMs)
    {
        if (occurrenceMs <= 0)
        {
            return NoneBefore;
        }

        // Search backward from the last whole second before the given time.
        var found = AtOrBefore(Math.Min((occurrenceMs - 1) / 1_000, Limits.SecondsEnd - 1));
        return found == LocalTimes.NoneBefore ? NoneBefore : found * 1_000;
    }

    /// <summary>
    /// Counts the occurrences in local time. Returns null if the range is at or near a clock change, where local times
    /// do not map one-to-one to instants.
    /// </summary>
    public override long? CountWithin(long firstMs, long lastMs)
    {
        var (first, last) = (firstMs / 1_000, lastMs / 1_000);
        var segment = _zone.SegmentAt(first);
        var isBetween = (segment == 0 || first >= _zone.Start(segment) + Math.Abs(_zone.JumpAtStart(segment)))
            && last < _zone.End(segment) - Math.Abs(_zone.JumpAtEnd(segment));
        return isBetween ? _times.CountWithin(first + _zone.Offset(segment), last + _zone.Offset(segment)) : null;
    }

    private long AtOrAfter(long occurrence)
    {
        for (var segment = _zone.SegmentAt(occurrence); segment < _zone.Segments; segment++)
        {
            var found = FirstInSegment(segment, occurrence, out var local);
            if (found != LocalTimes.NoneAfter)
            {
                return found < Limits.SecondsEnd ? found : LocalTimes.NoneAfter;
            }

            if (local == LocalTimes.NoneAfter && !WillRepeat(segment, occurrence))
            {
                return LocalTimes.NoneAfter;
            }

            segment = SkipAhead(segment, occurrence, local);
        }

        return LocalTimes.NoneAfter;
    }

    /// <summary>
    /// Returns the first fire time in the segment at or after the given time. <paramref name="local"/> receives the
    /// next matching local time, even if it is beyond the segment.
    /// </summary>
    private long FirstInSegment(int segment, long occurrence, out long local)
    {
        var offset = _zone.Offset(segment);
        var start = _zone.Start(segment);
        var jump = _zone.JumpAtStart(segment);
        var from = Math.Max(occurrence, start) + offset;
        var fromGap = LocalTimes.NoneAfter;
        if (jump > 0 && _gap != GapPolicy.Skip && occurrence < start + jump)
        {
            fromGap = FirstFromGap(start, offset, jump, occurrence);
        }
        else if (jump < 0 && _isSecondPassSkipped && occurrence < start - jump)
        {
            from = start + offset - jump;
        }

        local = _times.AtOrAfter(from);
        return local < LocalEnd(segment, offset) ? Math.Min(fromGap, local - offset) : fromGap;
    }

    /// <summary>
    /// Applies the gap policy to the local times that a clock change skips. Returns the first resulting fire time at or
    /// after the given time.
    /// </summary>
    private long FirstFromGap(long start, int offset, int jump, long occurrence)
    {
        var before = offset - jump;
        if (_gap == GapPolicy.NextValid)
        {
            var isHit = occurrence <= start && _times.AtOrAfter(start + before) < start + offset;
            return isHit ? start : LocalTimes.NoneAfter;
        }

        var local = _times.AtOrAfter(Math.Max(occurrence, start) + before);
        return local < start + offset ? local - before : LocalTimes.NoneAfter;
    }

    /// <summary>
    /// Returns the local time at which the segment ends. Excludes the local times that a backward clock change repeats,
    /// if the schedule fires only at their second instance.
    /// </summary>
    private long LocalEnd(int segment, int offset)
    {
        if (segment + 1 == _zone.Segments)
        {
            return long.MaxValue;
        }

        var jump = _zone.JumpAtEnd(segment);
        return _zone.End(segment) + offset + (jump < 0 && _isFirstPassSkipped ? jump : 0);
    }

    /// <summary>
    /// Skips the segments that end before the next matching local time, and returns the last one skipped. A rule for
    /// leap days can skip hundreds. Nothing is skipped if the clocks are about to go back, because the repeated local
    /// times may match.
    /// </summary>
    private int SkipAhead(int segment, long occurrence, long local)
    {
        if (WillRepeat(segment, occurrence) || local == LocalTimes.NoneAfter)
        {
            return segment;
        }

        // Subtracting the largest possible UTC offset gives the earliest instant at which this local time could occur.
        var reached = _zone.SegmentAt(local - Limits.OffsetSecondsMax - 1);
        return Math.Max(segment, reached - 1);
    }

    private bool WillRepeat(int segment, long occurrence)
    {
        var jump = _zone.JumpAtEnd(segment);
        return jump < 0 && occurrence > _zone.End(segment) + jump;
    }

    private long AtOrBefore(long occurrence)
    {
        for (var segment = _zone.SegmentAt(occurrence); segment >= 0; segment--)
        {
            var found = LastInSegment(segment, occurrence, out var local);
            if (found != LocalTimes.NoneBefore)
            {
                return found >= 0 ? found : LocalTimes.NoneBefore;
            }

            if (local != LocalTimes.NoneBefore)
            {
                segment = SkipBack(segment, occurrence, local);
            }
            else if (!IsRepeated(segment, occurrence))
            {
                return LocalTimes.NoneBefore;
            }
        }

        return LocalTimes.NoneBefore;
    }

    /// <summary>
    /// Returns the last fire time in the segment at or before the given time. <paramref name="local"/> receives the
    /// previous matching local time, even if it is before the segment.
    /// </summary>
    private long LastInSegment(int segment, long occurrence, out long local)
    {
        var offset = _zone.Offset(segment);
        var start = _zone.Start(segment);
        var jump = _zone.JumpAtStart(segment);
        var fromGap = LocalTimes.NoneBefore;
        if (jump > 0 && _gap != GapPolicy.Skip)
        {
            fromGap = LastFromGap(start, offset, jump, occurrence);
        }

        var to = Math.Min(LocalEnd(segment, offset) - 1, occurrence + offset);
        local = _times.AtOrBefore(to);
        var from = segment == 0 ? long.MinValue : start + offset - (jump < 0 && _isSecondPassSkipped ? jump : 0);
        return local >= from && local != LocalTimes.NoneBefore ? Math.Max(fromGap, local - offset) : fromGap;
    }

    private long LastFromGap(long start, int offset, int jump, long occurrence)
    {
        var before = offset - jump;
        if (_gap == GapPolicy.NextValid)
        {
            return _times.AtOrBefore(start + offset - 1) >= start + before ? start : LocalTimes.NoneBefore;
        }

        var local = _times.AtOrBefore(Math.Min(occurrence, start + jump - 1) + before);
        return local >= start + before ? local - before : LocalTimes.NoneBefore;
    }

    private int SkipBack(int segment, long occurrence, long local)
    {
        if (IsRepeated(segment, occurrence))
        {
            return segment;
        }

        // Find the latest instant at which this local time could fire. Add the maximum UTC offset once for the zone,
        // and twice for a possible shift out of a DST gap.
        var reached = _zone.SegmentAt(local + (3 * Limits.OffsetSecondsMax));
        return Math.Min(segment, reached + 1);
    }

    /// <summary>
    /// True if the given time falls in the repeated interval after clocks were set back. The previous segment then
    /// contains later local times, so a backward search must not skip that segment.
    /// </summary>
    private bool IsRepeated(int segment, long occurrence)
    {
        var jump = _zone.JumpAtStart(segment);
        return jump < 0 && occurrence < _zone.Start(segment) - jump;
    }
}
