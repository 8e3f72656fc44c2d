namespace Sched.Engine;

/// <summary>
/// Handles leases that end without an ack: released by the worker, lost with the session, or past their deadline.
/// </summary>
internal sealed class LeaseExpiryHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    LeaseTable leases,
    RunTransitions transitions,
    RunLookup lookup) : ITimedPart
{
    // Releasing an unstarted run after at least this long does not count toward the run's release limit. The job is not
    // at fault: the worker presumably had no free slot or was shutting down.
    private const long WaitedMsMin = 1_000;

    public bool IsUnfinished => false;

    public long NextDueMs => leases.NextDeadlineMs;

    public Result Release(ReleaseRuns release)
    {
        var results = new ItemResult[release.Runs.Length];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = Release(release, release.Runs[i]);
        }

        return new Result(ResultCode.Done, results, []);
    }

    /// <summary>
    /// Releases all leases of a session, then closes it. A session with many leases takes several log entries, and all
    /// but the last return <see cref="ResultCode.Partial"/>.
    /// </summary>
    public Result Expire(ExpireSession expire)
    {
        if (!leases.TryFindSession(expire.Session, out var session))
        {
            return Result.Of(ResultCode.SessionExpired);
        }

        session.IsExpiring = true;
        while (session.FirstLease >= 0 && entry.TrySpend(1))
        {
            var slot = session.FirstLease;
            var mayHaveStarted = expire.IsStartUnknown
                || Array.BinarySearch(expire.Started, new FencingToken(runs[slot].Token)) >= 0;
            ExpireLease(slot, mayHaveStarted ? AttemptOutcome.WorkerLost : AttemptOutcome.WorkerLostBeforeStart);
        }

        if (session.FirstLease >= 0)
        {
            return Result.Of(ResultCode.Partial, session.Leased);
        }

        leases.Close(session);
        return Result.Of(ResultCode.Done);
    }

    /// <summary>
    /// Expires overdue leases of live workers. Returns false if this log entry's work budget ran out first.
    /// </summary>
    public bool DoDueWork()
    {
        while (leases.NextDeadlineMs <= runs.Wheel.Time)
        {
            if (!entry.TrySpend(1))
            {
                return false;
            }

            var block = leases.NextBlock;
            if (!leases.TryExtend(block))
            {
                leases.Expand(block);
                ExpireBlock(block);
            }
        }

        return true;
    }

    private ItemResult Release(ReleaseRuns release, RunRef run)
    {
        if (lookup.FindLease(run.Seq, run.Token, release.Session, release.Session, out var slot) is { } rejection)
        {
            return rejection;
        }

        if (slot >= 0 && runs[slot].State == RunState.Leased)
        {
            ReleaseLease(slot, hasStarted: Array.BinarySearch(release.Started, run.Token) >= 0, release.IsPrefetched);
        }

        return lookup.ResultOf(run.Seq);
    }

    private void ReleaseLease(int slot, bool hasStarted, bool isPrefetched)
    {
        ref var changed = ref runs.Change(slot);
        changed.MayHaveStarted |= hasStarted;
        changed.HasLostLease |= hasStarted;

        ref readonly var row = ref runs[slot];
        var policy = queues.PolicyOf(in row);
        var hasOnlyWaited = !hasStarted && (isPrefetched || entry.ClockMs - row.LeasedMs >= WaitedMsMin);
        if (row.IsCancelling)
        {
            transitions.Finish(slot, RunState.Cancelled, default, AttemptOutcome.Released);
        }
        else if (hasStarted && policy.AttemptsMax == 1)
        {
            transitions.Finish(slot, RunState.Unknown, default, AttemptOutcome.Released);
        }
        else if (hasOnlyWaited || row.FreeReturns < Limits.FreeReturnsMax)
        {
            transitions.ReturnFree(slot, AttemptOutcome.Released, isCounted: !hasOnlyWaited);
        }
        else
        {
            transitions.FailAttempt(slot, AttemptOutcome.Released, 0, default);
        }
    }

    private void ExpireLease(int slot, AttemptOutcome outcome)
    {
        ref readonly var row = ref runs[slot];
        var policy = queues.PolicyOf(in row);
        if (row.IsCancelling)
        {
            transitions.Finish(slot, RunState.Cancelled, default, outcome);
        }
        else if (policy.IsAtMostOnce || (policy.AttemptsMax == 1 && outcome == AttemptOutcome.WorkerLost))
        {
            transitions.Finish(slot, RunState.Unknown, default, outcome);
        }
        else if (outcome == AttemptOutcome.WorkerLostBeforeStart && row.FreeReturns < Limits.FreeReturnsMax)
        {
            // The run keeps its fencing token, so a late success ack is accepted if the handler did run.
            transitions.ReturnFree(slot, outcome);
        }
        else
        {
            transitions.FailAttempt(slot, outcome, 0, default);
        }
    }

    private void ExpireBlock(int block)
    {
        foreach (var seq in leases.SeqsOf(block, stackalloc long[Limits.RunsPerGrant]))
        {
            if (entry.UnitsLeft == 0)
            {
                return;
            }

            if (runs.TryGetSlot(seq, out var slot) && runs[slot].State == RunState.Leased && runs[slot].Block == block)
            {
                ref readonly var row = ref runs[slot];
                entry.Effects.Notices.Add(
                    new LeaseNotice(row.Session, seq, new FencingToken(row.Token), LeaseNoticeKind.Expired));
                entry.Spend(1);
                ExpireLease(slot, AttemptOutcome.TimedOut);
            }
        }
    }
}
