using System.Numerics;

namespace Sched.Engine;

/// <summary>
/// Counts the runs due in each minute, with one page per day. Days without runs have no page, so a job due in a year
/// uses no more memory than a job due tomorrow.
/// </summary>
internal sealed class DueCounts
{
    private const long MsPerMinute = 60_000;
    private const int MinutesPerDay = 24 * 60;

    private Day?[] _days = [];

    // An empty page kept for reuse. Without it, an almost idle cluster would allocate a new page for every job.
    private Day? _spare;

    public long this[long minute]
    {
        get
        {
            var day = minute / MinutesPerDay;
            return day < _days.Length ? _days[day]?.Minutes[minute % MinutesPerDay] ?? 0 : 0;
        }
    }

    /// <summary>Counts the runs that are due by the end of the given minute.</summary>
    public long CountThrough(long minute)
    {
        var count = 0L;
        for (var day = 0; day < _days.Length && day * (long)MinutesPerDay <= minute; day++)
        {
            var minutes = Math.Min(minute + 1 - (day * (long)MinutesPerDay), MinutesPerDay);
            for (var i = 0; i < minutes && _days[day] is { } page; i++)
            {
                count += page.Minutes[i];
            }
        }

        return count;
    }

    public static long MinuteOf(long dueMs) => dueMs / MsPerMinute;

    public void Add(long dueMs, long runs) => AddAt(MinuteOf(dueMs), runs);

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeLargeList(
        MinutesInUse(),
        default,
        static (ref fields, minute) => (fields.Serialize(minute.Number), fields.Serialize(minute.Runs)),
        minute => AddAt(minute.Number, minute.Runs));

    private List<(long Number, long Runs)> MinutesInUse()
    {
        var minutes = new List<(long Number, long Runs)>();
        for (var day = 0L; day < _days.Length; day++)
        {
            for (var minute = 0; minute < MinutesPerDay && _days[day] is { } page; minute++)
            {
                if (page.Minutes[minute] > 0)
                {
                    minutes.Add(((day * MinutesPerDay) + minute, page.Minutes[minute]));
                }
            }
        }

        return minutes;
    }

    private void AddAt(long minute, long runs)
    {
        var number = (int)(minute / MinutesPerDay);
        if (number >= _days.Length)
        {
            Array.Resize(ref _days, (int)BitOperations.RoundUpToPowerOf2((uint)number + 1));
        }

        var day = _days[number] ??= _spare ?? new Day();
        _spare = day == _spare ? null : _spare;
        ref var count = ref day.Minutes[minute % MinutesPerDay];
        count += runs;
        day.Runs += runs;
        Invariant.Holds(count >= 0);
        if (day.Runs == 0)
        {
            (_days[number], _spare) = (null, day);
        }
    }

    private sealed class Day
    {
        public long[] Minutes { get; } = new long[MinutesPerDay];

        public long Runs { get; set; }
    }
}
