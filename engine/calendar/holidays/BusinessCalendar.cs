using System.Globalization;

namespace Sched.Calendar;

/// <summary>
/// The business days: all days except the weekend and the listed dates. Days are counted from 1970-01-01.
/// </summary>
public sealed class BusinessCalendar
{
    /// <summary>The maximum number of consecutive non-business days. It bounds how far an occurrence moves.</summary>
    public const int MaxConsecutiveDaysOff = 366;

    /// <summary>The maximum number of business days in a month.</summary>
    public const int MaxBusinessDaysPerMonth = 31;

    /// <summary>The weekend of a calendar in which every day of the week can be a business day.</summary>
    public const string NoWeekend = "none";

    // Indexed by DayOfWeek.
    private static readonly string[] DayNames = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

    private readonly Exclusions _holidays;
    private readonly bool[] _isWeekendByDay = new bool[7];

    /// <exception cref="CalendarException">There are too many consecutive non-business days.</exception>
    public BusinessCalendar(IReadOnlyCollection<DateRange> dates, IEnumerable<DayOfWeek> weekend)
    {
        ArgumentNullException.ThrowIfNull(dates);
        ArgumentNullException.ThrowIfNull(weekend);
        _holidays = new Exclusions(dates);
        foreach (var day in weekend)
        {
            _isWeekendByDay[(int)day] = true;
        }

        if (!_isWeekendByDay.Contains(false))
        {
            throw new CalendarException(
                CalendarError.Invalid, "weekend", 0, "Every day is a weekend day. Leave at least one business day.");
        }

        LastHolidayDay = dates.Select(static range => range.LastDay).DefaultIfEmpty().Max();
        foreach (var (first, _) in dates)
        {
            if (BusinessDayOnOrAfter(first) - BusinessDayOnOrBefore(first) > MaxConsecutiveDaysOff + 1)
            {
                var date = DateTime.UnixEpoch.AddDays(first).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
                throw new CalendarException(
                    CalendarError.Invalid, "dates", 0,
                    $"More than {MaxConsecutiveDaysOff} consecutive days around {date} are excluded. "
                    + "Pause schedules instead.");
            }
        }
    }

    /// <summary>The last listed date; 0 if there is none.</summary>
    public int LastHolidayDay { get; }

    /// <summary>Reads dates as <see cref="DateRange.Parse"/> does, and a weekend as in the API.</summary>
    /// <exception cref="CalendarException">The calendar is invalid.</exception>
    public static BusinessCalendar Parse(IEnumerable<string> dates, IReadOnlyList<string> weekend) => new(
        [.. dates.Select(DateRange.Parse)],
        NormalizeWeekend(weekend).Except([NoWeekend]).Select(static day => (DayOfWeek)Array.IndexOf(DayNames, day)));

    /// <summary>Returns weekend days from MON to SUN, or only <see cref="NoWeekend"/>. Default: SAT and SUN.</summary>
    /// <exception cref="CalendarException">A value is not a day.</exception>
    public static string[] NormalizeWeekend(IReadOnlyList<string> weekend)
    {
        string[] given = [.. weekend.Select(static day => day.ToUpperInvariant())];
        return given.Length == 0 ? ["SAT", "SUN"]
            : given is [var only] && only.Equals(NoWeekend, StringComparison.OrdinalIgnoreCase) ? [NoWeekend]
            : given.Except(DayNames).FirstOrDefault() is not { } unknown
                ? [.. DayNames[1..].Append(DayNames[0]).Intersect(given)]
            : throw new CalendarException(
                CalendarError.Invalid, "weekend", 0, $"'{unknown}' is not a day. Use MON to SUN, or only none.");
    }

    /// <summary>Whether a day is neither a weekend day nor a listed date.</summary>
    public bool IsBusinessDay(int day) =>
        !_isWeekendByDay[EpochDays.GetDayOfWeek(day)] && !IsHoliday(day);

    /// <summary>Whether a day is one of the listed dates.</summary>
    public bool IsHoliday(int day) => _holidays.TryFindRange(day, out _, out _);

    /// <summary>The first business day at or after a day.</summary>
    public int BusinessDayOnOrAfter(int day)
    {
        while (!IsBusinessDay(day))
        {
            day = (_holidays.TryFindRange(day, out _, out var last) ? last : day) + 1;
        }

        return day;
    }

    /// <summary>The last business day at or before a day.</summary>
    public int BusinessDayOnOrBefore(int day)
    {
        while (!IsBusinessDay(day))
        {
            day = (_holidays.TryFindRange(day, out var first, out _) ? first : day) - 1;
        }

        return day;
    }

    /// <summary>
    /// The nth business day of a month, counted from the end if negative. If the month has fewer, the last one counted;
    /// if it has none, the last business day before it.
    /// </summary>
    internal int GetNthBusinessDay(int year, int month, int nth)
    {
        var first = EpochDays.FromDate(year, month, 1);
        int[] days = [.. Enumerable.Range(first, EpochDays.DaysInMonth(year, month)).Where(IsBusinessDay)];
        return days.Length == 0
            ? BusinessDayOnOrBefore(first)
            : days[Math.Clamp(nth > 0 ? nth - 1 : days.Length + nth, 0, days.Length - 1)];
    }
}

/// <summary>What happens to an occurrence on a day that is not a business day.</summary>
public enum NonBusinessDayPolicy
{
    /// <summary>The day has no occurrences.</summary>
    Skip = 0,

    /// <summary>The occurrence runs at the same local time on the next business day.</summary>
    Next = 1,

    /// <summary>The occurrence runs at the same local time on the previous business day.</summary>
    Previous = 2,
}
