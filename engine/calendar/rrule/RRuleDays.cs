namespace Sched.Calendar;

/// <summary>
/// The days of an RRULE, in days since 1970-01-01. A period is a day, week, month or year that FREQ and INTERVAL
/// select. Period 0 contains DTSTART. With BYWEEKNO, a year consists of whole weeks, as in ISO 8601.
/// </summary>
internal sealed class RRuleDays
{
    /// <summary>The length of a year with 53 weeks.</summary>
    public const int MaxDaysPerPeriod = 53 * DaysPerWeek;

    private const int DaysPerWeek = 7;
    private const int MonthsPerYear = 12;

    private readonly RRuleFrequency _frequency;
    private readonly int _interval;
    private readonly int _weekStart;
    private readonly int _firstUnit;

    // An empty list allows every value.
    private readonly int[] _months;
    private readonly int[] _weeks;
    private readonly int[] _yearDays;
    private readonly int[] _monthDays;
    private readonly RRuleWeekday[] _weekdays;

    // Whether the 2 in BYDAY=2MO counts the Mondays of the year, instead of the month.
    private readonly bool _countsWeekdaysInYear;

    public RRuleDays(ParsedRRule rule)
    {
        (_frequency, _interval, _weekStart) = (rule.Frequency, rule.Interval, rule.WeekStart);
        (_months, _weeks) = (rule.GetNumbers("BYMONTH"), rule.GetNumbers("BYWEEKNO"));
        (_yearDays, _monthDays) = (rule.GetNumbers("BYYEARDAY"), rule.GetNumbers("BYMONTHDAY"));
        _weekdays = rule.GetWeekdays();
        _firstUnit = GetUnit(EpochDays.FromSeconds(rule.StartLocalSeconds));

        // What the rule omits comes from DTSTART.
        var start = rule.DtStart;
        var namesNoDay = _yearDays.Length + _monthDays.Length + _weekdays.Length == 0;
        if (namesNoDay && (_frequency == RRuleFrequency.Weekly || _weeks.Length > 0))
        {
            _weekdays = [new RRuleWeekday((int)start.DayOfWeek, Ordinal: 0)];
        }
        else if (namesNoDay && _frequency != RRuleFrequency.Daily)
        {
            _monthDays = [start.Day];
        }

        if (_frequency == RRuleFrequency.Yearly && _monthDays.Length > 0
            && _months.Length + _weeks.Length + _yearDays.Length == 0)
        {
            _months = [start.Month];
        }

        _countsWeekdaysInYear = _frequency == RRuleFrequency.Yearly && !rule.Has("BYMONTH");
    }

    /// <summary>The year of the week that contains a day. It is the year that has most of the week's days.</summary>
    public static int GetYearOfWeek(int day, int weekStart)
    {
        EpochDays.ToDate(GetStartOfWeek(day, weekStart) + 3, out var year, out _, out _);
        return year;
    }

    /// <summary>The last period that starts on or before a day. The day must not precede DTSTART.</summary>
    public int FindPeriod(int day) => (GetUnit(day) - _firstUnit) / _interval;

    /// <summary>The first day of a period, and the day after its last.</summary>
    public (int First, int End) GetBounds(int period)
    {
        var unit = _firstUnit + (period * _interval);
        return (GetFirstDay(unit), GetFirstDay(unit + 1));
    }

    /// <summary>Lists the days of a period that pass every BY list, in order.</summary>
    /// <param name="first">See <see cref="GetBounds"/>.</param>
    /// <param name="end">See <see cref="GetBounds"/>.</param>
    /// <param name="buffer">Room for <see cref="MaxDaysPerPeriod"/> days.</param>
    public ReadOnlySpan<int> ListMatches(int first, int end, Span<int> buffer)
    {
        var count = 0;
        for (var day = first; day < end; day++)
        {
            if (Allows(_weeks, ((day - first) / DaysPerWeek) + 1, (end - first) / DaysPerWeek) && Matches(day))
            {
                buffer[count++] = day;
            }
        }

        return buffer[..count];
    }

    private bool Matches(int day)
    {
        EpochDays.ToDate(day, out var year, out var month, out var dayOfMonth);
        var monthLength = EpochDays.DaysInMonth(year, month);
        if (!Allows(_months, month, MonthsPerYear) || !Allows(_monthDays, dayOfMonth, monthLength))
        {
            return false;
        }

        var dayOfYear = day - EpochDays.FromDate(year, 1, 1) + 1;
        var yearLength = EpochDays.DaysInMonth(year, 2) == 29 ? 366 : 365;
        return Allows(_yearDays, dayOfYear, yearLength) && (_countsWeekdaysInYear
            ? AllowsWeekday(day, dayOfYear, yearLength)
            : AllowsWeekday(day, dayOfMonth, monthLength));
    }

    // A negative number in a list counts from the end: -1 is the last position.
    private static bool Allows(ReadOnlySpan<int> list, int position, int length) =>
        list.IsEmpty || list.ContainsAny(position, position - length - 1);

    private bool AllowsWeekday(int day, int position, int length)
    {
        var dayOfWeek = EpochDays.GetDayOfWeek(day);
        var (fromStart, fromEnd) = (((position - 1) / DaysPerWeek) + 1, -((length - position) / DaysPerWeek) - 1);
        foreach (var (weekday, ordinal) in _weekdays)
        {
            if (weekday == dayOfWeek && (ordinal == 0 || ordinal == fromStart || ordinal == fromEnd))
            {
                return true;
            }
        }

        return _weekdays.Length == 0;
    }

    // A unit is the number of a day, week, month or year. Consecutive ones have consecutive numbers.
    private int GetUnit(int day)
    {
        EpochDays.ToDate(day, out var year, out var month, out _);
        return _frequency switch
        {
            RRuleFrequency.Daily => day,
            RRuleFrequency.Weekly => (day - GetStartOfWeek(0, _weekStart)) / DaysPerWeek,
            RRuleFrequency.Monthly => (year * MonthsPerYear) + month - 1,
            _ => _weeks.Length > 0 ? GetYearOfWeek(day, _weekStart) : year,
        };
    }

    private int GetFirstDay(int unit) => _frequency switch
    {
        RRuleFrequency.Daily => unit,
        RRuleFrequency.Weekly => GetStartOfWeek(0, _weekStart) + (unit * DaysPerWeek),
        RRuleFrequency.Monthly => EpochDays.FromDate(unit / MonthsPerYear, (unit % MonthsPerYear) + 1, 1),

        // January 4 is always in week 1.
        _ => _weeks.Length > 0
            ? GetStartOfWeek(EpochDays.FromDate(unit, 1, 4), _weekStart)
            : EpochDays.FromDate(unit, 1, 1),
    };

    private static int GetStartOfWeek(int day, int weekStart) =>
        day - ((EpochDays.GetDayOfWeek(day) - weekStart + DaysPerWeek) % DaysPerWeek);
}
