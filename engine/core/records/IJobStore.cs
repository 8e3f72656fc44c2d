namespace Sched.Engine;

/// <summary>
/// On-disk storage for engine records. Only the apply thread calls it. Records are immutable; the store reclaims those
/// that the engine no longer needs. Reads see writes from earlier log entries; <see cref="EntryRecordCache"/> overlays
/// the current entry's writes.
/// </summary>
public interface IJobStore
{
    /// <summary>Grows whenever a read has to wait for the disk. It differs between nodes.</summary>
    long DiskWaitCount => 0;

    /// <summary>Written once, when a job is submitted.</summary>
    void Put(in JobRecord record);

    /// <summary>Written once, when a job with a client-supplied ID is submitted.</summary>
    void Put(in NameRecord record);

    /// <summary>Written once for jobs submitted as a block. Readers see individual job and name records.</summary>
    void Put(in BlockRecord record) => record.StoreEachJob(this);

    /// <summary>Written when a run finishes or is deleted. A later record for the same run replaces it.</summary>
    void Put(in OutcomeRecord record);

    /// <summary>Written when many runs in a block succeed. Readers see individual outcomes.</summary>
    void Put(in SuccessRecord record) => record.StoreOutcomesSeparately(this);

    /// <summary>
    /// Written when a lease ends without finishing its run. A later record with the same token replaces it.
    /// </summary>
    void Put(in AttemptRecord record);

    /// <summary>Written when a run saves, receives a signal or succeeds. A later record replaces it.</summary>
    void Put(in ValueRecord record);

    /// <summary>Written when a session ends.</summary>
    void Put(in SessionRecord record);

    /// <summary>Written once, when a history page is full.</summary>
    void Put(in OutcomePage record);

    /// <summary>
    /// Written when a stats period (an hour, day or month) ends. A later record with the same key replaces it.
    /// </summary>
    void Put(in PeriodRecord record);

    /// <summary>
    /// Fills <paramref name="found"/> with the record for each key, in the same order as the keys. A missing record has
    /// <c>Seq</c> 0.
    /// </summary>
    void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found);

    /// <summary>
    /// Fills the results in request order. Sequence numbers must be distinct, to avoid reading a large record twice.
    /// </summary>
    void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found);

    void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found);

    void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found);
}

/// <summary>The schedule occurrence that a run belongs to.</summary>
/// <param name="ScheduleName">The schedule's name, to show even after the schedule is deleted.</param>
/// <param name="ScheduleId">The schedule's sequence number. A recreated schedule gets a new sequence number.</param>
/// <param name="FireTimeMs">The scheduled fire time.</param>
public sealed record OccurrenceRef(ReadOnlyMemory<byte> ScheduleName, long ScheduleId, long FireTimeMs);

/// <summary>The schedule-specific part of a record: its policy and calendar definition.</summary>
public sealed record ScheduleTemplate(SchedulePolicy Policy, ReadOnlyMemory<byte> Definition);

/// <summary>
/// Maps a client-supplied ID to its job. Because the record's key is a hash, an ID that is not a UUID is also stored in
/// full, to detect collisions. The same record type tracks unique keys: <see cref="JobSeq"/> is then the last job to
/// acquire the key, and <see cref="ContentHash"/> holds the key's scope.
/// </summary>
public readonly record struct NameRecord
{
    public NameKey LookupKey { get; init; }
    public long JobSeq { get; init; }
    public ulong ContentHash { get; init; }

    /// <summary>
    /// Whether <see cref="ContentHash"/> is unknown: a block keeps it in the job's record, which was compacted or lost.
    /// Only reads set this, and it differs between nodes.
    /// </summary>
    public bool IsContentHashMissing { get; init; }

    /// <summary>The full ID if it is not a UUID; otherwise empty.</summary>
    public ReadOnlyMemory<byte> FullJobId { get; init; }
}

