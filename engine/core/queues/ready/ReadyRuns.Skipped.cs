using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Lets a session skip runs that should go to another session. A retry avoids the session on which it failed for ten
/// seconds, if the queue has other sessions. A session that keeps failing gets only a few at-most-once runs. Skipped
/// runs move to a separate subqueue to avoid head-of-line blocking, and other sessions lease them first.
/// </summary>
internal sealed partial class ReadyRuns
{
    private const long AvoidSessionMs = 10_000;

    // The maximum number of runs that one session may skip. At this limit, the session waits until other sessions have
    // leased some of the skipped runs.
    private const int SkippedMax = 1_024;

    /// <summary>Finds the next run in a queue to lease to the session.</summary>
    public bool TryFindNext(QueueState queue, SessionState session, out NextRun next)
    {
        OfferSkipped(queue, session);
        while (TryFindNext(queue, out next))
        {
            var ticket = next.Ticket;
            if (!MustSkip(queue, session, in ticket, entry.ClockMs))
            {
                return true;
            }

            var subqueue = SkippedSubqueueOf(queue, session.Number);
            if (_subqueues[subqueue].Tickets.Count >= SkippedMax && CountReady(subqueue) >= SkippedMax)
            {
                return false;
            }

            _subqueues[next.Subqueue].Tickets.RemoveFirst(pool);
            _subqueues[subqueue].Tickets.Append(pool, in ticket);
            entry.Spend(1);
        }

        return false;
    }

    /// <summary>Whether the queue may have a ready run that this session is eligible to lease.</summary>
    /// <param name="queue">A queue with ready runs.</param>
    /// <param name="session">The requesting session.</param>
    /// <param name="additional">The number of additional runs that will be ready by the time of the grant.</param>
    /// <param name="clockMs">The time of the grant.</param>
    public bool HasRunsFor(QueueState queue, SessionState session, long additional, long clockMs)
    {
        var left = queue.Ready - queue.Throttled + additional;
        for (var subqueue = queue.FirstSkipped; subqueue > 0; subqueue = _subqueues.Peek(subqueue).NextOfKey)
        {
            ref readonly var row = ref _subqueues.Peek(subqueue);
            var skipped = 0;
            foreach (var ticket in row.Tickets)
            {
                if (IsInSubqueue(in ticket))
                {
                    if (skipped == 0 && !MustSkip(queue, session, in ticket, clockMs))
                    {
                        return true;
                    }

                    skipped++;
                }
            }

            left -= row.Session == session.Number && skipped >= SkippedMax ? left : skipped;
        }

        return left > 0;
    }

    private bool MustSkip(QueueState queue, SessionState session, in Ticket ticket, long clockMs) =>
        IsRetryForAnother(queue, session.Number, in ticket, clockMs)
        || (session.WorkerQuarantine.HasFailures
            && queues.PolicyOf(ticket.Seq, ticket.Queue, ticket.IsPlain).AttemptsMax == 1
            && session.WorkerQuarantine.ForbidsAtMostOnce(queue, session.Leased, clockMs - entry.SteppedMs));

    // Whether this is a retry that should go to another session, because the last attempt failed on this one and the
    // retry only just became due. The ticket kind is checked first to avoid a row lookup for first attempts.
    private bool IsRetryForAnother(QueueState queue, uint session, in Ticket ticket, long clockMs) =>
        ticket.Kind == TicketKind.Retry
        && queue.Sessions > 1
        && clockMs - ticket.Due is >= 0 and < AvoidSessionMs
        && runs.TryGetSlot(ticket.Seq, out var slot)
        && runs[slot].Session == session
        && runs[slot].Failure > 0;

    /// <summary>
    /// Moves one previously skipped run to the front of its priority level, if this session may lease it. Also unlinks
    /// empty subqueues, because this list is walked for every lease.
    /// </summary>
    private void OfferSkipped(QueueState queue, SessionState session)
    {
        ref var link = ref queue.FirstSkipped;
        for (var isOffered = false; link > 0 && !isOffered;)
        {
            var subqueue = link;
            if (TryPeek(subqueue, out var head) && !MustSkip(queue, session, in head, entry.ClockMs))
            {
                _subqueues[subqueue].Tickets.RemoveFirst(pool);
                _subqueues[queue[head.Priority].Returned].Tickets.Append(pool, in head);
                isOffered = true;
            }

            if (_subqueues[subqueue].Tickets.Count > 0)
            {
                link = ref _subqueues[subqueue].NextOfKey;
            }
            else
            {
                link = _subqueues[subqueue].NextOfKey;
                _subqueues.Remove(subqueue);
            }
        }
    }

    /// <summary>Drops a subqueue's stale tickets and counts the rest.</summary>
    private int CountReady(int subqueue)
    {
        entry.Spend((int)Math.Min(_subqueues[subqueue].Tickets.Count, entry.UnitsLeft));
        Compact(subqueue);
        return (int)_subqueues[subqueue].Tickets.Count;
    }

    private int SkippedSubqueueOf(QueueState queue, uint session)
    {
        for (var subqueue = queue.FirstSkipped; subqueue > 0; subqueue = _subqueues[subqueue].NextOfKey)
        {
            if (_subqueues[subqueue].Session == session)
            {
                return subqueue;
            }
        }

        var added = SubqueueRow.AddTo(_subqueues, NoKey, priority: 0);
        (_subqueues[added].Session, _subqueues[added].NextOfKey) = (session, queue.FirstSkipped);
        return queue.FirstSkipped = added;
    }

    private void DropSkipped(QueueState queue)
    {
        while (queue.FirstSkipped > 0)
        {
            var subqueue = queue.FirstSkipped;
            queue.FirstSkipped = _subqueues[subqueue].NextOfKey;
            _subqueues[subqueue].Tickets.Clear(pool);
            _subqueues.Remove(subqueue);
        }
    }
}
