using System.Numerics;

namespace Sched.Calendar;

/// <summary>
/// Computes the days of a month that a cron pattern matches, as a bitmask in which bit d stands for day d.
/// </summary>
internal static class CronDays
{
    private const int Saturday = 6;

    // Multiplying a 7-bit weekday mask by this constant repeats it five times, enough to cover a month.
    private const ulong WeekMaskRepeatMultiplier = 0x10204081;

    public static uint GetMatchingDaysMask(in CronMasks masks, int year, int month)
    {
        var length = EpochDays.DaysInMonth(year, month);
        var all = uint.MaxValue >> (31 - length) & ~1u;
        switch (masks.DayMatchRule)
        {
            case DayMatchRule.EveryDay:
                return all;
            case DayMatchRule.ByDayOfMonth when (masks.DaysBeforeMonthEnd | masks.NearestWeekdayDayOfMonth) == 0:
                return masks.DaysOfMonth & all;
        }

        var firstWeekday = EpochDays.GetDayOfWeek(EpochDays.FromDate(year, month, 1));
        return all & masks.DayMatchRule switch
        {
            DayMatchRule.ByDayOfMonth => MatchDaysOfMonth(in masks, length, firstWeekday),
            DayMatchRule.ByWeekday => MatchWeekdays(in masks, length, firstWeekday),
            DayMatchRule.EitherField =>
                MatchDaysOfMonth(in masks, length, firstWeekday) | MatchWeekdays(in masks, length, firstWeekday),
            _ => MatchDaysOfMonth(in masks, length, firstWeekday) & MatchWeekdays(in masks, length, firstWeekday),
        };
    }

    private static uint MatchDaysOfMonth(in CronMasks masks, int length, int firstWeekday)
    {
        var days = masks.DaysOfMonth;
        for (var rest = masks.DaysBeforeMonthEnd; rest != 0; rest &= rest - 1)
        {
            var day = length - BitOperations.TrailingZeroCount(rest);
            days |= day > 0 ? 1u << day : 0;
        }

        return masks.NearestWeekdayDayOfMonth == 0
            ? days
            : days | MatchNearestWeekday(masks.NearestWeekdayDayOfMonth, length, firstWeekday);
    }

    /// <summary>
    /// The weekday nearest to the given day without leaving the month: usually Friday for a Saturday, and Monday for a
    /// Sunday.
    /// </summary>
    private static uint MatchNearestWeekday(int day, int length, int firstWeekday)
    {
        if (day == CronMasks.LastDayMarker)
        {
            day = length;
        }

        if (day > length)
        {
            return 0;
        }

        var moved = ((firstWeekday + day - 1) % 7) switch
        {
            Saturday => day > 1 ? day - 1 : day + 2,
            0 => day < length ? day + 1 : day - 2,
            _ => day,
        };
        return 1u << moved;
    }

    private static uint MatchWeekdays(in CronMasks masks, int length, int firstWeekday)
    {
        // Rotate the week so that its lowest bit is the weekday of the month's first day.
        var week = (((uint)masks.WeekdaysMask >> firstWeekday) | ((uint)masks.WeekdaysMask << (7 - firstWeekday)))
            & 0x7f;
        var days = (uint)((week * WeekMaskRepeatMultiplier) << 1);
        for (var rest = masks.NthWeekdays; rest != 0; rest &= rest - 1)
        {
            var (weekday, nth) = Math.DivRem(BitOperations.TrailingZeroCount(rest), CronMasks.LastWeekdayOrdinal);
            var day = 1 + ((weekday - firstWeekday + 7) % 7);
            day += 7 * (nth + 1 == CronMasks.LastWeekdayOrdinal ? (length - day) / 7 : nth);
            days |= day <= length ? 1u << day : 0;
        }

        return days;
    }
}
