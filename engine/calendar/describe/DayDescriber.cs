using System.Globalization;
using System.Numerics;

namespace Sched.Calendar;

/// <summary>
/// Describes the days on which a cron pattern fires. Each method returns null if there is no short description.
/// </summary>
internal static class DayDescriber
{
    public const string EveryDayText = "every day";

    private const int MaxListedParts = 4;
    private const int AllWeekdaysMask = 0x7f;
    private const int MondayToFridayMask = 0x3e;
    private const int SundayBit = 7;

    // The length of the shortest month.
    private const int MinDaysInMonth = 28;
    private const int NonLeapYear = 2027;

    private static readonly string[] OrdinalWords = ["first", "second", "third", "fourth", "fifth", "last"];

    public static string? Describe(in CronMasks masks)
    {
        var isAnyDate = BitOperations.PopCount(masks.DaysOfMonth) == 31;
        var isAnyWeekday = masks.WeekdaysMask == AllWeekdaysMask;
        var rule = masks.DayMatchRule switch
        {
            DayMatchRule.ByDayOfMonth when isAnyDate => DayMatchRule.EveryDay,
            DayMatchRule.ByWeekday when isAnyWeekday => DayMatchRule.EveryDay,
            DayMatchRule.EitherField when isAnyDate || isAnyWeekday => DayMatchRule.EveryDay,
            DayMatchRule.BothFields when isAnyDate && isAnyWeekday => DayMatchRule.EveryDay,
            DayMatchRule.BothFields when isAnyDate => DayMatchRule.ByWeekday,
            DayMatchRule.BothFields when isAnyWeekday => DayMatchRule.ByDayOfMonth,
            _ => masks.DayMatchRule,
        };
        var months = FormatMonthList(masks.MonthsMask);
        return rule switch
        {
            DayMatchRule.EveryDay => $"{EveryDayText}{FormatMonthsSuffix(months)}",
            DayMatchRule.ByDayOfMonth => DescribeDates(in masks, months),
            DayMatchRule.ByWeekday => DescribeWeekdays(in masks, months),
            DayMatchRule.EitherField =>
                JoinUnlessNull(DescribeDates(in masks, months), " and ", DescribeWeekdays(in masks, months), ""),
            _ when masks.NthWeekdays != 0 => null,
            _ => JoinUnlessNull(
                DescribeDates(in masks, months), ", if that is ", DescribeAnyOfWeekdays(masks.WeekdaysMask), ","),
        };
    }

    public static string DescribeBusinessDay(int nth, uint months)
    {
        var ordinal = nth > 0 ? FormatOrdinal(nth) : nth == -1 ? "last" : $"{FormatOrdinal(-nth)}-last";
        var names = FormatMonthList(months);
        return $"on the {ordinal} business day of {(names.Length > 0 ? names : "each month")}";
    }

