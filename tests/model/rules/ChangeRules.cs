using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Rules for changing existing jobs: requeue, reschedule, and move to another queue.</summary>
internal sealed class ChangeRules(ModelState state)
{
    public void Check(Command command, Result result)
    {
        switch (command)
        {
            case RequeueJobs requeue:
                Check(requeue.Namespace, requeue.Jobs, result, run =>
                    Requeue(run, state.ClockMs, requeue.AllowDuplicateRun, requeue.StartsOver));
                break;
            case RescheduleJobs change when DueOf(change) > (1L << 40) - 2:
                Expect.Code(result, ResultCode.DueOutOfRange);
                break;
            case RescheduleJobs change:
                var dueMs = DueOf(change);
                Check(change.Namespace, change.Jobs, result, run => Reschedule(run, dueMs, change));
                break;
            case MoveJobs move:
                Check(move.Namespace, move.Jobs, result, run =>
                    Move(run, state.Namespaces[move.Namespace], move.Queue, move.IsForced));
                break;
            case DeleteJobs delete:
                Check(delete.Namespace, delete.Jobs, result, Delete, includesPinned: true);
                break;
        }
    }

    private long DueOf(RescheduleJobs change) => change.DueIsDelay ? state.ClockMs + change.DueMs : change.DueMs;

