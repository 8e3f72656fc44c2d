namespace Sched.Engine;

/// <summary>Leases ready runs from a session's queues, up to the worker's capacity.</summary>
internal sealed class GrantHandler(ApplyContext entry, QueueTable queues, ReadyRuns ready, LeaseTable leases)
{
    private readonly List<LeasedRun> _granted = [];

    public Result Grant(GrantLeases grant)
    {
        if (!leases.TryFindSession(grant.Session, out var session) || session.IsExpiring)
        {
            return Result.Of(ResultCode.SessionExpired);
        }

        var credit = new RemainingCredit(grant, session);
        session.IsSlotsOnly = false;
        long granted = 0;
        long before;
        do
        {
            before = granted;
            granted += GrantRound(session, ref credit);
        }
        while (granted > before);

        return Result.Of(ResultCode.Done, granted);
    }

    /// <summary>
    /// Grants one lease block from each of the session's queues that has ready runs, dividing the session's remaining
    /// capacity evenly among these queues. If the session uses strict queue order, only the first such queue is served.
    /// Returns the number of runs leased.
    /// </summary>
    private int GrantRound(SessionState session, ref RemainingCredit credit)
    {
        var waiting = 0;
        foreach (var number in session.Queues)
        {
            waiting += MayServe(session, queues[number]) ? 1 : 0;
        }

        var granted = 0;
        var first = session.Turn;
        for (var i = 0; i < session.Queues.Length && waiting > 0; i++)
        {
            var turn = (first + i) % session.Queues.Length;
            var queue = queues[session.Queues[turn]];
            if (!MayServe(session, queue))
            {
                continue;
            }

            var share = session.IsInOrder ? credit.JobsLeft : credit.JobsLeft / waiting;
            var taken = GrantBlock(session, queue, Math.Max(1, share), ref credit);
            waiting--;
            granted += taken;
            if (session.IsInOrder && taken > 0)
            {
                break;
            }

            // Resume the round-robin after the last queue served. Otherwise a worker with one slot would only ever get
            // runs from one queue.
            session.Turn = taken > 0 ? (turn + 1) % session.Queues.Length : session.Turn;
        }

        return granted;
    }

    private bool MayServe(SessionState session, QueueState queue) =>
        queue.Grantable > 0 && !session.WorkerQuarantine.MustWait(queue, session.Leased, entry.SteadyMs);

    /// <summary>
    /// Leases one block of runs from a queue. Stops at a run with a different run timeout, because all runs in a block
    /// share one deadline.
    /// </summary>
    private int GrantBlock(SessionState session, QueueState queue, int runsMax, ref RemainingCredit credit)
    {
        _granted.Clear();
        runsMax = session.WorkerQuarantine.IsQuarantined(queue, entry.SteadyMs) ? 1 : runsMax;
        var firstToken = leases.NextToken;
        var (block, runTimeoutMs) = (-1, 0L);
        while (_granted.Count < runsMax && queue.Grantable > 0 && ready.TryFindNext(queue, session, out var next))
        {
            var ticket = next.Ticket;
            var policy = queues.PolicyOf(ticket.Seq, ticket.Queue, ticket.IsPlain);
            if ((_granted.Count > 0 && policy.RunTimeoutMs != runTimeoutMs)
                || !HasSlotFor(session, queue, policy, in credit)
                || !credit.TryCharge(1L << ticket.SizeClass))
            {
                break;
            }

            runTimeoutMs = policy.RunTimeoutMs;
            ready.Take(queue, in next);
            entry.Spend(1);
            block = block < 0 ? leases.AddBlock() : block;
            _granted.Add(leases.Add(session, queue, in ticket, firstToken.Plus(_granted.Count), block));
        }

        if (block >= 0)
        {
            leases.CloseBlock(block, session, queue, firstToken, _granted, runTimeoutMs);
            queues.RecordStarts(queue, _granted);
        }

        return _granted.Count;
    }

    /// <summary>
    /// Whether the worker may receive this run now. Most runs can be prefetched, but two kinds need a free slot:
    /// runs with one attempt, which could not be retried if the worker were lost before starting them, and runs in a
    /// rate-limited queue, which must start when they are granted.
    /// </summary>
    private static bool HasSlotFor(SessionState session, QueueState queue, RunPolicy policy, in RemainingCredit credit)
    {
        if (credit.SlotsLeft > 0 || !(policy.AttemptsMax == 1 || queue.Limits.HasRate))
        {
            return true;
        }

        session.IsSlotsOnly = true;
        return false;
    }
}
