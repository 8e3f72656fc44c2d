using System.Diagnostics;

namespace Sched.Calendar;

/// <summary>
/// Converts between dates and days since 1970-01-01, for the years 1969 to 2200. In this range every fourth year is a
/// leap year except 2100, so a few multiplications suffice. The arithmetic starts each year in March and treats 2100 as
/// a leap year, then corrects for the nonexistent 2100-02-29.
/// </summary>
internal static class EpochDays
{
    public const int SecondsPerDay = 86_400;

    // Days are counted from 1968-03-01. EpochOffsetDays is the day number of 1970-01-01. Year2100LeapDayNumber is where
    // 2100-02-29 would fall if 2100 were a leap year.
    private const int EpochOffsetDays = 671;
    private const int Year2100LeapDayNumber = 48_212;
    private const int BaseYear = 1968;

    public static void ToDate(int day, out int year, out int month, out int dayOfMonth)
    {
        var days = day + EpochOffsetDays;
        if (days >= Year2100LeapDayNumber)
        {
            days++;
        }

        Debug.Assert(days >= 0, "Dates before 1969 are not supported.");
        var marchYear = (int)(((4u * (uint)days) + 3) / 1_461u);
        var dayOfYear = days - (1_461 * marchYear / 4);
        var monthFromMarch = ((5 * dayOfYear) + 2) / 153;
        dayOfMonth = dayOfYear - (((153 * monthFromMarch) + 2) / 5) + 1;
        month = monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9;
        year = BaseYear + marchYear + (monthFromMarch < 10 ? 0 : 1);
    }

    public static int FromDate(int year, int month, int dayOfMonth)
    {
        var marchYear = (month > 2 ? year : year - 1) - BaseYear;
        var monthFromMarch = month > 2 ? month - 3 : month + 9;
        var days = (1_461 * marchYear / 4) + (((153 * monthFromMarch) + 2) / 5) + dayOfMonth - 1;
        return days - EpochOffsetDays - (days >= Year2100LeapDayNumber ? 1 : 0);
    }

    public static int DaysInMonth(int year, int month) => month switch
    {
        2 => (year & 3) == 0 && year is not (2100 or 2200) ? 29 : 28,
        4 or 6 or 9 or 11 => 30,
        _ => 31,
    };

    /// <summary>The day of the week: 0 is Sunday, 6 is Saturday.</summary>
    public static int GetDayOfWeek(int day) => (int)((uint)(day + 4 + 700) % 7);

    /// <summary>Converts Unix seconds, which may be negative, to days since 1970-01-01.</summary>
    public static int FromSeconds(long seconds) => (int)((seconds + (1_000L * SecondsPerDay)) / SecondsPerDay) - 1_000;
}
