using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Handles worker acks. A lease may expire while its ack is in flight, so the fencing token, not the clock, decides
/// whether the ack counts. The checks are, in order: the token is current, the session may ack the lease, the lease was
/// not already acked, and the run's state allows the ack.
/// </summary>
internal sealed class AckHandler(
    ApplyContext entry,
    EntryRecordCache reads,
    RunTable runs,
    QueueTable queues,
    LeaseTable leases,
    RunHistory history,
    RunTransitions transitions,
    RunLookup lookup)
{
    private readonly List<ItemResult> _rejectedAcks = [];

    // The mean run time of this command's successful runs, in microseconds.
    private long _meanRunTimeUs;

    public Result Ack(AckRuns ack)
    {
        _rejectedAcks.Clear();
        _meanRunTimeUs = Math.Clamp(ack.MeanRunUs, 0, Limits.MaxRunTimeoutMs * 1_000);
        ApplySuccessBitmap(ack);
        var results = new ItemResult[ack.Items.Length];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = Ack(ack.Session, in ack.Items[i]);
        }

        return new Result(ResultCode.Done, results, [.. _rejectedAcks]);
    }

    /// <summary>Processes the success acks, which arrive as a bitmap with one bit per run in the block.</summary>
    private void ApplySuccessBitmap(AckRuns ack)
    {
        var seqs = lookup.GetAckedSeqs(ack, stackalloc long[Limits.MaxRunsPerGrant]);
        byte[] ackedPositions = leases.TryFindPlainBlock(ack, out var block) ? AckPlainBlock(ack, block) : [];
        leases.CreateRunRows(ack.FirstToken);
        for (var bit = 0; bit < ack.Count; bit++)
        {
            if (!ack.HasSucceeded(bit) || ackedPositions.AsSpan().Contains((byte)bit))
            {
                continue;
            }

            var token = ack.FirstToken.Plus(bit);
            var result = seqs.Length > 0
                ? Ack(ack.Session, new AckItem(seqs[bit], token, AckType.Success, default))
                : new ItemResult(ResultCode.LeaseLost);
            if (result.Code != ResultCode.Done)
            {
                _rejectedAcks.Add(result with { Token = token });
            }
        }
    }

    /// <summary>
    /// Finishes the runs that the ack marks as successful in a plain block (a lease block whose runs have no rows), and
    /// returns their positions in the block. Skips runs that had already finished.
    /// </summary>
    private byte[] AckPlainBlock(AckRuns ack, int block)
    {
        var tickets = leases.CopyBlockTickets(block, stackalloc Ticket[Limits.MaxRunsPerGrant]);
        var positions = new List<byte>(tickets.Length);
        for (var i = 0; i < tickets.Length; i++)
        {
            if (ack.HasSucceeded(i) && !leases.IsRunFinished(block, i))
            {
                positions.Add((byte)i);
            }
        }

        if (positions.Count == 0)
        {
            return [];
        }

        byte[] ackedPositions = [.. positions];
        var (queue, runs) = (queues[tickets[0].Queue], new long[ackedPositions.Length]);
        var successes = new SuccessRecord
        {
            FirstToken = ack.FirstToken,
            QueueNumber = queue.Number,
            SessionNumber = ack.Session,
            LeasedAtMs = leases.GetBlockLeasedAtMs(block),
            RunSeqs = runs,
            BlockPositions = ackedPositions,
        };
        for (var i = 0; i < ackedPositions.Length; i++)
        {
            runs[i] = tickets[ackedPositions[i]].Seq;
        }

        leases.RemoveLeases(block, tickets, ackedPositions);
        queues.RecordRunTime(queue, _meanRunTimeUs, ackedPositions.Length);
        transitions.MarkBlockRunsSucceeded(successes, tickets);
        return ackedPositions;
    }

    private ItemResult Ack(uint ackingSession, in AckItem item)
    {
        if (!CommandBounds.IsValid(in item))
        {
            return new ItemResult(ResultCode.OutOfBounds, item.Seq);
        }

        var session = item.Session > 0 ? item.Session : ackingSession;
        if (lookup.ValidateLease(item.Seq, item.Token, ackingSession, session, out var slot) is { } rejection)
        {
            return FindDuplicateAckResult(in item, ackingSession, session) ?? rejection;
        }

        if (slot >= 0)
        {
            return AckLiveRun(slot, in item);
        }

        var isFinished = history.TryFindOutcome(item.Seq, out var outcome);
        Invariant.Holds(isFinished);
        return AckFinishedRun(in outcome, in item);
    }

    /// <summary>
    /// Handles a duplicate of an ack that already ended the lease and requeued the run. The duplicate is recognized
    /// from the attempt record. Returns null for any other ack.
    /// </summary>
    private ItemResult? FindDuplicateAckResult(in AckItem item, uint ackingSession, uint session)
    {
        var isKnown = item.AckType.TryGetRetryOutcome(out var outcome)
            && reads.TryGetAttempt(item.Token, out var attempt)
            && attempt.RunSeq == item.Seq && attempt.Outcome == outcome
            && lookup.CanActOnLease(attempt.Session, ackingSession, session);
        return isKnown && lookup.TryGetResult(item.Seq, out var result) ? result with { Token = item.Token } : null;
    }

    private ItemResult AckLiveRun(int slot, in AckItem item)
    {
        ref readonly var row = ref runs[slot];
        if (row.AckType != AckType.None)
        {
            var code = row.AckType == item.AckType ? ResultCode.Done : ResultCode.AlreadyAcked;
            return new ItemResult(code, item.Seq, row.State, item.Token, row.IsCancelling);
        }

        if (row.State == RunState.Leased)
        {
            AckLeasedRun(slot, in item);
        }
        else
        {
            AckExpiredLease(slot, in item);
        }

        return lookup.GetResult(item.Seq) with { Token = item.Token };
    }

    private void AckLeasedRun(int slot, in AckItem item)
    {
        SetAckType(slot, item.AckType);
        if (item.AckType == AckType.Success)
        {
            queues.RecordRunTime(queues[runs[slot].QueueId], _meanRunTimeUs);
            transitions.FinishRun(slot, RunState.Succeeded, item.Detail, runMs: item.RunMs);
        }
        else if (item.AckType.IsRateLimited())
        {
            transitions.ReturnRateLimitedRun(slot, in item);
        }
        else if (runs[slot].IsCancelling || item.AckType == AckType.Cancel)
        {
            transitions.FinishRun(slot, RunState.Cancelled, item.Detail, runMs: item.RunMs);
        }
        else if (item.AckType == AckType.UnsupportedType)
        {
            SnoozeUnsupportedType(slot, item.Detail);
        }
        else if (item.AckType == AckType.Snooze && !queues.GetRunPolicy(in runs[slot]).IsAtMostOnce)
        {
            transitions.Snooze(slot, AttemptOutcome.Snoozed, Math.Max(item.DelayMs, Limits.MinSnoozeMs), item.Detail);
        }
        else
        {
            HandleFailureAck(slot, in item);
        }
    }

    // Handles a failure ack. In a quarantined session the worker is probably at fault, so the attempt does not count,
    // unless the ack has a retry delay, which indicates a deliberate failure.
    private void HandleFailureAck(int slot, in AckItem item)
    {
        ref readonly var row = ref runs[slot];
        var policy = queues.GetRunPolicy(in row);
        var isQuarantined = leases.RecordSessionFailure(in row);
        if (item.AckType == AckType.Fail || policy.IsAtMostOnce)
        {
            transitions.FinishRun(slot, RunState.Dead, item.Detail, runMs: item.RunMs);
        }
        else if (isQuarantined && item.DelayMs == 0 && policy.EffectiveMaxAttempts > 1
            && row.UnchargedReleaseCount < Limits.MaxUncountedReleases)
        {
            transitions.ReleaseAndRefundAttempt(slot, AttemptOutcome.Failed, detail: item.Detail);
        }
        else
        {
            transitions.FailAttempt(slot, AttemptOutcome.Failed, item.DelayMs, item.Detail, item.RunMs);
        }
    }

    private void SnoozeUnsupportedType(int slot, ReadOnlyMemory<byte> detail)
    {
        long waitMs;
        ref var writableRow = ref runs.EditRow(slot);
        waitMs = RunBackoff.ComputeUnsupportedDelayMs(entry.HashKey, writableRow.Seq, writableRow.UnsupportedAckCount);
        writableRow.UnsupportedAckCount = (byte)Math.Min(writableRow.UnsupportedAckCount + 1, byte.MaxValue);

        transitions.Snooze(slot, AttemptOutcome.Unsupported, waitMs, detail);
    }

    /// <summary>
    /// Handles the first ack for an expired lease. A success, permanent failure or cancel still finishes the run. Any
    /// other ack only stores its error message, because the run will be retried anyway.
    /// </summary>
    private void AckExpiredLease(int slot, in AckItem item)
    {
        Invariant.Holds(runs[slot].State is RunState.Scheduled or RunState.Ready);
        if (item.AckType.ToFinalState() is { } state)
        {
            SetAckType(slot, item.AckType);
            transitions.FinishRun(slot, state, item.Detail, runMs: item.RunMs);
        }
        else if (reads.TryGetAttempt(item.Token, out var attempt))
        {
            reads.Put(attempt with { ErrorMessage = item.Detail });
        }
    }

    private void SetAckType(int slot, AckType ackType)
    {
        ref var writableRow = ref runs.EditRow(slot);
        writableRow.AckType = ackType;
    }

    private ItemResult AckFinishedRun(in OutcomeRecord outcome, in AckItem item)
    {
        if (outcome.AckType != AckType.None)
        {
            var code = outcome.AckType == item.AckType ? ResultCode.Done : ResultCode.AlreadyAcked;
            return new ItemResult(code, item.Seq, outcome.State, item.Token);
        }

        if (!outcome.State.IsFinalFailure())
        {
            return new ItemResult(ResultCode.LeaseLost, item.Seq, outcome.State);
        }

        // The run's last lease expired without an ack, so the run was marked Dead (or Unknown, if it is at-most-once).
        // This late ack reports what really happened, so it decides the run's state.
        var state = item.AckType.ToFinalState() ?? RunState.Dead;
        if (state != outcome.State)
        {
            var runMs = item.RunMs > 0 ? item.RunMs : outcome.DurationMs;
            transitions.ReplaceOutcome(
                outcome with { AckType = item.AckType, ResultOrError = item.Detail, DurationMs = runMs }, state);
        }

        return new ItemResult(ResultCode.Done, item.Seq, state, item.Token);
    }
}
