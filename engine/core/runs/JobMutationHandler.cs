using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Requeues, reschedules and moves submitted jobs.</summary>
internal sealed partial class JobMutationHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    RunHistory history,
    RunTransitions moves,
    RunLookup lookup,
    UniqueKeys uniqueKeys,
    ScheduleRuns scheduleRuns)
{
    public Result Requeue(RequeueJobs requeue) => ChangeAll(
        requeue.Namespace, requeue.Jobs, (_, seq) => Requeue(seq, entry.RequestMs, requeue.AllowDuplicateRun));

    public Result Reschedule(RescheduleJobs change)
    {
        var dueMs = Math.Max(entry.DueOf(change.DueMs, change.DueIsDelay), entry.RequestMs);
        return dueMs > Limits.DueMsMax
            ? Result.Of(ResultCode.DueOutOfRange)
            : ChangeAll(change.Namespace, change.Jobs, (_, seq) => Reschedule(seq, dueMs, change));
    }

    public Result Move(MoveJobs move) => ChangeAll(
        move.Namespace, move.Jobs, (space, seq) => Move(seq, space, move.Queue));

    private Result ChangeAll(string spaceName, JobRef[] jobs, Func<NamespaceState, long, ResultCode> change)
    {
        if (!queues.TryFindNamespace(spaceName, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        var answers = new ItemResult[jobs.Length];
        for (var i = 0; i < answers.Length; i++)
        {
            if (lookup.TryFindById(space.Number, jobs[i].Id.Span, out var seq) && lookup.TryShow(seq, out _))
            {
                var code = IsProtected(seq) ? ResultCode.CommandRoleRequired : change(space, seq);
                answers[i] = lookup.Show(seq) with { Code = code };
            }
            else
            {
                answers[i] = new ItemResult(ResultCode.JobNotFound);
            }
        }

        return new Result(ResultCode.Done, answers, []);
    }

    /// <summary>
    /// Requeues a dead or retrying job with its attempts reset. A waiting job that has not failed is unchanged.
    /// </summary>
    public ResultCode Requeue(long seq, long dueMs, bool acceptsDoubleRun)
    {
        if (!runs.Live[seq])
        {
            return Requeue(seq, dueMs, isDelay: true, acceptsDoubleRun);
        }

        if (IsLeased(seq))
        {
            return ResultCode.InvalidState;
        }

        if (runs.TryGetSlot(seq, out var slot) && runs[slot].Failure > 0)
        {
            moves.LeavePlace(slot);
            moves.ForgetFailure(slot);
            ref var changed = ref runs.Change(slot);
            changed.Attempts = changed.FreeReturns = changed.UnsupportedReturns = 0;

            PutAt(slot, dueMs, isDelay: true);
        }

        return ResultCode.Done;
    }

    private ResultCode Reschedule(long seq, long dueMs, RescheduleJobs change)
    {
        if (!runs.Live[seq])
        {
            // This is a requeue, which only operators may do.
            return change.IsByOwner
                ? ResultCode.AlreadyFinished
                : Requeue(seq, dueMs, change.DueIsDelay, change.AllowDuplicateRun);
        }

        if (IsLeased(seq))
        {
            return ResultCode.InvalidState;
        }

        PutAt(LeavePlace(seq), dueMs, change.DueIsDelay);
        return ResultCode.Done;
    }

    private void PutAt(int slot, long dueMs, bool isDelay)
    {
        ref var changed = ref runs.Change(slot);
        changed.State = dueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready;
        changed.DueMs = changed.FirstDueMs = Math.Max(dueMs, entry.ClockMs);
        changed.DelayEra = EraOf(dueMs, isDelay);

        moves.PutInPlace(slot);
        runs.StartDeadlines.Arm(slot);
    }

    private int EraOf(long dueMs, bool isDelay) =>
        dueMs <= entry.ClockMs ? RunRow.AtOnce : isDelay ? entry.Era : RunRow.Date;

    public ResultCode Move(long seq, NamespaceState space, string queueName)
    {
        if (!runs.Live[seq])
        {
            var isEnded = history.TryFindEnd(seq, out var end);
            Invariant.Holds(isEnded);
            return end.State is RunState.Dead or RunState.Unknown
                ? ResultCode.InvalidState
                : ResultCode.AlreadyFinished;
        }

        if (IsLeased(seq))
        {
            return ResultCode.InvalidState;
        }

        // Create the queue only after the checks, so that a rejected move creates nothing.
        var found = queues.FindOrCreate(space, queueName, out var queue);
        if (found != ResultCode.Done)
        {
            return found;
        }

        // A repeated move must not send the job to the end of its key's line.
        if (queues[queue].Ordering != KeyOrdering.None
            && (runs.TryGetSlot(seq, out var known) ? runs[known].Queue : lookup.JobOf(seq).Queue) == queue)
        {
            return ResultCode.Done;
        }

        var slot = LeavePlace(seq);
        if (runs[slot].Failure > 0)
        {
            queues[runs[slot].Queue].LiveFailed--;
            queues[queue].LiveFailed++;
        }

        // The run's entry for the old queue is not removed. It is stale unless the run moves back to that queue.
        moves.ChangeQueue(slot, queue);
        if (runs.TryGetSide(seq, out var side))
        {
            runs.Sides[side].Terms.Key = moves.KeyNumberOf(lookup.JobOf(seq), queue);
        }

        moves.PutInPlace(slot);
        return ResultCode.Done;
    }

    private bool IsProtected(long seq) => entry.Restrictions.Protects(history.Batches.BatchOf(seq));

    private bool IsLeased(long seq) => runs.TryGetSlot(seq, out var slot) && runs[slot].State == RunState.Leased;

    /// <summary>Removes a waiting run from the wheel or its ready list. Returns its row slot.</summary>
    private int LeavePlace(long seq)
    {
        if (runs.TryGetSlot(seq, out var slot))
        {
            moves.LeavePlace(slot);
            return slot;
        }

        var job = lookup.JobOf(seq);
        var state = lookup.Look(in job).State;
        if (state == RunState.Scheduled)
        {
            runs.Wheel.Supersede(job.Ticket);
        }

        slot = runs.AddRow(job.Ticket, state);
        if (runs[slot].FirstDueMs != job.FirstDueMs)
        {
            // A clock rewind changed this job's due time after it became ready. Rearm the start deadline, which is
            // measured from the due time.
            runs.StartDeadlines.Arm(slot);
        }

        moves.LeavePlace(slot);
        return slot;
    }

    /// <summary>Requeues a dead job, as if it were resubmitted under its old ID.</summary>
    private ResultCode Requeue(long seq, long dueMs, bool isDelay, bool acceptsDoubleRun)
    {
        var isEnded = history.TryFindEnd(seq, out var end);
        Invariant.Holds(isEnded);
        if (end.State is not (RunState.Dead or RunState.Unknown))
        {
            return ResultCode.AlreadyFinished;
        }

        if (end.State == RunState.Unknown && !acceptsDoubleRun)
        {
            return ResultCode.InvalidState;
        }

        if (runs.IsFull)
        {
            return ResultCode.TooManyJobs;
        }

        var job = lookup.JobOf(seq);
        var space = queues.Namespace(job.Namespace);
        var capacity = space.CapacityForJob(job.Spec.SizeClass);
        // The jobs behind a blocking job may fill the quota, and only this requeue lets them finish.
        if (capacity != ResultCode.Done && end.KeptHours != RetentionRules.ExemptHours)
        {
            return capacity;
        }

        if (uniqueKeys.IsTaken(in job))
        {
            return ResultCode.UniqueConflict;
        }

        if (scheduleRuns.WouldOverlap(in job))
        {
            return ResultCode.ScheduleBusy;
        }

        // If the job's queue was deleted, find or create a queue with the same name.
        var queue = end.Queue;
        if (queues[queue].LeavesMs != 0
            && queues.FindOrCreate(space, queues[end.Queue].Name, out queue) is not ResultCode.Done and var rejection)
        {
            return rejection;
        }

        var policy = -1;
        if (job.Spec.Policy is { } asked && !runs.Policies.TryTake(job.Namespace, asked, out policy))
        {
            return ResultCode.TooManyPolicies;
        }

        // From here on the requeue cannot fail.
        var slot = Requeue(in job, in end, queue, dueMs, policy);
        runs.Change(slot).DelayEra = EraOf(dueMs, isDelay);
        return ResultCode.Done;
    }

    private int Requeue(in JobRecord job, in OutcomeRecord end, uint queue, long dueMs, int policy)
    {
        history.ForgetEnd(in end);
        moves.BeginLife(in job, queues[queue], policy);
        uniqueKeys.Take(in job);
        var ticket = Ticket.Create(
            job.Seq, queue, Math.Max(dueMs, entry.ClockMs), job.Spec.Priority, job.Spec.SizeClass, TicketKind.Retry,
            job.IsPlain);
        var slot = runs.AddRow(in ticket, dueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready);
        ref var changed = ref runs.Change(slot);
        changed.LastAttempt = history.KeepLastLease(in end).Value;
        changed.HasLostLease = end.State == RunState.Unknown || end.End.IsInDoubt;
        changed.MayHaveStarted = true;
        changed.MayHaveRunTwice = end.MayHaveRunTwice;

        moves.PutInPlace(slot);
        return slot;
    }
}
