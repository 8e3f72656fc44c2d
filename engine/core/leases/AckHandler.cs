using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Handles worker acks. A lease may expire while its ack is in flight, so the fencing token, not the clock, decides
/// whether the ack counts. The checks are, in order: the token is current, the session may ack the lease, the lease was
/// not already acked, and the run's state allows the ack.
/// </summary>
internal sealed class AckHandler(
    ApplyContext entry,
    EntryReads reads,
    RunTable runs,
    QueueTable queues,
    LeaseTable leases,
    RunHistory history,
    RunTransitions transitions,
    RunLookup lookup)
{
    private readonly List<ItemResult> _rejected = [];

    // The mean run time of this command's successful runs, in microseconds.
    private long _runUs;

    public Result Ack(AckRuns ack)
    {
        _rejected.Clear();
        _runUs = Math.Clamp(ack.MeanRunUs, 0, Limits.RunTimeoutMsMax * 1_000);
        AckBitmap(ack);
        var results = new ItemResult[ack.Items.Length];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = Ack(ack.Session, in ack.Items[i]);
        }

        return new Result(ResultCode.Done, results, [.. _rejected]);
    }

    /// <summary>Processes the success acks, which arrive as a bitmap with one bit per run in the block.</summary>
    private void AckBitmap(AckRuns ack)
    {
        var seqs = lookup.SeqsOf(ack, stackalloc long[Limits.RunsPerGrant]);
        byte[] done = leases.TryFindPlain(ack, out var block) ? AckPlain(ack, block) : [];
        leases.Expand(ack.FirstToken);
        for (var bit = 0; bit < ack.Count; bit++)
        {
            if (!ack.HasSucceeded(bit) || done.AsSpan().Contains((byte)bit))
            {
                continue;
            }

            var token = ack.FirstToken.Plus(bit);
            var result = seqs.Length > 0
                ? Ack(ack.Session, new AckItem(seqs[bit], token, AckType.Success, default))
                : new ItemResult(ResultCode.LeaseLost);
            if (result.Code != ResultCode.Done)
            {
                _rejected.Add(result with { Token = token });
            }
        }
    }

    /// <summary>
    /// Finishes the runs that the ack marks as successful in a plain block (a lease block whose runs have no rows), and
    /// returns their positions in the block. Skips runs that had already finished.
    /// </summary>
    private byte[] AckPlain(AckRuns ack, int block)
    {
        var tickets = leases.TicketsOf(block, stackalloc Ticket[Limits.RunsPerGrant]);
        var positions = new List<byte>(tickets.Length);
        for (var i = 0; i < tickets.Length; i++)
        {
            if (ack.HasSucceeded(i) && !leases.HasEnded(block, i))
            {
                positions.Add((byte)i);
            }
        }

        if (positions.Count == 0)
        {
            return [];
        }

        byte[] ended = [.. positions];
        var (queue, runs) = (queues[tickets[0].Queue], new long[ended.Length]);
        var successes = new SuccessRecord
        {
            FirstToken = ack.FirstToken,
            Queue = queue.Number,
            Session = ack.Session,
            LeasedMs = leases.LeasedMsOf(block),
            Runs = runs,
            Positions = ended,
        };
        for (var i = 0; i < ended.Length; i++)
        {
            runs[i] = tickets[ended[i]].Seq;
        }

        leases.Remove(block, tickets, ended);
        queues.RecordRunTime(queue, _runUs, ended.Length);
        transitions.Succeed(successes, tickets);
        return ended;
    }

    private ItemResult Ack(uint ackingSession, in AckItem item)
    {
        if (!CommandBounds.IsValid(in item))
        {
            return new ItemResult(ResultCode.OutOfBounds, item.Seq);
        }

        var session = item.Session > 0 ? item.Session : ackingSession;
        if (lookup.FindLease(item.Seq, item.Token, ackingSession, session, out var slot) is { } rejection)
        {
            return AckDuplicate(in item, ackingSession, session) ?? rejection;
        }

        if (slot >= 0)
        {
            return AckLive(slot, in item);
        }

        var isFinished = history.TryFindOutcome(item.Seq, out var outcome);
        Invariant.Holds(isFinished);
        return AckFinished(in outcome, in item);
    }

    /// <summary>
    /// Handles a duplicate of an ack that already ended the lease and requeued the run. The duplicate is recognized
    /// from the attempt record. Returns null for any other ack.
    /// </summary>
    private ItemResult? AckDuplicate(in AckItem item, uint ackingSession, uint session)
    {
        var isKnown = item.AckType.EndsLease(out var outcome)
            && reads.TryGetAttempt(item.Token, out var attempt) && attempt.Seq == item.Seq && attempt.End == outcome
            && lookup.MayActOnLease(attempt.Session, ackingSession, session);
        return isKnown && lookup.TryGetResult(item.Seq, out var result) ? result with { Token = item.Token } : null;
    }

    private ItemResult AckLive(int slot, in AckItem item)
    {
        ref readonly var row = ref runs[slot];
        if (row.AckType != AckType.None)
        {
            var code = row.AckType == item.AckType ? ResultCode.Done : ResultCode.AlreadyAcked;
            return new ItemResult(code, item.Seq, row.State, item.Token, row.IsCancelling);
        }

        if (row.State == RunState.Leased)
        {
            AckLeased(slot, in item);
        }
        else
        {
            AckLate(slot, in item);
        }

        return lookup.ResultOf(item.Seq) with { Token = item.Token };
    }

    private void AckLeased(int slot, in AckItem item)
    {
        Record(slot, item.AckType);
        if (item.AckType == AckType.Success)
        {
            queues.RecordRunTime(queues[runs[slot].Queue], _runUs);
            transitions.Finish(slot, RunState.Succeeded, item.Detail, runMs: item.RunMs);
        }
        else if (runs[slot].IsCancelling || item.AckType == AckType.Cancel)
        {
            transitions.Finish(slot, RunState.Cancelled, item.Detail, runMs: item.RunMs);
        }
        else if (item.AckType == AckType.UnsupportedType)
        {
            SnoozeUnsupported(slot, item.Detail);
        }
        else if (item.AckType == AckType.Snooze && !queues.PolicyOf(in runs[slot]).IsAtMostOnce)
        {
            transitions.Snooze(slot, AttemptOutcome.Snoozed, Math.Max(item.DelayMs, Limits.SnoozeMsMin), item.Detail);
        }
        else
        {
            Fail(slot, in item);
        }
    }

    // Handles a failure ack. In a quarantined session the worker is probably at fault, so the attempt does not count,
    // unless the ack has a retry delay, which indicates a deliberate failure.
    private void Fail(int slot, in AckItem item)
    {
        ref readonly var row = ref runs[slot];
        var policy = queues.PolicyOf(in row);
        var isQuarantined = leases.RecordFailure(in row);
        if (item.AckType == AckType.Fail || policy.IsAtMostOnce)
        {
            transitions.Finish(slot, RunState.Dead, item.Detail, runMs: item.RunMs);
        }
        else if (isQuarantined && item.DelayMs == 0 && policy.AttemptsMax > 1
            && row.FreeReturns < Limits.FreeReturnsMax)
        {
            transitions.ReturnFree(slot, AttemptOutcome.Failed, detail: item.Detail);
        }
        else
        {
            transitions.FailAttempt(slot, AttemptOutcome.Failed, item.DelayMs, item.Detail, item.RunMs);
        }
    }

    private void SnoozeUnsupported(int slot, ReadOnlyMemory<byte> detail)
    {
        long waitMs;
        ref var changed = ref runs.Change(slot);
        waitMs = RunBackoff.UnsupportedMs(entry.HashKey, changed.Seq, changed.UnsupportedReturns);
        changed.UnsupportedReturns = (byte)Math.Min(changed.UnsupportedReturns + 1, byte.MaxValue);

        transitions.Snooze(slot, AttemptOutcome.Unsupported, waitMs, detail);
    }

    /// <summary>
    /// Handles the first ack for an expired lease. A success, permanent failure or cancel still finishes the run. Any
    /// other ack only stores its error message, because the run will be retried anyway.
    /// </summary>
    private void AckLate(int slot, in AckItem item)
    {
        Invariant.Holds(runs[slot].State is RunState.Scheduled or RunState.Ready);
        if (item.AckType.FinalState() is { } state)
        {
            Record(slot, item.AckType);
            transitions.Finish(slot, state, item.Detail, runMs: item.RunMs);
        }
        else if (reads.TryGetAttempt(item.Token, out var attempt))
        {
            reads.Put(attempt with { Detail = item.Detail });
        }
    }

    private void Record(int slot, AckType ackType)
    {
        ref var changed = ref runs.Change(slot);
        changed.AckType = ackType;
    }

    private ItemResult AckFinished(in OutcomeRecord outcome, in AckItem item)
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
        var state = item.AckType.FinalState() ?? RunState.Dead;
        if (state != outcome.State)
        {
            var runMs = item.RunMs > 0 ? item.RunMs : outcome.RunMs;
            transitions.ReplaceOutcome(
                outcome with { AckType = item.AckType, Detail = item.Detail, RunMs = runMs }, state);
        }

        return new ItemResult(ResultCode.Done, item.Seq, state, item.Token);
    }
}
