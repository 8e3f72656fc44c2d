using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Wraps a schedule to exclude occurrences that passed before the clock was rewound. They already have an outcome and
/// must not fire again.
/// </summary>
/// <param name="schedule">The unfiltered schedule.</param>
/// <param name="firedRanges">The ranges to exclude, sorted and disjoint.</param>
/// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
internal sealed class RewoundSchedule(ISchedule schedule, IReadOnlyList<FiredRange> firedRanges, long epochUnixMs)
    : ISchedule
{
    public long LeadTimeMs => schedule.LeadTimeMs;

    public bool TryGetNext(long afterMs, out long fireTimeMs)
    {
        var isFound = schedule.TryGetNext(afterMs, out fireTimeMs);
        foreach (var range in firedRanges)
        {
            if (isFound && IsInFiredRange(range, fireTimeMs))
            {
                isFound = schedule.TryGetNext(range.ToMs + epochUnixMs, out fireTimeMs);
            }
        }

        return isFound;
    }

    public bool TryGetPrevious(long beforeMs, out long fireTimeMs)
    {
        var isFound = schedule.TryGetPrevious(beforeMs, out fireTimeMs);
        for (var i = firedRanges.Count - 1; i >= 0; i--)
        {
            if (isFound && IsInFiredRange(firedRanges[i], fireTimeMs))
            {
                isFound = schedule.TryGetPrevious(firedRanges[i].FromMs + epochUnixMs, out fireTimeMs);
            }
        }

        return isFound;
    }

    public long GetMovedTimeMs(long fireTimeMs) => schedule.GetMovedTimeMs(fireTimeMs);

    public int GetLocalDay(long ms) => schedule.GetLocalDay(ms);

    public long GetEndOfDayMs(int day) => schedule.GetEndOfDayMs(day);

    private bool IsInFiredRange(FiredRange range, long unixMs) => range.Contains(unixMs - epochUnixMs);
}