    private void Check(
        string name, JobRef[] jobs, Result result, Func<ModelRun, ResultCode> change, bool includesPinned = false)
    {
        if (!state.Namespaces.TryGetValue(name, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        Expect.Number(result.Items.Length, jobs.Length, "The number of answers");
        for (var i = 0; i < jobs.Length; i++)
        {
            var id = Encoding.UTF8.GetString(jobs[i].Id.Span);
            if (!space.RunsById.TryGetValue(id, out var run) || run.Seq > state.CheckedSeq
                || !(state.Exists(run) || (includesPinned && (state.Waits.IsPinned(run) || run.IsUndoable))))
            {
                var cancelled = run is { IsUndoable: true } && run.Seq <= state.CheckedSeq ? run : null;
                var code = cancelled is null ? ResultCode.JobNotFound : ResultCode.AlreadyFinished;
                Expect.Answer(result.Items[i], code, cancelled, $"change of '{id}'");
                continue;
            }

            Expect.Answer(result.Items[i], change(run), run, $"change of '{id}'");
        }
    }

    public ResultCode Requeue(ModelRun run, long dueMs, bool acceptsDoubleRun, bool startsOver)
    {
        if (!run.IsWaiting)
        {
            return run.State == RunState.Leased
                ? ResultCode.InvalidState
                : RequeueFinished(run, dueMs, isDelay: true, acceptsDoubleRun, startsOver);
        }

        if (startsOver && run.Suspension is { HasEnded: false, Targets.Count: > 0 })
        {
            return ResultCode.InvalidState;
        }

        if (run.HasFailed || (startsOver && (run.HasStateOrGroups || state.FamilyWaitOf(run) != FamilyWait.None)))
        {
            run.HasFailed = false;
            run.Attempts = run.FreeReturns = run.UnsupportedReturns = run.RateLimitedReturns = 0;
            (run.Token, run.AckType) = startsOver ? default : (run.Token, run.AckType);
            var minimumLeftMs = (run.Suspension?.NotBeforeMs ?? state.SteadyMs) - state.SteadyMs;
            state.NoteRequeue(run, startsOver);
            PutAt(run, Math.Max(dueMs, state.ClockMs + minimumLeftMs), isDelay: true);
        }
        else if (startsOver && run.Saved?.Signals.Count > 0)
        {
            state.Waits.NoteRequeue(run, startsOver);
        }

        return ResultCode.Done;
    }

    /// <summary>Requeues a dead child regardless of the quotas. If that is rejected, the child stays dead.</summary>
    /// <param name="child">The child.</param>
    /// <param name="dueMs">The due time of its parent's requeue; 0 if that was immediate.</param>
    public void RequeueWithParent(ModelRun child, long dueMs) => RequeueFinished(
        child, Math.Max(dueMs, state.ClockMs), isDelay: dueMs == 0, acceptsDoubleRun: false, startsOver: false,
        needsQuota: false);

    public ResultCode Delete(ModelRun run)
    {
        if (run.IsUndoable && !state.Exists(run))
        {
            // Nothing else would keep the ID reserved, so the job's retention starts again.
            (run.EndedMs, run.KeptHours) = (state.SteadyMs, 1);
        }

        run.WithdrawUndo(UndoSkipReason.Deleted);
        switch (run.State)
        {
            case RunState.Leased:
            case RunState.Succeeded when run.Parent is not null:
                return ResultCode.InvalidState;
            case var _ when !state.Exists(run):
                // Only a pin keeps the job, so its retention does not start again.
                (run.IsDeleted, run.Detail) = (true, default);
                return ResultCode.Done;
            case RunState.Succeeded or RunState.Expired or RunState.Cancelled:
                run.IsDeleted = true;
                run.Detail = default;
                // Keep the job's record for at least another hour, so that its ID stays reserved.
                var steadyMs = state.ClockMs - state.SteppedMs;
                run.Queue.KeepUntil(steadyMs + (long)TimeSpan.FromHours(1).TotalMilliseconds);
                run.EndedMs = Math.Max(
                    run.EndedMs, steadyMs - (long)TimeSpan.FromHours(run.KeptHours - 1).TotalMilliseconds);
                return ResultCode.Done;
            default:
                state.Finish(run, RunState.Cancelled, run.IsLive ? AttemptOutcome.None : run.End, isDeleted: true);
                return ResultCode.Done;
        }
    }

    private ResultCode Reschedule(ModelRun run, long dueMs, RescheduleJobs change)
    {
        if (run.State == RunState.Leased || state.FamilyWaitOf(run) is FamilyWait.Children or FamilyWait.Capacity)
        {
            return ResultCode.InvalidState;
        }

        if (!run.IsLive)
        {
            return change.IsByOwner
                ? ResultCode.AlreadyFinished
                : RequeueFinished(run, dueMs, change.DueIsDelay, change.AllowDuplicateRun, startsOver: false);
        }

        PutAt(run, dueMs, change.DueIsDelay);
        return ResultCode.Done;
    }

    public ResultCode Move(ModelRun run, ModelNamespace space, string name, bool isForced)
    {
        if (!run.IsWaiting)
        {
            var isOver = run.State is RunState.Succeeded or RunState.Cancelled or RunState.Expired;
            return isOver ? ResultCode.AlreadyFinished : ResultCode.InvalidState;
        }

        if (state.FeatureLevel >= 2 && !isForced && run.Queue.Order.AppliesTo(run) && name != run.Queue.Name)
        {
            return ResultCode.MoveBreaksOrder;
        }

        if (space.FindOrCreate(name, state) is not { } queue)
        {
            return space.WhyNoQueue;
        }

        if (queue != run.Queue || queue.Order.Ordering == KeyOrdering.None)
        {
            state.Move(run, queue);
        }

        return ResultCode.Done;
    }

    private ResultCode RequeueFinished(
        ModelRun run, long dueMs, bool isDelay, bool acceptsDoubleRun, bool startsOver, bool needsQuota = true)
    {
        if (run.State is not (RunState.Dead or RunState.Unknown))
        {
            return ResultCode.AlreadyFinished;
        }

        if ((run.State == RunState.Unknown && !acceptsDoubleRun) || run.IsPassed || run.IsBeingCancelled)
        {
            return ResultCode.InvalidState;
        }

        var capacity = state.Namespaces[run.Queue.Namespace].CapacityFor(run.Spec, state);
        if (capacity != ResultCode.Done && state.FeatureLevel < 3 && needsQuota && !run.IsBlocking)
        {
            return capacity;
        }

        if (state.Keys.HolderOf(run.Queue.Namespace, run.Spec.Spec.Unique) is { } holder && !MayPrecede(run, holder))
        {
            return ResultCode.UniqueConflict;
        }

        var owner = run.Owner is { IsGone: true } deleted
            ? state.Schedules.GetValueOrDefault((deleted.Namespace, deleted.Name))
            : run.Owner;
        if (owner is { HasFixedDelay: true } && owner.Running.Keys.Any(seq => seq != run.Seq))
        {
            return ResultCode.ScheduleBusy;
        }

        if (run.Queue.IsDeleted)
        {
            var space = state.Namespaces[run.Queue.Namespace];
            if (space.FindOrRecreate(run.Queue) is not { } queue)
            {
                return space.WhyNoQueue;
            }

            ModelState.Rehome(run, queue);
        }

        state.NoteRequeue(run, startsOver);
        Revive(run, owner, dueMs, isDelay);
        return ResultCode.Done;
    }

    // A job that blocks the holder of its unique key goes before it.
    private bool MayPrecede(ModelRun run, ModelRun holder) =>
        state.FeatureLevel >= 3 && run.IsBlocking && (holder.Queue, holder.Key) == (run.Queue, run.Key)
        && !run.Queue.Order.IsPassed(run) && state.Keys.JobsOf(run.Queue.Namespace, run.Spec.Spec.Unique!.Key) is [_];

    private void Revive(ModelRun run, ModelSchedule? owner, long dueMs, bool isDelay)
    {
        var wasAckedLate = !run.Token.IsNone && run.Token == run.History.LastOrDefault().Token;
        run.HasOutcomeFromBeforeAdoption = false;
        run.HasLostLease = run.State == RunState.Unknown || state.IsLost(run.End)
            || (state.FeatureLevel >= 2 && (wasAckedLate || run.End == AttemptOutcome.Released));
        state.KeepLastLease(run);
        if (ModelState.BatchOpenedBy(run) is { IsCancelled: false } batch)
        {
            batch.IsClosed = batch.IsDone = false;
        }

        if (owner is not null && owner != run.Owner)
        {
            (run.Owner, run.HasEndedForSchedule, run.HasLeftSchedule) = (owner, false, false);
        }

        state.Owed.Remove((run.Seq, FollowUpKind.OnDead));
        run.Batch?.AwaitsFollowUpOf.Remove(run);
        run.Attempts = run.FreeReturns = run.UnsupportedReturns = run.RateLimitedReturns = run.Vanishes = 0;
        run.Token = FencingToken.None;
        run.AckType = AckType.None;
        run.MayHaveStarted = true;
        run.LeasedMs = 0;
        run.Holder = 0;
        var failed = state.FeatureLevel < 3 ? run.Saved?.UncaughtGroup : run.Saved?.Groups.FindLast(static each =>
            each.Stage == GroupStage.Finished && each.Outcomes.Any(static child => child.State != RunState.Succeeded));
        if (failed is { Stage: GroupStage.Finished } group)
        {
            Reopen(group, dueMs);
        }
        else
        {
            PutAt(run, dueMs, isDelay);
        }

        state.Keys.TakeBack(run);
        state.ReportStatus(run);
        if (run.Batch is { } joined)
        {
            state.ReportStatus(joined);
        }
    }

    // The parent waits for the group again, and its due time applies to the children.
    private void Reopen(ModelGroup group, long dueMs)
    {
        var parent = group.Parent;
        group.Enter(GroupStage.Requeuing);
        group.Reopening = (dueMs > state.ClockMs ? dueMs : 0, state.LacksCommandRole);
        (parent.Saved!.AwaitedGroup, parent.Saved.UncaughtGroup) = (group, null);
        PutAt(parent, ModelRun.HeldMs, isDelay: false);
        parent.FirstDueMs = state.ClockMs;
    }

    private void PutAt(ModelRun run, long dueMs, bool isDelay)
    {
        run.WasTouched = true;
        run.DelayEra = dueMs <= state.ClockMs ? -1 : isDelay ? state.Era : 0;
        (run.FirstDueMs, run.LatenessMs) = (Math.Max(dueMs, state.ClockMs), 0);
        if (dueMs > state.ClockMs)
        {
            state.Schedule(run, dueMs);
        }
        else
        {
            state.MakeReady(run, state.ClockMs);
        }
    }
}
