namespace Sched.Calendar;

/// <content>Skips or moves the occurrences on non-business days.</content>
public sealed partial class CompiledSchedule
{
    private const long DayMs = EpochDays.DaySeconds * 1_000L;

    // The number of each rule's first occurrences whose times of day are compared. A rule has the same times on all of
    // its days, so a few are enough.
    private const int TimesCompared = 8;

    private readonly BusinessCalendar? _calendar;
    private readonly NonBusinessDayPolicy _nonBusinessDay;
    private readonly long _timeOfDayMs;

    /// <summary>
    /// The time to which the calendar moves an occurrence; its own time if it stays. Except for
    /// <see cref="TryNextMoved"/>, all other methods take and return unmoved times.
    /// </summary>
    public long MovedTo(long fireTimeMs)
    {
        if (_calendar is null || _nonBusinessDay == NonBusinessDayPolicy.Skip)
        {
            return fireTimeMs;
        }

        // Use the rule's time of day, because a clock change on the non-business day may have shifted the occurrence.
        var day = DayOf(fireTimeMs);
        var target = _nonBusinessDay == NonBusinessDayPolicy.Next ? _calendar.Next(day) : _calendar.Previous(day);
        return target == day || target < 0 ? fireTimeMs : InstantOfLocalMs((target * DayMs) + _timeOfDayMs);
    }

    /// <summary>Finds the first time after the given one at which a run is due, once occurrences are moved.</summary>
    public bool TryNextMoved(long afterMs, out long movedMs)
    {
        // Earlier occurrences can be moved past the given time. Moving preserves their order.
        var ms = afterMs;
        while (_nonBusinessDay == NonBusinessDayPolicy.Next && TryPrevious(ms + 1, out var earlierMs)
            && MovedTo(earlierMs) > afterMs)
        {
            ms = earlierMs - 1;
        }

        while (TryNext(ms, out ms))
        {
            if ((movedMs = MovedTo(ms)) > afterMs)
            {
                return true;
            }
        }

        movedMs = 0;
        return false;
    }

    private bool IsSkippedByCalendar(long occurrenceMs, ref int firstDay, ref int lastDay)
    {
        if (_calendar is null || _nonBusinessDay != NonBusinessDayPolicy.Skip)
        {
            return false;
        }

        var day = DayOf(occurrenceMs);
        (firstDay, lastDay) = (_calendar.Previous(day) + 1, _calendar.Next(day) - 1);
        return firstDay <= lastDay;
    }

    // Of the occurrences that land on the same time, the nearest one fires.
    private Explanation WithMove(Explanation row)
    {
        if (row is not { Fires: true, FireTimeMs: { } ms } || (MovedTo(ms) is var movedMs && movedMs == ms))
        {
            return row;
        }

        var isMerged = (movedMs > ms ? TryNext(ms, out var nearerMs) : TryPrevious(ms, out nearerMs))
            && MovedTo(nearerMs) == movedMs;
        return row with { MovedToMs = movedMs, Reason = isMerged ? Reason.Merged : Reason.Moved, Fires = !isMerged };
    }

    // With several times of day, moving would change the order of occurrences.
    private long FindTimeOfDay()
    {
        long[] times =
        [
            .. _specs.SelectMany(static spec => spec.Explain(0, Limits.SecondsEnd * 1_000)
                    .Where(static row => row.Reason is not (Reason.GapNextValid or Reason.GapShifted))
                    .Take(TimesCompared))
                .Select(static row => row.LocalMs % DayMs).Distinct(),
        ];
        return times.Length <= 1 && !Array.Exists(_specs, static spec => spec is IntervalTimes)
            ? times.FirstOrDefault()
            : throw new CalendarException(
                CalendarError.Invalid, "non-business-day", 0,
                "Only a schedule with one time of day can move its runs. Use a cron expression or every_days with one "
                + "time, one schedule per time, or skip the day.");
    }
}
