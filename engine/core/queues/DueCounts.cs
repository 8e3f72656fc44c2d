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

    private Day?[] _pagesByDay = [];

    // An empty page kept for reuse. Without it, an almost idle cluster would allocate a new page for every job.
    private Day? _sparePage;

    public long this[long minute]
    {
        get
        {
            var day = minute / MinutesPerDay;
            return day < _pagesByDay.Length ? _pagesByDay[day]?.RunCountsByMinute[minute % MinutesPerDay] ?? 0 : 0;
        }
    }

    /// <summary>Counts the runs that are due by the end of the given minute.</summary>
    public long CountThroughMinute(long minute)
    {
        var count = 0L;
        for (var day = 0; day < _pagesByDay.Length && day * (long)MinutesPerDay <= minute; day++)
        {
            var minutes = Math.Min(minute + 1 - (day * (long)MinutesPerDay), MinutesPerDay);
            for (var i = 0; i < minutes && _pagesByDay[day] is { } page; i++)
            {
                count += page.RunCountsByMinute[i];
            }
        }

        return count;
    }

    public static long ToMinuteNumber(long dueMs) => dueMs / MsPerMinute;

    public void Add(long dueMs, long runs) => AddAtMinute(ToMinuteNumber(dueMs), runs);

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeLargeList(
        ListNonEmptyMinutes(),
        default,
        static (ref fields, minute) => (fields.Serialize(minute.Number), fields.Serialize(minute.Runs)),
        minute => AddAtMinute(minute.Number, minute.Runs));

    private List<(long Number, long Runs)> ListNonEmptyMinutes()
    {
        var minutes = new List<(long Number, long Runs)>();
        for (var day = 0L; day < _pagesByDay.Length; day++)
        {
            for (var minute = 0; minute < MinutesPerDay && _pagesByDay[day] is { } page; minute++)
            {
                if (page.RunCountsByMinute[minute] > 0)
                {
                    minutes.Add(((day * MinutesPerDay) + minute, page.RunCountsByMinute[minute]));
                }
            }
        }

        return minutes;
    }

    private void AddAtMinute(long minute, long runs)
    {
        var number = (int)(minute / MinutesPerDay);
        if (number >= _pagesByDay.Length)
        {
            Array.Resize(ref _pagesByDay, (int)BitOperations.RoundUpToPowerOf2((uint)number + 1));
        }

        var day = _pagesByDay[number] ??= _sparePage ?? new Day();
        _sparePage = day == _sparePage ? null : _sparePage;
        ref var count = ref day.RunCountsByMinute[minute % MinutesPerDay];
        count += runs;
        day.TotalRunCount += runs;
        Invariant.Holds(count >= 0);
        if (day.TotalRunCount == 0)
        {
            (_pagesByDay[number], _sparePage) = (null, day);
        }
    }

    private sealed class Day
    {
        public long[] RunCountsByMinute { get; } = new long[MinutesPerDay];

        public long TotalRunCount { get; set; }
    }
}
