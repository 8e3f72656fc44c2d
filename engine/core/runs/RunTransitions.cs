using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Run state transitions, each with all its side effects. All commands are built from these.</summary>
internal sealed partial class RunTransitions(
    ApplyContext entry,
    EntryRecordCache reads,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    LeaseTable leases,
    RunHistory history,
    ScheduleRuns scheduleRuns,
    BatchTable batches,
    KeySettingsTable keySettings,
    WaitTable waits,
    SavedStateTable savedStates,
    ClaimTable claims)
{
    /// <summary>
    /// Marks a run as live. For a plain run this only sets a bit. Other runs also get a row for the options that do not
    /// fit in a wheel entry.
    /// </summary>
    public void MarkLive(in JobRecord job, QueueState queue, int policy)
    {
        if (job.HasDefaultOptions)
        {
            MarkLive(job.Seq, queue.Number, job.Spec.SizeBytesLog2);
            return;
        }

        scheduleRuns.RecordIfOrphan(in job);
        MarkLive(new RunOptionsRow
        {
            RunSeq = job.Seq,
            ScheduleId = scheduleRuns.GetOwningScheduleId(in job),
            Options = RunOptions.FromJobSpec(job.Spec, queue.Number, policy, entry.HashKey) with
            {
                IsManualTrigger = job is { Occurrence: not null, Id.IsEmpty: false },
            },
        });
    }

    public void MarkLive(in RunOptionsRow row)
    {
        MarkLive(row.RunSeq, row.Options.OriginalQueueId, row.Options.SizeBytesLog2);
        var slot = runs.OptionRows.Add(in row);
        ready.Lines.MarkHeadStarted(row.RunSeq);
        if (batches.FindByScheduleRun(row.RunSeq) is { ScheduleRun.IsCountedAsLive: true } batch)
        {
            batch.ScheduleRun.IsCountedAsLive = false;
        }
        else
        {
            scheduleRuns.AddRun(slot);
        }
    }

    /// <summary>
    /// Lets a new follow-up go first if its key is blocked by its dead predecessor, or by a job of the batch that
    /// finished.
    /// </summary>
    public void LetFollowUpBypassBlocker(QueueState queue, long seq, FollowUp followUp)
    {
        var blocking = ready.Lines.FindBlockingRun(queue, seq);
        var predecessor = followUp.IsForBatch ? batches.FindByJob(blocking)?.Number : blocking;
        if (blocking != 0 && predecessor == followUp.ParentSeq && !followUp.IsOnSuccess)
        {
            ready.Lines.LetFollowUpBypass(seq, blocking);
        }
    }

    public long ComputeKeyHash(in JobRecord job, uint queue) =>
        RunOptions.ComputeKeyHash(job.Spec, queue, entry.HashKey);

    /// <summary>
    /// Puts a waiting run into the wheel or a ready list, according to its state, queue and due time.
    /// </summary>
    public void EnqueueRun(int slot, bool isReturned = false)
    {
        ref readonly var row = ref runs[slot];
        var queue = queues[row.QueueId];
        if (row.State == RunState.Scheduled)
        {
            queues.AdjustScheduledCount(queue, row.DueMs, 1);
            runs.TimingWheel.Insert(row.Ticket);
        }
        else
        {
            Invariant.Holds(row.State == RunState.Ready);
            ready.AddRun(queue, row.Ticket, isReturned);
        }
    }

    /// <summary>
    /// Takes a waiting run out of its queue's scheduled or ready count. Its wheel or ready-list entry stays in place
    /// and becomes stale.
    /// </summary>
    public void DequeueRun(int slot)
    {
        ref readonly var row = ref runs[slot];
        DequeueRun(row.State, row.Ticket);
    }

    /// <summary>Changes the queue of a waiting run that has left its place.</summary>
    public void ChangeQueue(int slot, uint queue)
    {
        if (runs[slot].QueueId != queue)
        {
            ready.ReleaseKeyHead(runs[slot].Seq, isForced: true);
            runs.RateLimitedRuns.ChangeQueue(runs[slot].Seq, queue);
            runs.EditRow(slot).QueueId = queue;
        }
    }

    /// <summary>
    /// Expires a run that has begun to wait after its start deadline. A timer would let a worker lease it first.
    /// </summary>
    public void ExpireIfTooLate(long seq)
    {
        if (runs.TryGetSlot(seq, out var slot) && runs.IsPastStartDeadline(in runs[slot], entry.ClockMs))
        {
            FinishRun(slot, RunState.Expired, default);
        }
    }

    /// <summary>Finishes a run that has a row in the run table.</summary>
    /// <param name="attemptOutcome">How the run's lease ended, if it was not acked.</param>
    /// <param name="isDeleted">See <see cref="OutcomeRecord.IsDeleted"/>.</param>
    /// <param name="replacedBy">See <see cref="OutcomeRecord.ReplacedBySeq"/>.</param>
    /// <param name="runMs">See <see cref="AckItem.RunMs"/>.</param>
    public void FinishRun(
        int slot,
        RunState state,
        ReadOnlyMemory<byte> detail,
        AttemptOutcome attemptOutcome = AttemptOutcome.None,
        bool isDeleted = false,
        long replacedBy = 0,
        int runMs = 0)
    {
        Invariant.Holds(state > RunState.Leased);
        var scheduleId = runs.GetScheduleId(runs[slot].Seq);
        if (runs[slot].State == RunState.Leased)
        {
            runMs = runMs > 0 || scheduleId == 0
                ? runMs
                : (int)Math.Clamp(entry.ClockMs - runs[slot].LeasedAtMs, 1, int.MaxValue);
            leases.RemoveLeases(slot, state == RunState.Succeeded);
        }
        else
        {
            DequeueRun(slot);
        }

        ClearFailure(slot);
        ref readonly var row = ref runs[slot];
        var outcome = new OutcomeRecord
        {
            Seq = row.Seq,
            State = state,
            QueueId = row.QueueId,
            FencingToken = new FencingToken(row.LeaseToken),
            AckType = row.AckType,
            AttemptCount = row.AttemptCount,
            LeasedMs = row.LeasedAtMs,
            Session = row.SessionNumber,
            AttemptOutcome = attemptOutcome,
            LastAttemptToken = new FencingToken(row.LastAttemptToken),
            IsDeleted = isDeleted,
            ReplacedBySeq = replacedBy,
            ScheduleId = scheduleId,
            DurationMs = runMs,
            MayHaveRunTwice = row.MayHaveRunTwice,
            ResultOrError = detail,
        };
        WriteOutcome(in outcome, 1L << row.SizeBytesLog2);
        queues.RecordOutcome(queues[row.QueueId], row.Seq, state);
        MarkFinished(row.Ticket, state, replacedBy);
        runs.RemoveRow(slot);
    }

    /// <summary>
    /// Marks runs of a plain lease block (one whose runs have no rows) as succeeded. Their leases must already have
    /// ended.
    /// </summary>
    /// <param name="successes">The runs that have succeeded.</param>
    /// <param name="tickets">The tickets of the whole block.</param>
    public void MarkBlockRunsSucceeded(SuccessRecord successes, ReadOnlySpan<Ticket> tickets)
    {
        var ns = queues.GetNamespaceOfQueue(successes.QueueNumber);
        var payloadBytes = 0L;
        foreach (var position in successes.BlockPositions.Span)
        {
            payloadBytes += 1L << tickets[position].SizeBytesLog2;
            runs.MarkFinished(tickets[position].Seq);
            ns.AdjustJobUsage(tickets[position].SizeBytesLog2, -1);
        }

        history.WriteSuccessOutcomes(successes, payloadBytes);
        queues.RecordSuccess(queues[successes.QueueNumber], successes.RunSeqs.Length);
        scheduleRuns.RecordFinishedBatches();
    }

    /// <summary>Finishes a run that was never leased or changed.</summary>
    /// <param name="ticket">The run's ticket. For a Scheduled run, it must contain the exact due time.</param>
    /// <param name="isDeleted">See <see cref="OutcomeRecord.IsDeleted"/>.</param>
    /// <param name="replacedBy">See <see cref="OutcomeRecord.ReplacedBySeq"/>.</param>
    public void FinishWithoutRow(
        in Ticket ticket, RunState from, RunState state, bool isDeleted = false, long replacedBy = 0)
    {
        DequeueRun(from, in ticket);
        var outcome = new OutcomeRecord
        {
            Seq = ticket.Seq,
            State = state,
            QueueId = ticket.Queue,
            IsDeleted = isDeleted,
            ReplacedBySeq = replacedBy,
            ScheduleId = runs.GetScheduleId(ticket.Seq),
        };
        WriteOutcome(in outcome, 1L << ticket.SizeBytesLog2);
        queues.RecordOutcome(queues[ticket.Queue], ticket.Seq, state);
        MarkFinished(in ticket, state, replacedBy);
    }

    /// <summary>Replaces a dead run's outcome. Readers see only the newest outcome.</summary>
    public void ReplaceOutcome(in OutcomeRecord outcome, RunState state, bool isCancelById = false)
    {
        Invariant.Holds(outcome.State != state);
        if (state == RunState.Succeeded)
        {
            queues.RecordSuccess(queues[outcome.QueueId]);
        }

        // Unknown and Dead are the same death, which gets one follow-up.
        var wasPending = history.InvalidateOutcome(
            in outcome, isDismissed: entry.Rules.DismissesOnlyById ? isCancelById : state == RunState.Cancelled);
        var hasFollowedUp = state == RunState.Dead && outcome.HasOnDead && !wasPending;
        var keepsAttempt = state == RunState.Cancelled && !outcome.IsDeleted && entry.Rules.KeepsAttemptOfCancelledJob;
        WriteOutcome(outcome with
        {
            State = state,
            OnDeadOutcomeSeq = hasFollowedUp ? outcome.ClusterOutcomeSeq : 0,
            LastAttemptToken = keepsAttempt ? history.SaveLastAttempt(in outcome) : outcome.LastAttemptToken,
        });
        ready.BlockOrReleaseKey(outcome.Seq, state);
        scheduleRuns.RecordFinishedBatches();
    }

    /// <summary>Clears a run's last failure, because the run finished or was requeued.</summary>
    public void ClearFailure(int slot)
    {
        if (runs.UnmarkFailed(slot))
        {
            queues[runs[slot].QueueId].LiveFailedCount--;
        }
    }

    /// <summary>Asks the handler of a leased run to stop. A success ack is still accepted.</summary>
    public void RequestCancel(int slot)
    {
        ref readonly var row = ref runs[slot];
        Invariant.Holds(row.State == RunState.Leased);
        if (!row.IsCancelling)
        {
            ref var changed = ref runs.EditRow(slot);
            changed.IsCancelling = true;
            entry.Effects.LeaseNotices.Add(new LeaseNotice(
                changed.SessionNumber, changed.Seq, new FencingToken(changed.LeaseToken), LeaseNoticeKind.Cancelling));
        }
    }

    /// <summary>
    /// Cancels a run immediately. If it is leased, its worker is notified that the lease was revoked.
    /// </summary>
    public void CancelNow(int slot, bool isDeleted = false)
    {
        if (runs[slot].State == RunState.Leased && !isDeleted && entry.Rules.KeepsAttemptOfCancelledJob)
        {
            RecordAttempt(slot, AttemptOutcome.Cancelled, default);
        }

        RevokeIfLeased(slot);
        FinishRun(slot, RunState.Cancelled, default, isDeleted: isDeleted);
    }

    private void RevokeIfLeased(int slot)
    {
        ref readonly var row = ref runs[slot];
        if (row.State == RunState.Leased)
        {
            entry.Effects.LeaseNotices.Add(
                new LeaseNotice(row.SessionNumber, row.Seq, new FencingToken(row.LeaseToken), LeaseNoticeKind.Revoked));
            RevokeFencingToken(slot);
        }
    }

    private void WriteOutcome(in OutcomeRecord outcome, long payloadBytes = 0) =>
        scheduleRuns.RecordOutcome(in outcome, history.WriteOutcome(
            outcome, scheduleRuns.GetPreviousOutcomeSeq(in outcome),
            scheduleRuns.GetSuccessRetentionHours(outcome.ScheduleId),
            neverExpires: ready.Lines.WouldBlockKey(outcome.Seq, outcome.State), payloadBytes));

    private void DequeueRun(RunState from, in Ticket ticket)
    {
        var queue = queues[ticket.Queue];
        if (from != RunState.Ready)
        {
            Invariant.Holds(from == RunState.Scheduled);
            queues.AdjustScheduledCount(queue, ticket.Due, -1);
        }
        else
        {
            if (!ready.Lines.TryRemoveWaitingRun(queue, in ticket))
            {
                ready.RemoveRunAndCompact(queue, ready.Keys.GetOrAddSlot(queue, in ticket));
            }

            ready.ReleaseKeyHead(ticket.Seq, isForced: false);
        }
    }

    private void MarkLive(long seq, uint queue, int sizeClass)
    {
        runs.MarkLive(seq);
        queues.GetNamespaceOfQueue(queue).AdjustJobUsage(sizeClass, 1);
    }

    private void MarkFinished(in Ticket ticket, RunState state, long replacedBy)
    {
        var (seq, sizeClass) = (ticket.Seq, ticket.SizeBytesLog2);
        runs.MarkFinished(seq);
        if (runs.TryGetOptionSlot(seq, out var optionSlot))
        {
            // Read the size class from the options row, because the given ticket may be a start deadline timer, which
            // does not carry the size class.
            sizeClass = runs.OptionRows[optionSlot].Options.SizeBytesLog2;
            var schedule = runs.OptionRows[optionSlot].ScheduleId;
            runs.RemoveOptionRow(optionSlot);
            if (batches.FindByScheduleRun(seq) is { } batch)
            {
                batch.ScheduleRun.IsCountedAsLive = schedule != 0;
            }
            else
            {
                scheduleRuns.OnRunFinished(schedule, seq, state);
            }

            ready.BlockOrReleaseKey(seq, state);
            TransferUniqueKey(seq, state, replacedBy);
        }

        queues.GetNamespaceOfQueue(ticket.Queue).AdjustJobUsage(sizeClass, -1);
        scheduleRuns.RecordFinishedBatches();
    }

    /// <summary>
    /// Updates unique key ownership when a run finishes. The run may have taken over its key from an older run, or lost
    /// it to a newer run.
    /// </summary>
    private void TransferUniqueKey(long seq, RunState state, long replacedBy)
    {
        var hasNewer = runs.KeyTakeovers.TryFindByOlderRun(seq, out var toNewer);
        if (runs.KeyTakeovers.TryFindByNewerRun(seq, out var fromOlder) && state != RunState.Succeeded)
        {
            // This run took the unique key from an older run but did not succeed. Return the key to the older run,
            // unless a newer run holds it, in which case that run becomes the older run's successor.
            var newer = hasNewer ? toNewer.NewerRunSeq : replacedBy;
            if (newer > 0)
            {
                runs.KeyTakeovers.Set(fromOlder with { NewerRunSeq = newer });
            }
            else
            {
                runs.KeyTakeovers.Remove(fromOlder.OlderRunSeq);
                reads.Put(new NameRecord
                {
                    LookupKey = fromOlder.UniqueKey,
                    JobSeq = fromOlder.OlderRunSeq,
                    ContentHash = fromOlder.OlderRunTerms.PackedBits,
                });
            }
        }

        if (hasNewer)
        {
            runs.KeyTakeovers.Remove(seq);
            if (toNewer.NewerMustWait && runs.TryGetSlot(toNewer.NewerRunSeq, out var slot)
                && ReadyRuns.IsParked(in runs[slot]))
            {
                UnparkRun(slot);
            }
            else if (toNewer.NewerMustWait)
            {
                ready.UnblockRunIfFirstInLine(toNewer.NewerRunSeq);
            }
        }
    }

    private void UnparkRun(int slot)
    {
        DequeueRun(slot);
        ref var changed = ref runs.EditRow(slot);

        // If the clock was rewound to before the run's absolute due time, the run must wait again.
        changed.DueMs = changed.DueClockEra == RunRow.AbsoluteDueEraMarker
            ? Math.Max(changed.FirstDueMs, entry.ClockMs)
            : entry.ClockMs;
        changed.State = changed.DueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready;
        EnqueueRun(slot);
    }
}
