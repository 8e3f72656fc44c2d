using System.Runtime.CompilerServices;

namespace Sched.Engine;

/// <summary>
/// A schedule's daily stats for the last 40 days. When the window is full, the oldest days are written to the store as
/// an immutable 30-day record. Each day therefore stays writable for at least ten days, so a run that finishes late
/// still counts toward the day of its occurrence.
/// </summary>
internal struct ScheduleDays : IRow
{
    public const int InMemory = PerRecord + 10;
    public const int PerRecord = 30;

    private int _newest;
    private Slots _slots;

    /// <summary>Lists the days that had occurrences and are not in the store yet, oldest first.</summary>
    public readonly List<ScheduleDay> ToList()
    {
        var days = new List<ScheduleDay>();
        for (var day = FirstOpen; day <= _newest; day++)
        {
            if (BitsOf(day) != 0)
            {
                days.Add(ScheduleDay.Of(day, BitsOf(day)));
            }
        }

        return days;
    }

    /// <summary>
    /// Returns the range of 30-day records to flush to the store before recording stats for the given day.
    /// </summary>
    public readonly (int First, int Count) ClosedBy(int day)
    {
        // A schedule that has never fired has no days to write.
        var first = FirstOpen / PerRecord;
        return (first, _newest == 0 ? 0 : Math.Max(0, RecordsUntil(Math.Min(day - InMemory, _newest)) - first));
    }

    /// <summary>Serializes the 30 days of a record.</summary>
    public readonly byte[] Write(int record)
    {
        Span<uint> days = stackalloc uint[PerRecord];
        for (var i = 0; i < PerRecord; i++)
        {
            days[i] = BitsOf((record * PerRecord) + i);
        }

        return ScheduleDay.Write(days);
    }

    /// <summary>
    /// Starts collecting stats for the day of a due occurrence. A day older than the in-memory window means that the
    /// clock was rewound a long way, in which case the stats of later days are discarded.
    /// </summary>
    public void Begin(int day)
    {
        if (day <= _newest - InMemory || day >= _newest + InMemory)
        {
            _slots = default;
            _newest = day;
        }

        while (_newest < day)
        {
            _slots[++_newest % InMemory] = 0;
        }
    }

    /// <summary>Adds an occurrence's outcome to the daily stats, unless that day's stats are final.</summary>
    public void Add(int day, DayOutcome outcome, int runs, int runMs)
    {
        if (day > 0 && day >= FirstOpen && day <= _newest)
        {
            _slots[day % InMemory] = ScheduleDay.Of(day, BitsOf(day)).With(outcome, runs, runMs).ToBits();
        }
    }

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref _newest);
        foreach (ref var day in (Span<uint>)_slots)
        {
            fields.Serialize(ref day);
        }
    }

    private readonly int FirstOpen => RecordsUntil(_newest - InMemory) * PerRecord;

    // Returns a day's packed stats. Returns 0 for a day after the newest day, because its ring buffer slot still holds
    // an older day's stats.
    private readonly uint BitsOf(int day) => day <= _newest ? _slots[day % InMemory] : 0;

    /// <summary>The number of 30-day records that start on or before the given day.</summary>
    private static int RecordsUntil(int day) => day < 0 ? 0 : (day / PerRecord) + 1;

    [InlineArray(InMemory)]
    private struct Slots
    {
        private uint _first;
    }
}
