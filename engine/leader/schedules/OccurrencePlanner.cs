using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Plans a schedule's next occurrences, and decides which missed occurrences still run after an outage or pause. It
/// continues from the last occurrence in the log, so none is lost or duplicated on a leader change.
/// </summary>
/// <param name="schedule">Computes the schedule's fire times.</param>
/// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
/// <param name="nowMs">The current cluster time.</param>
internal sealed class OccurrencePlanner(ISchedule schedule, SchedulePolicy policy, long epochUnixMs, long nowMs)
{
    // The maximum number of occurrences planned for a schedule at a time. Limited because each occurrence writes a
    // store record, which may include a payload.
    private const int MaxOccurrencesPerPlan = 64;

    // The maximum number of skipped occurrences to count one by one. Counting is slow, and "at least 10,000" is precise
    // enough.
    private const int MaxCountedSkips = 10_000;

    private const long DefaultCatchUpWindowMs = 3_600_000;

    // The maximum number of armed (planned and waiting to fire) occurrences per schedule. If MaxOccurrences equals
    // this value, none are armed.
    private const int MaxArmedOccurrences = 2;

    private long _scheduleId;

    private long MisfireThresholdMs =>
        policy.MisfireThresholdMs == 0 ? Limits.DefaultMisfireThresholdMs : policy.MisfireThresholdMs;

    /// <summary>
    /// Plans the schedule's next occurrences. Returns null if the next occurrence is overdue while an earlier one is
    /// still waiting to fire, because the earlier one must fire or be marked missed first.
    /// </summary>
    public ScheduleStep? Plan(in PlanningRequest request)
    {
        _scheduleId = request.ScheduleSeq;
        var step = new ScheduleStep(request.ScheduleSeq, request.Revision, request.PlanAfterMs, null, [], IsLast: false)
        {
            ReplacedFireTimeMs = request.ReplacedFireTimeMs,
        };
        if (policy.HasFixedDelay)
        {
            return PlanFixedDelay(in step, request.LastRunFinishedAtMs);
        }

        if (!TryGetNext(request.PlanAfterMs, out var firstMs))
        {
            return step with { IsLast = true };
        }

        if (GetDueMs(firstMs) <= request.PausedUntilMs)
        {
            // Skip the occurrences that were due during the pause.
            return SkipOccurrences(in step, firstMs, FindLastDueBy(request.PausedUntilMs));
        }

        if (request.IsBackfill)
        {
            return PlanOccurrencesUntil(in step, firstMs, OccurrenceKind.CatchUp, nowMs);
        }

        return nowMs - GetDueMs(firstMs) <= MisfireThresholdMs
            ? PlanOnTimeOccurrences(in step, firstMs, request.MaxOccurrences)
            : request.MaxOccurrences < MaxArmedOccurrences ? null
            : PlanMissedOccurrences(in step, firstMs, request.LastCatchUpDueMs);
    }

    // A run that is overdue, or is the first, is due now. It is never a misfire.
    private ScheduleStep PlanFixedDelay(in ScheduleStep step, long finishedMs)
    {
        var fromMs = Math.Max(nowMs, step.AfterMs + 1) - schedule.FixedDelayMs;
        return TryGetNext(finishedMs == 0 ? fromMs : Math.Max(fromMs, finishedMs), out var ms) && ms <= Limits.MaxDueMs
            ? step with
            {
                Occurrences =
                    [new PlannedOccurrence(ms, ms, OccurrenceKind.OnTime) { LocalEpochDay = GetLocalDay(ms) }],
            }
            : step with { IsLast = true };
    }

    private ScheduleStep PlanOnTimeOccurrences(in ScheduleStep step, long firstMs, int slots)
    {
        var occurrences = new List<PlannedOccurrence>(slots);
        var (fireTimeMs, hasMore) = (firstMs, true);

        // Plan occurrences until the schedule's free slots are filled. An occurrence that is already due fires
        // immediately and needs no slot, unless an earlier occurrence is still waiting to fire.
        for (var usedSlots = 0; hasMore && usedSlots < slots && occurrences.Count < MaxOccurrencesPerPlan;)
        {
            var dueMs = GetDueMs(fireTimeMs) - GetLeadTimeMs(fireTimeMs);
            if (Math.Max(fireTimeMs, dueMs) > Limits.MaxDueMs)
            {
                hasMore = false;
                break;
            }

            occurrences.Add(
                new PlannedOccurrence(fireTimeMs, dueMs, OccurrenceKind.OnTime)
                {
                    LocalEpochDay = GetLocalDay(fireTimeMs),
                });
            usedSlots += dueMs <= nowMs && slots == MaxArmedOccurrences ? 0 : 1;
            hasMore = TryGetNext(fireTimeMs, out fireTimeMs);
        }

        return step with { Occurrences = [.. occurrences], IsLast = !hasMore };
    }

