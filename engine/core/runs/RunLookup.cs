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
    public bool IsAnyKnown(uint space, JobBlock jobs, out NameKey first)
    {
        first = JobIds.KeyOf(entry.HashKey, space, jobs.IdHigh, jobs.IdLow);
        for (var i = 0; i < jobs.IdsTaken; i++)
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
        else if (history.TryFindEnd(seq, out var end) && end.Token == token)
        {
            holder = end.Session;
        }
        else
        {
            return new ItemResult(ResultCode.LeaseLost, seq);
        }

        return MaySpeak(holder, ackingSession, session) ? null : new ItemResult(ResultCode.LeaseNotOwned, seq);
    }

    public bool MaySpeak(uint holder, uint ackingSession, uint session) =>
        (holder == session && session == ackingSession)
        || (!leases.IsOpen(holder) && (holder == session || leases.Continues(session, holder)));

    /// <summary>
    /// The sequence numbers of the runs that an ack's bitmap covers; empty if the block no longer exists.
    /// </summary>
    public Span<long> SeqsOf(AckRuns ack, Span<long> capacity) => leases.SeqsOf(ack, capacity);

    /// <summary>Describes a run, which must exist.</summary>
    public ItemResult Show(long seq)
    {
        var isShown = TryShow(seq, out var result);
        Invariant.Holds(isShown);
        return result;
    }

    /// <summary>Describes a live or finished run; false if it does not exist or has expired.</summary>
    public bool TryShow(long seq, out ItemResult result)
    {
        if (runs.Live[seq])
        {
            var view = runs.TryGetSlot(seq, out var slot) ? ShowRow(slot) : Look(JobOf(seq));
            result = new ItemResult(ResultCode.Done, seq, view.State, view.Token, view.IsCancelling);
            return true;
        }

        result = default;
        if (!history.TryFindEnd(seq, out var end))
        {
            return false;
        }

        result = new ItemResult(ResultCode.Done, seq, end.State, end.Token);
        return true;
    }

    /// <summary>
    /// Describes a job whose ID is still reserved. The ID of a job in a batch stays reserved even after the job's
    /// outcome has expired.
    /// </summary>
    public bool TryShowTaken(long seq, out ItemResult result)
    {
        if (TryShow(seq, out result))
        {
            return true;
        }

        if (history.Batches.BatchOf(seq) is null)
        {
            return false;
        }

        result = reads.TryGetOutcome(seq, out var end)
            ? new ItemResult(ResultCode.Done, seq, end.State, end.Token)
            : throw CorruptRecordException.MissingOutcome(seq);
        return true;
    }

    /// <summary>Returns the run details that a bulk operation needs; false if the run does not exist.</summary>
    public bool TryDescribe(long seq, out RunInfo facts)
    {
        facts = default;
        if (runs.IsLive(seq))
        {
            var run = runs.TryGetSlot(seq, out var slot) ? ShowRow(slot) : Look(JobOf(seq));
            facts = new RunInfo(run.State, run.Queue, 0, run.FailedMs, run.LastAttempt, run.IsCancelling);
            return true;
        }

        if (!history.TryFindEnd(seq, out var end))
        {
            return false;
        }

        var lastLease = end.Token.Value > end.LastAttempt.Value ? end.Token : end.LastAttempt;
        var failedMs = end.State is RunState.Dead or RunState.Unknown ? end.FinishedMs : 0;
        facts = new RunInfo(end.State, end.Queue, end.NumberInCluster, failedMs, lastLease, IsCancelling: false);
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
    public RunView Look(in JobRecord job)
    {
        if (!runs.IsLive(job.Seq))
        {
            return default;
        }

        if (runs.TryGetSlot(job.Seq, out var slot))
        {
            return ShowRow(slot);
        }

        if (leases.TryPeek(job.Seq, out var row))
        {
            return Show(in row);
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

    public RunView ShowRow(int slot) => Show(in runs[slot]);

    /// <summary>Finds a live run that has been leased at least once; null for other runs.</summary>
    public RunView? FindStarted(long seq) =>
        runs.TryGetSlot(seq, out var slot) ? ShowRow(slot)
        : leases.TryPeek(seq, out var row) ? Show(in row)
        : null;

    // Gets a prefetched job record, and throws if the store has lost a record that should exist. Treating that as "no
    // such job" would make this node's state diverge from the other nodes.
    private bool TryGetJob(long seq, out JobRecord job)
    {
        var isFound = reads.TryGetJob(seq, out job);
        return !isFound && reads.LacksJob(seq) && history.NeedsJob(seq)
            ? throw CorruptRecordException.MissingJob(seq)
            : isFound;
    }

    private RunView Show(in RunRow row)
    {
        var isPaused = ReadyRuns.IsPaused(in row);
        return new RunView(
            row.State,
            row.Attempts,
            new FencingToken(row.Token),
            isPaused ? row.FirstDueMs : row.DueMs,
            row.LeasedMs,
            row.IsCancelling)
        {
            FirstDueMs = row.FirstDueMs,
            Queue = row.Queue,
            Session = row.Session,
            LastAttempt = new FencingToken(row.LastAttempt),
            FailedMs = RunTable.TimeOf(row.Failure),
            MayHaveRunTwice = row.MayHaveRunTwice,
            Vanishes = row.Vanishes,
            WaitReason = isPaused && runs.Successions.TryFindOlder(row.Seq, out var found) ? found.Older : 0,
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
