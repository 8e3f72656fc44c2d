using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Plans a schedule's next occurrences, and decides which missed occurrences still run after an outage or pause. It
/// continues from the last occurrence in the log, so none is lost or duplicated on a leader change.
/// </summary>
/// <param name="calendar">Computes the schedule's fire times.</param>
/// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
/// <param name="nowMs">The current cluster time.</param>
internal sealed class OccurrencePlanner(ISchedule calendar, SchedulePolicy rules, long epochUnixMs, long nowMs)
{
    // The maximum number of occurrences planned for a schedule at a time. Limited because each occurrence writes a
    // store record, which may include a payload.
    private const int OccurrencesMax = 64;

    // The maximum number of skipped occurrences to count one by one. Counting is slow, and "at least 10,000" is precise
    // enough.
    private const int CountMax = 10_000;

    private const long MissedWindowMsDefault = 3_600_000;

    // The maximum number of armed (planned and waiting to fire) occurrences per schedule. If a request's Places equals
    // this value, none are armed.
    private const int PlacesMax = 2;

    private long _schedule;

    private long MisfireThresholdMs =>
        rules.MisfireThresholdMs == 0 ? Limits.MisfireThresholdMsDefault : rules.MisfireThresholdMs;

    /// <summary>
    /// Plans the schedule's next occurrences. Returns null if the next occurrence is overdue while an earlier one is
    /// still waiting to fire, because the earlier one must fire or be marked missed first.
    /// </summary>
    public ScheduleStep? Plan(in PlanningRequest needed)
    {
        _schedule = needed.Schedule;
        var step = new ScheduleStep(needed.Schedule, needed.Revision, needed.AfterMs, null, [], IsLast: false)
        {
            ReplacesMs = needed.ReplacesMs,
        };
        if (rules.HasFixedDelay)
        {
            return TakeAfterDelay(in step, needed.FinishedMs);
        }

        if (!TryNext(needed.AfterMs, out var firstMs))
        {
            return step with { IsLast = true };
        }

        if (DueOf(firstMs) <= needed.PausedUntilMs)
        {
            // Skip the occurrences that were due during the pause.
            return Skip(in step, firstMs, LastDueBy(needed.PausedUntilMs));
        }

        if (needed.IsBackfill)
        {
            return Take(in step, firstMs, OccurrenceKind.CatchUp, nowMs);
        }

        return nowMs - DueOf(firstMs) <= MisfireThresholdMs ? TakeOnTime(in step, firstMs, needed.Places)
            : needed.Places < PlacesMax ? null
            : TakeMissed(in step, firstMs, needed.MissedDueMs);
    }

    // A run that is overdue, or is the first, is due now. It is never a misfire.
    private ScheduleStep TakeAfterDelay(in ScheduleStep step, long finishedMs)
    {
        var fromMs = Math.Max(nowMs, step.AfterMs + 1) - calendar.FixedDelayMs;
        return TryNext(finishedMs == 0 ? fromMs : Math.Max(fromMs, finishedMs), out var ms) && ms <= Limits.DueMsMax
            ? step with { Occurrences = [new PlannedOccurrence(ms, ms, OccurrenceKind.OnTime) { Day = DayOf(ms) }] }
            : step with { IsLast = true };
    }

    private ScheduleStep TakeOnTime(in ScheduleStep step, long firstMs, int places)
    {
        var occurrences = new List<PlannedOccurrence>(places);
        var (fireTimeMs, isThere) = (firstMs, true);

        // Plan occurrences until the schedule's free slots are filled. An occurrence that is already due fires
        // immediately and needs no slot, unless an earlier occurrence is still waiting to fire.
        for (var taken = 0; isThere && taken < places && occurrences.Count < OccurrencesMax;)
        {
            var dueMs = DueOf(fireTimeMs) - EarlyOf(fireTimeMs);
            if (Math.Max(fireTimeMs, dueMs) > Limits.DueMsMax)
            {
                isThere = false;
                break;
            }

            occurrences.Add(
                new PlannedOccurrence(fireTimeMs, dueMs, OccurrenceKind.OnTime) { Day = DayOf(fireTimeMs) });
            taken += dueMs <= nowMs && places == PlacesMax ? 0 : 1;
            isThere = TryNext(fireTimeMs, out fireTimeMs);
        }

        return step with { Occurrences = [.. occurrences], IsLast = !isThere };
    }

    // Handles occurrences that are overdue by more than the misfire threshold. The misfire policy decides which of them
    // still run.
    private ScheduleStep TakeMissed(in ScheduleStep step, long firstMs, long missedDueMs)
    {
        var lastMs = LastDueBy(nowMs);
        var runsFromMs = FirstToRun(firstMs, lastMs);
        if (runsFromMs > firstMs)
        {
            var skippedToMs = runsFromMs > lastMs ? lastMs : LastUpTo(runsFromMs - 1);
            var skipped = Skip(in step, firstMs, skippedToMs);
            return runsFromMs > lastMs
                ? skipped
                : Spread(Take(in skipped, runsFromMs, KindOf(lastMs), lastMs), lastMs, missedDueMs);
        }

        return Spread(Take(in step, firstMs, KindOf(lastMs), lastMs), lastMs, missedDueMs);
    }

