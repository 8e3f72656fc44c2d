using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Updates the new run and any earlier runs when a schedule fires.</summary>
internal sealed class ScheduleTransitions(ModelState state)
{
    /// <summary>
    /// The lease notices that these transitions are expected to send to workers, in no particular order.
    /// </summary>
    public List<LeaseNotice> Notices { get; } = [];

    /// <summary>If set, decides instead of the model whether a quota skips an occurrence.</summary>
    public Func<ModelSchedule, ModelOccurrence, bool>? IsSkippedForQuota { get; set; }

    /// <summary>
    /// Fires the planned runs that are due or have reached their fire time. If a run is past the misfire threshold, it
    /// and all later planned runs are dropped.
    /// </summary>
    public void FireArmed(ModelSchedule schedule, long dueMs, long fireTimeMs)
    {
        while (schedule.Armed.Count > 0
            && (schedule.Armed[0].DueMs <= dueMs || schedule.Armed[0].FireTimeMs <= fireTimeMs))
        {
            var next = schedule.Armed[0];
            if (state.ClockMs - next.DueMs > schedule.MisfireThresholdMs)
            {
                Disarm(schedule, state.ClockMs);
                return;
            }

            schedule.Armed.RemoveAt(0);
            Occur(schedule, next, OccurrenceKind.OnTime);
        }
    }

    /// <summary>Returns false if <paramref name="update"/> returns null for an occurrence that could start.</summary>
    public bool TryStartWaiting(ModelSchedule schedule, long nowMs, Func<ModelOccurrence, ModelOccurrence?> update)
    {
        while (!schedule.IsPaused && schedule.HasCapacity && schedule.Waiting.Count > 0
            && schedule.Waiting[0].DueMs <= nowMs)
        {
            if (update(schedule.Waiting[0]) is not { } first)
            {
                return false;
            }

            schedule.Waiting.RemoveAt(0);
            if (!TrySkipForQuota(schedule, first))
            {
                Start(schedule, first);
            }
        }

        return true;
    }

    public void Occur(ModelSchedule schedule, ModelOccurrence occurrence, OccurrenceKind kind)
    {
        schedule.Await(schedule.Moves ? occurrence.DueMs : occurrence.FireTimeMs);
        schedule.Days.Begin(occurrence.Day);
        schedule.ProcessedMs = Math.Max(schedule.ProcessedMs, occurrence.FireTimes.Max());
        schedule.Came = schedule.Came.Era == state.Era
            ? schedule.Came with { ToMs = occurrence.FireTimeMs }
            : (state.Era, occurrence.FireTimeMs, occurrence.FireTimeMs, schedule.Came.FromMs, schedule.Came.ToMs);
        if (schedule.Moves)
        {
            Merge(schedule, occurrence);
        }

        var overlap = schedule.Spec.Rules.Overlap;
        var isTooEarly = occurrence.DueMs > state.ClockMs;
        if (!isTooEarly && TrySkipForQuota(schedule, occurrence))
        {
            return;
        }

        if (!isTooEarly && schedule.HasCapacity && schedule.Waiting.TrueForAll(other => other.DueMs > occurrence.DueMs))
        {
            Start(schedule, occurrence);
        }
        else if (isTooEarly || kind == OccurrenceKind.CatchUp || overlap == ScheduleOverlap.BufferAll)
        {
            var most = isTooEarly || kind == OccurrenceKind.CatchUp ? 1_024 : 64;
            if (schedule.Waiting.Count < most)
            {
                Wait(schedule, occurrence);
            }
            else
            {
                Drop(schedule, occurrence, ScheduleOutcome.DroppedBuffer);
            }
        }
        else if (overlap == ScheduleOverlap.BufferOne && schedule.Waiting.Count == 0)
        {
            Wait(schedule, occurrence);
        }
        else if (overlap is ScheduleOverlap.CancelOther or ScheduleOverlap.TerminateOther)
        {
            DropWaiting(schedule, occurrence.DueMs, ScheduleOutcome.DroppedBuffer);
            if (!schedule.HasCapacity)
            {
                Stop(schedule.Running.Values[0], isForced: overlap == ScheduleOverlap.TerminateOther);
            }

            if (schedule.HasCapacity)
            {
                Start(schedule, occurrence);
            }
            else
            {
                Wait(schedule, occurrence);
            }
        }
        else
        {
            Drop(schedule, occurrence, ScheduleOutcome.SkippedOverlap);
        }
    }

    public void Stop(ModelRun run, bool isForced)
    {
        if (ModelState.BatchOpenedBy(run) is ({ IsCancelled: false } or { IsQuiet: false }) and var batch)
        {
            state.CancelAll(batch, isForced);
        }

        if (!run.IsLive)
        {
            // The run has already finished, and its batch was cancelled above. Nothing else to do.
        }
        else if (run.State != RunState.Leased)
        {
            state.Finish(run, RunState.Cancelled);
        }
        else if (isForced)
        {
            Notices.Add(new LeaseNotice(run.Session!.Number, run.Seq, run.Token, LeaseNoticeKind.Revoked));
            state.CancelLeased(run);
        }
        else if (!run.IsCancelling)
        {
            Notices.Add(new LeaseNotice(run.Session!.Number, run.Seq, run.Token, LeaseNoticeKind.Cancelling));
            run.IsCancelling = true;
        }
    }

