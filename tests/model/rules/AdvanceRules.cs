using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for advancing time. The engine may choose how far to advance, but everything due by then must have fired.
/// </summary>
internal sealed class AdvanceRules(
    ModelState state, ScheduleCommandRules schedules, BulkRules bulk, RecordRules records)
{
    private readonly ReturnTransitions _moves = new(state);
    private readonly KeySettingsRules _keySettings = new(state);

    // The most work units that one timer in the timing wheel can cost over its lifetime: up to three moves between
    // tiers, firing, being granted or dropped, and expiring its run (16 units).
    private const int MaxUnitsPerEntryMade = 24;
    private const long LastOccurrenceMs = (1L << 40) - 2;

    public void Check(AdvanceTime advance, Result result, EffectsReader effects, in EngineFacts facts)
    {
        var before = state.WheelTimeMs;
        var target = Math.Max(before, Math.Min(Math.Min(advance.ToMs, state.ClockMs), LastOccurrenceMs));
        var reached = result.ReturnValue;
        if (reached < before || reached > target)
        {
            throw new ModelMismatchException($"The wheel went from {before} to {reached}; it was to go to {target}.");
        }

        var isDone = result.Code == ResultCode.Done;
        if (reached < target || !isDone)
        {
            Expect.Code(result, ResultCode.Partial);
        }

        if (!isDone && state.EntriesMade * MaxUnitsPerEntryMade < Limits.MaxWorkUnitsPerEntry)
        {
            throw new ModelMismatchException(
                $"Time stopped at {reached} before {target}; there cannot be so much to do.");
        }

        state.WheelTimeMs = reached;
        state.Fire(reached);
        if (reached < target)
        {
            state.FireInPart(reached + 1);
        }

        schedules.Advance(reached, isDone, effects, records, facts.FindSchedule);
        ExpireLateStarts(reached, isDone, facts.FindState);
        EndOverdueLeases(reached, isDone, effects, facts.FindState);
        _keySettings.EndPauses(reached, isDone, facts.FindPauses);
        bulk.Expire();
        foreach (var answers in state.Namespaces.Values.Select(static space => space.Answers))
        {
            answers.Where(each => each.Value.ExpiresMs <= state.SteadyMs).ToList()
                .ForEach(each => answers.Remove(each.Key));
        }

        state.Changes.Forget(state.ClockMs - state.SteppedMs);
        if (state.ClockMs - state.ZoneParts.AtMs > Limits.TimeZoneUploadTimeoutMs)
        {
            state.ZoneParts = (0, 0, "");
        }
    }

    /// <summary>A time step shifts the clock and all lease deadlines by the same amount.</summary>
    public void Check(StepTime step, Result result)
    {
        var byMs = Math.Max(0, Math.Min(step.ToMs, LastOccurrenceMs) - state.ClockMs);
        state.ClockMs += byMs;
        state.SteppedMs += byMs;
        state.TermStartMs += byMs;
        state.Era += byMs > 600_000 ? 1 : 0;
        state.PutOffDeadlines(byMs);
        Expect.Code(result, ResultCode.Done);
        Expect.Number(result.ReturnValue, state.ClockMs, "The clock");
    }

    // Expires the runs that missed their start deadline. If the engine hit the entry's work limit before checking all
    // runs, the model expires only those that the engine expired.
    private void ExpireLateStarts(long nowMs, bool isDone, Func<long, RunState> findState)
    {
        foreach (var run in state.Hurried.Where(run => run.IsTooLateToStart(nowMs)).ToList())
        {
            if (isDone || findState(run.Seq) == RunState.None)
            {
                state.Finish(run, RunState.Expired);
            }
        }
    }

    private void EndOverdueLeases(long nowMs, bool isDone, EffectsReader effects, Func<long, RunState> findState)
    {
        var notices = new List<LeaseNotice>();
        foreach (var block in state.TakeOverdue(nowMs))
        {
            // A new leader postpones lease deadlines so that workers have time to reconnect, but never by more than the
            // maximum grace period.
            var untilMs = Math.Min(
                state.TermStartMs + block.Session.Open.TtlMs, block.FirstDeadlineMs + Limits.MaxLeaseGraceMs);
            if (block.DeadlineMs <= state.TermStartMs && untilMs > nowMs)
            {
                block.DeadlineMs = untilMs;
                state.Watch(block);
                continue;
            }

            foreach (var run in block.Runs.Where(block.IsPaused))
            {
                if (isDone || findState(run.Seq) != RunState.Leased)
                {
                    notices.Add(new LeaseNotice(block.Session.Number, run.Seq, run.Token, LeaseNoticeKind.Expired));
                    _moves.Expire(run, AttemptOutcome.TimedOut);
                }
            }

            state.Watch(block);
        }

        effects.ExpectNotices(notices);
    }
}
