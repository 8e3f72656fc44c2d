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
    private readonly List<long> _times = [];
    private readonly List<List<long>> _groups = [];
    private long? _unreadMs;

    // The last unmoved time that this plan may cover.
    private long _untilMs = Limits.DueMsMax;

    public long EarlyMs => schedule.EarlyMs;

    public ScheduleStep? Plan()
    {
        _unreadMs = UnmovedAfter(request.AfterMs);
        var step = new ScheduleStep(request.Schedule, request.Revision, request.AfterMs, null, [], IsLast: false)
        {
            ReplacesMs = request.ReplacesMs,
            Calendar = new CalendarPlan(request.Calendar!.Revision),
        };
        var isSplit = _unreadMs <= request.SplitMs;
        _untilMs = isSplit ? request.SplitMs!.Value : _untilMs;
        if (request.IsPaused && !isSplit)
        {
            return step;
        }

        if (request.MovedAfterMs is { } definedMs && CountUpTo(definedMs) is > 0 and var before)
        {
            // They have no outcome if they precede the schedule, unless a calendar change may have moved them there.
            var skipped = RangeOf(_groups.Take(before).SelectMany(static group => group));
            var outcome = request.IsFirstDefinition && request.Calendar.ChangedMs <= definedMs
                ? ScheduleOutcome.None
                : ScheduleOutcome.SkippedMisfire;
            if (outcome != ScheduleOutcome.None || skipped.LastMs <= nowMs)
            {
                return step with { Skipped = skipped, Calendar = step.Calendar with { SkippedAs = outcome } };
            }

            // Leave them unprocessed, because a calendar change may still move them back into the future.
            _times.RemoveRange(0, before);
            _groups.RemoveRange(0, before);
        }

        if (!TryRead(0))
        {
            return step with { IsLast = !isSplit };
        }

        if (request.IsPaused)
        {
            return step with
            {
                Skipped = RangeOf(_groups.Take(CountUpTo(long.MaxValue)).SelectMany(static group => group)),
                Calendar = step.Calendar with { SkippedAs = ScheduleOutcome.SkippedPaused },
            };
        }

        var planner = new OccurrencePlanner(this, policy, epochUnixMs, nowMs);
        return planner.Plan(request with { AfterMs = _times[0] - 1 }) is { } moved
            ? Translate(step, moved with { IsLast = moved.IsLast && !isSplit })
            : null;
    }

    public bool TryNext(long afterMs, out long fireTimeMs) => TryGet(CountUpTo(afterMs - epochUnixMs), out fireTimeMs);

    public bool TryPrevious(long beforeMs, out long fireTimeMs) =>
        TryGet(CountUpTo(beforeMs - epochUnixMs - 1) - 1, out fireTimeMs);

    public int DayOf(long ms) => schedule.DayOf(ms);

    public long EndOfDay(int day) => schedule.EndOfDay(day);

    private static SkippedOccurrences RangeOf(IEnumerable<long> times) => times.ToArray() is { Length: > 0 } all
        ? new SkippedOccurrences(all[0], all[^1], all.Length, IsAtLeast: false)
        : default;

    private ScheduleStep Translate(ScheduleStep step, ScheduleStep moved)
    {
        var occurrences = new PlannedOccurrence[moved.Occurrences.Length];
        var merged = new SkippedOccurrences[occurrences.Length];
        foreach (var (i, occurrence) in moved.Occurrences.Index())
        {
            var group = _groups[_times.BinarySearch(occurrence.FireTimeMs)];
            var nearestMs = group.MinBy(ms => Math.Abs(ms - occurrence.FireTimeMs));
            occurrences[i] = occurrence with { FireTimeMs = nearestMs };
            merged[i] = RangeOf(group.Where(ms => ms != nearestMs));
        }

        var isDuringPause = moved.Skipped?.LastMs <= request.PausedUntilMs;
        return step with
        {
            Skipped = moved.Skipped is { } skipped
                ? RangeOf(_groups.Take(CountUpTo(skipped.LastMs)).SelectMany(static group => group))
                : null,
            SkippedDays = moved.SkippedDays,
            Occurrences = occurrences,
            IsLast = moved.IsLast,
            Calendar = step.Calendar! with
            {
                SkippedAs = isDuringPause ? ScheduleOutcome.SkippedPaused : ScheduleOutcome.SkippedMisfire,
                Merged = merged,
            },
        };
    }

    private bool TryGet(int index, out long unixMs)
    {
        var isFound = index >= 0 && TryRead(index);
        unixMs = isFound ? _times[index] + epochUnixMs : 0;
        return isFound;
    }

    // Counts the moved times up to and including the given time.
    private int CountUpTo(long ms)
    {
        for (var hasMore = true; hasMore && (_times.Count == 0 || _times[^1] < ms);)
        {
            hasMore = TryRead(_times.Count);
        }

        var index = _times.BinarySearch(ms);
        return index >= 0 ? index + 1 : ~index;
    }

    // Reads moved times up to the given index. Returns false if there are fewer.
    private bool TryRead(int index)
    {
        // A backfill ends before the occurrences that were moved into the future: the schedule itself runs those.
        while (_times.Count <= index && _unreadMs is { } firstMs && MovedTimeOf(firstMs) is var atMs
            && !(request.IsBackfill && atMs > nowMs))
        {
            List<long> group = [];
            for (; _unreadMs is { } ms && MovedTimeOf(ms) <= atMs; _unreadMs = UnmovedAfter(ms))
            {
                group.Add(ms);
            }

            _times.Add(atMs);
            _groups.Add(group);
        }

        return index < _times.Count;
    }

    private long MovedTimeOf(long ms) => schedule.MovedTo(ms + epochUnixMs) - epochUnixMs;

    private long? UnmovedAfter(long ms) =>
        schedule.TryNext(ms + epochUnixMs, out var unixMs) && unixMs - epochUnixMs <= _untilMs
            ? unixMs - epochUnixMs
            : null;
}
