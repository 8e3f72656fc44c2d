using System.Runtime.CompilerServices;

namespace Sched.Engine;

/// <summary>
/// The cumulative stats of a queue or namespace, plus their values at the start of the current quarter hour, hour and
/// day. Periods are closed lazily, when the first sample of a later period arrives.
/// </summary>
internal struct StatsRow : IRow
{
    public const long QuarterMs = 900_000;
    public const long HourMs = 3_600_000;
    public const int QuartersPerDay = 96;

    /// <summary>The quarter hour being recorded, numbered from 1 at the epoch; 0 if the row is unused.</summary>
    public long QuarterNumber;

    /// <summary>When the first sample was recorded.</summary>
    public long SinceMs;

    /// <summary>When a job last succeeded; 0 for never.</summary>
    public long SucceededMs;

    public JobStats Now;
    public JobStats AtHour;
    public JobStats AtLastHour;
    public JobStats AtDay;
    public QuarterHourCounts AtQuarters;

    public readonly long Quarter => QuarterNumber - 1;

    public readonly int Hour => (int)(Quarter / PeriodStats.QuartersPerHour);

    public readonly int Day => (int)(Quarter / QuartersPerDay);

    private readonly int QuarterInHour => (int)(Quarter % PeriodStats.QuartersPerHour);

    /// <summary>The stats of the current and previous hour.</summary>
    /// <param name="hour">
    /// The current hour. It may be later than the row's own hour if the row has had no recent samples.
    /// </param>
    public readonly JobStats Recent(long hour) =>
        hour == Hour ? Now.Since(in AtLastHour) : hour == Hour + 1 ? Now.Since(in AtHour) : default;

    /// <summary>The number of attempts started in the current and previous hour.</summary>
    public readonly long RecentStarts(long hour) =>
        hour == Hour ? Now.Work.Started - AtLastHour.Work.Started
        : hour == Hour + 1 ? Now.Work.Started - AtHour.Work.Started
        : 0;

    public readonly PeriodStats OpenDay() => new(Now.Since(in AtDay), []);

    public readonly PeriodStats OpenHour()
    {
        var quarters = new WorkCounts[PeriodStats.QuartersPerHour];
        for (var i = 0; i <= QuarterInHour; i++)
        {
            var end = i == QuarterInHour ? Now.Work : AtQuarters[i + 1];
            quarters[i] = end.Since(AtQuarters[i]);
        }

        return new PeriodStats(Now.Since(in AtHour), quarters);
    }

    /// <summary>Starts collecting stats for a quarter hour, and also for its hour and day if those are new.</summary>
    public void Begin(long quarter)
    {
        var (hour, day, next) = (Hour, Day, QuarterNumber == 0 ? 0 : QuarterInHour + 1);
        QuarterNumber = quarter + 1;
        if (Hour != hour)
        {
            AtLastHour = Hour == hour + 1 ? AtHour : Now;
            AtHour = Now;
            next = 0;
        }

        AtDay = Day == day ? AtDay : Now;
        for (var i = next; i <= QuarterInHour; i++)
        {
            AtQuarters[i] = Now.Work;
        }
    }

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref QuarterNumber);
        fields.Serialize(ref SinceMs);
        fields.Serialize(ref SucceededMs);
        fields.Serialize(ref Now);
        fields.Serialize(ref AtHour);
        fields.Serialize(ref AtLastHour);
        fields.Serialize(ref AtDay);
        fields.Serialize(ref AtQuarters);
    }
}

/// <summary>The counts at each 15-minute mark of the current hour so far.</summary>
[InlineArray(PeriodStats.QuartersPerHour)]
internal struct QuarterHourCounts
{
    private WorkCounts _first;
}