    // Handles occurrences that are overdue by more than the misfire threshold. The misfire policy decides which of them
    // still run.
    private ScheduleStep PlanMissedOccurrences(in ScheduleStep step, long firstMs, long missedDueMs)
    {
        var lastMs = FindLastDueBy(nowMs);
        var runsFromMs = FindFirstCatchUpMs(firstMs, lastMs);
        if (runsFromMs > firstMs)
        {
            var skippedToMs = runsFromMs > lastMs ? lastMs : FindLastFireTimeUpTo(runsFromMs - 1);
            var skipped = SkipOccurrences(in step, firstMs, skippedToMs);
            return runsFromMs > lastMs
                ? skipped
                : SpreadCatchUpRuns(
                    PlanOccurrencesUntil(in skipped, runsFromMs, GetMissedOccurrenceKind(lastMs), lastMs),
                    lastMs, missedDueMs);
        }

        return SpreadCatchUpRuns(
            PlanOccurrencesUntil(in step, firstMs, GetMissedOccurrenceKind(lastMs), lastMs), lastMs, missedDueMs);
    }

    // Sets the due times of catch-up runs. The first is due now plus jitter, so that schedules do not all catch up at
    // once, or after any catch-up runs still pending from an earlier outage. The rest follow at the configured
    // interval.
    private ScheduleStep SpreadCatchUpRuns(ScheduleStep step, long lastMs, long missedDueMs)
    {
        var runsAll = policy.Misfire == ScheduleMisfire.All;
        var intervalMs = runsAll ? policy.CatchUpIntervalMs : 0;
        if (policy.JitterMs == 0 && intervalMs == 0)
        {
            return step;
        }

        var behindOthersMs = runsAll && missedDueMs > 0 ? missedDueMs + intervalMs : 0;
        var dueMs = behindOthersMs > nowMs ? behindOthersMs : AddJitter(nowMs, beforeMs: FindCatchUpDeadlineMs(lastMs));
        foreach (ref var occurrence in step.Occurrences.AsSpan())
        {
            occurrence = occurrence with { DueMs = Math.Min(dueMs, Limits.MaxDueMs) };
            dueMs += intervalMs;
        }

        return step;
    }

    // Returns the first fire time after lastMs, or null if there is none. If that time has passed, returns the
    // occurrence's jittered due time instead.
    private long? FindCatchUpDeadlineMs(long lastMs) =>
        !TryGetNext(lastMs, out var nextMs) ? null : nextMs > nowMs ? nextMs : GetDueMs(nextMs);

    /// <summary>
    /// The fire time of the first missed occurrence that the misfire policy allows to run; greater than
    /// <paramref name="lastMs"/> if there is none.
    /// </summary>
    private long FindFirstCatchUpMs(long firstMs, long lastMs)
    {
        var lateMs = nowMs - GetDueMs(lastMs);
        if (policy.Misfire != ScheduleMisfire.All)
        {
            var isInWindow = policy.CatchUpWindowMs == 0 || lateMs <= policy.CatchUpWindowMs;
            var mayBeLate = policy.Misfire == ScheduleMisfire.Latest && isInWindow;
            return mayBeLate || lateMs <= MisfireThresholdMs ? lastMs : lastMs + 1;
        }

        var windowMs = Math.Max(
            MisfireThresholdMs, policy.CatchUpWindowMs == 0 ? DefaultCatchUpWindowMs : policy.CatchUpWindowMs);
        var runsFromMs = lastMs + 1;
        var maxCatchUps = policy.MaxMissed == 0 ? Limits.DefaultCatchUpOccurrences : policy.MaxMissed;
        for (var count = 0; count < maxCatchUps; count++)
        {
            if (!TryGetPrevious(runsFromMs, out var earlierMs) || earlierMs < firstMs
                || nowMs - GetDueMs(earlierMs) > windowMs)
            {
                break;
            }

            runsFromMs = earlierMs;
        }

        return runsFromMs;
    }

    private OccurrenceKind GetMissedOccurrenceKind(long lastMs) =>
        policy.Misfire == ScheduleMisfire.All ? OccurrenceKind.CatchUp
        : nowMs - GetDueMs(lastMs) <= MisfireThresholdMs ? OccurrenceKind.OnTime
        : OccurrenceKind.Late;

