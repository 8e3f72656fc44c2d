using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Lets a session skip runs that should go to another session. A retry avoids the session on which it failed for ten
/// seconds, if the queue has other sessions. A session that keeps failing gets only a few at-most-once runs. Skipped
/// runs move to a separate subqueue to avoid head-of-line blocking, and other sessions lease them first.
/// </summary>
internal sealed partial class ReadyRuns
{
    private const long ElsewhereMs = 10_000;

    // The maximum number of runs that one session may skip. At this limit, the session waits until other sessions have
    // leased some of the skipped runs.
    private const int PassedMax = 1_024;

    /// <summary>Finds the next run in a queue to lease to the session.</summary>
    public bool TryFindNext(QueueState queue, SessionState session, out NextRun next)
    {
        OfferPassed(queue, session);
        while (TryFindNext(queue, out next))
        {
            var ticket = next.Ticket;
            if (!MustPass(queue, session, in ticket, entry.ClockMs))
            {
                return true;
            }

            var line = PassedLineOf(queue, session.Number);
            if (_lines[line].Tickets.Count >= PassedMax && CountReady(line) >= PassedMax)
            {
                return false;
            }

            _lines[next.Line].Tickets.RemoveFirst(pool);
            _lines[line].Tickets.Append(pool, in ticket);
            entry.Spend(1);
        }

        return false;
    }

    /// <summary>Whether the queue may have a ready run that this session is eligible to lease.</summary>
    /// <param name="queue">A queue with ready runs.</param>
    /// <param name="session">The requesting session.</param>
    /// <param name="more">The number of additional runs that will be ready by the time of the grant.</param>
    /// <param name="clockMs">The time of the grant.</param>
    public bool HasRunsFor(QueueState queue, SessionState session, long more, long clockMs)
    {
        var left = queue.Ready - queue.Throttled + more;
        for (var line = queue.FirstPassed; line > 0; line = _lines.Peek(line).NextOfKey)
        {
            ref readonly var row = ref _lines.Peek(line);
            var passed = 0;
            foreach (var ticket in row.Tickets)
            {
                if (IsInSubqueue(in ticket))
                {
                    if (passed == 0 && !MustPass(queue, session, in ticket, clockMs))
                    {
                        return true;
                    }

                    passed++;
                }
            }

            left -= row.Session == session.Number && passed >= PassedMax ? left : passed;
        }

        return left > 0;
    }

    private bool MustPass(QueueState queue, SessionState session, in Ticket ticket, long clockMs) =>
        IsRetryForAnother(queue, session.Number, in ticket, clockMs)
        || (session.WorkerQuarantine.HasFailures
            && queues.PolicyOf(ticket.Seq, ticket.Queue, ticket.IsPlain).AttemptsMax == 1
            && session.WorkerQuarantine.ForbidsOnce(queue, session.Leased, clockMs - entry.SteppedMs));

    // Whether this is a retry that should go to another session, because the last attempt failed on this one and the
    // retry only just became due. The ticket kind is checked first to avoid a row lookup for first attempts.
    private bool IsRetryForAnother(QueueState queue, uint session, in Ticket ticket, long clockMs) =>
        ticket.Kind == TicketKind.Retry
        && queue.Sessions > 1
        && clockMs - ticket.Due is >= 0 and < ElsewhereMs
        && runs.TryGetSlot(ticket.Seq, out var slot)
        && runs[slot].Session == session
        && runs[slot].Failure > 0;

    /// <summary>
    /// Moves one previously skipped run to the front of its priority level, if this session may lease it. Also unlinks
    /// empty subqueues, because this list is walked for every lease.
    /// </summary>
    private void OfferPassed(QueueState queue, SessionState session)
    {
        ref var link = ref queue.FirstPassed;
        for (var isOffered = false; link > 0 && !isOffered;)
        {
            var line = link;
            if (TryPeek(line, out var head) && !MustPass(queue, session, in head, entry.ClockMs))
            {
                _lines[line].Tickets.RemoveFirst(pool);
                _lines[queue[head.Priority].Returned].Tickets.Append(pool, in head);
                isOffered = true;
            }

            if (_lines[line].Tickets.Count > 0)
            {
                link = ref _lines[line].NextOfKey;
            }
            else
            {
                link = _lines[line].NextOfKey;
                _lines.Remove(line);
            }
        }
    }

    /// <summary>Drops a subqueue's stale tickets and counts the rest.</summary>
    private int CountReady(int line)
    {
        entry.Spend((int)Math.Min(_lines[line].Tickets.Count, entry.UnitsLeft));
        Compact(line);
        return (int)_lines[line].Tickets.Count;
    }

    private int PassedLineOf(QueueState queue, uint session)
    {
        for (var line = queue.FirstPassed; line > 0; line = _lines[line].NextOfKey)
        {
            if (_lines[line].Session == session)
            {
                return line;
            }
        }

        var added = SubqueueRow.AddTo(_lines, NoKey, priority: 0);
        (_lines[added].Session, _lines[added].NextOfKey) = (session, queue.FirstPassed);
        return queue.FirstPassed = added;
    }

    private void DropPassed(QueueState queue)
    {
        while (queue.FirstPassed > 0)
        {
            var line = queue.FirstPassed;
            queue.FirstPassed = _lines[line].NextOfKey;
            _lines[line].Tickets.Clear(pool);
            _lines.Remove(line);
        }
    }
}
