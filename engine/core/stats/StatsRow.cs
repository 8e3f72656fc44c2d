using System.Runtime.CompilerServices;

namespace Sched.Engine;

/// <summary>
/// The cumulative stats of a queue or namespace, plus their values at the start of the current quarter hour, hour and
/// day. Periods are closed lazily, when the first sample of a later period arrives.
/// </summary>
internal struct StatsRow : IRow
{
    public const long QuarterHourMs = 900_000;
    public const long HourMs = 3_600_000;
    public const int QuartersPerDay = 96;

    /// <summary>The quarter hour being recorded, numbered from 1 at the epoch; 0 if the row is unused.</summary>
    public long QuarterIndexPlusOne;

    /// <summary>When the first sample was recorded.</summary>
    public long FirstSampleMs;

    /// <summary>When a job last succeeded; 0 for never.</summary>
    public long LastSucceededMs;

    public JobStats Totals;
    public JobStats TotalsAtHourStart;
    public JobStats TotalsAtPreviousHourStart;
    public JobStats TotalsAtDayStart;
    public QuarterHourCounts CountsAtQuarterStarts;

    public readonly long QuarterIndex => QuarterIndexPlusOne - 1;

    public readonly int HourIndex => (int)(QuarterIndex / PeriodStats.QuartersPerHour);

    public readonly int DayIndex => (int)(QuarterIndex / QuartersPerDay);

    private readonly int QuarterInHour => (int)(QuarterIndex % PeriodStats.QuartersPerHour);

    /// <summary>The stats of the current and previous hour.</summary>
    /// <param name="hour">
    /// The current hour. It may be later than the row's own hour if the row has had no recent samples.
    /// </param>
    public readonly JobStats GetLastTwoHoursStats(long hour) =>
        hour == HourIndex ? Totals.Subtract(in TotalsAtPreviousHourStart)
        : hour == HourIndex + 1 ? Totals.Subtract(in TotalsAtHourStart)
        : default;

    /// <summary>The number of attempts started in the current and previous hour.</summary>
    public readonly long CountRecentStarts(long hour) =>
        hour == HourIndex
            ? Totals.MutableCounts.StartedAttempts - TotalsAtPreviousHourStart.MutableCounts.StartedAttempts
        : hour == HourIndex + 1
            ? Totals.MutableCounts.StartedAttempts - TotalsAtHourStart.MutableCounts.StartedAttempts
        : 0;

    public readonly PeriodStats GetCurrentDayStats() => new(Totals.Subtract(in TotalsAtDayStart), []);

    public readonly PeriodStats GetCurrentHourStats()
    {
        var quarters = new WorkCounts[PeriodStats.QuartersPerHour];
        for (var i = 0; i <= QuarterInHour; i++)
        {
            var end = i == QuarterInHour ? Totals.MutableCounts : CountsAtQuarterStarts[i + 1];
            quarters[i] = end.Subtract(CountsAtQuarterStarts[i]);
        }

        return new PeriodStats(Totals.Subtract(in TotalsAtHourStart), quarters);
    }

    /// <summary>Starts collecting stats for a quarter hour, and also for its hour and day if those are new.</summary>
    public void BeginQuarterHour(long quarter)
    {
        var (hour, day, next) = (HourIndex, DayIndex, QuarterIndexPlusOne == 0 ? 0 : QuarterInHour + 1);
        QuarterIndexPlusOne = quarter + 1;
        if (HourIndex != hour)
        {
            TotalsAtPreviousHourStart = HourIndex == hour + 1 ? TotalsAtHourStart : Totals;
            TotalsAtHourStart = Totals;
            next = 0;
        }

        TotalsAtDayStart = DayIndex == day ? TotalsAtDayStart : Totals;
        for (var i = next; i <= QuarterInHour; i++)
        {
            CountsAtQuarterStarts[i] = Totals.MutableCounts;
        }
    }

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref QuarterIndexPlusOne);
        fields.Serialize(ref FirstSampleMs);
        fields.Serialize(ref LastSucceededMs);
        fields.Serialize(ref Totals);
        fields.Serialize(ref TotalsAtHourStart);
        fields.Serialize(ref TotalsAtPreviousHourStart);
        fields.Serialize(ref TotalsAtDayStart);
        fields.Serialize(ref CountsAtQuarterStarts);
    }
}

/// <summary>The counts at each 15-minute mark of the current hour so far.</summary>
[InlineArray(PeriodStats.QuartersPerHour)]
internal struct QuarterHourCounts
{
    private WorkCounts _element0;
}
