using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Finds live or finished runs by ID, sequence number or lease. Records come from <see cref="EntryReads"/>, which
/// <see cref="Prefetch"/> fills before a log entry is applied.
/// </summary>
internal sealed partial class RunLookup(
    ApplyContext entry,
    EntryReads reads,
    RunTable runs,
    QueueTable queues,
    LeaseTable leases,
    RunHistory history,
    ClockRewinder clockRewinder)
{
    /// <summary>
    /// Resolves a client's job ID to a sequence number. May succeed even if the job is already past its retention.
    /// Does not find a job that was submitted after the request was authorized.
    /// </summary>
    public bool TryFindById(uint space, ReadOnlySpan<byte> id, out long seq)
    {
        if (JobIds.TryGetSeq(id, out seq))
        {
            return !entry.Restrictions.IsUnchecked(seq) && TryGetJob(seq, out var job) && job.HasGeneratedIdIn(space);
        }

        var isFound = TryFindByName(JobIds.KeyOf(entry.HashKey, space, id), id, out var name);
        seq = name.Seq;
        return isFound && !entry.Restrictions.IsUnchecked(seq);
    }

    /// <summary>
    /// Finds the name record of a client-supplied ID. The lookup key is only a hash, so the full ID is compared too.
    /// </summary>
    public bool TryFindByName(NameKey key, ReadOnlySpan<byte> id, out NameRecord name) =>
        reads.TryGetName(key, out name) && (name.Id.IsEmpty ? JobIds.IsUuid(id) : name.Id.Span.SequenceEqual(id));

    /// <summary>Whether any job ID in the block is already in use.</summary>
    public bool IsAnyIdInUse(uint space, JobBlock jobs, out NameKey first)
    {
        first = JobIds.KeyOf(entry.HashKey, space, jobs.IdHigh, jobs.IdLow);
        for (var i = 0; i < jobs.ReservedIds; i++)
        {
            if (reads.TryGetName(first.At(first.Position + i), out _))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Finds the run that holds this fencing token and outputs its row slot (-1 if the run has finished). While the
    /// lease's session is open, only that session may act on the lease. Afterwards, any session may do so by supplying
    /// the number of the original session, or of the latest session with its ID.
    /// </summary>
    /// <returns>Null if the lease was found, otherwise the rejection.</returns>
    public ItemResult? FindLease(long seq, FencingToken token, uint ackingSession, uint session, out int slot)
    {
        slot = -1;
        if (token.IsNone || seq is <= 0 or > Ticket.SeqMax)
        {
            return new ItemResult(ResultCode.LeaseLost, seq);
        }

        uint holder;
        if (runs.Live[seq])
        {
            if (!runs.TryGetSlot(seq, out slot) || runs[slot].Token != token.Value)
            {
                return new ItemResult(ResultCode.LeaseLost, seq);
            }

            holder = runs[slot].Session;
        }
        else if (history.TryFindOutcome(seq, out var outcome) && outcome.Token == token)
        {
            holder = outcome.Session;
        }
        else
        {
            return new ItemResult(ResultCode.LeaseLost, seq);
        }

        return MayActOnLease(holder, ackingSession, session) ? null : new ItemResult(ResultCode.LeaseNotOwned, seq);
    }

    public bool MayActOnLease(uint holder, uint ackingSession, uint session) =>
        (holder == session && session == ackingSession)
        || (!leases.IsOpen(holder) && (holder == session || leases.IsSuccessorOf(session, holder)));

    /// <summary>
    /// The sequence numbers of the runs that an ack's bitmap covers; empty if the block no longer exists.
    /// </summary>
    public Span<long> SeqsOf(AckRuns ack, Span<long> buffer) => leases.SeqsOf(ack, buffer);

    /// <summary>Describes a run, which must exist.</summary>
    public ItemResult ResultOf(long seq)
    {
        var exists = TryGetResult(seq, out var result);
        Invariant.Holds(exists);
        return result;
    }

    /// <summary>Describes a live or finished run; false if it does not exist or has expired.</summary>
    public bool TryGetResult(long seq, out ItemResult result)
    {
        if (runs.Live[seq])
        {
            var view = runs.TryGetSlot(seq, out var slot) ? ViewAt(slot) : ViewOf(JobOf(seq));
            result = new ItemResult(ResultCode.Done, seq, view.State, view.Token, view.IsCancelling);
            return true;
        }

        result = default;
        if (!history.TryFindOutcome(seq, out var outcome))
        {
            return false;
        }

        result = new ItemResult(ResultCode.Done, seq, outcome.State, outcome.Token);
        return true;
    }

    /// <summary>
    /// Describes a job whose ID is still reserved. The ID of a job in a batch stays reserved even after the job's
    /// outcome has expired.
    /// </summary>
    public bool TryGetReservedResult(long seq, out ItemResult result)
    {
        if (TryGetResult(seq, out result))
        {
            return true;
        }

        if (history.Batches.BatchOf(seq) is null)
        {
            return false;
        }

        result = reads.TryGetOutcome(seq, out var outcome)
            ? new ItemResult(ResultCode.Done, seq, outcome.State, outcome.Token)
            : throw CorruptRecordException.MissingOutcome(seq);
        return true;
    }

    /// <summary>Returns the run details that a bulk operation needs; false if the run does not exist.</summary>
    public bool TryDescribe(long seq, out RunInfo info)
    {
        info = default;
        if (runs.IsLive(seq))
        {
            var run = runs.TryGetSlot(seq, out var slot) ? ViewAt(slot) : ViewOf(JobOf(seq));
            info = new RunInfo(run.State, run.Queue, 0, run.FailedMs, run.LastAttempt, run.IsCancelling);
            return true;
        }

        if (!history.TryFindOutcome(seq, out var outcome))
        {
            return false;
        }

        var lastLease = outcome.Token.Value > outcome.LastAttempt.Value ? outcome.Token : outcome.LastAttempt;
        var failedMs = outcome.State.IsFinalFailure() ? outcome.FinishedMs : 0;
        info = new RunInfo(
            outcome.State, outcome.Queue, outcome.NumberInCluster, failedMs, lastLease, IsCancelling: false);
        return true;
    }

    /// <summary>The record of a job that this log entry has prefetched.</summary>
    public JobRecord JobOf(long seq)
    {
        var isKnown = TryGetJob(seq, out var job);
        Invariant.Holds(isKnown);
        return job;
    }

    /// <summary>The live run of a job record. Its state is None if the run is not live.</summary>
    public RunView ViewOf(in JobRecord job)
    {
        if (!runs.IsLive(job.Seq))
        {
            return default;
        }

        if (runs.TryGetSlot(job.Seq, out var slot))
        {
            return ViewAt(slot);
        }

        if (leases.TryPeek(job.Seq, out var row))
        {
            return ViewOf(in row);
        }

        // A run without a row is Scheduled while its ticket is in the wheel.
        var isScheduled = job.DueMs > job.SubmittedMs && runs.Wheel.Holds(job.Ticket)
            && !clockRewinder.IsStillReady(job.Ticket);
        return new RunView(
            isScheduled ? RunState.Scheduled : RunState.Ready, 0, FencingToken.None, job.DueMs, 0, IsCancelling: false)
        {
            FirstDueMs = job.FirstDueMs,
            Queue = job.Queue,
        };
    }

    public RunView ViewAt(int slot) => ViewOf(in runs[slot]);

    /// <summary>Finds a live run that has been leased at least once; null for other runs.</summary>
    public RunView? FindStarted(long seq) =>
        runs.TryGetSlot(seq, out var slot) ? ViewAt(slot)
        : leases.TryPeek(seq, out var row) ? ViewOf(in row)
        : null;

    // Gets a prefetched job record, and throws if the store has lost a record that should exist. Treating that as "no
    // such job" would make this node's state diverge from the other nodes.
    private bool TryGetJob(long seq, out JobRecord job)
    {
        var isFound = reads.TryGetJob(seq, out job);
        return !isFound && reads.IsJobMissing(seq) && history.NeedsJob(seq)
            ? throw CorruptRecordException.MissingJob(seq)
            : isFound;
    }

    private RunView ViewOf(in RunRow row)
    {
        var isParked = ReadyRuns.IsParked(in row);
        return new RunView(
            row.State,
            row.Attempts,
            new FencingToken(row.Token),
            isParked ? row.FirstDueMs : row.DueMs,
            row.LeasedMs,
            row.IsCancelling)
        {
            FirstDueMs = row.FirstDueMs,
            Queue = row.Queue,
            Session = row.Session,
            LastAttempt = new FencingToken(row.LastAttempt),
            FailedMs = RunTable.TimeOf(row.Failure),
            MayHaveRunTwice = row.MayHaveRunTwice,
            LostWorkers = row.LostWorkers,
            WaitReason = isParked && runs.KeyTakeovers.TryFindOlder(row.Seq, out var takeover) ? takeover.Older : 0,
        };
    }
}

/// <summary>A live or finished run.</summary>
/// <param name="State">Its state.</param>
/// <param name="Queue">Its current or final queue.</param>
/// <param name="Outcome">Sequence number of its outcome; 0 if it is live.</param>
/// <param name="FailedMs">When its last attempt failed; 0 if the last attempt did not fail.</param>
/// <param name="LastLease">The token of the last lease that ended.</param>
/// <param name="IsCancelling">Whether its worker was asked to stop.</param>
internal readonly record struct RunInfo(
    RunState State, uint Queue, long Outcome, long FailedMs, FencingToken LastLease, bool IsCancelling);
