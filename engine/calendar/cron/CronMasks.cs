namespace Sched.Calendar;

/// <summary>How the two day fields of a cron pattern are combined.</summary>
internal enum DayMatchRule : byte
{
    EveryDay,
    ByDayOfMonth,
    ByWeekday,
    EitherField,
    BothFields,
}

/// <summary>A parsed cron pattern: one bit per allowed value.</summary>
internal struct CronMasks
{
    public ulong SecondsMask;
    public ulong MinutesMask;
    public uint HoursMask;

    /// <summary>Bit d stands for day d, 1 to 31.</summary>
    public uint DaysOfMonth;

    /// <summary>Bit n stands for the day n days before the last of the month.</summary>
    public uint DaysBeforeMonthEnd;

    /// <summary>
    /// The n of <c>nW</c> (the working day nearest to day n); 32 for the last day of the month, 0 for none.
    /// </summary>
    public byte NearestWeekdayDayOfMonth;

    /// <summary>Bit m stands for month m, 1 to 12.</summary>
    public ushort MonthsMask;

    /// <summary>Bit 0 stands for Sunday, bit 6 for Saturday.</summary>
    public byte WeekdaysMask;

    /// <summary>
    /// The "nth weekday of the month" selections, such as <c>FRI#2</c>. The bit index is 6 × weekday + (n - 1), where n
    /// is 1 to 5, or 6 for the last such weekday.
    /// </summary>
    public ulong NthWeekdays;

    public DayMatchRule DayMatchRule;
    public bool IsIntervalLike;
    public YearMask Years;

    public const int LastDayMarker = 32;
    public const int LastWeekdayOrdinal = 6;
}

/// <summary>One bit per year, from 1970 to 2199.</summary>
internal struct YearMask
{
    private UInt128 _lowBits;
    private UInt128 _highBits;

    public static YearMask All { get; } = CreateAllYears();

    public readonly bool Contains(int year)
    {
        var index = year - Limits.MinYear;
        return index is >= 0 and < 256 && ((index < 128 ? _lowBits >> index : _highBits >> (index - 128)) & 1) != 0;
    }

    public void Add(int year)
    {
        var index = year - Limits.MinYear;
        if (index < 128)
        {
            _lowBits |= UInt128.One << index;
        }
        else
        {
            _highBits |= UInt128.One << (index - 128);
        }
    }

    private static YearMask CreateAllYears()
    {
        var all = default(YearMask);
        for (var year = Limits.MinYear; year <= Limits.MaxYear; year++)
        {
            all.Add(year);
        }

        return all;
    }
}
