namespace Sched.Calendar;

/// <summary>Lists every matching local time with the reason why the schedule fires or not.</summary>
internal sealed partial class ZonedTimes
{
    public override IEnumerable<Explanation> Explain(long fromMs, long toMs)
    {
        var from = CeilingSeconds(Math.Clamp(fromMs, 0, Limits.EndUnixSeconds * 1_000));
        var to = CeilingSeconds(Math.Clamp(toMs, 0, Limits.EndUnixSeconds * 1_000));
        for (var segment = _zone.SegmentAt(from);
            segment < _zone.SegmentCount && _zone.SegmentStart(segment) < to;
            segment++)
        {
            var jump = _zone.OffsetChangeAtStart(segment);
            var start = _zone.SegmentStart(segment);
            var regularFrom = Math.Max(from, start);
            if (jump > 0 && from < start + jump)
            {
                // A time shifted out of the DST gap may fall between regular fire times, so the rows just after a
                // forward clock change must be sorted.
                regularFrom = Math.Min(start + jump, to);
                var window = ExplainDstGap(segment, from, to)
                    .Concat(ExplainRegularTimes(segment, Math.Max(from, start), regularFrom));
                foreach (var row in SortAndDeduplicate(window))
                {
                    yield return row;
                }
            }

            foreach (var row in ExplainRegularTimes(segment, regularFrom, Math.Min(to, _zone.SegmentEnd(segment))))
            {
                yield return row;
            }
        }
    }

    /// <summary>
    /// Sorts rows by instant. If a time moved out of a DST gap coincides with a regular fire time, keeps only the
    /// regular row.
    /// </summary>
    private static IEnumerable<Explanation> SortAndDeduplicate(IEnumerable<Explanation> rows) =>
        rows.OrderBy(static row => row.SortKeyMs)
            .ThenBy(static row => row.FireTimeMs.HasValue)
            .ThenBy(static row => row.FireTimeMs.HasValue ? 0 : row.LocalMs)
            .ThenBy(static row => row.Reason)
            .GroupBy(static row => (row.FireTimeMs, Local: row.FireTimeMs.HasValue ? 0 : row.LocalMs))
            .Select(static same => same.First());

    private IEnumerable<Explanation> ExplainDstGap(int segment, long from, long to)
    {
        var start = _zone.SegmentStart(segment);
        var offset = _zone.SegmentOffset(segment);
        var offsetBefore = offset - _zone.OffsetChangeAtStart(segment);
        var end = _gapPolicy == GapPolicy.Shift
            ? GetEndOfShiftedTimes(start + offset, offset - offsetBefore)
            : start + offset;
        for (var local = _localTimes.FindAtOrAfter(start + offsetBefore);
            local < end;
            local = _localTimes.FindAtOrAfter(local + 1))
        {
            var occurrence = _gapPolicy == GapPolicy.Shift ? local - offsetBefore : start;
            if (occurrence < from || occurrence >= to)
            {
                continue;
            }

            yield return _gapPolicy switch
            {
                GapPolicy.NextValid =>
                    Explanation.ForOccurrence(start * 1_000, offset, Reason.GapNextValid, fires: true),
                GapPolicy.Shift =>
                    Explanation.ForOccurrence(occurrence * 1_000, offset, Reason.GapShifted, fires: true),
                _ => new Explanation(null, local * 1_000, offsetBefore, Reason.GapSkipped, Fires: false)
                {
                    SortKeyMs = start * 1_000,
                },
            };
        }
    }

    private IEnumerable<Explanation> ExplainRegularTimes(int segment, long from, long to)
    {
        var offset = _zone.SegmentOffset(segment);
        var secondPassEnd = _zone.SegmentStart(segment) - Math.Min(0, _zone.OffsetChangeAtStart(segment));
        var firstPassStart = segment + 1 == _zone.SegmentCount
            ? long.MaxValue
            : _zone.SegmentEnd(segment) + Math.Min(0, _zone.OffsetChangeAtEnd(segment));
        for (var local = _localTimes.FindAtOrAfter(from + offset);
            local < to + offset;
            local = _localTimes.FindAtOrAfter(local + 1))
        {
            var occurrence = local - offset;
            var (reason, fires) = (Reason.Match, true);
            if (occurrence < secondPassEnd)
            {
                (reason, fires) = _skipsSecondDstRepeat
                    ? (Reason.OverlapSkipped, false)
                    : (Reason.OverlapSecond, true);
            }
            else if (occurrence >= firstPassStart)
            {
                (reason, fires) = _skipsFirstDstRepeat
                    ? (Reason.OverlapSkipped, false)
                    : (Reason.OverlapFirst, true);
            }

            yield return Explanation.ForOccurrence(occurrence * 1_000, offset, reason, fires);
        }
    }

    private static long CeilingSeconds(long milliseconds) => (milliseconds + 999) / 1_000;
}
