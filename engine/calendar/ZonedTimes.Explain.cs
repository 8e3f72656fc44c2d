namespace Sched.Calendar;

/// <summary>Lists every matching local time with the reason why the schedule fires or not.</summary>
internal sealed partial class ZonedTimes
{
    public override IEnumerable<Explanation> Explain(long fromMs, long toMs)
    {
        var from = CeilingSeconds(Math.Clamp(fromMs, 0, Limits.SecondsEnd * 1_000));
        var to = CeilingSeconds(Math.Clamp(toMs, 0, Limits.SecondsEnd * 1_000));
        for (var segment = _zone.SegmentAt(from); segment < _zone.Segments && _zone.Start(segment) < to; segment++)
        {
            var jump = _zone.JumpAtStart(segment);
            var start = _zone.Start(segment);
            var regularFrom = Math.Max(from, start);
            if (jump > 0 && from < start + jump)
            {
                // A time shifted out of the DST gap may fall between regular fire times, so the rows just after a
                // forward clock change must be sorted.
                regularFrom = Math.Min(start + jump, to);
                var window = GapRows(segment, from, to)
                    .Concat(RegularRows(segment, Math.Max(from, start), regularFrom));
                foreach (var row in OnePerOccurrence(window))
                {
                    yield return row;
                }
            }

            foreach (var row in RegularRows(segment, regularFrom, Math.Min(to, _zone.End(segment))))
            {
                yield return row;
            }
        }
    }

    /// <summary>
    /// Sorts rows by instant. If a time moved out of a DST gap coincides with a regular fire time, keeps only the
    /// regular row.
    /// </summary>
    private static IEnumerable<Explanation> OnePerOccurrence(IEnumerable<Explanation> rows) =>
        rows.OrderBy(static row => row.OrderMs)
            .ThenBy(static row => row.FireTimeMs.HasValue)
            .ThenBy(static row => row.FireTimeMs.HasValue ? 0 : row.LocalMs)
            .ThenBy(static row => row.Reason)
            .GroupBy(static row => (row.FireTimeMs, Local: row.FireTimeMs.HasValue ? 0 : row.LocalMs))
            .Select(static same => same.First());

    private IEnumerable<Explanation> GapRows(int segment, long from, long to)
    {
        var start = _zone.Start(segment);
        var offset = _zone.Offset(segment);
        var before = offset - _zone.JumpAtStart(segment);
        for (var local = _times.AtOrAfter(start + before);
            local < start + offset;
            local = _times.AtOrAfter(local + 1))
        {
            var occurrence = _gap == GapPolicy.Shift ? local - before : start;
            if (occurrence < from || occurrence >= to)
            {
                continue;
            }

            yield return _gap switch
            {
                GapPolicy.NextValid => Explanation.At(start * 1_000, offset, Reason.GapNextValid, fires: true),
                GapPolicy.Shift => Explanation.At(occurrence * 1_000, offset, Reason.GapShifted, fires: true),
                _ => new Explanation(null, local * 1_000, before, Reason.GapSkipped, Fires: false)
                {
                    OrderMs = start * 1_000,
                },
            };
        }
    }

    private IEnumerable<Explanation> RegularRows(int segment, long from, long to)
    {
        var offset = _zone.Offset(segment);
        var secondPassEnd = _zone.Start(segment) - Math.Min(0, _zone.JumpAtStart(segment));
        var firstPassStart = segment + 1 == _zone.Segments
            ? long.MaxValue
            : _zone.End(segment) + Math.Min(0, _zone.JumpAtEnd(segment));
        for (var local = _times.AtOrAfter(from + offset);
            local < to + offset;
            local = _times.AtOrAfter(local + 1))
        {
            var occurrence = local - offset;
            var (reason, fires) = (Reason.Match, true);
            if (occurrence < secondPassEnd)
            {
                (reason, fires) = _isSecondPassSkipped
                    ? (Reason.OverlapSkipped, false)
                    : (Reason.OverlapSecond, true);
            }
            else if (occurrence >= firstPassStart)
            {
                (reason, fires) = _isFirstPassSkipped
                    ? (Reason.OverlapSkipped, false)
                    : (Reason.OverlapFirst, true);
            }

            yield return Explanation.At(occurrence * 1_000, offset, reason, fires);
        }
    }

    private static long CeilingSeconds(long milliseconds) => (milliseconds + 999) / 1_000;
}
