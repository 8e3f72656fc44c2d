using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Lets a session skip runs that should go to another session. A retry avoids the session on which it failed for ten
/// seconds, if the queue has other sessions. A session that keeps failing gets only a few at-most-once runs. A worker
/// gets no runs whose saved state it cannot read. Skipped runs move to a separate subqueue to avoid
/// head-of-line blocking, and other sessions lease them first. All sessions skip a run that is <i>held</i>, because it
/// is about to be removed.
/// </summary>
internal sealed class SkippedRuns(
    ApplyContext entry, ChunkPool pool, RunTable runs, QueueTable queues, SavedStateTable savedStates,
    FamilyTable families, BulkMarks marks, ReadyRuns ready)
{
    private const long AvoidFailedSessionMs = 10_000;

    // The maximum number of runs that one session may skip. At this limit, the session waits until other sessions have
    // leased some of the skipped runs.
    private const int MaxSkippedPerSession = 1_024;

    // Skipped runs with saved state share one subqueue, which has this session number. They may wait indefinitely, so
    // in a session's own subqueue they would block the runs behind them.
    private const uint AllSessions = 0;

    // Those with step records have their own, so that they block no worker that reads only raw state.
    private const uint RunsWithSteps = uint.MaxValue - 1;
    private const WorkerCapabilities AllCapabilities = WorkerCapabilities.SavedState | WorkerCapabilities.Steps;

    // Held runs share another subqueue, so that they are free again as soon as their operation is stopped.
    private const uint HeldRuns = uint.MaxValue;

    // Setting held runs aside leaves this much of an entry's budget to other queues.
    private const int MinWorkUnitsToHold = Limits.MaxWorkUnitsPerEntry / 2;

    private readonly Subqueues _subqueues = ready.Subqueues;

    /// <summary>Finds the next run in a queue to lease to the session.</summary>
    public bool TryFindNextRun(QueueState queue, SessionState session, WorkerCapabilities worker, out NextRun next)
    {
        PromoteSkippedRun(queue, session, worker);
        while (ready.TryFindNextRun(queue, out next))
        {
            var ticket = next.Ticket;
            var isHeld = IsHeld(queue, ticket.Seq);
            if (isHeld
                ? entry.WorkUnitsLeft < MinWorkUnitsToHold
                : !MustSessionSkipRun(queue, session, worker, in ticket, entry.ClockMs))
            {
                return !isHeld;
            }

            var required = savedStates.GetRequiredCapabilities(ticket.Seq);
            var isShared = isHeld || required != WorkerCapabilities.None;
            var subqueue = GetOrAddSkippedSubqueue(
                queue,
                isHeld ? HeldRuns
                : required.HasFlag(WorkerCapabilities.Steps) ? RunsWithSteps
                : isShared ? AllSessions
                : session.Number);
            if (isShared)
            {
                _subqueues.CompactIfWasteful(subqueue, queue.ReadyCount);
            }
            else if (_subqueues[subqueue].Tickets.Count >= MaxSkippedPerSession
                && CompactAndCountTickets(subqueue) >= MaxSkippedPerSession)
            {
                return false;
            }

            _subqueues[next.SubqueueSlot].Tickets.RemoveFirst(pool);
            _subqueues[subqueue].Tickets.Append(pool, in ticket);
            entry.SpendWorkUnits(1);
        }

        return false;
    }

    /// <summary>Whether the queue may have a ready run that this session is eligible to lease.</summary>
    /// <param name="queue">A queue with ready runs.</param>
    /// <param name="session">The requesting session.</param>
    /// <param name="worker">See <see cref="GrantLeases.Capabilities"/>.</param>
    /// <param name="additional">The number of additional runs that will be ready by the time of the grant.</param>
    /// <param name="clockMs">The time of the grant.</param>
    public bool HasRunsForSession(
        QueueState queue, SessionState session, WorkerCapabilities worker, long additional, long clockMs)
    {
        var eligibleCount = queue.ReadyCount - queue.KeyThrottledRunCount + additional;
        var hasSharedRuns = false;
        foreach (var subqueue in _subqueues.ListFrom(queue.FirstSkippedSubqueueSlot))
        {
            ref readonly var row = ref _subqueues.Peek(subqueue);
            if (row.SkippingSessionId is AllSessions or RunsWithSteps or HeldRuns && row.Tickets.Count > 0)
            {
                // This subqueue is too long to count. If its first ticket is stale, a grant must drop that first.
                var head = row.Tickets.First();
                if (!_subqueues.IsValid(in head)
                    || !MustStay(subqueue, queue, session, worker, in head, clockMs))
                {
                    return true;
                }

                hasSharedRuns = true;
                continue;
            }

            var (skipped, throttled) = (0, 0);
            foreach (var ticket in row.Tickets)
            {
                if (_subqueues.IsValid(in ticket))
                {
                    if (skipped == 0 && !MustSessionSkipRun(queue, session, worker, in ticket, clockMs))
                    {
                        return true;
                    }

                    skipped++;
                    var keyHash = ready.Keys.GetHash(ticket.Seq);
                    throttled += ready.Keys.TryFind(queue, keyHash, out var key) && key.IsThrottled ? 1 : 0;
                }
            }

            if (skipped >= MaxSkippedPerSession && row.SkippingSessionId == session.Number)
            {
                eligibleCount = 0;
            }

            eligibleCount -= skipped - throttled;
        }

        return eligibleCount > 0 && (!hasSharedRuns || additional > 0 || HasUnskippedTickets(queue));
    }

    // Stays true until grants have leased, skipped or dropped all these tickets, which may take several log entries.
    private bool HasUnskippedTickets(QueueState queue)
    {
        for (var priority = 0; priority < Limits.PriorityCount; priority++)
        {
            ref readonly var band = ref queue.ReadOnlyRow.BandsByPriority[priority];
            if (band.IsCreated
                && (_subqueues.Peek(band.RequeuedSubqueueSlot).Tickets.Count > 0
                    || RoundRobin.GetCurrentSubqueue(queue, priority) >= 0))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsHeld(QueueState queue, long seq) => marks.IsMarked(queue.NamespaceNumber, seq)
        || (families.AwaitsCancellation(seq) && entry.Rules.MarksBeforeSweep);

    // Each subqueue keeps a run only for its own reason, so that a run with another reason blocks no run behind it.
    private bool MustStay(
        int subqueue, QueueState queue, SessionState session, WorkerCapabilities worker, in Ticket ticket,
        long clockMs) =>
        _subqueues.Peek(subqueue).SkippingSessionId == HeldRuns
            ? IsHeld(queue, ticket.Seq)
            : MustSessionSkipRun(queue, session, worker, in ticket, clockMs);

    private bool MustSessionSkipRun(
        QueueState queue, SessionState session, WorkerCapabilities worker, in Ticket ticket, long clockMs) =>
        (worker != AllCapabilities && !worker.HasFlag(savedStates.GetRequiredCapabilities(ticket.Seq)))
        || IsRetryForOtherSession(queue, session.Number, in ticket, clockMs)
        || (session.WorkerQuarantine.HasFailures
            && queues.GetRunPolicy(ticket.Seq, ticket.Queue, ticket.IsPlain).EffectiveMaxAttempts == 1
            && session.WorkerQuarantine.ForbidsAtMostOnceRuns(
                queue, session.LeasedCount, clockMs - entry.ClockCorrectionMs));

    // Whether this is a retry that should go to another session, because the last attempt failed on this one and the
    // retry only just became due. The ticket kind is checked first to avoid a row lookup for first attempts.
    private bool IsRetryForOtherSession(QueueState queue, uint session, in Ticket ticket, long clockMs) =>
        ticket.Kind == TicketKind.Retry
        && queue.SessionCount > 1
        && clockMs - ticket.Due is >= 0 and < AvoidFailedSessionMs
        && runs.TryGetSlot(ticket.Seq, out var slot)
        && runs[slot].SessionNumber == session
        && runs[slot].FailureId > 0;

    /// <summary>
    /// Moves one previously skipped run to the front of its priority level, if this session may lease it. Also unlinks
    /// empty subqueues, because this list is walked for every lease.
    /// </summary>
    private void PromoteSkippedRun(QueueState queue, SessionState session, WorkerCapabilities worker)
    {
        ref var link = ref queue.FirstSkippedSubqueueSlot;
        for (var isOffered = false; link > 0 && !isOffered;)
        {
            var subqueue = link;
            if (_subqueues.TryPeekValidTicket(subqueue, out var head)
                && !MustStay(subqueue, queue, session, worker, in head, entry.ClockMs))
            {
                _subqueues[subqueue].Tickets.RemoveFirst(pool);
                _subqueues[queue[head.Priority].RequeuedSubqueueSlot].Tickets.Append(pool, in head);
                isOffered = true;
            }

            if (_subqueues[subqueue].Tickets.Count > 0)
            {
                link = ref _subqueues[subqueue].NextSlotOfKey;
            }
            else
            {
                link = _subqueues.Remove(subqueue);
            }
        }
    }

    /// <summary>Drops a subqueue's stale tickets and counts the rest.</summary>
    private int CompactAndCountTickets(int subqueue)
    {
        entry.SpendWorkUnits((int)Math.Min(_subqueues[subqueue].Tickets.Count, entry.WorkUnitsLeft));
        _subqueues.RemoveStaleTickets(subqueue);
        return (int)_subqueues[subqueue].Tickets.Count;
    }

    private int GetOrAddSkippedSubqueue(QueueState queue, uint session)
    {
        foreach (var subqueue in _subqueues.ListFrom(queue.FirstSkippedSubqueueSlot))
        {
            if (_subqueues[subqueue].SkippingSessionId == session)
            {
                return subqueue;
            }
        }

        var added = SubqueueRow.CreateInTable(_subqueues.Rows, FairnessKeys.NoKey, priority: 0);
        (_subqueues[added].SkippingSessionId, _subqueues[added].NextSlotOfKey) =
            (session, queue.FirstSkippedSubqueueSlot);
        return queue.FirstSkippedSubqueueSlot = added;
    }
}
