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
    public void BeginLife(in JobRecord job, QueueState queue, int policy)
    {
        if (job.IsPlain)
        {
            BeginLife(job.Seq, queue.Number, job.Spec.SizeClass);
            return;
        }

        BeginLife(new RunOptionsRow
        {
            Seq = job.Seq,
            Schedule = scheduleRuns.OwnerOf(in job),
            Terms = RunOptions.Of(job.Spec, queue.Number, policy, entry.HashKey) with
            {
                IsManual = job is { Occurrence: not null, Id.IsEmpty: false },
            },
        });
    }

    public void BeginLife(in RunOptionsRow side)
    {
        BeginLife(side.Seq, side.Terms.Queue, side.Terms.SizeClass);
        var slot = runs.AddSide(in side);
        ready.NoteStart(side.Seq);
        if (history.Batches.OfRun(side.Seq) is { Run.IsCounted: true } batch)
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
    public void PassBlockingRun(QueueState queue, long seq, FollowUp followUp)
    {
        var blocking = ready.BlockingRunOf(queue, seq);
        var parent = followUp.IsOfBatch ? history.Batches.BatchOf(blocking)?.Number : blocking;
        if (blocking != 0 && parent == followUp.Seq && !followUp.IsOnSuccess)
        {
            ready.Pass(seq, blocking);
        }
    }

    public long KeyNumberOf(in JobRecord job, uint queue) =>
        RunOptions.KeyNumberOf(job.Spec, queue, entry.HashKey);

    /// <summary>
    /// Puts a waiting run into the wheel or a ready list, according to its state, queue and due time.
    /// </summary>
    public void PutInPlace(int slot, bool isReturned = false)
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
    public void LeavePlace(int slot)
    {
        ref readonly var row = ref runs[slot];
        LeavePlace(row.State, row.Ticket);
    }

    /// <summary>Changes the queue of a waiting run that has left its place.</summary>
    public void ChangeQueue(int slot, uint queue)
    {
        if (runs[slot].Queue != queue)
        {
            ready.GiveUpPlace(runs[slot].Seq, isForced: true);
            runs.Change(slot).Queue = queue;
        }
    }

    /// <summary>Finishes a run that has a row in the run table.</summary>
    /// <param name="how">How the run's lease ended, if it was not acked.</param>
    /// <param name="isDeleted">See <see cref="OutcomeRecord.IsDeleted"/>.</param>
    /// <param name="replacedBy">See <see cref="OutcomeRecord.ReplacedBy"/>.</param>
    /// <param name="runMs">See <see cref="AckItem.RunMs"/>.</param>
    public void Finish(
        int slot,
        RunState state,
        ReadOnlyMemory<byte> detail,
        AttemptOutcome how = AttemptOutcome.None,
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
            LeavePlace(slot);
        }

        ForgetFailure(slot);
        ref readonly var row = ref runs[slot];
        var end = new OutcomeRecord
        {
            Seq = row.Seq,
            State = state,
            Queue = row.Queue,
            Token = new FencingToken(row.Token),
            AckType = row.AckType,
            Attempts = row.Attempts,
            LeasedMs = row.LeasedMs,
            Session = row.Session,
            End = how,
            LastAttempt = new FencingToken(row.LastAttempt),
            IsDeleted = isDeleted,
            ReplacedBy = replacedBy,
            Schedule = runs.ScheduleOf(row.Seq),
            RunMs = runMs,
            MayHaveRunTwice = row.MayHaveRunTwice,
            Detail = detail,
        };
        WriteEnd(in end);
        queues.NoteEnd(queues[row.Queue], row.Seq, state);
        EndLife(row.Ticket, state, replacedBy);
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
            runs.EndLife(tickets[position].Seq);
            space.CountJob(tickets[position].SizeClass, -1);
        }

        history.WriteEnds(successes);
        queues.NoteSuccess(queues[successes.Queue], successes.Runs.Length);
        scheduleRuns.NoteFinishedBatches();
    }

    /// <summary>Finishes a run that was never leased or changed.</summary>
    /// <param name="ticket">The run's ticket. For a Scheduled run, it must contain the exact due time.</param>
    /// <param name="isDeleted">See <see cref="OutcomeRecord.IsDeleted"/>.</param>
    /// <param name="replacedBy">See <see cref="OutcomeRecord.ReplacedBy"/>.</param>
    public void FinishWithoutRow(
        in Ticket ticket, RunState from, RunState state, bool isDeleted = false, long replacedBy = 0)
    {
        LeavePlace(from, in ticket);
        var end = new OutcomeRecord
        {
            Seq = ticket.Seq,
            State = state,
            Queue = ticket.Queue,
            IsDeleted = isDeleted,
            ReplacedBy = replacedBy,
            Schedule = runs.ScheduleOf(ticket.Seq),
        };
        WriteEnd(in end);
        queues.NoteEnd(queues[ticket.Queue], ticket.Seq, state);
        EndLife(in ticket, state, replacedBy);
    }

    /// <summary>Replaces a dead run's outcome. Readers see only the newest outcome.</summary>
    public void ReplaceEnd(in OutcomeRecord end, RunState state)
    {
        Invariant.Holds(end.State != state);
        if (state == RunState.Succeeded)
        {
            queues.NoteSuccess(queues[end.Queue]);
        }

        // Unknown and Dead are the same death, which gets one follow-up.
        var wasPending = history.ForgetEnd(in end, isDismissed: state == RunState.Cancelled);
        var isFollowed = state == RunState.Dead && end.HasOnDead && !wasPending;
        WriteEnd(end with { State = state, OnDeadNumber = isFollowed ? end.NumberInCluster : 0 });
        ready.NoteEnd(end.Seq, state);
        scheduleRuns.NoteFinishedBatches();
    }

    /// <summary>Clears a run's last failure, because the run finished or was requeued.</summary>
    public void ForgetFailure(int slot)
    {
        if (runs.UnmarkFailed(slot))
        {
            queues[runs[slot].Queue].LiveFailed--;
        }
    }

    /// <summary>Asks the handler of a leased run to stop. A success ack is still accepted.</summary>
    public void AskToStop(int slot)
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

    private void WriteEnd(in OutcomeRecord end) =>
        scheduleRuns.NoteEnd(in end, history.WriteEnd(
            end, scheduleRuns.NewestEndOf(end.Schedule), scheduleRuns.SuccessHoursOf(end.Schedule),
            isExempt: ready.WouldBlock(end.Seq, end.State)));

    private void LeavePlace(RunState from, in Ticket ticket)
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

            ready.GiveUpPlace(ticket.Seq, isForced: false);
        }
    }

    private void BeginLife(long seq, uint queue, int sizeClass)
    {
        runs.BeginLife(seq);
        queues.SpaceOf(queue).CountJob(sizeClass, 1);
    }

    private void EndLife(in Ticket ticket, RunState state, long replacedBy)
    {
        var (seq, sizeClass) = (ticket.Seq, ticket.SizeClass);
        runs.EndLife(seq);
        if (runs.TryGetSide(seq, out var side))
        {
            // Read the size class from the options row, because the given ticket may be a start deadline timer, which
            // does not carry the size class.
            sizeClass = runs.Sides.Peek(side).Terms.SizeClass;
            var schedule = runs.Sides.Peek(side).Schedule;
            runs.RemoveSide(side);
            if (history.Batches.OfRun(seq) is { } batch)
            {
                batch.Run.IsCounted = schedule != 0;
            }
            else
            {
                scheduleRuns.RunEnded(schedule, seq, state);
            }

            ready.NoteEnd(seq, state);
            PassKeyOn(seq, state, replacedBy);
        }

        queues.SpaceOf(ticket.Queue).CountJob(sizeClass, -1);
        scheduleRuns.NoteFinishedBatches();
    }

    /// <summary>
    /// Updates unique key ownership when a run finishes. The run may have taken over its key from an older run, or lost
    /// it to a newer run.
    /// </summary>
    private void PassKeyOn(long seq, RunState state, long replacedBy)
    {
        var isLost = runs.Successions.TryFindNewer(seq, out var lost);
        if (runs.Successions.TryFindOlder(seq, out var taken) && state != RunState.Succeeded)
        {
            // This run took the unique key from an older run but did not succeed. Return the key to the older run,
            // unless a newer run holds it, in which case that run becomes the older run's successor.
            var newer = isLost ? lost.Newer : replacedBy;
            if (newer > 0)
            {
                runs.Successions.Set(taken with { Newer = newer });
            }
            else
            {
                runs.Successions.Remove(taken.Older);
                reads.Put(new NameRecord { Key = taken.Key, Seq = taken.Older, ContentHash = taken.Terms.Bits });
            }
        }

        if (isLost)
        {
            runs.Successions.Remove(seq);
            if (lost.MustWait && runs.TryGetSlot(lost.Newer, out var slot) && ReadyRuns.IsPaused(in runs[slot]))
            {
                LetGo(slot);
            }
            else if (lost.MustWait)
            {
                ready.LetGo(lost.Newer);
            }
        }
    }

    private void LetGo(int slot)
    {
        LeavePlace(slot);
        ref var changed = ref runs.Change(slot);

        // If the clock was rewound to before the run's absolute due time, the run must wait again.
        changed.DueMs = changed.DelayEra == RunRow.Date
            ? Math.Max(changed.FirstDueMs, entry.ClockMs)
            : entry.ClockMs;
        changed.State = changed.DueMs > entry.ClockMs ? RunState.Scheduled : RunState.Ready;
        PutInPlace(slot);
    }
}