    public static string FormatOrdinal(int number) => string.Create(
        CultureInfo.InvariantCulture, $"{number}{(number switch
        {
            11 or 12 or 13 => "th",
            _ => (number % 10) switch { 1 => "st", 2 => "nd", 3 => "rd", _ => "th" },
        })}");

    private static string? JoinUnlessNull(string? one, string separator, string? other, string suffix) =>
        one is null || other is null ? null : $"{one}{separator}{other}{suffix}";

    // Lists the month names; empty if all months match.
    private static string FormatMonthList(uint months) => BitOperations.PopCount(months) == 12
        ? ""
        : WordList.JoinWithAnd(FormatValueRanges(months, CultureInfo.InvariantCulture.DateTimeFormat.GetMonthName));

    private static string FormatMonthsSuffix(string months) => months.Length == 0 ? "" : $" in {months}";

    private static string? DescribeDates(in CronMasks masks, string months)
    {
        var isStepped = FindDayStep(masks.DaysOfMonth) is not null
            && BitOperations.PopCount(masks.DaysOfMonth) > MaxListedParts;
        var parts = isStepped
            ? [$"every {FormatOrdinal(FindDayStep(masks.DaysOfMonth)!.Value)} day from the "
                + FormatOrdinal(BitOperations.TrailingZeroCount(masks.DaysOfMonth))]
            : FormatValueRanges(masks.DaysOfMonth, static day => $"the {FormatOrdinal(day)}").ToList();
        for (var before = 0; before < MinDaysInMonth; before++)
        {
            if ((masks.DaysBeforeMonthEnd >> before & 1) != 0)
            {
                parts.Add(before == 0 ? "the last day" : $"the {FormatOrdinal(before + 1)}-last day");
            }
        }

        if (masks.NearestWeekdayDayOfMonth > 0)
        {
            parts.Add(masks.NearestWeekdayDayOfMonth == CronMasks.LastDayMarker
                ? "the last working day"
                : $"the working day nearest to the {FormatOrdinal(masks.NearestWeekdayDayOfMonth)}");
        }

        var isRare = !isStepped && IsMissingInSomeMonth(in masks);
        return parts.Count > MaxListedParts || masks.DaysBeforeMonthEnd >> MinDaysInMonth != 0 ? null
            : !isRare ? $"on {WordList.JoinWithAnd(parts)} of {(months.Length > 0 ? months : "each month")}"
            : parts.Count > 1 ? null
            : months.Length == 0 ? $"on {parts[0]} of each month that has one"

            // A single month needs no "that has one": "the 29th of February" is clear enough.
            : BitOperations.PopCount(masks.MonthsMask) == 1 ? $"on {parts[0]} of {months}"
            : null;
    }

    /// <summary>Whether a listed day does not exist in one of the selected months, such as April 31.</summary>
    private static bool IsMissingInSomeMonth(in CronMasks masks)
    {
        var last = masks.NearestWeekdayDayOfMonth < CronMasks.LastDayMarker ? masks.NearestWeekdayDayOfMonth : 0;
        foreach (var run in ValueRange.FromSetBits(masks.DaysOfMonth)
            .Where(static run => run.Length < ValueRange.MinLengthForRangeText))
        {
            last = Math.Max(last, (byte)run.Last);
        }

        var months = masks.MonthsMask;
        return Enumerable.Range(1, 12).Any(
            month => (months >> month & 1) != 0 && EpochDays.DaysInMonth(NonLeapYear, month) < last);
    }

    private static string? DescribeWeekdays(in CronMasks masks, string months)
    {
        if (masks.NthWeekdays == 0)
        {
            return ValueRange.FromSetBits(ToMondayFirstMask(masks.WeekdaysMask)).ToArray()
                is [{ Length: >= ValueRange.MinLengthForRangeText }]
                ? $"from {FormatValueRanges(ToMondayFirstMask(masks.WeekdaysMask), DayName).Single()}"
                    + $"{FormatMonthsSuffix(months)}"
                : $"every {WordList.JoinWithAnd(ListWeekdayNames(masks.WeekdaysMask))}{FormatMonthsSuffix(months)}";
        }

        var parts = new List<string>();
        var isRare = false;
        for (var rest = masks.NthWeekdays; rest != 0; rest &= rest - 1)
        {
            var (weekday, nth) = Math.DivRem(BitOperations.TrailingZeroCount(rest), CronMasks.LastWeekdayOrdinal);
            parts.Add($"the {OrdinalWords[nth]} {DayName(weekday)}");
            isRare |= nth == 4;
        }

        return masks.WeekdaysMask != 0 || parts.Count > MaxListedParts
            || (isRare && (parts.Count > 1 || months.Length > 0))
            ? null
            : $"on {WordList.JoinWithAnd(parts)} of {(months.Length > 0 ? months : "each month")}"
                + (isRare ? " that has one" : "");
    }

    private static string DescribeAnyOfWeekdays(int weekdays) => weekdays == MondayToFridayMask
        ? "a working day"
        : $"a {string.Join(" or ", ListWeekdayNames(weekdays))}";

    // Moves Sunday from bit 0 to bit 7, because descriptions start the week on Monday.
    private static uint ToMondayFirstMask(int weekdays) => (uint)((weekdays & ~1) | ((weekdays & 1) << SundayBit));

    private static IEnumerable<string> ListWeekdayNames(int weekdays) =>
        Enumerable.Range(1, SundayBit).Where(day => (ToMondayFirstMask(weekdays) >> day & 1) != 0).Select(DayName);

    private static string DayName(int weekday) =>
        CultureInfo.InvariantCulture.DateTimeFormat.GetDayName((DayOfWeek)(weekday % 7));

    private static IEnumerable<string> FormatValueRanges(uint values, Func<int, string> nameOf) =>
        ValueRange.FromSetBits(values).SelectMany(run => run.Length >= ValueRange.MinLengthForRangeText
            ? [$"{nameOf(run.First)} to {nameOf(run.Last)}"]
            : Enumerable.Range(run.First, run.Length).Select(nameOf));

    /// <summary>The step between days, if they are evenly spaced up to the end of the month.</summary>
    private static int? FindDayStep(uint days)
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
