using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Applies the upcoming schedule occurrences that the leader computed. Each planning step must start exactly where the
/// schedule's previous step ended, so a repeated step has no effect.
/// </summary>
internal sealed class OccurrencePlanHandler(
    ApplyContext entry,
    QueueTable queues,
    ScheduleTable schedules,
    ScheduleFiring firing,
    TimeZoneTable zones)
{
    public Result ApplyPlan(PlanOccurrences plan)
    {
        var results = new ItemResult[plan.Steps.Length];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = new ItemResult(ApplyPlan(in plan.Steps[i], plan.Zones), plan.Steps[i].Schedule);
        }

        return new Result(ResultCode.Done, results, []);
    }

    private ResultCode ApplyPlan(in ScheduleStep step, int zoneDataVersion)
    {
        if (!schedules.TryGetSlot(step.Schedule, out var slot))
        {
            return ResultCode.ScheduleNotFound;
        }

        if (!CommandBounds.IsValid(in step))
        {
            return ResultCode.OutOfBounds;
        }

        ref var row = ref schedules[slot];
        var precedesPause = row.IsPutAwaitingSkips && step.Occurrences.Length > 0;
        if (precedesPause || row.Revision != step.Revision || zoneDataVersion != zones.InstalledFile.InstallCount
            || (step.Calendar?.CalendarRevision ?? 0) != (schedules.Calendars.FindForSchedule(in row)?.Revision ?? 0)
            || !ContinuesPreviousStep(in row, in step) || !AreFireTimesInOrder(in row, in step))
        {
            return ResultCode.RevisionConflict;
        }

        if (step.Skipped is not null && row.ArmedCount > 0)
        {
            // The occurrences that are already planned must fire or be dropped first, because they precede the skipped
            // range and may also turn out to be missed.
            return ResultCode.NotSettled;
        }

        // From here on the step cannot fail.
        if (step.ReplacedFireTimeMs is not null)
        {
            schedules.DisarmOccurrences(slot);
            row.PlannedUntilMs = step.AfterMs;
            row.IsExhausted = false;
        }

        row.TimeZoneVersion = row.ArmedCount == 0 ? zoneDataVersion : row.TimeZoneVersion;
        if (step.Skipped is { } skipped)
        {
            SkipOccurrences(ref row, in skipped, in step);
        }
        else if (row.IsPutAwaitingSkips)
        {
            row.PlannedUntilMs =
                Math.Max(row.PlannedUntilMs, schedules.Calendars[row.ScheduleId].MergeBoundaryMs!.Value);
            row.IsPutAwaitingSkips = false;
        }

        // Accept occurrences until the log entry's byte budget is spent. The leader plans the remaining occurrences
        // again later.
        var accepted = 0;
        while (accepted < step.Occurrences.Length
            && (accepted < ScheduleTable.MaxArmedOccurrences || entry.ScheduleRunBytesLeft > 0)
            && TryAcceptOccurrence(slot, in step, accepted))
        {
            accepted++;
        }

        row.IsExhausted |= step.IsLast && accepted == step.Occurrences.Length;
        if (row.IsBackfill && row.IsExhausted && row.LiveRunCount == 0)
        {
            schedules.Timers.RequestRecheck(in row);
        }

        schedules.UnplannedSchedules.UpdateMembership(ref row);
        return ResultCode.Done;
    }

    /// <summary>
    /// Whether a planning step starts exactly where the last one ended, or replaces the upcoming occurrences already
    /// planned.
    /// </summary>
    private static bool ContinuesPreviousStep(in ScheduleRow row, in ScheduleStep step) =>
        step.ReplacedFireTimeMs is { } replacedMs
            ? row.FirstArmed.RunSeq != 0 && row.FirstArmed.FireTimeMs == replacedMs && step.AfterMs < replacedMs
            : row.PlannedUntilMs == step.AfterMs && row.NeedsOccurrences;

    private bool AreFireTimesInOrder(in ScheduleRow row, in ScheduleStep step)
    {
        var lastMs = step.AfterMs;
        if (step.Skipped is { } skipped)
        {
            if (skipped.FirstMs <= lastMs || skipped.LastMs < skipped.FirstMs
                || (skipped.LastMs > Math.Max(entry.ClockMs, row.PausedUntilMs) && !row.CalendarMovesRuns))
            {
                return false;
            }

            lastMs = skipped.LastMs;
        }

        for (var i = 0; i < step.Occurrences.Length; i++)
        {
            var (ms, merged) = (step.Occurrences[i].FireTimeMs, GetMergedOccurrences(in row, in step, i));
            if ((merged.Count == 0 ? ms : Math.Min(ms, merged.FirstMs)) <= lastMs)
            {
                return false;
            }

            lastMs = merged.Count == 0 ? ms : Math.Max(ms, merged.LastMs);
        }

        return true;
    }

    private static SkippedOccurrences GetMergedOccurrences(in ScheduleRow row, in ScheduleStep step, int index) =>
        row.CalendarMovesRuns ? step.Calendar!.MergedOccurrences.ElementAtOrDefault(index) : default;

    private void SkipOccurrences(ref ScheduleRow row, in SkippedOccurrences skipped, in ScheduleStep step)
    {
        var outcome = row.CalendarMovesRuns ? step.Calendar!.SkippedOutcome
            : skipped.LastMs <= row.PausedUntilMs ? ScheduleOutcome.SkippedPaused
            : ScheduleOutcome.SkippedMisfire;
        row.PlannedUntilMs = skipped.LastMs;
        if (outcome != ScheduleOutcome.None)
        {
            schedules.History.RecordSkipped(ref row, outcome, in skipped, step.SkippedDays ?? []);
        }

        if (outcome == ScheduleOutcome.SkippedMisfire)
        {
            schedules.History.StartLatenessTimer(ref row, row.CalendarMovesRuns ? entry.ClockMs : skipped.FirstMs);
        }
    }

    /// <summary>
    /// Fires an occurrence now, or schedules it to fire later. Returns false if there is no capacity for it yet.
    /// </summary>
    private bool TryAcceptOccurrence(int slot, in ScheduleStep step, int index)
    {
        ref var row = ref schedules[slot];
        ref readonly var occurrence = ref step.Occurrences[index];
        var isMissed = occurrence.Kind != OccurrenceKind.OnTime;
        var firesNow = (occurrence.DueMs <= entry.ClockMs || isMissed) && row.FirstArmed.RunSeq == 0;
        if (row.IsExhausted || !row.CanArmOccurrence)
        {
            return false;
        }

        // An overdue occurrence may have to wait for an earlier one instead of firing now. In that case, use its due
        // time as its submit time.
        var submittedMs = firesNow ? entry.ClockMs : Math.Clamp(occurrence.DueMs, 0, entry.ClockMs);
        var seq = firing.WriteRunRecord(in row, step.Job, in occurrence, submittedMs);
        if (row.CalendarMovesRuns)
        {
            schedules.Calendars[row.ScheduleId] =
                schedules.Calendars[row.ScheduleId] with
                {
                    MergedOccurrences = GetMergedOccurrences(in row, in step, index),
                };
        }
        else
        {
            row.PlannedUntilMs = occurrence.FireTimeMs;
        }

        if (firesNow)
        {
            // Even a missed occurrence can have a future due time, because of jitter or the configured interval between
            // catch-up runs.
            var dueMs = Math.Max(entry.ClockMs, occurrence.DueMs);
            if (occurrence.Kind == OccurrenceKind.CatchUp)
            {
                schedules.History.SetLastCatchUpDue(ref row, dueMs);
            }

            firing.FireOccurrence(
                slot, CreateArmedOccurrence(in occurrence, dueMs, seq), occurrence.Kind,
                occurrence.DueMs > entry.ClockMs ? DueTimeBase.Date : DueTimeBase.Now);
        }
        else
        {
            ArmOccurrence(slot, CreateArmedOccurrence(in occurrence, Math.Max(0, occurrence.DueMs), seq));
        }

        return true;
    }

    private static ArmedOccurrence CreateArmedOccurrence(in PlannedOccurrence occurrence, long dueMs, long seq) =>
        new() { FireTimeMs = occurrence.FireTimeMs, DueMs = dueMs, RunSeq = seq, EpochDay = occurrence.LocalEpochDay };

    private void ArmOccurrence(int slot, in ArmedOccurrence armed)
    {
        ref var row = ref schedules[slot];
        Invariant.Holds(row.SecondArmed.RunSeq == 0);
        queues.AdjustDueCount(armed.DueMs, 1);
        if (row.FirstArmed.RunSeq == 0)
        {
            row.FirstArmed = armed;
            schedules.Timers.SetNextArmedTimer(in row);
        }
        else
        {
            row.SecondArmed = armed;
        }
    }
}
