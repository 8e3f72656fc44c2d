using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Leases ready runs from a session's queues, up to the worker's capacity.</summary>
internal sealed class GrantHandler(
    ApplyContext entry, RunTable runs, QueueTable queues, ReadyRuns ready, SkippedRuns skipped, LeaseTable leases,
    RunTransitions transitions)
{
    // Grants expire runs only while the log entry has this much of its budget left. Otherwise one queue's overdue runs
    // would delay the grants of all other queues, and time itself.
    private const int MinWorkUnitsToExpire = Limits.MaxWorkUnitsPerEntry * 3 / 4;

    private readonly List<LeasedRun> _grantedRuns = [];
    private readonly List<ItemResult> _expiredRuns = [];

    // Whether this command's worker may receive runs that have saved state.
    private WorkerCapabilities _capabilities;

    /// <summary>Returns the number of leased runs, and an item for each overdue run that it expired instead.</summary>
    public Result GrantToSession(GrantLeases grant)
    {
        if (!leases.TryFindSession(grant.Session, out var session) || session.IsExpiring)
        {
            return Result.FromCode(ResultCode.SessionExpired);
        }

        // The leader may have proposed this grant before the pause was applied.
        if (entry.MaintenancePause is not null)
        {
            return Result.FromCode(ResultCode.Done);
        }

        var credit = new RemainingCredit(grant, session);
        _capabilities = grant.Capabilities;
        _expiredRuns.Clear();
        session.IsPrefetchSuspended = false;
        long granted = 0;
        long previousCount;
        do
        {
            previousCount = granted;
            granted += GrantRoundRobinPass(session, ref credit);
        }
        while (granted > previousCount);

        return Result.FromCode(ResultCode.Done, granted) with { Items = _expiredRuns.ToArray() };
    }

    public ResultCode Drain(uint number)
    {
        if (!leases.TryFindSession(number, out var session))
        {
            return ResultCode.SessionExpired;
        }

        session.IsDrained = true;
        return ResultCode.Done;
    }

    public ResultCode SetPause(SetMaintenancePause set)
    {
        if (!CommandBounds.IsValidNote(set.Note))
        {
            return ResultCode.OutOfBounds;
        }

        var (sinceMs, note) = entry.MaintenancePause ?? new(entry.RequestTimeMs, "");
        entry.MaintenancePause = set.IsPaused ? new(sinceMs, set.Note.Length > 0 ? set.Note : note) : null;
        return ResultCode.Done;
    }

    /// <summary>
    /// Grants one lease block from each of the session's queues that has ready runs, dividing the session's remaining
    /// capacity evenly among these queues. If the session uses strict queue order, only the first such queue is served.
    /// Returns the number of runs leased.
    /// </summary>
    private int GrantRoundRobinPass(SessionState session, ref RemainingCredit credit)
    {
        var leasableQueueCount = 0;
        foreach (var number in session.QueueNumbers)
        {
            leasableQueueCount += CanLeaseFromQueue(session, queues[number]) ? 1 : 0;
        }

        var granted = 0;
        var first = session.NextQueueIndex;
        for (var i = 0; i < session.QueueNumbers.Length && leasableQueueCount > 0; i++)
        {
            var turn = (first + i) % session.QueueNumbers.Length;
            var queue = queues[session.QueueNumbers[turn]];
            if (!CanLeaseFromQueue(session, queue))
            {
                continue;
            }

            var share = session.HasStrictQueueOrder ? credit.JobsLeft : credit.JobsLeft / leasableQueueCount;
            var leasedCount = GrantLeaseBlock(session, queue, Math.Max(1, share), ref credit);
            leasableQueueCount--;
            granted += leasedCount;
            if (session.HasStrictQueueOrder && leasedCount > 0)
            {
                break;
            }

            // Resume the round-robin after the last queue served. Otherwise a worker with one slot would only ever get
            // runs from one queue.
            session.NextQueueIndex =
                leasedCount > 0 ? (turn + 1) % session.QueueNumbers.Length : session.NextQueueIndex;
        }

        return granted;
    }

    private bool CanLeaseFromQueue(SessionState session, QueueState queue) =>
        queue.LeasableCount > 0
        && !session.WorkerQuarantine.MustWaitForNextLease(queue, session.LeasedCount, entry.SteadyMs);

    /// <summary>
    /// Leases one block of runs from a queue. Stops at a run with a different run timeout, because all runs in a block
    /// share one deadline.
    /// </summary>
    private int GrantLeaseBlock(SessionState session, QueueState queue, int maxRuns, ref RemainingCredit credit)
    {
        _grantedRuns.Clear();
        maxRuns = session.WorkerQuarantine.IsQuarantined(queue, entry.SteadyMs) ? 1 : maxRuns;
        var firstToken = leases.NextFencingToken;
        var (block, runTimeoutMs) = (-1, 0L);
        while (_grantedRuns.Count < maxRuns && queue.LeasableCount > 0
            && skipped.TryFindNextRun(queue, session, _capabilities, out var next))
        {
            var ticket = next.Ticket;
            var deadlineMs = GetStartDeadlineMs(in ticket);
            if (deadlineMs <= entry.ClockMs)
            {
                // The run's timer has not been handled yet. No run finishes while a block is incomplete.
                if (block >= 0 || entry.WorkUnitsLeft < MinWorkUnitsToExpire)
                {
                    break;
                }

                transitions.FinishRun(runs.FindOrAddRow(in ticket), RunState.Expired, default);
                _expiredRuns.Add(new ItemResult(ResultCode.Done, ticket.Seq, RunState.Expired));
                continue;
            }

            var policy = queues.GetRunPolicy(ticket.Seq, ticket.Queue, ticket.IsPlain);
            var needsSlot = deadlineMs != long.MaxValue || policy.EffectiveMaxAttempts == 1;
            if ((_grantedRuns.Count > 0 && policy.RunTimeoutMs != runTimeoutMs)
                || !HasSlotOrCanPrefetch(session, queue, ticket.Seq, needsSlot, in credit)
                || !credit.TryChargeRun(1L << ticket.SizeBytesLog2))
            {
                break;
            }

            runTimeoutMs = policy.RunTimeoutMs;
            ready.DequeueRun(queue, in next);
            entry.SpendWorkUnits(1);
            block = block < 0 ? leases.AddBlock() : block;
            _grantedRuns.Add(leases.AddLease(session, queue, in ticket, firstToken.Plus(_grantedRuns.Count), block));
        }

        if (block >= 0)
        {
            leases.SealBlock(block, session, queue, firstToken, _grantedRuns, runTimeoutMs);
            queues.RecordRunStartStats(queue, _grantedRuns);
        }

        return _grantedRuns.Count;
    }

    private long GetStartDeadlineMs(in Ticket ticket) =>
        ticket.IsPlain || !entry.Rules.ExpiresRunsAtGrant
            ? long.MaxValue
            : runs.StartDeadlines.GetDeadlineMs(in ticket);

    /// <summary>
    /// Whether the worker may receive this run now. Most runs can be prefetched, but two kinds need a free slot:
    /// runs with one attempt, which could not be retried if the worker were lost before starting them, and runs with a
    /// rate limit or a start deadline, which must start when they are granted.
    /// </summary>
    private bool HasSlotOrCanPrefetch(
        SessionState session, QueueState queue, long seq, bool needsSlot, in RemainingCredit credit)
    {
        if (credit.FreeWorkerSlots > 0 || !(needsSlot || queue.Limits.HasRateLimit || HasRateOverride(queue, seq)))
        {
            return true;
        }

        session.IsPrefetchSuspended = true;
        return false;
    }

    private bool HasRateOverride(QueueState queue, long seq) =>
        queue.KeySettings is not null && queue.GetKeySettings(ready.Keys.GetHash(seq)).Override.Limit.Rate.IsSet;
}
