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
    private const int OccurrencesMax = 64;

    // The maximum number of skipped occurrences to count one by one. Counting is slow, and "at least 10,000" is precise
    // enough.
    private const int CountMax = 10_000;

    private const long MissedWindowMsDefault = 3_600_000;

    // The maximum number of armed (planned and waiting to fire) occurrences per schedule. If OccurrencesMax equals
    // this value, none are armed.
    private const int SlotsMax = 2;

    private long _scheduleId;

    private long MisfireThresholdMs =>
        policy.MisfireThresholdMs == 0 ? Limits.MisfireThresholdMsDefault : policy.MisfireThresholdMs;

    /// <summary>
    /// Plans the schedule's next occurrences. Returns null if the next occurrence is overdue while an earlier one is
    /// still waiting to fire, because the earlier one must fire or be marked missed first.
    /// </summary>
    public ScheduleStep? Plan(in PlanningRequest request)
    {
        _scheduleId = request.Schedule;
        var step = new ScheduleStep(request.Schedule, request.Revision, request.AfterMs, null, [], IsLast: false)
        {
            ReplacesMs = request.ReplacesMs,
        };
        if (policy.HasFixedDelay)
        {
            return PlanAfterDelay(in step, request.FinishedMs);
        }

        if (!TryNext(request.AfterMs, out var firstMs))
        {
            return step with { IsLast = true };
        }

        if (DueOf(firstMs) <= request.PausedUntilMs)
        {
            // Skip the occurrences that were due during the pause.
            return Skip(in step, firstMs, LastDueBy(request.PausedUntilMs));
        }

        if (request.IsBackfill)
        {
            return PlanUntil(in step, firstMs, OccurrenceKind.CatchUp, nowMs);
        }

        return nowMs - DueOf(firstMs) <= MisfireThresholdMs ? PlanOnTime(in step, firstMs, request.OccurrencesMax)
            : request.OccurrencesMax < SlotsMax ? null
            : PlanMissed(in step, firstMs, request.MissedDueMs);
    }

    // A run that is overdue, or is the first, is due now. It is never a misfire.
    private ScheduleStep PlanAfterDelay(in ScheduleStep step, long finishedMs)
    {
        var fromMs = Math.Max(nowMs, step.AfterMs + 1) - schedule.FixedDelayMs;
        return TryNext(finishedMs == 0 ? fromMs : Math.Max(fromMs, finishedMs), out var ms) && ms <= Limits.DueMsMax
            ? step with { Occurrences = [new PlannedOccurrence(ms, ms, OccurrenceKind.OnTime) { Day = DayOf(ms) }] }
            : step with { IsLast = true };
    }

    private ScheduleStep PlanOnTime(in ScheduleStep step, long firstMs, int slots)
    {
        var occurrences = new List<PlannedOccurrence>(slots);
        var (fireTimeMs, exists) = (firstMs, true);

        // Plan occurrences until the schedule's free slots are filled. An occurrence that is already due fires
        // immediately and needs no slot, unless an earlier occurrence is still waiting to fire.
        for (var taken = 0; exists && taken < slots && occurrences.Count < OccurrencesMax;)
        {
            var dueMs = DueOf(fireTimeMs) - LeadTimeOf(fireTimeMs);
            if (Math.Max(fireTimeMs, dueMs) > Limits.DueMsMax)
            {
                exists = false;
                break;
            }

            occurrences.Add(
                new PlannedOccurrence(fireTimeMs, dueMs, OccurrenceKind.OnTime) { Day = DayOf(fireTimeMs) });
            taken += dueMs <= nowMs && slots == SlotsMax ? 0 : 1;
            exists = TryNext(fireTimeMs, out fireTimeMs);
        }

        return step with { Occurrences = [.. occurrences], IsLast = !exists };
    }

    // Handles occurrences that are overdue by more than the misfire threshold. The misfire policy decides which of them
    // still run.
    private ScheduleStep PlanMissed(in ScheduleStep step, long firstMs, long missedDueMs)
    {
        var lastMs = LastDueBy(nowMs);
        var runsFromMs = FirstToRun(firstMs, lastMs);
        if (runsFromMs > firstMs)
        {
            var skippedToMs = runsFromMs > lastMs ? lastMs : LastUpTo(runsFromMs - 1);
            var skipped = Skip(in step, firstMs, skippedToMs);
            return runsFromMs > lastMs
                ? skipped
                : Spread(PlanUntil(in skipped, runsFromMs, KindOf(lastMs), lastMs), lastMs, missedDueMs);
        }

        return Spread(PlanUntil(in step, firstMs, KindOf(lastMs), lastMs), lastMs, missedDueMs);
    }

    // Sets the due times of catch-up runs. The first is due now plus jitter, so that schedules do not all catch up at
    // once, or after any catch-up runs still pending from an earlier outage. The rest follow at the configured
    // interval.
    private ScheduleStep Spread(ScheduleStep step, long lastMs, long missedDueMs)
    {
        var runsAll = policy.Misfire == ScheduleMisfire.All;
        var intervalMs = runsAll ? policy.MissedIntervalMs : 0;
        if (policy.JitterMs == 0 && intervalMs == 0)
        {
            return step;
        }

        var behindOthersMs = runsAll && missedDueMs > 0 ? missedDueMs + intervalMs : 0;
        var dueMs = behindOthersMs > nowMs ? behindOthersMs : WithJitter(nowMs, beforeMs: NextAfter(lastMs));
        foreach (ref var occurrence in step.Occurrences.AsSpan())
        {
            occurrence = occurrence with { DueMs = Math.Min(dueMs, Limits.DueMsMax) };
            dueMs += intervalMs;
        }

        return step;
    }

    // Returns the first fire time after lastMs, or null if there is none. If that time has passed, returns the
    // occurrence's jittered due time instead.
    private long? NextAfter(long lastMs) =>
        !TryNext(lastMs, out var nextMs) ? null : nextMs > nowMs ? nextMs : DueOf(nextMs);

    /// <summary>
    /// The fire time of the first missed occurrence that the misfire policy allows to run; greater than
    /// <paramref name="lastMs"/> if there is none.
    /// </summary>
    private long FirstToRun(long firstMs, long lastMs)
    {
        var lateMs = nowMs - DueOf(lastMs);
        if (policy.Misfire != ScheduleMisfire.All)
        {
            var isInWindow = policy.WindowMs == 0 || lateMs <= policy.WindowMs;
            var mayBeLate = policy.Misfire == ScheduleMisfire.Latest && isInWindow;
            return mayBeLate || lateMs <= MisfireThresholdMs ? lastMs : lastMs + 1;
        }

        var windowMs = Math.Max(MisfireThresholdMs, policy.WindowMs == 0 ? MissedWindowMsDefault : policy.WindowMs);
        var runsFromMs = lastMs + 1;
        var countMax = policy.MissedMax == 0 ? Limits.MissedMaxDefault : policy.MissedMax;
        for (var count = 0; count < countMax; count++)
        {
            if (!TryPrevious(runsFromMs, out var earlierMs) || earlierMs < firstMs
                || nowMs - DueOf(earlierMs) > windowMs)
            {
                break;
            }

            runsFromMs = earlierMs;
        }

        return runsFromMs;
    }

    private OccurrenceKind KindOf(long lastMs) =>
        policy.Misfire == ScheduleMisfire.All ? OccurrenceKind.CatchUp
        : nowMs - DueOf(lastMs) <= MisfireThresholdMs ? OccurrenceKind.OnTime
        : OccurrenceKind.Late;

    private ScheduleStep PlanUntil(in ScheduleStep step, long firstMs, OccurrenceKind kind, long untilMs)
    {
        var occurrences = new List<PlannedOccurrence>();
        var (fireTimeMs, exists) = (firstMs, true);
        while (exists && fireTimeMs <= untilMs && occurrences.Count < OccurrencesMax)
        {
            occurrences.Add(new PlannedOccurrence(fireTimeMs, fireTimeMs, kind) { Day = DayOf(fireTimeMs) });
            exists = TryNext(fireTimeMs, out fireTimeMs);
        }

        return step with { Occurrences = [.. occurrences], IsLast = !exists };
    }

    private ScheduleStep Skip(in ScheduleStep step, long firstMs, long lastMs)
    {
        var days = new Stack<int>();
        for (var (ms, exists) = (lastMs, true); exists && ms >= firstMs && days.Count < Limits.DaysPerSkip;)
        {
            var day = DayOf(ms);
            if (!days.TryPeek(out var later) || day < later)
            {
                days.Push(day);
            }

            exists = TryPrevious(Math.Min(ms, schedule.EndOfDay(day - 1) - epochUnixMs), out ms);
        }

        return step with { Skipped = Count(firstMs, lastMs), SkippedDays = [.. days] };
    }

    private int DayOf(long ms) => schedule.DayOf(ms + epochUnixMs);

    private SkippedOccurrences Count(long firstMs, long lastMs)
    {
        if (schedule.CountWithin(firstMs + epochUnixMs, lastMs + epochUnixMs) is { } known)
        {
            return new SkippedOccurrences(firstMs, lastMs, (int)Math.Min(known, int.MaxValue), known > int.MaxValue);
        }

        var count = 1;
        for (var fireTimeMs = firstMs; count < CountMax && fireTimeMs < lastMs; count++)
        {
            if (!TryNext(fireTimeMs, out fireTimeMs) || fireTimeMs > lastMs)
            {
                return new SkippedOccurrences(firstMs, lastMs, count, IsAtLeast: false);
            }
        }

        return new SkippedOccurrences(firstMs, lastMs, count, IsAtLeast: count == CountMax);
    }

    /// <summary>
    /// Returns an occurrence's due time: its fire time plus a jitter offset derived from the schedule ID. The result is
    /// always before the next occurrence.
    /// </summary>
    private long DueOf(long fireTimeMs) => policy.JitterMs == 0
        ? fireTimeMs
        : WithJitter(fireTimeMs, TryNext(fireTimeMs, out var nextMs) ? nextMs : null);

    private long LeadTimeOf(long fireTimeMs) => schedule.EarlyMs == 0 ? 0
        : TryPrevious(fireTimeMs, out var beforeMs) ? Math.Min(schedule.EarlyMs, (fireTimeMs - beforeMs) / 2)
        : schedule.EarlyMs;

    private long WithJitter(long fromMs, long? beforeMs)
    {
        var jitterMs = Math.Min(policy.JitterMs, beforeMs - fromMs ?? long.MaxValue);
        return jitterMs == 0 ? fromMs : fromMs + (long)(HashMixer.Mix((ulong)_scheduleId) % (ulong)jitterMs);
    }

    // The last occurrence whose jittered due time is at or before the given time. Stepping back once is enough, because
    // jitter never extends past the next occurrence.
    private long LastDueBy(long ms)
    {
        var lastMs = LastUpTo(ms);
        return DueOf(lastMs) <= ms ? lastMs : LastUpTo(lastMs - 1);
    }

    private long LastUpTo(long ms) => TryPrevious(ms + 1, out var lastMs) ? lastMs : ms;

    private bool TryNext(long afterMs, out long fireTimeMs)
    {
        var isFound = schedule.TryNext(afterMs + epochUnixMs, out fireTimeMs);
        fireTimeMs -= epochUnixMs;
        return isFound;
    }

    private bool TryPrevious(long beforeMs, out long fireTimeMs)
    {
        var isFound = schedule.TryPrevious(beforeMs + epochUnixMs, out fireTimeMs);
        fireTimeMs -= epochUnixMs;
        return isFound;
    }
}
