namespace Sched.Engine;

/// <summary>
/// Handles leases that end without an ack: released by the worker, lost with the session, or past their deadline.
/// </summary>
internal sealed class LeaseExpiryHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    LeaseTable leases,
    SavedStateTable savedStates,
    RunTransitions transitions,
    RunLookup lookup) : ITimedPart
{
    // Releasing an unstarted run after at least this long does not count toward the run's release limit. The job is not
    // at fault: the worker presumably had no free slot or was shutting down.
    private const long MinWaitForUncountedReleaseMs = 1_000;

    public bool HasLeftoverWork => false;

    public long NextDueMs => leases.NextDeadlineMs;

    public Result ReleaseLeases(ReleaseRuns release)
    {
        var results = new ItemResult[release.Runs.Length];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = ReleaseLeases(release, release.Runs[i]);
        }

        return new Result(ResultCode.Done, results, []);
    }

    /// <summary>
    /// Releases all leases of a session, then closes it. A session with many leases takes several log entries, and all
    /// but the last return <see cref="ResultCode.Partial"/>.
    /// </summary>
    public Result ExpireSessionLeases(ExpireSession expire)
    {
        if (!leases.TryFindSession(expire.Session, out var session))
        {
            return Result.FromCode(ResultCode.SessionExpired);
        }

        session.IsExpiring = true;
        while (session.FirstLeaseSlot >= 0 && entry.TrySpendWorkUnits(1))
        {
            var slot = session.FirstLeaseSlot;
            var mayHaveStarted = expire.IsStartUnknown
                || Array.BinarySearch(expire.Started, new FencingToken(runs[slot].LeaseToken)) >= 0;
            ExpireLease(slot, mayHaveStarted ? AttemptOutcome.WorkerLost : AttemptOutcome.WorkerLostBeforeStart);
        }

        if (session.FirstLeaseSlot >= 0)
        {
            return Result.FromCode(ResultCode.Partial, session.LeasedCount);
        }

        leases.CloseSession(session);
        return Result.FromCode(ResultCode.Done);
    }

    /// <summary>
    /// Expires overdue leases of live workers. Returns false if this log entry's work budget ran out first.
    /// </summary>
    public bool DoDueWork()
    {
        while (leases.NextDeadlineMs <= runs.TimingWheel.Time)
        {
            if (!entry.TrySpendWorkUnits(1))
            {
                return false;
            }

            var block = leases.NextExpiringBlockSlot;
            if (!leases.TryExtendDeadline(block))
            {
                leases.CreateRunRows(block);
                ExpireLeaseBlock(block);
            }
        }

        return true;
    }

    private ItemResult ReleaseLeases(ReleaseRuns release, RunRef run)
    {
        if (lookup.ValidateLease(run.Seq, run.Token, release.Session, release.Session, out var slot) is { } rejection)
        {
            return rejection;
        }

        if (slot >= 0 && runs[slot].State == RunState.Leased)
        {
            ReleaseLease(slot, hasStarted: Array.BinarySearch(release.Started, run.Token) >= 0, release.IsPrefetched);
        }

        return lookup.GetResult(run.Seq);
    }

    private void ReleaseLease(int slot, bool hasStarted, bool isPrefetched)
    {
        ref var writableRow = ref runs.EditRow(slot);
        writableRow.MayHaveStarted |= hasStarted;
        writableRow.HasLostLease |= hasStarted;

        ref readonly var row = ref runs[slot];
        var policy = queues.GetRunPolicy(in row);
        var hasOnlyWaited =
            !hasStarted && (isPrefetched || entry.ClockMs - row.LeasedAtMs >= MinWaitForUncountedReleaseMs);
        if (row.IsCancelling)
        {
            transitions.FinishRun(slot, RunState.Cancelled, default, AttemptOutcome.Released);
        }
        else if (hasStarted && policy.EffectiveMaxAttempts == 1)
        {
            transitions.FinishRun(slot, RunState.Unknown, default, AttemptOutcome.Released);
        }
        else if (savedStates.HasSavedInLease(in row))
        {
            // The run has made progress, so deployments can interrupt it any number of times.
            transitions.ReleaseAndRefundAttempt(slot, AttemptOutcome.Released, isCounted: false);
        }
        else if (hasOnlyWaited || row.UnchargedReleaseCount < Limits.MaxUncountedReleases)
        {
            transitions.ReleaseAndRefundAttempt(slot, AttemptOutcome.Released, isCounted: !hasOnlyWaited);
        }
        else
        {
            transitions.FailAttempt(slot, AttemptOutcome.Released, 0, default);
        }
    }

    private void ExpireLease(int slot, AttemptOutcome outcome)
    {
        ref readonly var row = ref runs[slot];
        if (row.IsCancelling)
        {
            transitions.FinishRun(slot, RunState.Cancelled, default, outcome);
        }
        else if (BecomesUnknown(queues.GetRunPolicy(in row), outcome))
        {
            transitions.FinishRun(slot, RunState.Unknown, default, outcome);
        }
        else if (outcome == AttemptOutcome.WorkerLostBeforeStart
            && row.UnchargedReleaseCount < Limits.MaxUncountedReleases)
        {
            // The run keeps its fencing token, so a late success ack is accepted if the handler did run.
            transitions.ReleaseAndRefundAttempt(slot, outcome);
        }
        else
        {
            transitions.FailAttempt(slot, outcome, 0, default);
        }
    }

    private bool BecomesUnknown(RunPolicy policy, AttemptOutcome outcome) => policy.EffectiveMaxAttempts == 1
        && (entry.Rules.DoubtsEveryLostLease || policy.IsAtMostOnce || outcome == AttemptOutcome.WorkerLost);

    private void ExpireLeaseBlock(int block)
    {
        foreach (var seq in leases.CopyBlockRunSeqs(block, stackalloc long[Limits.MaxRunsPerGrant]))
        {
            if (entry.WorkUnitsLeft == 0)
            {
                return;
            }

            if (runs.TryGetSlot(seq, out var slot) && runs[slot].State == RunState.Leased
                && runs[slot].LeaseBlockSlot == block)
            {
                ref readonly var row = ref runs[slot];
                entry.Effects.LeaseNotices.Add(
                    new LeaseNotice(row.SessionNumber, seq, new FencingToken(row.LeaseToken), LeaseNoticeKind.Expired));
                entry.SpendWorkUnits(1);
                ExpireLease(slot, AttemptOutcome.TimedOut);
            }
        }
    }
}