    // Sets the due times of catch-up runs. The first is due now plus jitter, so that schedules do not all catch up at
    // once, or after any catch-up runs still pending from an earlier outage. The rest follow at the configured
    // interval.
    private ScheduleStep Spread(ScheduleStep step, long lastMs, long missedDueMs)
    {
        var runsAll = rules.Misfire == ScheduleMisfire.All;
        var intervalMs = runsAll ? rules.MissedIntervalMs : 0;
        if (rules.JitterMs == 0 && intervalMs == 0)
        {
            return step;
        }

        var behindOthersMs = runsAll && missedDueMs > 0 ? missedDueMs + intervalMs : 0;
        var dueMs = behindOthersMs > nowMs ? behindOthersMs : Delayed(nowMs, beforeMs: NextAfter(lastMs));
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
        if (rules.Misfire != ScheduleMisfire.All)
        {
            var isInWindow = rules.WindowMs == 0 || lateMs <= rules.WindowMs;
            var mayBeLate = rules.Misfire == ScheduleMisfire.Latest && isInWindow;
            return mayBeLate || lateMs <= MisfireThresholdMs ? lastMs : lastMs + 1;
        }

        var windowMs = Math.Max(MisfireThresholdMs, rules.WindowMs == 0 ? MissedWindowMsDefault : rules.WindowMs);
        var runsFromMs = lastMs + 1;
        var countMax = rules.MissedMax == 0 ? Limits.MissedMaxDefault : rules.MissedMax;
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
        rules.Misfire == ScheduleMisfire.All ? OccurrenceKind.CatchUp
        : nowMs - DueOf(lastMs) <= MisfireThresholdMs ? OccurrenceKind.OnTime
        : OccurrenceKind.Late;

    private ScheduleStep Take(in ScheduleStep step, long firstMs, OccurrenceKind kind, long untilMs)
    {
        var occurrences = new List<PlannedOccurrence>();
        var (fireTimeMs, isThere) = (firstMs, true);
        while (isThere && fireTimeMs <= untilMs && occurrences.Count < OccurrencesMax)
        {
            occurrences.Add(new PlannedOccurrence(fireTimeMs, fireTimeMs, kind) { Day = DayOf(fireTimeMs) });
            isThere = TryNext(fireTimeMs, out fireTimeMs);
        }

        return step with { Occurrences = [.. occurrences], IsLast = !isThere };
    }

    private ScheduleStep Skip(in ScheduleStep step, long firstMs, long lastMs)
    {
        var days = new Stack<int>();
        for (var (ms, isThere) = (lastMs, true); isThere && ms >= firstMs && days.Count < Limits.DaysPerSkip;)
        {
            var day = DayOf(ms);
            if (!days.TryPeek(out var later) || day < later)
            {
                days.Push(day);
            }

            isThere = TryPrevious(Math.Min(ms, calendar.EndOfDay(day - 1) - epochUnixMs), out ms);
        }

        return step with { Skipped = Count(firstMs, lastMs), SkippedDays = [.. days] };
    }

    private int DayOf(long ms) => calendar.DayOf(ms + epochUnixMs);

    private SkippedOccurrences Count(long firstMs, long lastMs)
    {
        if (calendar.CountWithin(firstMs + epochUnixMs, lastMs + epochUnixMs) is { } known)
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
    private long DueOf(long fireTimeMs) => rules.JitterMs == 0
        ? fireTimeMs
        : Delayed(fireTimeMs, TryNext(fireTimeMs, out var nextMs) ? nextMs : null);

    private long EarlyOf(long fireTimeMs) => calendar.EarlyMs == 0 ? 0
        : TryPrevious(fireTimeMs, out var beforeMs) ? Math.Min(calendar.EarlyMs, (fireTimeMs - beforeMs) / 2)
        : calendar.EarlyMs;

    private long Delayed(long fromMs, long? beforeMs)
    {
        var jitterMs = Math.Min(rules.JitterMs, beforeMs - fromMs ?? long.MaxValue);
        return jitterMs == 0 ? fromMs : fromMs + (long)(HashMixer.Mix((ulong)_schedule) % (ulong)jitterMs);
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
        var isFound = calendar.TryNext(afterMs + epochUnixMs, out fireTimeMs);
        fireTimeMs -= epochUnixMs;
        return isFound;
    }

    private bool TryPrevious(long beforeMs, out long fireTimeMs)
    {
        var isFound = calendar.TryPrevious(beforeMs + epochUnixMs, out fireTimeMs);
        fireTimeMs -= epochUnixMs;
        return isFound;
    }
}
