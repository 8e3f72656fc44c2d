using System.Globalization;
using System.Numerics;

namespace Sched.Calendar;

/// <summary>
/// Describes the days on which a cron pattern fires. Each method returns null if there is no short description.
/// </summary>
internal static class DayDescriber
{
    public const string EveryDay = "every day";

    private const int PartsMax = 4;
    private const int AllWeekdays = 0x7f;
    private const int MondayToFriday = 0x3e;
    private const int Sunday = 7;

    // The length of the shortest month.
    private const int MonthDaysMin = 28;
    private const int CommonYear = 2027;

    private static readonly string[] Nth = ["first", "second", "third", "fourth", "fifth", "last"];

    public static string? Of(in CronMasks masks)
    {
        var isAnyDate = BitOperations.PopCount(masks.DaysOfMonth) == 31;
        var isAnyWeekday = masks.Weekdays == AllWeekdays;
        var rule = masks.DayMatchRule switch
        {
            DayMatchRule.ByDayOfMonth when isAnyDate => DayMatchRule.EveryDay,
            DayMatchRule.ByWeekday when isAnyWeekday => DayMatchRule.EveryDay,
            DayMatchRule.Either when isAnyDate || isAnyWeekday => DayMatchRule.EveryDay,
            DayMatchRule.Both when isAnyDate && isAnyWeekday => DayMatchRule.EveryDay,
            DayMatchRule.Both when isAnyDate => DayMatchRule.ByWeekday,
            DayMatchRule.Both when isAnyWeekday => DayMatchRule.ByDayOfMonth,
            _ => masks.DayMatchRule,
        };
        var months = MonthsOf(masks.Months);
        return rule switch
        {
            DayMatchRule.EveryDay => $"{EveryDay}{InMonths(months)}",
            DayMatchRule.ByDayOfMonth => DescribeDates(in masks, months),
            DayMatchRule.ByWeekday => DescribeWeekdays(in masks, months),
            DayMatchRule.Either =>
                Join(DescribeDates(in masks, months), " and ", DescribeWeekdays(in masks, months), ""),
            _ when masks.NthWeekdays != 0 => null,
            _ => Join(DescribeDates(in masks, months), ", if that is ", AnyOf(masks.Weekdays), ","),
        };
    }

