using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Run state transitions, each with all its side effects. All commands are built from these.</summary>
internal sealed partial class RunTransitions(
    ApplyContext entry,
    EntryReads reads,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    LeaseTable leases,
    RunHistory history,
    ScheduleRuns scheduleRuns)
{
    /// <summary>
    /// Marks a run as live. For a plain run this only sets a bit. Other runs also get a row for the options that do not
    /// fit in a wheel entry.
    /// </summary>
    public void MarkLive(in JobRecord job, QueueState queue, int policy)
    {
        if (job.IsPlain)
        {
            MarkLive(job.Seq, queue.Number, job.Spec.SizeClass);
            return;
        }

        scheduleRuns.RecordIfOrphan(in job);
        MarkLive(new RunOptionsRow
        {
            Seq = job.Seq,
            Schedule = scheduleRuns.OwnerOf(in job),
            Options = RunOptions.Of(job.Spec, queue.Number, policy, entry.HashKey) with
            {
                IsManual = job is { Occurrence: not null, Id.IsEmpty: false },
            },
        });
    }

    public void MarkLive(in RunOptionsRow row)
    {
        MarkLive(row.Seq, row.Options.Queue, row.Options.SizeClass);
        var slot = runs.AddOptionRow(in row);
        ready.RecordStart(row.Seq);
        if (history.Batches.FindByRun(row.Seq) is { Run.IsCounted: true } batch)
        {
            batch.Run.IsCounted = false;
        }
        else
        {
            scheduleRuns.AddRun(slot);
        }
    }

    /// <summary>
    /// Lets a new follow-up go first if its key is blocked by its dead parent, or by a job of the batch that finished.
    /// </summary>
    public void BypassBlockingRun(QueueState queue, long seq, FollowUp followUp)
    {
        var blocking = ready.BlockingRunOf(queue, seq);
        var parent = followUp.IsForBatch ? history.Batches.BatchOf(blocking)?.Number : blocking;
        if (blocking != 0 && parent == followUp.Seq && !followUp.IsOnSuccess)
        {
            ready.Bypass(seq, blocking);
        }
    }

    public long KeyNumberOf(in JobRecord job, uint queue) =>
        RunOptions.KeyNumberOf(job.Spec, queue, entry.HashKey);

    /// <summary>
    /// Puts a waiting run into the wheel or a ready list, according to its state, queue and due time.
    /// </summary>
    public void Enqueue(int slot, bool isReturned = false)
    {
        ref readonly var row = ref runs[slot];
        var queue = queues[row.Queue];
        if (row.State == RunState.Scheduled)
        {
            queues.CountScheduled(queue, row.DueMs, 1);
            runs.Wheel.Insert(row.Ticket);
        }
        else
        {
            Invariant.Holds(row.State == RunState.Ready);
            ready.Add(queue, row.Ticket, isReturned);
        }
    }

    /// <summary>
    /// Takes a waiting run out of its queue's scheduled or ready count. Its wheel or ready-list entry stays in place
    /// and becomes stale.
    /// </summary>
    public void Dequeue(int slot)
    {
        ref readonly var row = ref runs[slot];
        Dequeue(row.State, row.Ticket);
    }

    /// <summary>Changes the queue of a waiting run that has left its place.</summary>
    public void ChangeQueue(int slot, uint queue)
    {
        if (runs[slot].Queue != queue)
        {
            ready.ReleaseHead(runs[slot].Seq, isForced: true);
            runs.Change(slot).Queue = queue;
        }
    }

    /// <summary>Finishes a run that has a row in the run table.</summary>
    /// <param name="attemptOutcome">How the run's lease ended, if it was not acked.</param>
    /// <param name="isDeleted">See <see cref="OutcomeRecord.IsDeleted"/>.</param>
    /// <param name="replacedBy">See <see cref="OutcomeRecord.ReplacedBy"/>.</param>
    /// <param name="runMs">See <see cref="AckItem.RunMs"/>.</param>
    public void Finish(
        int slot,
        RunState state,
        ReadOnlyMemory<byte> detail,
        AttemptOutcome attemptOutcome = AttemptOutcome.None,
        bool isDeleted = false,
        long replacedBy = 0,
        int runMs = 0)
    {
        Invariant.Holds(state > RunState.Leased);
        if (runs[slot].State == RunState.Leased)
        {
            runMs = runMs > 0 || runs.ScheduleOf(runs[slot].Seq) == 0
                ? runMs
                : (int)Math.Clamp(entry.ClockMs - runs[slot].LeasedMs, 1, int.MaxValue);
            leases.Remove(slot, state == RunState.Succeeded);
        }
        else
        {
            Dequeue(slot);
        }

        ClearFailure(slot);
        ref readonly var row = ref runs[slot];
        var outcome = new OutcomeRecord
        {
            Seq = row.Seq,
            State = state,
            Queue = row.Queue,
            Token = new FencingToken(row.Token),
            AckType = row.AckType,
            Attempts = row.Attempts,
            LeasedMs = row.LeasedMs,
            Session = row.Session,
            End = attemptOutcome,
            LastAttempt = new FencingToken(row.LastAttempt),
            IsDeleted = isDeleted,
            ReplacedBy = replacedBy,
            Schedule = runs.ScheduleOf(row.Seq),
            RunMs = runMs,
            MayHaveRunTwice = row.MayHaveRunTwice,
            Detail = detail,
        };
        WriteOutcome(in outcome);
        queues.RecordOutcome(queues[row.Queue], row.Seq, state);
        MarkFinished(row.Ticket, state, replacedBy);
        runs.RemoveRow(slot);
    }

    /// <summary>
    /// Marks runs of a plain lease block (one whose runs have no rows) as succeeded. Their leases must already have
    /// ended.
    /// </summary>
    /// <param name="successes">The runs that have succeeded.</param>
    /// <param name="tickets">The tickets of the whole block.</param>
    public void Succeed(SuccessRecord successes, ReadOnlySpan<Ticket> tickets)
    {
        var space = queues.SpaceOf(successes.Queue);
        foreach (var position in successes.Positions.Span)
        {
            runs.MarkFinished(tickets[position].Seq);
            space.CountJob(tickets[position].SizeClass, -1);
        }

        history.WriteOutcomes(successes);
        queues.RecordSuccess(queues[successes.Queue], successes.Runs.Length);
        scheduleRuns.RecordFinishedBatches();
    }

    /// <summary>Finishes a run that was never leased or changed.</summary>
    /// <param name="ticket">The run's ticket. For a Scheduled run, it must contain the exact due time.</param>
    /// <param name="isDeleted">See <see cref="OutcomeRecord.IsDeleted"/>.</param>
    /// <param name="replacedBy">See <see cref="OutcomeRecord.ReplacedBy"/>.</param>
    public void FinishWithoutRow(
        in Ticket ticket, RunState from, RunState state, bool isDeleted = false, long replacedBy = 0)
    {
        Dequeue(from, in ticket);
        var outcome = new OutcomeRecord
        {
            Seq = ticket.Seq,
            State = state,
            Queue = ticket.Queue,
            IsDeleted = isDeleted,
            ReplacedBy = replacedBy,
            Schedule = runs.ScheduleOf(ticket.Seq),
        };
        WriteOutcome(in outcome);
        queues.RecordOutcome(queues[ticket.Queue], ticket.Seq, state);
        MarkFinished(in ticket, state, replacedBy);
    }

    /// <summary>Replaces a dead run's outcome. Readers see only the newest outcome.</summary>
    public void ReplaceOutcome(in OutcomeRecord outcome, RunState state)
    {
        Invariant.Holds(outcome.State != state);
        if (state == RunState.Succeeded)
        {
            queues.RecordSuccess(queues[outcome.Queue]);
        }

        // Unknown and Dead are the same death, which gets one follow-up.
        var wasPending = history.InvalidateOutcome(in outcome, isDismissed: state == RunState.Cancelled);
        var hasFollowedUp = state == RunState.Dead && outcome.HasOnDead && !wasPending;
        WriteOutcome(outcome with { State = state, OnDeadNumber = hasFollowedUp ? outcome.NumberInCluster : 0 });
        ready.RecordOutcome(outcome.Seq, state);
        scheduleRuns.RecordFinishedBatches();
    }

    /// <summary>Clears a run's last failure, because the run finished or was requeued.</summary>
    public void ClearFailure(int slot)
    {
        if (runs.UnmarkFailed(slot))
        {
            queues[runs[slot].Queue].LiveFailed--;
        }
    }

    /// <summary>Asks the handler of a leased run to stop. A success ack is still accepted.</summary>
    public void RequestCancel(int slot)
    {
        ref readonly var row = ref runs[slot];
        Invariant.Holds(row.State == RunState.Leased);
        if (!row.IsCancelling)
        {
            ref var changed = ref runs.Change(slot);
            changed.IsCancelling = true;
            entry.Effects.Notices.Add(new LeaseNotice(
                changed.Session, changed.Seq, new FencingToken(changed.Token), LeaseNoticeKind.Cancelling));
        }
    }

    /// <summary>
    /// Cancels a run immediately. If it is leased, its worker is notified that the lease was revoked.
    /// </summary>
    public void CancelNow(int slot)
    {
        ref readonly var row = ref runs[slot];
        if (row.State == RunState.Leased)
        {
            entry.Effects.Notices.Add(
                new LeaseNotice(row.Session, row.Seq, new FencingToken(row.Token), LeaseNoticeKind.Revoked));
            Revoke(slot);
        }

        Finish(slot, RunState.Cancelled, default);
    }

    private void WriteOutcome(in OutcomeRecord outcome) =>
        scheduleRuns.RecordOutcome(in outcome, history.WriteOutcome(
            outcome, scheduleRuns.NewestOutcomeOf(outcome.Schedule), scheduleRuns.SuccessHoursOf(outcome.Schedule),
            isExempt: ready.WouldBlock(outcome.Seq, outcome.State)));

    private void Dequeue(RunState from, in Ticket ticket)
    {
        var queue = queues[ticket.Queue];
        if (from != RunState.Ready)
        {
            Invariant.Holds(from == RunState.Scheduled);
            queues.CountScheduled(queue, ticket.Due, -1);
        }
        else
        {
            if (!ready.TryLeaveOrder(queue, in ticket))
            {
                ready.Withdraw(queue, ticket.IsPlain ? ReadyRuns.NoKey : ready.KeyOf(queue, ticket.Seq));
            }

            ready.ReleaseHead(ticket.Seq, isForced: false);
        }
    }

    private void MarkLive(long seq, uint queue, int sizeClass)
    {
        runs.MarkLive(seq);
        queues.SpaceOf(queue).CountJob(sizeClass, 1);
    }

    private void MarkFinished(in Ticket ticket, RunState state, long replacedBy)
    {
        var (seq, sizeClass) = (ticket.Seq, ticket.SizeClass);
        runs.MarkFinished(seq);
        if (runs.TryGetOptionSlot(seq, out var optionSlot))
        {
            // Read the size class from the options row, because the given ticket may be a start deadline timer, which
            // does not carry the size class.
            sizeClass = runs.OptionRows.Peek(optionSlot).Options.SizeClass;
            var schedule = runs.OptionRows.Peek(optionSlot).Schedule;
            runs.RemoveOptionRow(optionSlot);
            if (history.Batches.FindByRun(seq) is { } batch)
            {
                batch.Run.IsCounted = schedule != 0;
            }
            else
            {
                scheduleRuns.OnRunFinished(schedule, seq, state);
            }

            ready.RecordOutcome(seq, state);
            TransferUniqueKey(seq, state, replacedBy);
        }

        queues.SpaceOf(ticket.Queue).CountJob(sizeClass, -1);
        scheduleRuns.RecordFinishedBatches();
    }

    /// <summary>
    /// Updates unique key ownership when a run finishes. The run may have taken over its key from an older run, or lost
    /// it to a newer run.
    /// </summary>
    private void TransferUniqueKey(long seq, RunState state, long replacedBy)
    {
        var isLost = runs.KeyTakeovers.TryFindNewer(seq, out var lost);
        if (runs.KeyTakeovers.TryFindOlder(seq, out var taken) && state != RunState.Succeeded)
        {
            // This run took the unique key from an older run but did not succeed. Return the key to the older run,
            // unless a newer run holds it, in which case that run becomes the older run's successor.
            var newer = isLost ? lost.Newer : replacedBy;
            if (newer > 0)
            {
                runs.KeyTakeovers.Set(taken with { Newer = newer });
            }
            else
            {
                runs.KeyTakeovers.Remove(taken.Older);
                reads.Put(new NameRecord { Key = taken.Key, Seq = taken.Older, ContentHash = taken.Terms.Bits });
            }
        }

        if (isLost)
        {
            runs.KeyTakeovers.Remove(seq);
            if (lost.MustWait && runs.TryGetSlot(lost.Newer, out var slot) && ReadyRuns.IsParked(in runs[slot]))
            {
                Unblock(slot);
            }
            else if (lost.MustWait)
            {
                ready.Unblock(lost.Newer);
            }
        }
    }

    private void Unblock(int slot)
    {
        Dequeue(slot);
        ref var changed = ref runs.Change(slot);

        // If the clock was rewound to before the run's absolute due time, the run must wait again.
        changed.DueMs = changed.DelayEra == RunRow.Absolute
            ? Math.Max(changed.FirstDueMs, entry.ClockMs)
            : entry.ClockMs;
        changed.State = changed.DueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready;
        Enqueue(slot);
    }
}
