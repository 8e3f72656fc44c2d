using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Finds live or finished runs by ID, sequence number or lease. Records come from <see cref="EntryRecordCache"/>, which
/// <see cref="RecordPrefetcher"/> fills before a log entry is applied.
/// </summary>
internal sealed partial class RunLookup(
    ApplyContext entry,
    EntryRecordCache reads,
    RunTable runs,
    LeaseTable leases,
    RunHistory history,
    ClockRewinder clockRewinder,
    BatchTable batches,
    WaitTable waits,
    SavedStateTable savedStates,
    ClaimTable claims)
{
    /// <summary>
    /// Resolves a client's job ID to a sequence number. May succeed even if the job is already past its retention.
    /// Does not find a job that was submitted after the request was authorized.
    /// </summary>
    public bool TryFindById(uint ns, ReadOnlySpan<byte> id, out long seq)
    {
        if (JobIds.TryGetSeq(id, out seq))
        {
            return !entry.CommandRestrictions.IsNewerThanAuthorized(seq) && TryGetJob(seq, out var job)
                && job.HasGeneratedIdIn(ns);
        }

        var isFound = TryFindNameRecord(JobIds.ComputeIdKey(entry.HashKey, ns, id), id, out var name);
        seq = name.JobSeq;
        return isFound && !entry.CommandRestrictions.IsNewerThanAuthorized(seq);
    }

    /// <summary>
    /// Finds the name record of a client-supplied ID. The lookup key is only a hash, so the full ID is compared too.
    /// </summary>
    public bool TryFindNameRecord(NameKey key, ReadOnlySpan<byte> id, out NameRecord name) =>
        reads.TryGetName(key, out name)
        && (name.FullJobId.IsEmpty ? JobIds.IsUuid(id) : name.FullJobId.Span.SequenceEqual(id));

    /// <summary>Whether any job ID in the block is already in use.</summary>
    public bool IsAnyIdInUse(uint ns, JobBlock jobs, out NameKey first)
    {
        first = JobIds.ComputeIdKey(entry.HashKey, ns, jobs.UuidHighBits, jobs.FirstUuidLowBits);
        for (var i = 0; i < jobs.ReservedIdCount; i++)
        {
            if (reads.TryGetName(first.WithPosition(first.PositionInSeries + i), out _))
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
    public ItemResult? ValidateLease(long seq, FencingToken token, uint ackingSession, uint session, out int slot)
    {
        slot = -1;
        if (token.IsNone || seq is <= 0 or > Ticket.MaxSeq)
        {
            return new ItemResult(ResultCode.LeaseLost, seq);
        }

        uint holder;
        if (runs.LiveSeqs[seq])
        {
            if (!runs.TryGetSlot(seq, out slot) || runs[slot].LeaseToken != token.Value)
            {
                return new ItemResult(ResultCode.LeaseLost, seq);
            }

            holder = runs[slot].SessionNumber;
        }
        else if (history.TryFindOutcome(seq, out var outcome) && outcome.FencingToken == token)
        {
            holder = outcome.Session;
        }
        else
        {
            return new ItemResult(ResultCode.LeaseLost, seq);
        }

        return CanActOnLease(holder, ackingSession, session) ? null : new ItemResult(ResultCode.LeaseNotOwned, seq);
    }

    public bool CanActOnLease(uint holder, uint ackingSession, uint session) =>
        (holder == session && session == ackingSession)
        || (!leases.IsSessionOpen(holder) && (holder == session || leases.ReusesClosedSessionId(session, holder)));

    /// <summary>
    /// The sequence numbers of the runs that an ack's bitmap covers; empty if the block no longer exists.
    /// </summary>
    public Span<long> GetAckedSeqs(AckRuns ack, Span<long> buffer) => leases.CopyBlockRunSeqs(ack, buffer);

    /// <summary>Describes a run, which must exist.</summary>
    public ItemResult GetResult(long seq)
    {
        var exists = TryGetResult(seq, out var result);
        Invariant.Holds(exists);
        return result;
    }

    /// <summary>Describes a live or finished run; false if it does not exist or has expired.</summary>
    public bool TryGetResult(long seq, out ItemResult result)
    {
        if (runs.LiveSeqs[seq])
        {
            var view = runs.TryGetSlot(seq, out var slot) ? GetViewAtSlot(slot) : GetView(GetJobRecord(seq));
            result = new ItemResult(ResultCode.Done, seq, view.State, view.LeaseToken, view.IsCancelling);
            return true;
        }

        result = default;
        if (!history.TryFindOutcome(seq, out var outcome))
        {
            return false;
        }

        result = new ItemResult(ResultCode.Done, seq, outcome.State, outcome.FencingToken);
        return true;
    }

    /// <summary>
    /// Describes a job whose ID is still reserved. The ID of a job that is pinned or in a batch stays reserved even
    /// after the job's outcome has expired.
    /// </summary>
    public bool TryGetReservedResult(long seq, out ItemResult result)
    {
        if (TryGetResult(seq, out result))
        {
            return true;
        }

        if (!history.IsIdReserved(seq))
        {
            return false;
        }

        var outcome = GetReservedOutcome(seq);
        result = new ItemResult(ResultCode.Done, seq, outcome.State, outcome.FencingToken);
        return true;
    }

    /// <summary>The outcome of a finished job that is pinned or in a batch, regardless of its retention.</summary>
    public OutcomeRecord GetReservedOutcome(long seq) =>
        reads.TryGetOutcome(seq, out var outcome) ? outcome : throw CorruptRecordException.ForMissingOutcome(seq);

    /// <summary>Returns the run details that a bulk operation needs; false if the run does not exist.</summary>
    public bool TryGetRunInfo(long seq, out RunInfo info)
    {
        info = default;
        if (runs.IsLive(seq))
        {
            var run = runs.TryGetSlot(seq, out var slot) ? GetViewAtSlot(slot) : GetView(GetJobRecord(seq));
            info = new RunInfo(run.State, run.QueueNumber, 0, run.FailedAtMs, run.LastAttemptToken, run.IsCancelling);
            return true;
        }

        if (!history.TryFindOutcome(seq, out var outcome))
        {
            return false;
        }

        var lastLease = outcome.FencingToken.Value > outcome.LastAttemptToken.Value
            ? outcome.FencingToken
            : outcome.LastAttemptToken;
        var failedMs = outcome.State.IsFinalFailure() ? outcome.FinishedMs : 0;
        info = new RunInfo(
            outcome.State, outcome.QueueId, outcome.ClusterOutcomeSeq, failedMs, lastLease, IsCancelling: false);
        return true;
    }

    /// <summary>The record of a job that this log entry has prefetched.</summary>
    public JobRecord GetJobRecord(long seq)
    {
        var isKnown = TryGetJob(seq, out var job);
        Invariant.Holds(isKnown);
        return job;
    }

    /// <summary>A prefetched schedule revision that is in use or can be restored; null for other records.</summary>
    public JobRecord? FindRevision(long seq) =>
        history.IsRecordPinned(seq) && TryGetJob(seq, out var record)
        && record.RecordedChange is { Kind: ScheduleChangeKind.Put }
            ? record
            : null;

    /// <summary>The live run of a job record. Its state is None if the run is not live.</summary>
    public RunView GetView(in JobRecord job)
    {
        if (!runs.IsLive(job.Seq))
        {
            return default;
        }

        if (runs.TryGetSlot(job.Seq, out var slot))
        {
            return GetViewAtSlot(slot);
        }

        if (leases.TryBuildPlainRunRow(job.Seq, out var row))
        {
            return GetView(in row);
        }

        // A run without a row is Scheduled while its ticket is in the wheel.
        var isScheduled = job.DueMs > job.SubmittedMs && runs.TimingWheel.Holds(job.InitialTicket)
            && !clockRewinder.IsStillReady(job.InitialTicket);
        return new RunView(
            isScheduled ? RunState.Scheduled : RunState.Ready, 0, FencingToken.None, job.DueMs, 0, IsCancelling: false)
        {
            FirstDueMs = job.FirstDueMs,
            QueueNumber = job.QueueId,
        };
    }

    public RunView GetViewAtSlot(int slot) => GetView(in runs[slot]);

    /// <summary>Finds a live run that has been leased at least once; null for other runs.</summary>
    public RunView? FindStartedRun(long seq) =>
        runs.TryGetSlot(seq, out var slot) ? GetViewAtSlot(slot)
        : leases.TryBuildPlainRunRow(seq, out var row) ? GetView(in row)
        : null;

    // Gets a prefetched job record, and throws if the store has lost a record that should exist. Treating that as "no
    // such job" would make this node's state diverge from the other nodes.
    private bool TryGetJob(long seq, out JobRecord job)
    {
        var isFound = reads.TryGetJob(seq, out job);
        return !isFound && reads.IsJobMissing(seq) && history.MustKeepJobRecord(seq)
            ? throw CorruptRecordException.ForMissingJob(seq)
            : isFound;
    }

    private RunView GetView(in RunRow row)
    {
        var isParked = ReadyRuns.IsParked(in row);
        return new RunView(
            row.State,
            row.AttemptCount,
            new FencingToken(row.LeaseToken),
            isParked ? row.FirstDueMs : row.DueMs,
            row.LeasedAtMs,
            row.IsCancelling)
        {
            FirstDueMs = row.FirstDueMs,
            QueueNumber = row.QueueId,
            SessionNumber = row.SessionNumber,
            LastAttemptToken = new FencingToken(row.LastAttemptToken),
            FailedAtMs = RunTable.GetFailureTimeMs(row.FailureId),
            MayHaveRunTwice = row.MayHaveRunTwice,
            LostWorkerCount = row.LostWorkerCount,
            IsSuspended = row.State == RunState.Scheduled && waits.FindSuspension(row.Seq) is { HasEnded: false },
            IsParked = isParked,
            FamilyWait = GetFamilyWait(in row),
            BlockedByRunSeq = isParked && runs.KeyTakeovers.TryFindByNewerRun(row.Seq, out var takeover)
                && takeover.NewerMustWait
                ? takeover.OlderRunSeq
                : 0,
        };
    }
}

/// <summary>A live or finished run.</summary>
/// <param name="State">Its state.</param>
/// <param name="QueueId">Its current or final queue.</param>
/// <param name="OutcomeSeq">Sequence number of its outcome; 0 if it is live.</param>
/// <param name="FailedMs">When its last attempt failed; 0 if the last attempt did not fail.</param>
/// <param name="LastLeaseToken">The token of the last lease that ended.</param>
/// <param name="IsCancelling">Whether its worker was asked to stop.</param>
internal readonly record struct RunInfo(
    RunState State, uint QueueId, long OutcomeSeq, long FailedMs, FencingToken LastLeaseToken, bool IsCancelling);