    public static string Ordinal(int number) => string.Create(CultureInfo.InvariantCulture, $"{number}{(number switch
    {
        11 or 12 or 13 => "th",
        _ => (number % 10) switch { 1 => "st", 2 => "nd", 3 => "rd", _ => "th" },
    })}");

    private static string? Join(string? one, string separator, string? other, string suffix) =>
        one is null || other is null ? null : $"{one}{separator}{other}{suffix}";

    // Lists the month names; empty if all months match.
    private static string MonthsOf(uint months) => BitOperations.PopCount(months) == 12
        ? ""
        : WordList.And(NamesOf(months, CultureInfo.InvariantCulture.DateTimeFormat.GetMonthName));

    private static string InMonths(string months) => months.Length == 0 ? "" : $" in {months}";

    private static string? DescribeDates(in CronMasks masks, string months)
    {
        var isStepped = StepOf(masks.DaysOfMonth) is not null && BitOperations.PopCount(masks.DaysOfMonth) > PartsMax;
        var parts = isStepped
            ? [$"every {Ordinal(StepOf(masks.DaysOfMonth)!.Value)} day from the "
                + Ordinal(BitOperations.TrailingZeroCount(masks.DaysOfMonth))]
            : NamesOf(masks.DaysOfMonth, static day => $"the {Ordinal(day)}").ToList();
        for (var before = 0; before < MonthDaysMin; before++)
        {
            if ((masks.DaysFromLast >> before & 1) != 0)
            {
                parts.Add(before == 0 ? "the last day" : $"the {Ordinal(before + 1)}-last day");
            }
        }

        if (masks.NearestWeekday > 0)
        {
            parts.Add(masks.NearestWeekday == CronMasks.LastOfMonth
                ? "the last working day"
                : $"the working day nearest to the {Ordinal(masks.NearestWeekday)}");
        }

        var isRare = !isStepped && IsMissingInSomeMonth(in masks);
        return parts.Count > PartsMax || masks.DaysFromLast >> MonthDaysMin != 0 ? null
            : !isRare ? $"on {WordList.And(parts)} of {(months.Length > 0 ? months : "each month")}"
            : parts.Count > 1 ? null
            : months.Length == 0 ? $"on {parts[0]} of each month that has one"

            // A single month needs no "that has one": "the 29th of February" is clear enough.
            : BitOperations.PopCount(masks.Months) == 1 ? $"on {parts[0]} of {months}"
            : null;
    }

    /// <summary>Whether a listed day does not exist in one of the selected months, such as April 31.</summary>
    private static bool IsMissingInSomeMonth(in CronMasks masks)
    {
        var last = masks.NearestWeekday < CronMasks.LastOfMonth ? masks.NearestWeekday : 0;
        foreach (var run in ValueRange.AllOf(masks.DaysOfMonth).Where(static run => run.Length < ValueRange.LongMin))
        {
            last = Math.Max(last, (byte)run.Last);
        }

        var months = masks.Months;
        return Enumerable.Range(1, 12).Any(
            month => (months >> month & 1) != 0 && EpochDays.DaysInMonth(CommonYear, month) < last);
    }

    private static string? DescribeWeekdays(in CronMasks masks, string months)
    {
        if (masks.NthWeekdays == 0)
        {
            return ValueRange.AllOf(FromMonday(masks.Weekdays)).ToArray() is [{ Length: >= ValueRange.LongMin }]
                ? $"from {NamesOf(FromMonday(masks.Weekdays), DayName).Single()}{InMonths(months)}"
                : $"every {WordList.And(DaysOf(masks.Weekdays))}{InMonths(months)}";
        }

        var parts = new List<string>();
        var isRare = false;
        for (var rest = masks.NthWeekdays; rest != 0; rest &= rest - 1)
        {
            var (weekday, nth) = Math.DivRem(BitOperations.TrailingZeroCount(rest), CronMasks.LastWeekday);
            parts.Add($"the {Nth[nth]} {DayName(weekday)}");
            isRare |= nth == 4;
        }

        return masks.Weekdays != 0 || parts.Count > PartsMax || (isRare && (parts.Count > 1 || months.Length > 0))
            ? null
            : $"on {WordList.And(parts)} of {(months.Length > 0 ? months : "each month")}"
                + (isRare ? " that has one" : "");
    }

    private static string AnyOf(int weekdays) => weekdays == MondayToFriday
        ? "a working day"
        : $"a {string.Join(" or ", DaysOf(weekdays))}";

    // Moves Sunday from bit 0 to bit 7, because descriptions start the week on Monday.
    private static uint FromMonday(int weekdays) => (uint)((weekdays & ~1) | ((weekdays & 1) << Sunday));

    private static IEnumerable<string> DaysOf(int weekdays) =>
        Enumerable.Range(1, Sunday).Where(day => (FromMonday(weekdays) >> day & 1) != 0).Select(DayName);

    private static string DayName(int weekday) =>
        CultureInfo.InvariantCulture.DateTimeFormat.GetDayName((DayOfWeek)(weekday % 7));

    private static IEnumerable<string> NamesOf(uint values, Func<int, string> nameOf) =>
        ValueRange.AllOf(values).SelectMany(run => run.Length >= ValueRange.LongMin
            ? [$"{nameOf(run.First)} to {nameOf(run.Last)}"]
            : Enumerable.Range(run.First, run.Length).Select(nameOf));

    /// <summary>The step between days, if they are evenly spaced up to the end of the month.</summary>
    private static int? StepOf(uint days)
    {
        if (BitOperations.PopCount(days) < 2)
        {
            return null;
        }

        var first = BitOperations.TrailingZeroCount(days);
        var step = BitOperations.TrailingZeroCount(days >> (first + 1)) + 1;
        var expected = 0u;
        for (var day = first; day <= 31; day += step)
        {
            expected |= 1u << day;
        }

        return expected == days && step > 1 ? step : null;
    }
}
