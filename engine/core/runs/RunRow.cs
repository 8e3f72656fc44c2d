using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The state of a run that was leased or changed. The row is removed when the run finishes. A run without a row is
/// Scheduled while its ticket is in the wheel, and otherwise Ready.
/// </summary>
internal struct RunRow : IRow, IKeyedRow
{
    /// <summary>Sentinel for <see cref="DueClockEra"/>: the run has an absolute due time.</summary>
    public const int AbsoluteDueEraMarker = 0;

    /// <summary>Sentinel for <see cref="DueClockEra"/>: the run was ready immediately.</summary>
    public const int ImmediateDueEraMarker = -1;

    private const int LostWorkersBeforeRunAlone = 2;

    /// <summary>The run's sequence number; 0 marks a free slot.</summary>
    public long Seq;

    /// <summary>
    /// When the run is due, or became ready. Any ticket for this run with a different due time is stale.
    /// </summary>
    public long DueMs;

    /// <summary>
    /// When the run could first start. Its age and start deadline are measured from this time; see also
    /// <see cref="LateRuns"/>.
    /// </summary>
    public long FirstDueMs;

    /// <summary>When the run was last leased.</summary>
    public long LeasedAtMs;

    /// <summary>The fencing token of the last lease; 0 if it was revoked.</summary>
    public long LeaseToken;

    /// <summary>Fencing token of the newest lease that has an <see cref="AttemptRecord"/>.</summary>
    public long LastAttemptToken;

    /// <summary>
    /// The failure ID of the last attempt (see <see cref="RunTable.GetMinFailureIdAtTime"/>); 0 if it did not fail.
    /// </summary>
    public long FailureId;

    /// <summary>The clock era in which <see cref="DueMs"/> was computed: <see cref="ApplyContext.ClockEra"/>.</summary>
    public int DueClockEra;

    public uint QueueId;

    /// <summary>The session that holds the lease, or held it last.</summary>
    public uint SessionNumber;

    /// <summary>
    /// While the run is leased: the slot of its lease block, and the slots of the previous and next runs in its
    /// session's lease list. -1 for none.
    /// </summary>
    public int LeaseBlockSlot;

    public int PreviousLeaseSlot;
    public int NextLeaseSlot;

    /// <summary>The neighbors in the list of failed runs; -1 for none.</summary>
    public int NewerFailedSlot;

    public int OlderFailedSlot;
    public int AttemptCount;
    public byte UnchargedReleaseCount;
    public byte UnsupportedAckCount;

    /// <summary>How many workers were lost while holding the run, up to 255.</summary>
    public byte LostWorkerCount;

    public byte Priority;
    public byte SizeBytesLog2;
    public RunState State;

    /// <summary>The first ack received for <see cref="LeaseToken"/>.</summary>
    public AckType AckType;

    public bool IsCancelling;
    public bool HasDefaultOptions;

    /// <summary>Whether a handler may have started the run. If so, the start deadline no longer applies.</summary>
    public bool MayHaveStarted;

    /// <summary>Whether a lease ended without an ack after its handler may have started.</summary>
    public bool HasLostLease;

    /// <summary>See <see cref="OutcomeRecord.MayHaveRunTwice"/>.</summary>
    public bool MayHaveRunTwice;

    readonly long IKeyedRow.Key => Seq;

    /// <summary>
    /// Whether the run is suspected of crashing workers and must run alone on its worker. This protects other runs and
    /// shows whether it is the cause.
    /// </summary>
    public readonly bool MustRunAlone => LostWorkerCount >= LostWorkersBeforeRunAlone;

    /// <summary>The run's ticket in the wheel or in a ready list.</summary>
    public readonly Ticket Ticket =>
        Ticket.Create(Seq, QueueId, DueMs, Priority, SizeBytesLog2, TicketKind.Retry, HasDefaultOptions);

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Seq);
        fields.Serialize(ref DueMs);
        fields.Serialize(ref FirstDueMs);
        fields.Serialize(ref LeasedAtMs);
        fields.Serialize(ref LeaseToken);
        fields.Serialize(ref LastAttemptToken);
        fields.Serialize(ref FailureId);
        fields.Serialize(ref DueClockEra);
        fields.Serialize(ref QueueId);
        fields.Serialize(ref SessionNumber);
        fields.Serialize(ref LeaseBlockSlot);
        fields.Serialize(ref PreviousLeaseSlot);
        fields.Serialize(ref NextLeaseSlot);
        fields.Serialize(ref NewerFailedSlot);
        fields.Serialize(ref OlderFailedSlot);
        fields.Serialize(ref AttemptCount);
        fields.Serialize(ref UnchargedReleaseCount);
        fields.Serialize(ref UnsupportedAckCount);
        fields.Serialize(ref LostWorkerCount);
        fields.Serialize(ref Priority);
        fields.Serialize(ref SizeBytesLog2);
        fields.Serialize(ref State);
        fields.Serialize(ref AckType);
        fields.Serialize(ref IsCancelling);
        fields.Serialize(ref HasDefaultOptions);
        fields.Serialize(ref MayHaveStarted);
        fields.Serialize(ref HasLostLease);
        fields.Serialize(ref MayHaveRunTwice);
    }

    /// <summary>
    /// Returns the run's contribution to the state digest. Scheduled and Ready hash the same, so many runs can become
    /// ready without rehashing. This is safe because the timing wheel's time determines which of the two applies.
    /// </summary>
    public readonly ulong ComputeStateHash()
    {
        var hash = HashMixer.Combine((ulong)Seq, (ulong)LeaseToken);
        hash = HashMixer.Combine(hash, (ulong)DueMs);
        hash = HashMixer.Combine(hash, (ulong)FirstDueMs);
        hash = HashMixer.Combine(hash, (ulong)LastAttemptToken);
        hash = HashMixer.Combine(hash, (ulong)FailureId);
        hash = HashMixer.Combine(hash, ((ulong)(uint)AttemptCount << 32) | SessionNumber);
        hash = HashMixer.Combine(
            hash,
            ((ulong)QueueId << 32) | ((ulong)LostWorkerCount << 16) | ((ulong)UnsupportedAckCount << 8)
                | UnchargedReleaseCount);
        var flags = ((ulong)AckType << 8) | (HasLostLease ? 32UL : 0) | (MayHaveRunTwice ? 16UL : 0)
            | (MayHaveStarted ? 8UL : 0) | (IsCancelling ? 2UL : 0)
            | (State == RunState.Leased ? 1UL : 0);
        return HashMixer.Combine(hash, flags);
    }
}
