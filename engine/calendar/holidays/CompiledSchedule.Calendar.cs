namespace Sched.Calendar;

/// <content>Skips or moves occurrences according to the business calendar.</content>
public sealed partial class CompiledSchedule
{
    private const long DayMs = EpochDays.SecondsPerDay * 1_000L;

    // The number of each rule's first occurrences whose times of day are compared. A rule has the same times on all of
    // its days, so a few are enough.
    private const int TimeOfDaySampleCount = 8;

    private readonly BusinessCalendar? _businessCalendar;
    private readonly NonBusinessDayPolicy _nonBusinessDayPolicy;
    private readonly int _businessDayOfMonth;
    private readonly long _timeOfDayMs;

    /// <summary>
    /// The time to which the calendar moves an occurrence; its own time if it stays. Except for
    /// <see cref="TryGetNextMoved"/>, all other methods take and return unmoved times.
    /// </summary>
    public long GetMovedTimeMs(long fireTimeMs)
    {
        if (_businessCalendar is null || _nonBusinessDayPolicy == NonBusinessDayPolicy.Skip)
        {
            return fireTimeMs;
        }

        // Use the rule's time of day, because a clock change on the non-business day may have shifted the occurrence.
        var day = GetLocalDay(fireTimeMs);
        var target = _businessDayOfMonth != 0 ? FindBusinessDayOfMonth(_businessCalendar, day)
            : _nonBusinessDayPolicy == NonBusinessDayPolicy.Next ? _businessCalendar.BusinessDayOnOrAfter(day)
            : _businessCalendar.BusinessDayOnOrBefore(day);
        return target == day || target < 0 ? fireTimeMs : LocalToUnixMs((target * DayMs) + _timeOfDayMs);
    }

    /// <summary>Finds the first time after the given one at which a run is due, once occurrences are moved.</summary>
    public bool TryGetNextMoved(long afterMs, out long movedMs)
    {
        // Earlier occurrences can be moved past the given time. Moving preserves their order.
        var ms = afterMs;
        while (_nonBusinessDayPolicy == NonBusinessDayPolicy.Next && TryGetPrevious(ms + 1, out var earlierMs)
            && GetMovedTimeMs(earlierMs) > afterMs)
        {
            ms = earlierMs - 1;
        }

        while (TryGetNext(ms, out ms))
        {
            if ((movedMs = GetMovedTimeMs(ms)) > afterMs)
            {
                return true;
            }
        }

        movedMs = 0;
        return false;
    }

    private int FindBusinessDayOfMonth(BusinessCalendar calendar, int occurrenceDay)
    {
        // Use the day before, because a clock change may have shifted the occurrence into the next month.
        EpochDays.ToDate(occurrenceDay - 1, out var year, out var month, out _);
        return calendar.GetNthBusinessDay(year, month, _businessDayOfMonth);
    }

    // With a business day, start and end apply to the moved times, which can be weeks before the unmoved times.
    private long ToUnmovedBoundMs(long boundMs)
    {
        var unmovedMs = boundMs;
        while (_businessDayOfMonth != 0
            && NextRuleMatchAfter(unmovedMs - 1) is not OccurrenceTimes.NoNextOccurrence and var nextMs
            && GetMovedTimeMs(nextMs) < boundMs)
        {
            unmovedMs = nextMs + 1;
        }

        return unmovedMs;
    }

    private bool IsSkippedByCalendar(long occurrenceMs, ref int firstDay, ref int lastDay)
    {
        if (_businessCalendar is null || _nonBusinessDayPolicy != NonBusinessDayPolicy.Skip)
        {
            return false;
        }

        var day = GetLocalDay(occurrenceMs);
        (firstDay, lastDay) =
            (_businessCalendar.BusinessDayOnOrBefore(day) + 1, _businessCalendar.BusinessDayOnOrAfter(day) - 1);
        return firstDay <= lastDay;
    }

    // Of the occurrences that land on the same time, the nearest one fires.
    private Explanation ApplyCalendarMove(Explanation row)
    {
        if (row is not { Fires: true, FireTimeMs: { } ms } || (GetMovedTimeMs(ms) is var movedMs && movedMs == ms))
        {
            return row;
        }

        var isMerged = (movedMs > ms ? TryGetNext(ms, out var nearerMs) : TryGetPrevious(ms, out nearerMs))
            && GetMovedTimeMs(nearerMs) == movedMs;
        return row with { MovedToMs = movedMs, Reason = isMerged ? Reason.Merged : Reason.Moved, Fires = !isMerged };
    }

    // With several times of day, moving would change the order of occurrences.
    private long FindSingleTimeOfDayMs()
    {
        long[] times =
        [
            .. _rules.SelectMany(static spec => spec.Explain(0, Limits.EndUnixSeconds * 1_000)
                    .Where(static row => row.Reason is not (Reason.GapNextValid or Reason.GapShifted))
                    .Take(TimeOfDaySampleCount))
                .Select(static row => row.LocalMs % DayMs).Distinct(),
        ];
        return times.Length <= 1 && !Array.Exists(_rules, static spec => spec is IntervalTimes)
            ? times.FirstOrDefault()
            : throw new CalendarException(
                CalendarError.Invalid, _businessDayOfMonth == 0 ? "non-business-day" : BusinessDayPattern.Field, 0,
                "Only a schedule with one time of day can move its runs. Use a cron expression or every_days with one "
                + "time, one schedule per time, or skip the day.");
    }
}