    private ScheduleStep PlanOccurrencesUntil(in ScheduleStep step, long firstMs, OccurrenceKind kind, long untilMs)
    {
        var occurrences = new List<PlannedOccurrence>();
        var (fireTimeMs, hasMore) = (firstMs, true);
        while (hasMore && fireTimeMs <= untilMs && occurrences.Count < MaxOccurrencesPerPlan)
        {
            occurrences.Add(
                new PlannedOccurrence(fireTimeMs, fireTimeMs, kind) { LocalEpochDay = GetLocalDay(fireTimeMs) });
            hasMore = TryGetNext(fireTimeMs, out fireTimeMs);
        }

        return step with { Occurrences = [.. occurrences], IsLast = !hasMore };
    }

    private ScheduleStep SkipOccurrences(in ScheduleStep step, long firstMs, long lastMs)
    {
        var days = new Stack<int>();
        for (var (ms, hasMore) = (lastMs, true);
            hasMore && ms >= firstMs && days.Count < Limits.MaxSkippedDaysPerPlanStep;)
        {
            var day = GetLocalDay(ms);
            if (!days.TryPeek(out var later) || day < later)
            {
                days.Push(day);
            }

            hasMore = TryGetPrevious(Math.Min(ms, schedule.GetEndOfDayMs(day - 1) - epochUnixMs), out ms);
        }

        return step with { Skipped = CountSkipped(firstMs, lastMs), SkippedDays = [.. days] };
    }

    private int GetLocalDay(long ms) => schedule.GetLocalDay(ms + epochUnixMs);

    private SkippedOccurrences CountSkipped(long firstMs, long lastMs)
    {
        if (schedule.CountOccurrences(firstMs + epochUnixMs, lastMs + epochUnixMs) is { } known)
        {
            return new SkippedOccurrences(firstMs, lastMs, (int)Math.Min(known, int.MaxValue), known > int.MaxValue);
        }

        var count = 1;
        for (var fireTimeMs = firstMs; count < MaxCountedSkips && fireTimeMs < lastMs; count++)
        {
            if (!TryGetNext(fireTimeMs, out fireTimeMs) || fireTimeMs > lastMs)
            {
                return new SkippedOccurrences(firstMs, lastMs, count, IsAtLeast: false);
            }
        }

        return new SkippedOccurrences(firstMs, lastMs, count, IsAtLeast: count == MaxCountedSkips);
    }

    /// <summary>
    /// Returns an occurrence's due time: its fire time plus a jitter offset derived from the schedule ID. The result is
    /// always before the next occurrence.
    /// </summary>
    private long GetDueMs(long fireTimeMs) => policy.JitterMs == 0
        ? fireTimeMs
        : AddJitter(fireTimeMs, TryGetNext(fireTimeMs, out var nextMs) ? nextMs : null);

    private long GetLeadTimeMs(long fireTimeMs) => schedule.LeadTimeMs == 0 ? 0
        : TryGetPrevious(fireTimeMs, out var beforeMs) ? Math.Min(schedule.LeadTimeMs, (fireTimeMs - beforeMs) / 2)
        : schedule.LeadTimeMs;

    private long AddJitter(long fromMs, long? beforeMs)
    {
        var jitterMs = Math.Min(policy.JitterMs, beforeMs - fromMs ?? long.MaxValue);
        return jitterMs == 0 ? fromMs : fromMs + (long)(HashMixer.Mix((ulong)_scheduleId) % (ulong)jitterMs);
    }

    // The last occurrence whose jittered due time is at or before the given time. Stepping back once is enough, because
    // jitter never extends past the next occurrence.
    private long FindLastDueBy(long ms)
    {
        var lastMs = FindLastFireTimeUpTo(ms);
        return GetDueMs(lastMs) <= ms ? lastMs : FindLastFireTimeUpTo(lastMs - 1);
    }

    private long FindLastFireTimeUpTo(long ms) => TryGetPrevious(ms + 1, out var lastMs) ? lastMs : ms;

    private bool TryGetNext(long afterMs, out long fireTimeMs)
    {
        var isFound = schedule.TryGetNext(afterMs + epochUnixMs, out fireTimeMs);
        fireTimeMs -= epochUnixMs;
        return isFound;
    }

    private bool TryGetPrevious(long beforeMs, out long fireTimeMs)
    {
        var isFound = schedule.TryGetPrevious(beforeMs + epochUnixMs, out fireTimeMs);
        fireTimeMs -= epochUnixMs;
        return isFound;
    }
}
