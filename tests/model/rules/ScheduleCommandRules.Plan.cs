using Sched.Engine;

namespace Sched.Tests.Model;

/// <content>Rules for planning occurrences.</content>
internal sealed partial class ScheduleCommandRules
{
    private const long LastOccurrenceMs = (1L << 40) - 2;

    private void Check(PlanOccurrences next, Result result, RecordRules records)
    {
        Expect.Code(result, ResultCode.Done);
        for (var i = 0; i < next.Steps.Length; i++)
        {
            var step = next.Steps[i];
            var schedule = state.Schedules.Values.FirstOrDefault(known => known.Seq == step.Schedule);
            var outcome = schedule is null ? ResultCode.ScheduleNotFound : Plan(schedule, in step, next.Zones, records);
            if (result.Items[i].Code != outcome)
            {
                throw new ModelMismatchException($"{step} for {schedule}: {result.Items[i]} instead of {outcome}.");
            }
        }
    }

    private ResultCode Plan(ModelSchedule schedule, in ScheduleStep step, int zones, RecordRules records)
    {
        if (step.Occurrences.Any(static planned => Math.Max(planned.FireTimeMs, planned.DueMs) > LastOccurrenceMs))
        {
            return ResultCode.OutOfBounds;
        }

        var goesOn = step.ReplacedFireTimeMs is { } replacedMs
            ? schedule.Armed.Count > 0 && schedule.Armed[0].FireTimeMs == replacedMs && step.AfterMs < replacedMs
            : step.AfterMs == schedule.PlannedUntilMs && schedule.NeedsOccurrences
                && !(schedule.IsPaused && step.Occurrences.Length > 0);
        var calendar = state.Namespaces[schedule.Namespace].Calendars
            .GetValueOrDefault(schedule.Spec.Rules.CalendarName ?? "").Revision;
        if (step.Revision != schedule.Revision || zones != state.Zones.Count
            || (step.Calendar?.CalendarRevision ?? 0) != calendar || !goesOn || !IsInOrder(in step, schedule.Moves))
        {
            return ResultCode.RevisionConflict;
        }

        if (step.Skipped is not null && schedule.Armed.Count > 0)
        {
            return ResultCode.NotSettled;
        }

        if (step.ReplacedFireTimeMs is not null)
        {
            schedule.Armed.Clear();
            schedule.PlannedUntilMs = step.AfterMs;
            schedule.IsExhausted = false;
        }

        Skip(schedule, in step);

        foreach (var (taken, planned) in step.Occurrences.Index())
        {
            var isMissed = planned.Kind != OccurrenceKind.OnTime;
            var comesNow = (planned.DueMs <= state.ClockMs || isMissed) && schedule.Armed.Count == 0;
            if (schedule.IsExhausted || !schedule.CanArm
                || (taken >= 2 && _storedBytes >= Limits.MaxSubmitBytes))
            {
                return ResultCode.Done;
            }

            var submittedMs = comesNow ? state.ClockMs : Math.Clamp(planned.DueMs, 0, state.ClockMs);
            var run = Prepare(schedule, in planned, submittedMs);
            records.Submitted(run);
            schedule.PlannedUntilMs = schedule.Moves ? schedule.PlannedUntilMs : planned.FireTimeMs;
            var occurrence = new ModelOccurrence(planned.FireTimeMs, Math.Max(0, planned.DueMs), run, isMissed)
            {
                Merged = MergedOf(in step, taken, schedule.Moves),
            };
            if (comesNow)
            {
                run.DelayEra = planned.DueMs > state.ClockMs ? 0 : -1;
                var dueMs = Math.Max(state.ClockMs, planned.DueMs);
                schedule.MissedDueMs = planned.Kind == OccurrenceKind.CatchUp ? dueMs : schedule.MissedDueMs;
                _moves.Occur(schedule, occurrence with { DueMs = dueMs }, planned.Kind);
            }
            else
            {
                schedule.Armed.Add(occurrence with { IsLate = false });
            }
        }

        schedule.IsExhausted |= step.IsLast;
        return ResultCode.Done;
    }

    private static SkippedOccurrences MergedOf(in ScheduleStep step, int index, bool moves) =>
        moves ? step.Calendar!.MergedOccurrences.ElementAtOrDefault(index) : default;

    private void Skip(ModelSchedule schedule, in ScheduleStep step)
    {
        if (step.Skipped is not { } skipped)
        {
            // During a pause, an empty step reports that nothing is left from before the pause.
            schedule.PlannedUntilMs = schedule.IsPaused
                ? Math.Max(schedule.PlannedUntilMs, schedule.SplitMs ?? 0)
                : schedule.PlannedUntilMs;
            schedule.IsSettling = false;
            return;
        }

        var outcome = schedule.Moves ? step.Calendar!.SkippedOutcome
            : skipped.LastMs <= schedule.PausedUntilMs ? ScheduleOutcome.SkippedPaused
            : ScheduleOutcome.SkippedMisfire;
        schedule.PlannedUntilMs = skipped.LastMs;
        if (outcome == ScheduleOutcome.None)
        {
            return;
        }

        schedule.ProcessedMs = Math.Max(schedule.ProcessedMs, skipped.LastMs);
        schedule.WriteDown(outcome, skipped.FirstMs, skipped.LastMs, skipped.Count, skipped.IsAtLeast, run: 0);
        if (outcome == ScheduleOutcome.SkippedMisfire)
        {
            schedule.Await(schedule.Moves ? state.ClockMs : skipped.FirstMs);
        }

        foreach (var day in step.SkippedDays ?? [])
        {
            schedule.Days.Begin(day);
            schedule.Days.Add(day, ModelDays.OutcomeOf(outcome), runs: 0, runMs: 0);
        }
    }

    private bool IsInOrder(in ScheduleStep step, bool moves)
    {
        List<(long First, long Last)> ranges = [(step.AfterMs, step.AfterMs)];
        if (step.Skipped is { } skipped)
        {
            ranges.Add((skipped.FirstMs, skipped.LastMs));
            if (skipped.FirstMs > skipped.LastMs || (skipped.LastMs > state.ClockMs && !moves))
            {
                return false;
            }
        }

        foreach (var (i, (fireTimeMs, _, _)) in step.Occurrences.Index())
        {
            ranges.Add(MergedOf(in step, i, moves) is { Count: > 0 } merged
                ? (Math.Min(fireTimeMs, merged.FirstMs), Math.Max(fireTimeMs, merged.LastMs))
                : (fireTimeMs, fireTimeMs));
        }

        return ranges.Zip(ranges.Skip(1)).All(static pair => pair.First.Last < pair.Second.First);
    }

    private ModelRun Prepare(ModelSchedule schedule, in PlannedOccurrence occurrence, long submittedMs)
    {
        var seq = ++state.LastSeq;
        _storedBytes += 256 + schedule.Spec.Job.Spec.VariableFieldBytes;
        return new ModelRun
        {
            Seq = seq,
            Queue = schedule.Queue,
            FirstQueue = schedule.Queue,
            Id = ModelIds.FromSeq(seq),
            HasClientId = false,
            Spec = schedule.Spec.Job,
            DueMs = occurrence.DueMs,
            SubmittedMs = submittedMs,
            FirstDueMs = Math.Max(occurrence.DueMs, submittedMs),
            Schedule = schedule,
            FireTimeMs = occurrence.FireTimeMs,
            Day = occurrence.LocalEpochDay,
        };
    }
}