/// <summary>How a run finished. <see cref="RetentionRules"/> decides how long the record is retained.</summary>
public readonly record struct OutcomeRecord
{
    public long Seq { get; init; }
    public RunState State { get; init; }
    public uint QueueId { get; init; }
    public FencingToken FencingToken { get; init; }

    /// <summary>The type of ack that the worker sent for the lease identified by <see cref="FencingToken"/>.</summary>
    public AckType AckType { get; init; }

    public int AttemptCount { get; init; }

    /// <summary>When the last attempt was leased; 0 if there was none.</summary>
    public long LeasedMs { get; init; }

    public long FinishedMs { get; init; }

    /// <summary>When the record expires, on <see cref="ClockQueries.SteadyMs"/>.</summary>
    public long ExpiresMs { get; init; }

    /// <summary>Retention in hours after the run finished.</summary>
    public int RetentionHours { get; init; }

    /// <summary>Gapless sequence numbers of this outcome, within its queue and within the cluster.</summary>
    public long QueueOutcomeSeq { get; init; }

    public long ClusterOutcomeSeq { get; init; }

    /// <summary>The last session that leased the run; 0 if there was none.</summary>
    public uint Session { get; init; }

    /// <summary>How the last lease ended, if it was not acked.</summary>
    public AttemptOutcome AttemptOutcome { get; init; }

    /// <summary>
    /// Whether the run has an on-success or on-dead follow-up. Stored here so that the right follow-up can be submitted
    /// if a late ack changes the outcome.
    /// </summary>
    public bool HasOnSuccess { get; init; }

    public bool HasOnDead { get; init; }

    /// <summary>
    /// If a late failure replaced an Unknown outcome whose on-dead follow-up was already submitted, the
    /// <see cref="ClusterOutcomeSeq"/> of that outcome; otherwise 0.
    /// </summary>
    public long OnDeadOutcomeSeq { get; init; }

    /// <summary>
    /// Whether the handler may have run twice: an earlier lease ended without an ack when its handler may already have
    /// started, and the run was then leased again.
    /// </summary>
    public bool MayHaveRunTwice { get; init; }

    /// <summary>The schedule that started the run; 0 for none, or if the schedule was deleted.</summary>
    public long ScheduleId { get; init; }

    /// <summary>
    /// Handler duration in ms; 0 if unknown. Workers report it for schedule runs; if they do not, the lease duration is
    /// used.
    /// </summary>
    public int DurationMs { get; init; }

    /// <summary>The run was deleted, so its payload, errors and output are not shown.</summary>
    public bool IsDeleted { get; init; }

    /// <summary>Whether the run has submitted children, also before it started over.</summary>
    public bool HasChildren { get; init; }

    /// <summary>The newer job with the same unique key that replaced this job; 0 for none.</summary>
    public long ReplacedBySeq { get; init; }

    /// <summary>Fencing token of the newest lease that has an <see cref="AttemptRecord"/>.</summary>
    public FencingToken LastAttemptToken { get; init; }

    /// <summary>
    /// The result if the run succeeded; otherwise its last error. A result of more than
    /// <see cref="Limits.MaxInlineResultBytes"/> is cut to one byte more, and may have a <see cref="ValueRecord"/>.
    /// </summary>
    public ReadOnlyMemory<byte> ResultOrError { get; init; }
}

/// <summary>
/// A lease that ended without finishing its run. Attempts form a linked list: the outcome points to the newest, and
/// each points to its predecessor.
/// </summary>
public readonly record struct AttemptRecord
{
    public FencingToken Token { get; init; }
    public long RunSeq { get; init; }
    public long LeasedMs { get; init; }
    public long EndedMs { get; init; }
    public AttemptOutcome Outcome { get; init; }
    public uint Session { get; init; }
    public FencingToken PreviousToken { get; init; }

    /// <summary>The worker's error message.</summary>
    public ReadOnlyMemory<byte> ErrorMessage { get; init; }
}

/// <summary>A closed session, retained so that its runs can still identify their worker.</summary>
public readonly record struct SessionRecord
{
    public uint Number { get; init; }
    public uint NamespaceId { get; init; }
    public long OpenedMs { get; init; }
    public long ClosedMs { get; init; }
    public string WorkerName { get; init; }
    public string WorkerVersion { get; init; }
}
