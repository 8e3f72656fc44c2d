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
    ZoneTable zones)
{
    public Result Plan(PlanOccurrences plan)
    {
        var results = new ItemResult[plan.Steps.Length];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = new ItemResult(Plan(in plan.Steps[i], plan.Zones), plan.Steps[i].Schedule);
        }

        return new Result(ResultCode.Done, results, []);
    }

    private ResultCode Plan(in ScheduleStep step, int stepZones)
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
        var precedesPause = row.IsSettling && step.Occurrences.Length > 0;
        if (precedesPause || row.Revision != step.Revision || stepZones != zones.File.Number
            || (step.Calendar?.Revision ?? 0) != (schedules.Calendars.Of(in row)?.Revision ?? 0)
            || !Continues(in row, in step) || !IsInOrder(in row, in step))
        {
            return ResultCode.RevisionConflict;
        }

        if (step.Skipped is not null && row.Armed > 0)
        {
            // The occurrences that are already planned must fire or be dropped first, because they precede the skipped
            // range and may also turn out to be missed.
            return ResultCode.NotSettled;
        }

        // From here on the step cannot fail.
        if (step.ReplacesMs is not null)
        {
            schedules.Disarm(slot);
            row.PlannedUntilMs = step.AfterMs;
            row.IsExhausted = false;
        }

        row.Zones = row.Armed == 0 ? stepZones : row.Zones;
        if (step.Skipped is { } skipped)
        {
            Skip(ref row, in skipped, in step);
        }
        else if (row.IsSettling)
        {
            row.PlannedUntilMs = Math.Max(row.PlannedUntilMs, schedules.Calendars[row.Seq].SplitMs!.Value);
            row.IsSettling = false;
        }

        // Accept occurrences until the log entry's byte budget is spent. The leader plans the remaining occurrences
        // again later.
        var accepted = 0;
        while (accepted < step.Occurrences.Length
            && (accepted < ScheduleTable.OccurrencesAhead || entry.ScheduleBytesLeft > 0)
            && TryAccept(slot, in step, accepted))
        {
            accepted++;
        }

        row.IsExhausted |= step.IsLast && accepted == step.Occurrences.Length;
        if (row.IsBackfill && row.IsExhausted && row.Running == 0)
        {
            schedules.Timers.Recheck(in row);
        }

        schedules.Unplanned.Update(ref row);
        return ResultCode.Done;
    }

    /// <summary>
    /// Whether a planning step starts exactly where the last one ended, or replaces the upcoming occurrences already
    /// planned.
    /// </summary>
    private static bool Continues(in ScheduleRow row, in ScheduleStep step) => step.ReplacesMs is { } replacedMs
        ? row.First.Seq != 0 && row.First.FireTimeMs == replacedMs && step.AfterMs < replacedMs
        : row.PlannedUntilMs == step.AfterMs && row.NeedsOccurrences;

    private bool IsInOrder(in ScheduleRow row, in ScheduleStep step)
    {
        var lastMs = step.AfterMs;
        if (step.Skipped is { } skipped)
        {
            if (skipped.FirstMs <= lastMs || skipped.LastMs < skipped.FirstMs
                || (skipped.LastMs > Math.Max(entry.ClockMs, row.PausedUntilMs) && !row.MovesOccurrences))
            {
                return false;
            }

            lastMs = skipped.LastMs;
        }

        for (var i = 0; i < step.Occurrences.Length; i++)
        {
            var (ms, merged) = (step.Occurrences[i].FireTimeMs, MergedOf(in row, in step, i));
            if ((merged.Count == 0 ? ms : Math.Min(ms, merged.FirstMs)) <= lastMs)
            {
                return false;
            }

            lastMs = merged.Count == 0 ? ms : Math.Max(ms, merged.LastMs);
        }

        return true;
    }

    private static SkippedOccurrences MergedOf(in ScheduleRow row, in ScheduleStep step, int index) =>
        row.MovesOccurrences ? step.Calendar!.Merged.ElementAtOrDefault(index) : default;

    private void Skip(ref ScheduleRow row, in SkippedOccurrences skipped, in ScheduleStep step)
    {
        var outcome = row.MovesOccurrences ? step.Calendar!.SkippedAs
            : skipped.LastMs <= row.PausedUntilMs ? ScheduleOutcome.SkippedPaused
            : ScheduleOutcome.SkippedMisfire;
        row.PlannedUntilMs = skipped.LastMs;
        if (outcome != ScheduleOutcome.None)
        {
            schedules.History.AddSkipped(ref row, outcome, in skipped, step.SkippedDays ?? []);
        }

        if (outcome == ScheduleOutcome.SkippedMisfire)
        {
            schedules.History.ExpectSuccessSince(ref row, row.MovesOccurrences ? entry.ClockMs : skipped.FirstMs);
        }
    }

    /// <summary>
    /// Fires an occurrence now, or schedules it to fire later. Returns false if there is no capacity for it yet.
    /// </summary>
    private bool TryAccept(int slot, in ScheduleStep step, int index)
    {
        ref var row = ref schedules[slot];
        ref readonly var occurrence = ref step.Occurrences[index];
        var isMissed = occurrence.Kind != OccurrenceKind.OnTime;
        var firesNow = (occurrence.DueMs <= entry.ClockMs || isMissed) && row.First.Seq == 0;
        if (row.IsExhausted || !row.CanArm)
        {
            return false;
        }

        // An overdue occurrence may have to wait for an earlier one instead of firing now. In that case, use its due
        // time as its submit time.
        var submittedMs = firesNow ? entry.ClockMs : Math.Clamp(occurrence.DueMs, 0, entry.ClockMs);
        var seq = firing.WriteRun(in row, step.Job, in occurrence, submittedMs);
        if (row.MovesOccurrences)
        {
            schedules.Calendars[row.Seq] =
                schedules.Calendars[row.Seq] with { Merged = MergedOf(in row, in step, index) };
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
                schedules.History.SetMissedDue(ref row, dueMs);
            }

            firing.Fire(
                slot, ArmedOf(in occurrence, dueMs, seq), occurrence.Kind,
                occurrence.DueMs > entry.ClockMs ? DueTimeBase.Date : DueTimeBase.Now);
        }
        else
        {
            Arm(slot, ArmedOf(in occurrence, Math.Max(0, occurrence.DueMs), seq));
        }

        return true;
    }

    private static ArmedOccurrence ArmedOf(in PlannedOccurrence occurrence, long dueMs, long seq) =>
        new() { FireTimeMs = occurrence.FireTimeMs, DueMs = dueMs, Seq = seq, Day = occurrence.Day };

    private void Arm(int slot, in ArmedOccurrence armed)
    {
        ref var row = ref schedules[slot];
        Invariant.Holds(row.Second.Seq == 0);
        queues.CountDue(armed.DueMs, 1);
        if (row.First.Seq == 0)
        {
            row.First = armed;
            schedules.Timers.SetNext(in row);
        }
        else
        {
            row.Second = armed;
        }
    }
}
