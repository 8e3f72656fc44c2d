using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for rewinding the cluster clock. Absolute due times stay unchanged. Due times that were computed from a delay
/// while the clock was wrong move back with the clock. Finished runs stay finished.
/// </summary>
internal sealed class RewindRules(ModelState state)
{
    private readonly KeySettingsRules _keySettings = new(state);

    public void Check(RewindTime back, Result result)
    {
        if (back.Number != state.Rewinds || back.ByMs <= 0 || back.ByMs > state.ClockMs)
        {
            Expect.Code(result, ResultCode.StepRejected);
            return;
        }

        // Partial means that the engine has not rewound yet, because it must first finish firing the timers of the
        // current time.
        if (result.Code == ResultCode.Partial)
        {
            return;
        }

        Expect.Code(result, ResultCode.Done);
        var era = state.Era++;
        state.Rewinds++;
        state.ClockMs -= back.ByMs;
        state.SteppedMs -= back.ByMs;
        state.TermStartMs -= back.ByMs;
        state.WheelTimeMs = Math.Min(state.WheelTimeMs, state.ClockMs);
        state.PutOffDeadlines(-back.ByMs);
        _keySettings.CapHandlerPauses();
        Expect.Number(result.ReturnValue, state.ClockMs, "The clock");
        foreach (var run in state.Runs.Values.Where(static run => run.IsWaiting).ToList())
        {
            // The engine may reorder waiting runs during a rewind, so the model stops predicting their positions.
            run.StandAnywhere();
            Rewind(run, back.ByMs, era);
        }

        foreach (var schedule in state.Schedules.Values)
        {
            Rewind(schedule, back.ByMs, era);
        }
    }

    private void Rewind(ModelRun run, long byMs, int era)
    {
        var isReady = run.State == RunState.Ready;
        var dueMs = isReady ? run.ReadyMs : run.WaitsUntilMs;
        var isFromWrongClock = (run.DelayEra == era && !run.IsPaused) || (isReady && run.DelayEra == -1);
        if (isFromWrongClock && (!isReady || dueMs > state.ClockMs))
        {
            run.WasTouched |= !isReady || run.DelayEra != -1 || !run.IsPlain;
            run.DelayEra = run.DelayEra == -1 ? -1 : state.Era;
            dueMs = Math.Max(0, dueMs - byMs);
            run.FirstDueMs = Math.Min(run.FirstDueMs, dueMs);
            isReady |= dueMs <= state.WheelTimeMs;
        }
        else
        {
            isReady &= dueMs <= state.ClockMs;
        }

        if (isReady)
        {
            state.MakeReady(run, dueMs);
        }
        else
        {
            state.Schedule(run, dueMs);
        }
    }

    // Occurrences skipped by a forward clock jump can fire again. Occurrences that already fired do not.
    private void Rewind(ModelSchedule schedule, long byMs, int era)
    {
        if (schedule.IsBackfill)
        {
            for (var i = 0; i < schedule.SeenUntilMs.Count; i++)
            {
                schedule.SeenUntilMs[i] = Math.Max(schedule.SeenUntilMs[i] - byMs, state.WheelTimeMs + 1);
            }

            return;
        }

        schedule.Passed.RemoveAll(range => range.ToMs <= state.ClockMs);
        var cameToMs = schedule is { Armed: [var next, ..], Moves: false }
            ? next.FireTimeMs - 1
            : schedule.PlannedUntilMs;
        var came = schedule.Came;
        schedule.Pass(Math.Max(came.FromMs, state.ClockMs + 1), came.Era == era ? cameToMs : came.ToMs);
        schedule.Pass(Math.Max(came.BeforeFromMs, state.ClockMs + 1), came.BeforeToMs);
        schedule.Came = came with
        {
            ToMs = Math.Min(came.ToMs, state.ClockMs),
            BeforeToMs = Math.Min(came.BeforeToMs, state.ClockMs),
        };

        ScheduleTransitions.Disarm(schedule, state.ClockMs);
        schedule.PlannedUntilMs = Math.Min(schedule.PlannedUntilMs, state.ClockMs);
        schedule.DefinedAfterMs = Math.Min(schedule.DefinedAfterMs, state.ClockMs);
        schedule.PausedUntilMs = Math.Min(schedule.PausedUntilMs, state.ClockMs);
        schedule.MissedDueMs = Math.Min(schedule.MissedDueMs, state.ClockMs);
        schedule.MovedAfterMs = schedule.MovedAfterMs > state.ClockMs ? state.ClockMs : schedule.MovedAfterMs;
        schedule.SplitMs = schedule.SplitMs > state.ClockMs ? state.ClockMs : schedule.SplitMs;
        schedule.ProcessedMs = Math.Min(schedule.ProcessedMs, state.ClockMs);
        schedule.FinishedMs = Math.Min(schedule.FinishedMs, state.ClockMs);
        schedule.IsExhausted = schedule.HasReachedRunLimit;
        schedule.ExpectedSinceMs = schedule.ExpectedSinceMs > state.ClockMs ? null : schedule.ExpectedSinceMs;
        schedule.ForgetWaitingThatComeAgain(state.ClockMs);
    }
}
