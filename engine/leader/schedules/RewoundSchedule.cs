using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Wraps a schedule to exclude occurrences that passed before the clock was rewound. They already have an outcome and
/// must not fire again.
/// </summary>
/// <param name="schedule">The unfiltered schedule.</param>
/// <param name="passed">The ranges to exclude, sorted and disjoint.</param>
/// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
internal sealed class RewoundSchedule(ISchedule schedule, IReadOnlyList<FiredRange> passed, long epochUnixMs)
    : ISchedule
{
    public long EarlyMs => schedule.EarlyMs;

    public bool TryNext(long afterMs, out long fireTimeMs)
    {
        var isFound = schedule.TryNext(afterMs, out fireTimeMs);
        foreach (var range in passed)
        {
            if (isFound && Has(range, fireTimeMs))
            {
                isFound = schedule.TryNext(range.ToMs + epochUnixMs, out fireTimeMs);
            }
        }

        return isFound;
    }

    public bool TryPrevious(long beforeMs, out long fireTimeMs)
    {
        var isFound = schedule.TryPrevious(beforeMs, out fireTimeMs);
        for (var i = passed.Count - 1; i >= 0; i--)
        {
            if (isFound && Has(passed[i], fireTimeMs))
            {
                isFound = schedule.TryPrevious(passed[i].FromMs + epochUnixMs, out fireTimeMs);
            }
        }

        return isFound;
    }

    public long MovedTo(long fireTimeMs) => schedule.MovedTo(fireTimeMs);

    public int DayOf(long ms) => schedule.DayOf(ms);

    public long EndOfDay(int day) => schedule.EndOfDay(day);

    private bool Has(FiredRange range, long unixMs) => range.Contains(unixMs - epochUnixMs);
}
