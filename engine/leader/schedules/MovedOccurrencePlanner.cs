using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Plans a schedule whose calendar moves occurrences. It presents the moved times to <see cref="OccurrencePlanner"/> as
/// an ordinary schedule, so that all policies apply to them, and translates the result back to unmoved times.
/// </summary>
/// <param name="schedule">The unmoved occurrences.</param>
/// <param name="policy">The schedule's policies.</param>
/// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
/// <param name="nowMs">The current cluster time.</param>
/// <param name="request">Where the last plan ended.</param>
internal sealed class MovedOccurrencePlanner(
    ISchedule schedule, SchedulePolicy policy, long epochUnixMs, long nowMs, PlanningRequest request) : ISchedule
{
    // The times on which unprocessed occurrences land, in order, and for each the unmoved times of those occurrences.
    // They are read on demand. All times here are cluster times.
    private readonly List<long> _movedTimes = [];
    private readonly List<List<long>> _unmovedTimeGroups = [];
    private long? _nextUnmovedMs;

    // The last unmoved time that this plan may cover.
    private long _maxUnmovedMs = Limits.MaxDueMs;

    public long LeadTimeMs => schedule.LeadTimeMs;

    public ScheduleStep? Plan()
    {
        _nextUnmovedMs = FindUnmovedTimeAfter(request.PlanAfterMs);
        var step = new ScheduleStep(request.ScheduleSeq, request.Revision, request.PlanAfterMs, null, [], IsLast: false)
        {
            ReplacedFireTimeMs = request.ReplacedFireTimeMs,
            Calendar = new CalendarPlan(request.Calendar!.Revision),
        };
        var isSplit = _nextUnmovedMs <= request.MergeBoundaryMs;
        _maxUnmovedMs = isSplit ? request.MergeBoundaryMs!.Value : _maxUnmovedMs;
        if (request.IsPaused && !isSplit)
        {
            return step;
        }

        if (request.MovedOccurrenceCutoffMs is { } definedMs && CountMovedTimesUpTo(definedMs) is > 0 and var before)
        {
            // They have no outcome if they precede the schedule, unless a calendar change may have moved them there.
            var skipped = ToSkippedRange(_unmovedTimeGroups.Take(before).SelectMany(static group => group));
            var outcome = request.IsFirstDefinition && request.Calendar.UpdatedAtMs <= definedMs
                ? ScheduleOutcome.None
                : ScheduleOutcome.SkippedMisfire;
            if (outcome != ScheduleOutcome.None || skipped.LastMs <= nowMs)
            {
                return step with { Skipped = skipped, Calendar = step.Calendar with { SkippedOutcome = outcome } };
            }

            // Leave them unprocessed, because a calendar change may still move them back into the future.
            _movedTimes.RemoveRange(0, before);
            _unmovedTimeGroups.RemoveRange(0, before);
        }

        if (!TryLoadMovedTimesUpTo(0))
        {
            return step with { IsLast = !isSplit };
        }

        if (request.IsPaused)
        {
            return step with
            {
                Skipped = ToSkippedRange(
                    _unmovedTimeGroups.Take(CountMovedTimesUpTo(long.MaxValue)).SelectMany(static group => group)),
                Calendar = step.Calendar with { SkippedOutcome = ScheduleOutcome.SkippedPaused },
            };
        }

        var planner = new OccurrencePlanner(this, policy, epochUnixMs, nowMs);
        return planner.Plan(request with { PlanAfterMs = _movedTimes[0] - 1 }) is { } moved
            ? TranslateToUnmovedTimes(step, moved with { IsLast = moved.IsLast && !isSplit })
            : null;
    }

    public bool TryGetNext(long afterMs, out long fireTimeMs) =>
        TryGetMovedTime(CountMovedTimesUpTo(afterMs - epochUnixMs), out fireTimeMs);

    public bool TryGetPrevious(long beforeMs, out long fireTimeMs) =>
        TryGetMovedTime(CountMovedTimesUpTo(beforeMs - epochUnixMs - 1) - 1, out fireTimeMs);

    public int GetLocalDay(long ms) => schedule.GetLocalDay(ms);

    public long GetEndOfDayMs(int day) => schedule.GetEndOfDayMs(day);

    private static SkippedOccurrences ToSkippedRange(IEnumerable<long> times) => times.ToArray() is { Length: > 0 } all
        ? new SkippedOccurrences(all[0], all[^1], all.Length, IsAtLeast: false)
        : default;

    private ScheduleStep TranslateToUnmovedTimes(ScheduleStep step, ScheduleStep moved)
    {
        var occurrences = new PlannedOccurrence[moved.Occurrences.Length];
        var merged = new SkippedOccurrences[occurrences.Length];
        foreach (var (i, occurrence) in moved.Occurrences.Index())
        {
            var group = _unmovedTimeGroups[_movedTimes.BinarySearch(occurrence.FireTimeMs)];
            var nearestMs = group.MinBy(ms => Math.Abs(ms - occurrence.FireTimeMs));
            occurrences[i] = occurrence with { FireTimeMs = nearestMs };
            merged[i] = ToSkippedRange(group.Where(ms => ms != nearestMs));
        }

        var isDuringPause = moved.Skipped?.LastMs <= request.PausedUntilMs;
        return step with
        {
            Skipped = moved.Skipped is { } skipped
                ? ToSkippedRange(
                    _unmovedTimeGroups.Take(CountMovedTimesUpTo(skipped.LastMs)).SelectMany(static group => group))
                : null,
            SkippedDays = moved.SkippedDays,
            Occurrences = occurrences,
            IsLast = moved.IsLast,
            Calendar = step.Calendar! with
            {
                SkippedOutcome = isDuringPause ? ScheduleOutcome.SkippedPaused : ScheduleOutcome.SkippedMisfire,
                MergedOccurrences = merged,
            },
        };
    }

    private bool TryGetMovedTime(int index, out long unixMs)
    {
        var isFound = index >= 0 && TryLoadMovedTimesUpTo(index);
        unixMs = isFound ? _movedTimes[index] + epochUnixMs : 0;
        return isFound;
    }

    // Counts the moved times up to and including the given time.
    private int CountMovedTimesUpTo(long ms)
    {
        for (var hasMore = true; hasMore && (_movedTimes.Count == 0 || _movedTimes[^1] < ms);)
        {
            hasMore = TryLoadMovedTimesUpTo(_movedTimes.Count);
        }

        var index = _movedTimes.BinarySearch(ms);
        return index >= 0 ? index + 1 : ~index;
    }

    // Reads moved times up to the given index. Returns false if there are fewer.
    private bool TryLoadMovedTimesUpTo(int index)
    {
        // A backfill ends before the occurrences that were moved into the future: the schedule itself runs those.
        while (_movedTimes.Count <= index && _nextUnmovedMs is { } firstMs && ToMovedTime(firstMs) is var atMs
            && !(request.IsBackfill && atMs > nowMs))
        {
            List<long> group = [];
            for (; _nextUnmovedMs is { } ms && ToMovedTime(ms) <= atMs; _nextUnmovedMs = FindUnmovedTimeAfter(ms))
            {
                group.Add(ms);
            }

            _movedTimes.Add(atMs);
            _unmovedTimeGroups.Add(group);
        }

        return index < _movedTimes.Count;
    }

    private long ToMovedTime(long ms) => schedule.GetMovedTimeMs(ms + epochUnixMs) - epochUnixMs;

    private long? FindUnmovedTimeAfter(long ms) =>
        schedule.TryGetNext(ms + epochUnixMs, out var unixMs) && unixMs - epochUnixMs <= _maxUnmovedMs
            ? unixMs - epochUnixMs
            : null;
}
