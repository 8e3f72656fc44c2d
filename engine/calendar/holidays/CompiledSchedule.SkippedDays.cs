namespace Sched.Calendar;

/// <content>Finds the days without runs in one step per day, however often the schedule fires.</content>
public sealed partial class CompiledSchedule
{
    /// <summary>Lists the days with skipped times in [from, to), oldest first.</summary>
    public IEnumerable<SkippedDay> ListSkippedDays(long fromMs, long toMs)
    {
        (fromMs, toMs) = (Math.Max(fromMs, _startMs), Math.Min(toMs, _endMs));
        return ListExcludedDays(fromMs, toMs).UnionBy(ListSkippedGaps(fromMs, toMs), static skipped => skipped.Day)
            .OrderBy(static skipped => skipped.FirstMs);
    }

    private IEnumerable<SkippedDay> ListExcludedDays(long fromMs, long toMs)
    {
        for (var ms = NextRuleMatchAfter(fromMs - 1); ms < toMs;)
        {
            var day = GetLocalDay(ms);
            if (IsExcluded(ms, out _, out _))
            {
                var reason = _exclusions.TryFindRange(day, out _, out _) ? SkipReason.Excluded
                    : _businessCalendar!.IsHoliday(day) ? SkipReason.Holiday
                    : SkipReason.Weekend;
                yield return new SkippedDay(day, ms, reason);
            }

            ms = NextRuleMatchAfter(Math.Max(ms, LocalToUnixMs((day + 1) * DayMs) - 1));
        }
    }

    private IEnumerable<SkippedDay> ListSkippedGaps(long fromMs, long toMs)
    {
        for (var segment = _zone.SegmentAt(FloorSeconds(fromMs - 1)) + 1;
            segment < _zone.SegmentCount && _zone.SegmentStart(segment) * 1_000 < toMs;
            segment++)
        {
            var changeMs = _zone.SegmentStart(segment) * 1_000;
            if (MergeExplanations(changeMs, changeMs + 1).FirstOrDefault() is { Reason: Reason.GapSkipped } row)
            {
                yield return new SkippedDay((int)(row.LocalMs / DayMs), changeMs, SkipReason.DstGap);
            }
        }
    }
}
