using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Requeues, reschedules and moves submitted jobs.</summary>
internal sealed partial class JobMutationHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    RunHistory history,
    RunTransitions transitions,
    RunLookup lookup,
    UniqueKeys uniqueKeys,
    ScheduleRuns scheduleRuns)
{
    public Result Requeue(RequeueJobs requeue) => MutateAll(
        requeue.Namespace, requeue.Jobs, (_, seq) => Requeue(seq, entry.RequestMs, requeue.AllowDuplicateRun));

    public Result Reschedule(RescheduleJobs change)
    {
        var dueMs = Math.Max(entry.DueOf(change.DueMs, change.DueIsDelay), entry.RequestMs);
        return dueMs > Limits.DueMsMax
            ? Result.Of(ResultCode.DueOutOfRange)
            : MutateAll(change.Namespace, change.Jobs, (_, seq) => Reschedule(seq, dueMs, change));
    }

    public Result Move(MoveJobs move) => MutateAll(
        move.Namespace, move.Jobs, (space, seq) => Move(seq, space, move.Queue));

    private Result MutateAll(string spaceName, JobRef[] jobs, Func<NamespaceState, long, ResultCode> change)
    {
        if (!queues.TryFindNamespace(spaceName, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        var results = new ItemResult[jobs.Length];
        for (var i = 0; i < results.Length; i++)
        {
            if (lookup.TryFindById(space.Number, jobs[i].Id.Span, out var seq) && lookup.TryGetResult(seq, out _))
            {
                var code = IsProtected(seq) ? ResultCode.CommandRoleRequired : change(space, seq);
                results[i] = lookup.ResultOf(seq) with { Code = code };
            }
            else
            {
                results[i] = new ItemResult(ResultCode.JobNotFound);
            }
        }

        return new Result(ResultCode.Done, results, []);
    }

    /// <summary>
    /// Requeues a dead or retrying job with its attempts reset. A waiting job that has not failed is unchanged.
    /// </summary>
    public ResultCode Requeue(long seq, long dueMs, bool allowDuplicateRun)
    {
        if (!runs.Live[seq])
        {
            return Requeue(seq, dueMs, isDelay: true, allowDuplicateRun);
        }

        if (IsLeased(seq))
        {
            return ResultCode.InvalidState;
        }

        if (runs.TryGetSlot(seq, out var slot) && runs[slot].Failure > 0)
        {
            transitions.Dequeue(slot);
            transitions.ClearFailure(slot);
            ref var changed = ref runs.Change(slot);
            changed.Attempts = changed.FreeReturns = changed.UnsupportedReturns = 0;

            EnqueueAt(slot, dueMs, isDelay: true);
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

        EnqueueAt(Dequeue(seq), dueMs, change.DueIsDelay);
        return ResultCode.Done;
    }

    private void EnqueueAt(int slot, long dueMs, bool isDelay)
    {
        ref var changed = ref runs.Change(slot);
        changed.State = dueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready;
        changed.DueMs = changed.FirstDueMs = Math.Max(dueMs, entry.ClockMs);
        changed.DelayEra = EraOf(dueMs, isDelay);

        transitions.Enqueue(slot);
        runs.StartDeadlines.Arm(slot);
    }

    private int EraOf(long dueMs, bool isDelay) =>
        dueMs <= entry.ClockMs ? RunRow.Immediate : isDelay ? entry.Era : RunRow.Absolute;

    public ResultCode Move(long seq, NamespaceState space, string queueName)
    {
        if (!runs.Live[seq])
        {
            var isFinished = history.TryFindOutcome(seq, out var outcome);
            Invariant.Holds(isFinished);
            return outcome.State.IsFinalFailure()
                ? ResultCode.InvalidState
                : ResultCode.AlreadyFinished;
        }

        if (IsLeased(seq))
        {
            return ResultCode.InvalidState;
        }

        // Create the queue only after the checks, so that a rejected move creates nothing.
        var code = queues.FindOrCreate(space, queueName, out var queue);
        if (code != ResultCode.Done)
        {
            return code;
        }

        // A repeated move must not send the job to the end of its key's line.
        if (queues[queue].Ordering != KeyOrdering.None
            && (runs.TryGetSlot(seq, out var known) ? runs[known].Queue : lookup.JobOf(seq).Queue) == queue)
        {
            return ResultCode.Done;
        }

        var slot = Dequeue(seq);
        if (runs[slot].Failure > 0)
        {
            queues[runs[slot].Queue].LiveFailed--;
            queues[queue].LiveFailed++;
        }

        // The run's entry for the old queue is not removed. It is stale unless the run moves back to that queue.
        transitions.ChangeQueue(slot, queue);
        if (runs.TryGetOptionSlot(seq, out var optionSlot))
        {
            runs.OptionRows[optionSlot].Options.Key = transitions.KeyNumberOf(lookup.JobOf(seq), queue);
        }

        transitions.Enqueue(slot);
        return ResultCode.Done;
    }

    private bool IsProtected(long seq) => entry.Restrictions.Protects(history.Batches.BatchOf(seq));

    private bool IsLeased(long seq) => runs.TryGetSlot(seq, out var slot) && runs[slot].State == RunState.Leased;

    /// <summary>Removes a waiting run from the wheel or its ready list. Returns its row slot.</summary>
    private int Dequeue(long seq)
    {
        if (runs.TryGetSlot(seq, out var slot))
        {
            transitions.Dequeue(slot);
            return slot;
        }

        var job = lookup.JobOf(seq);
        var state = lookup.ViewOf(in job).State;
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

        transitions.Dequeue(slot);
        return slot;
    }

    /// <summary>Requeues a dead job, as if it were resubmitted under its old ID.</summary>
    private ResultCode Requeue(long seq, long dueMs, bool isDelay, bool allowDuplicateRun)
    {
        var isFinished = history.TryFindOutcome(seq, out var outcome);
        Invariant.Holds(isFinished);
        if (!outcome.State.IsFinalFailure())
        {
            return ResultCode.AlreadyFinished;
        }

        if (outcome.State == RunState.Unknown && !allowDuplicateRun)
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
        if (capacity != ResultCode.Done && outcome.KeptHours != RetentionRules.ExemptHours)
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
        var queue = outcome.Queue;
        if (queues[queue].PurgeAtMs != 0
            && queues.FindOrCreate(space, queues[outcome.Queue].Name, out queue)
                is not ResultCode.Done and var rejection)
        {
            return rejection;
        }

        var policy = -1;
        if (job.Spec.Policy is { } requested && !runs.Policies.TryAcquire(job.Namespace, requested, out policy))
        {
            return ResultCode.TooManyPolicies;
        }

        // From here on the requeue cannot fail.
        var slot = Requeue(in job, in outcome, queue, dueMs, policy);
        runs.Change(slot).DelayEra = EraOf(dueMs, isDelay);
        return ResultCode.Done;
    }

    private int Requeue(in JobRecord job, in OutcomeRecord outcome, uint queue, long dueMs, int policy)
    {
        history.InvalidateOutcome(in outcome);
        transitions.MarkLive(in job, queues[queue], policy);
        uniqueKeys.Acquire(in job);
        var ticket = Ticket.Create(
            job.Seq, queue, Math.Max(dueMs, entry.ClockMs), job.Spec.Priority, job.Spec.SizeClass, TicketKind.Retry,
            job.IsPlain);
        var slot = runs.AddRow(in ticket, dueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready);
        ref var changed = ref runs.Change(slot);
        changed.LastAttempt = history.SaveLastAttempt(in outcome).Value;
        changed.HasLostLease = outcome.State == RunState.Unknown || outcome.End.IsInDoubt;
        changed.MayHaveStarted = true;
        changed.MayHaveRunTwice = outcome.MayHaveRunTwice;

        transitions.Enqueue(slot);
        return slot;
    }
}
