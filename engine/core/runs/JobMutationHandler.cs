using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Requeues, reschedules and moves submitted jobs.</summary>
internal sealed partial class JobMutationHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    RunHistory history,
    BatchTable batches,
    VersionTable keyVersions,
    WaitTable waits,
    SavedStateTable savedStates,
    FamilyTable families,
    RunTransitions transitions,
    RunLookup lookup,
    UniqueKeys uniqueKeys,
    ScheduleRuns scheduleRuns,
    UndoTable undo)
{
    public Result Requeue(RequeueJobs requeue) => MutateEachJob(
        requeue.Namespace, requeue.Jobs,
        (_, seq) => Requeue(seq, entry.RequestTimeMs, requeue.AllowDuplicateRun, requeue.StartsOver));

    public Result Reschedule(RescheduleJobs change)
    {
        var dueMs = Math.Max(entry.ResolveDueMs(change.DueMs, change.DueIsDelay), entry.RequestTimeMs);
        return dueMs > Limits.MaxDueMs
            ? Result.FromCode(ResultCode.DueOutOfRange)
            : MutateEachJob(change.Namespace, change.Jobs, (_, seq) => Reschedule(seq, dueMs, change));
    }

    public Result MoveToQueue(MoveJobs move) => MutateEachJob(
        move.Namespace, move.Jobs, (ns, seq) => MoveToQueue(seq, ns, move.Queue, move.IsForced));

    private Result MutateEachJob(
        string spaceName, JobRef[] jobs, Func<NamespaceState, long, ResultCode> mutate, bool includesPinned = false)
    {
        if (!queues.TryFindNamespace(spaceName, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        var results = new ItemResult[jobs.Length];
        for (var i = 0; i < results.Length; i++)
        {
            var isKnown = lookup.TryFindById(ns.Number, jobs[i].Id.Span, out var seq);
            if (isKnown && (lookup.TryGetResult(seq, out _) || (includesPinned && history.IsPinnedOrUndoable(seq))))
            {
                var code = IsForbiddenToChangeJob(seq) ? ResultCode.CommandRoleRequired : mutate(ns, seq);
                var exists = lookup.TryGetReservedResult(seq, out var result);
                Invariant.Holds(exists);
                results[i] = result with { Code = code };
            }
            else
            {
                results[i] = isKnown && undo.IsRetained(seq)
                    ? new ItemResult(ResultCode.AlreadyFinished, seq, RunState.Cancelled, FencingToken.None)
                    : new ItemResult(ResultCode.JobNotFound);
            }
        }

        return new Result(ResultCode.Done, results, []);
    }

    /// <summary>
    /// Requeues a dead or retrying job with its attempts reset. A waiting job that has not failed is unchanged,
    /// unless it starts over and has saved state, children or a <see cref="FamilyWait"/>. A job that waits for other
    /// jobs cannot start over.
    /// </summary>
    /// <param name="startsOver">See <see cref="RequeueJobs.StartsOver"/>.</param>
    public ResultCode Requeue(long seq, long dueMs, bool allowDuplicateRun, bool startsOver)
    {
        if (!runs.LiveSeqs[seq])
        {
            return Requeue(seq, dueMs, isDelay: true, allowDuplicateRun, startsOver);
        }

        if (IsLeased(seq) || (startsOver && waits.FindSuspension(seq) is { HasEnded: false, Targets.Length: > 0 }))
        {
            return ResultCode.InvalidState;
        }

        var discardsState = startsOver
            && (savedStates.Find(seq) is { HasStateOrGroups: true } or { HasUngroupedChildren: true }
                || GetFamilyWait(seq) != FamilyWait.None);
        if (runs.TryGetSlot(seq, out var slot) && (runs[slot].FailureId > 0 || discardsState))
        {
            // A suspension whose targets have finished still lasts its minimum, even if the job starts over.
            if (entry.Rules.FencesStartOver && waits.GetRemainingMinimumMs(seq) is > 0 and var remainingMs)
            {
                dueMs = Math.Max(dueMs, entry.ClockMs + remainingMs);
            }

            transitions.DequeueRun(slot);
            transitions.ClearFailure(slot);
            runs.RateLimitedRuns.Remove(seq);
            families.OnRequeued(seq, queues[runs[slot].QueueId].NamespaceNumber, startsOver);
            if (startsOver && entry.Rules.FencesStartOver)
            {
                // A late ack of the old handler must not finish the new start.
                transitions.RevokeFencingToken(slot);
            }

            ref var changed = ref runs.EditRow(slot);
            changed.AttemptCount = changed.UnchargedReleaseCount = changed.UnsupportedAckCount = 0;

            EnqueueAt(slot, dueMs, isDelay: true);
        }
        else if (startsOver && savedStates.Find(seq) is { HasSignals: true })
        {
            savedStates.OnRequeued(seq, startsOver);
        }

        return ResultCode.Done;
    }

    /// <summary>Requeues a dead child with its parent, regardless of the quotas. A rejected child stays dead.</summary>
    /// <param name="dueMs">See <see cref="ChildGroupView.RequeueDueMs"/>.</param>
    public void RequeueChild(long seq, long dueMs)
    {
        if (history.TryFindOutcome(seq, out _))
        {
            Requeue(
                seq, Math.Max(dueMs, entry.RequestTimeMs), isDelay: dueMs == 0, allowDuplicateRun: false,
                startsOver: false, ignoresQuotas: true);
        }
    }

    private ResultCode Reschedule(long seq, long dueMs, RescheduleJobs change)
    {
        if (!runs.LiveSeqs[seq])
        {
            // This is a requeue, which only operators may do.
            return change.IsByOwner
                ? ResultCode.AlreadyFinished
                : Requeue(seq, dueMs, change.DueIsDelay, change.AllowDuplicateRun, startsOver: false);
        }

        if (IsLeased(seq) || GetFamilyWait(seq) is FamilyWait.Children or FamilyWait.Capacity)
        {
            return ResultCode.InvalidState;
        }

        EnqueueAt(DequeueWaitingRun(seq), dueMs, change.DueIsDelay);
        return ResultCode.Done;
    }

    private void EnqueueAt(int slot, long dueMs, bool isDelay)
    {
        ref var changed = ref runs.EditRow(slot);
        changed.State = dueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready;
        changed.DueMs = changed.FirstDueMs = Math.Max(dueMs, entry.ClockMs);
        changed.DueClockEra = GetDueClockEra(dueMs, isDelay);

        transitions.EnqueueRun(slot);
        runs.StartDeadlines.Restart(slot);
    }

    private int GetDueClockEra(long dueMs, bool isDelay) =>
        dueMs <= entry.ClockMs ? RunRow.ImmediateDueEraMarker : isDelay ? entry.ClockEra : RunRow.AbsoluteDueEraMarker;

    /// <param name="isForced">See <see cref="MoveJobs.IsForced"/>.</param>
    public ResultCode MoveToQueue(long seq, NamespaceState ns, string queueName, bool isForced)
    {
        if (!runs.LiveSeqs[seq])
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

        var source = queues[
            runs.TryGetSlot(seq, out var existingSlot) ? runs[existingSlot].QueueId : lookup.GetJobRecord(seq).QueueId];
        if (source.Ordering != KeyOrdering.None && source.Name != queueName && ready.Keys.GetHash(seq) != 0
            && !isForced && entry.Rules.KeepsKeyOrderInChanges)
        {
            return ResultCode.MoveBreaksOrder;
        }

        // Create the queue only after the checks, so that a rejected move creates nothing.
        var code = queues.FindOrCreateQueue(ns, queueName, out var queue);
        if (code != ResultCode.Done)
        {
            return code;
        }

        // A repeated move must not send the job to the end of its key's line.
        if (source.Ordering != KeyOrdering.None && source.Number == queue)
        {
            return ResultCode.Done;
        }

        var slot = DequeueWaitingRun(seq);
        if (runs[slot].FailureId > 0)
        {
            queues[runs[slot].QueueId].LiveFailedCount--;
            queues[queue].LiveFailedCount++;
        }

        // The run's entry for the old queue is not removed. It is stale unless the run moves back to that queue.
        transitions.ChangeQueue(slot, queue);
        if (runs.TryGetOptionSlot(seq, out var optionSlot))
        {
            runs.OptionRows.SetKeyHash(optionSlot, transitions.ComputeKeyHash(lookup.GetJobRecord(seq), queue));
        }

        transitions.EnqueueRun(slot);
        return ResultCode.Done;
    }

    private bool IsForbiddenToChangeJob(long seq) =>
        entry.CommandRestrictions.ForbidsChangingBatch(batches.FindByJob(seq));

    private bool IsLeased(long seq) => runs.TryGetSlot(seq, out var slot) && runs[slot].State == RunState.Leased;

    private FamilyWait GetFamilyWait(long seq) =>
        runs.TryGetSlot(seq, out var slot) ? lookup.GetFamilyWait(in runs[slot]) : FamilyWait.None;

    /// <summary>Removes a waiting run from the wheel or its ready list. Returns its row slot.</summary>
    private int DequeueWaitingRun(long seq)
    {
        var slot = GetOrAddRow(seq);
        transitions.DequeueRun(slot);
        return slot;
    }

    /// <summary>Returns the row slot of a waiting run. The caller must then take the run out of its place.</summary>
    public int GetOrAddRow(long seq)
    {
        if (runs.TryGetSlot(seq, out var slot))
        {
            return slot;
        }

        var job = lookup.GetJobRecord(seq);
        var state = lookup.GetView(in job).State;
        if (state == RunState.Scheduled)
        {
            runs.TimingWheel.Supersede(job.InitialTicket);
        }

        slot = runs.AddRow(job.InitialTicket, state);
        if (runs[slot].FirstDueMs != job.FirstDueMs)
        {
            // A clock rewind changed this job's due time after it became ready. Rearm the start deadline, which is
            // measured from the due time.
            runs.StartDeadlines.SetTimer(slot);
        }

        return slot;
    }

    /// <summary>Requeues a dead job, as if it were resubmitted under its old ID.</summary>
    private ResultCode Requeue(
        long seq, long dueMs, bool isDelay, bool allowDuplicateRun, bool startsOver, bool ignoresQuotas = false)
    {
        var isFinished = history.TryFindOutcome(seq, out var outcome);
        Invariant.Holds(isFinished);
        if (!outcome.State.IsFinalFailure())
        {
            return ResultCode.AlreadyFinished;
        }

        var isUngroupedParent = entry.Rules.EndsUngroupedParents && savedStates.IsUngroupedParent(seq);
        if (((outcome.State == RunState.Unknown || isUngroupedParent) && !allowDuplicateRun)
            || families.IsLeftBehind(seq))
        {
            return ResultCode.InvalidState;
        }

        if (runs.IsFull)
        {
            return ResultCode.TooManyJobs;
        }

        var job = lookup.GetJobRecord(seq);
        var ns = queues.GetNamespace(job.NamespaceId);
        if (!entry.Rules.RequeuesBeyondQuotas && !ignoresQuotas
            && outcome.RetentionHours != RetentionRules.NeverExpiresHours
            && ns.CheckJobQuota(job.Spec.SizeBytesLog2) is not ResultCode.Done and var capacity)
        {
            return capacity;
        }

        // A holder that this job blocks could never finish, and so would prevent the requeue for ever.
        var holder = uniqueKeys.FindHolder(in job);
        if (holder != 0 && !(entry.Rules.ProtectsBegunJobs && ready.Lines.IsBlockedBy(holder, seq)
            && !runs.KeyTakeovers.TryFindByNewerRun(holder, out _)))
        {
            return ResultCode.UniqueConflict;
        }

        if (scheduleRuns.WouldOverlap(in job))
        {
            return ResultCode.ScheduleBusy;
        }

        var code = AcquireQueueAndPolicy(in job, outcome.QueueId, out var queue, out var policy);
        if (code != ResultCode.Done)
        {
            return code;
        }

        // From here on the requeue cannot fail.
        if (isUngroupedParent)
        {
            savedStates.ForgetUngroupedChildren(seq);
        }

        families.OnRequeued(seq, job.NamespaceId, startsOver);
        waits.OnTargetChanged(new WaitTarget(seq, IsBatch: false), TargetStatus.Pending);
        var isParked = families.TryReopen(seq, dueMs);
        var slot = Requeue(in job, in outcome, queue, isParked ? Ticket.MaxDue : dueMs, policy, holder);
        ref var changed = ref runs.EditRow(slot);
        changed.DueClockEra = GetDueClockEra(dueMs, isDelay);
        changed.FirstDueMs = isParked ? entry.ClockMs : changed.FirstDueMs;
        return ResultCode.Done;
    }

    // For a finished job that becomes live again. If its queue was deleted, finds or creates a queue with that name.
    private ResultCode AcquireQueueAndPolicy(in JobRecord job, uint lastQueue, out uint queue, out int policy)
    {
        (queue, policy) = (lastQueue, -1);
        if (queues[lastQueue] is { PurgeAtMs: not 0 } deleted
            && FindOrRecreateQueue(deleted, queues.GetNamespace(job.NamespaceId), out queue)
                is not ResultCode.Done and var rejection)
        {
            return rejection;
        }

        return job.Spec.Policy is { } wanted && !runs.Policies.TryInternPolicy(job.NamespaceId, wanted, out policy)
            ? ResultCode.TooManyPolicies
            : ResultCode.Done;
    }

    private ResultCode FindOrRecreateQueue(QueueState deleted, NamespaceState ns, out uint number)
    {
        var exists = ns.QueueNumbersByName.ContainsKey(deleted.Name);
        var code = queues.FindOrCreateQueue(ns, deleted.Name, out number);
        if (code == ResultCode.Done && !exists && entry.Rules.RestoresQueueSettings)
        {
            queues[number].CopySettingsFrom(deleted);
            ready.LimitUpdater.SetQueueLimits(queues[number], deleted.LimitsAtDeletion);
        }

        return code;
    }

    private int Requeue(in JobRecord job, in OutcomeRecord outcome, uint queue, long dueMs, int policy, long keyHolder)
    {
        history.InvalidateOutcome(in outcome);
        transitions.MarkLive(in job, queues[queue], policy);
        if (keyHolder == 0)
        {
            uniqueKeys.AcquireKey(in job);
        }
        else
        {
            uniqueKeys.PrecedeHolder(in job, keyHolder);
        }

        var ticket = Ticket.Create(
            job.Seq, queue, Math.Max(dueMs, entry.ClockMs), job.Spec.Priority, job.Spec.SizeBytesLog2, TicketKind.Retry,
            job.HasDefaultOptions);
        var slot = runs.AddRow(in ticket, dueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready);
        ref var changed = ref runs.EditRow(slot);
        changed.LastAttemptToken = history.SaveLastAttempt(in outcome).Value;
        changed.HasLostLease = IsLastLeaseInDoubt(in outcome);
        changed.MayHaveStarted = true;
        changed.MayHaveRunTwice = outcome.MayHaveRunTwice;

        transitions.EnqueueRun(slot);
        return slot;
    }

    // An outcome does not say whether a released lease had started. If its lease is already in the attempt history,
    // that lease was lost, and a late ack finished the run.
    private bool IsLastLeaseInDoubt(in OutcomeRecord outcome) =>
        outcome.State == RunState.Unknown || outcome.AttemptOutcome.IsInDoubt(entry.Rules)
        || (entry.Rules.DoubtsEveryLostLease
            && (outcome.AttemptOutcome == AttemptOutcome.Released
                || (!outcome.FencingToken.IsNone && outcome.FencingToken == outcome.LastAttemptToken)));
}