    public static void Pause(ModelSchedule schedule, long nowMs)
    {
        Disarm(schedule, nowMs);
        if (schedule is { IsPaused: false, IsBackfill: false })
        {
            // Without upcoming fire times, nothing is open before the pause.
            var isIdle = schedule.IsExhausted || schedule.HasFixedDelay;
            schedule.PlannedUntilMs = isIdle ? Math.Max(schedule.PlannedUntilMs, nowMs) : schedule.PlannedUntilMs;
            schedule.SplitMs = schedule.Moves ? nowMs : null;
        }

        schedule.IsPaused = true;
        schedule.ExpectedSinceMs = null;
    }

    /// <summary>Drops the planned runs.</summary>
    public static void Disarm(ModelSchedule schedule, long nowMs)
    {
        schedule.IsExhausted &= schedule.Armed.Count == 0;
        var openAfterMs = schedule.HasFixedDelay ? nowMs : Math.Max(nowMs, schedule.ProcessedMs);
        schedule.PlannedUntilMs = schedule.Armed.Count > 0 && !schedule.Moves
            ? Math.Min(schedule.Armed[0].FireTimeMs - 1, openAfterMs)
            : schedule.PlannedUntilMs;
        schedule.Armed.Clear();
    }

    /// <summary>Drops the waiting runs that were due by the given time.</summary>
    public static void DropWaiting(ModelSchedule schedule, long dueMs, ScheduleOutcome outcome)
    {
        foreach (var occurrence in schedule.Waiting.Where(occurrence => occurrence.DueMs <= dueMs))
        {
            Drop(schedule, occurrence, outcome);
        }

        schedule.Waiting.RemoveAll(occurrence => occurrence.DueMs <= dueMs);
    }

    private static void Merge(ModelSchedule schedule, ModelOccurrence occurrence)
    {
        schedule.PlannedUntilMs = occurrence.FireTimeMs;
        if (occurrence.Merged is { Count: > 0 } merged)
        {
            schedule.PlannedUntilMs = Math.Max(schedule.PlannedUntilMs, merged.LastMs);
            schedule.Came = schedule.Came with
            {
                FromMs = Math.Min(schedule.Came.FromMs, merged.FirstMs),
                ToMs = schedule.PlannedUntilMs,
            };
            schedule.WriteDown(
                ScheduleOutcome.Merged, merged.FirstMs, merged.LastMs, merged.Count, merged.IsAtLeast, run: 0);
        }
    }

    private static void Wait(ModelSchedule schedule, ModelOccurrence occurrence)
    {
        schedule.Waiting.Add(occurrence);
        schedule.Waiting.Sort(static (one, other) =>
            (one.DueMs, one.FireTimeMs, one.Run.Seq).CompareTo((other.DueMs, other.FireTimeMs, other.Run.Seq)));
    }

    private static void Drop(ModelSchedule schedule, ModelOccurrence occurrence, ScheduleOutcome outcome)
    {
        schedule.WriteDown(outcome, occurrence.FireTimeMs, occurrence.FireTimeMs, 1, isAtLeast: false, run: 0);
        schedule.Days.Add(occurrence.Day, ModelDays.OutcomeOf(outcome), runs: 0, runMs: 0);
    }

    private bool TrySkipForQuota(ModelSchedule schedule, ModelOccurrence occurrence)
    {
        if (!(IsSkippedForQuota?.Invoke(schedule, occurrence) ?? state.Namespaces[schedule.Namespace].SkipsRuns(state)))
        {
            return false;
        }

        if (schedule.HasFixedDelay)
        {
            schedule.NoteFinish(state.ClockMs);
        }

        schedule.QuotaSkips++;
        Drop(schedule, occurrence, ScheduleOutcome.SkippedQuota);
        return true;
    }

    private void Start(ModelSchedule schedule, ModelOccurrence occurrence)
    {
        var run = occurrence.Run;
        state.Runs.Add(run.Seq, run);
        state.Namespaces[schedule.Namespace].RunsById[run.Id] = run;
        run.StandAnywhere();
        state.MakeReady(run, occurrence.DueMs);
        var outcome = occurrence.IsLate ? ScheduleOutcome.FiredLate : ScheduleOutcome.Fired;
        schedule.WriteDown(outcome, occurrence.FireTimeMs, occurrence.FireTimeMs, 1, isAtLeast: false, run.Seq);
        schedule.Days.Add(occurrence.Day, ModelDays.OutcomeOf(outcome), runs: 1, runMs: 0);
        if (schedule.RunsLeft > 0 && --schedule.RunsLeft == 0)
        {
            Disarm(schedule, state.ClockMs);
            DropWaiting(schedule, long.MaxValue, ScheduleOutcome.DroppedBuffer);
            schedule.IsExhausted = schedule.HasReachedRunLimit = true;
        }
    }
}
