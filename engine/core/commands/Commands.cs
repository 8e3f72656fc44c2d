namespace Sched.Engine;

/// <summary>
/// A command in a log entry. It is decoded once, is immutable, and points into the entry's buffer. All times are in ms
/// since the cluster epoch.
/// </summary>
public abstract record Command
{
    public Restrictions Restrictions { get; init; }
}

/// <summary>The header of a log entry.</summary>
/// <param name="Index">The entry's position in the log.</param>
/// <param name="Term">The term of the leader that proposed the entry.</param>
/// <param name="ClockMs">The leader's time.</param>
/// <param name="Level">
/// The leader's feature level. The first entry with a higher level raises the cluster's level.
/// </param>
public readonly record struct EntryHeader(long Index, long Term, long ClockMs, int Level)
{
    /// <summary>The caller name for commands that originate in the leader.</summary>
    public const string LeaderName = "leader";

    /// <summary>The number of clock rewinds known to the leader. Only the low byte is serialized.</summary>
    public byte Rewinds { get; init; }

    /// <summary>The caller of each command; null if none is known.</summary>
    public string[]? Callers { get; init; }
}

/// <summary>Bootstraps the cluster. The epoch is a UTC midnight, so that minutes, hours and days align.</summary>
public sealed record Genesis(long EpochUnixMs, HashKey HashKey, Guid ClusterId, int Level) : Command
{
    /// <summary>See <see cref="JobEngine.NeedsTokens"/>.</summary>
    public bool NeedsTokens { get; init; }
}

/// <summary>The first command of each leader. It records the term's start time.</summary>
public sealed record NewTerm : Command;

/// <summary>Creates a namespace or changes its settings.</summary>
/// <param name="Name">1 to 128 characters.</param>
/// <param name="CreateQueues">Whether a submission may create a queue; null leaves the setting as it is.</param>
public sealed record PutNamespace(string Name, bool? CreateQueues) : Command
{
    /// <summary>The minimum interval between schedule occurrences, in ms; 0 leaves it unchanged.</summary>
    public long ScheduleIntervalMs { get; init; }

    public NamespaceLimits Limits { get; init; }
}

/// <summary>Creates a queue or replaces its policy. The policy also applies to runs already in the queue.</summary>
public sealed record PutQueue(string Namespace, string Name, RunPolicy Defaults) : Command
{
    public QueueLimits Limits { get; init; }

    /// <summary>The retention policy. A change applies only to runs that finish afterwards.</summary>
    public RetentionPolicy History { get; init; }

    /// <summary>See <see cref="QueueView.AgingMs"/>.</summary>
    public long AgingMs { get; init; }

    public KeyOrdering Ordering { get; init; }

    /// <summary>
    /// The ID of the application that sent the command; 0 for an operator. An application changes only the
    /// limits, and cannot override a limit set by an operator or another application.
    /// </summary>
    public long Application { get; init; }

    /// <summary>Whether an operator's command also removes the declared limits. Otherwise omitted ones stay.</summary>
    public bool ResetsDeclared { get; init; }
}

/// <summary>Deletes a queue, which must have no live jobs, schedules or workers.</summary>
public sealed record DeleteQueue(string Namespace, string Name) : Command;

/// <summary>
/// Deletes a namespace and its queues, which must all be unused. The same command revokes access to the namespace, so
/// that old permissions do not apply to a later namespace with the same name.
/// </summary>
public sealed record DeleteNamespace(string Name) : Command
{
    /// <summary>The IDs of the API tokens to revoke with the namespace.</summary>
    public long[] Tokens { get; init; } = [];

    /// <summary>
    /// A cluster setting to update so that it no longer refers to the deleted namespace; null if none does.
    /// </summary>
    public PutSetting? Setting { get; init; }

    /// <summary>Also removes unfinished batches. Their follow-ups are dropped.</summary>
    public bool EndsBatches { get; init; }
}

/// <summary>Pauses or resumes a queue. A paused queue accepts jobs but does not lease them.</summary>
public sealed record PauseQueue(string Namespace, string Name, bool IsPaused) : Command
{
    /// <summary>A human-readable reason for the pause. Empty keeps the existing note.</summary>
    public string Note { get; init; } = "";
}

/// <summary>Submits jobs to one namespace. <see cref="NewJob.Queue"/> is an index into <see cref="Queues"/>.</summary>
public sealed record SubmitJobs(string Namespace, string[] Queues, NewJob[] Jobs) : Command;

/// <summary>
/// Submits a block of similar jobs. The results are the same as for the command that <see cref="Split"/> returns, but
/// this command is cheaper if all jobs are accepted.
/// </summary>
public sealed record SubmitBlock(string Namespace, string Queue, JobBlock Jobs) : Command
{
    /// <summary>Converts the block to a command that lists each job individually.</summary>
    public SubmitJobs Split() => new(Namespace, [Queue], [.. Enumerable.Range(0, Jobs.Count).Select(Jobs.JobAt)])
    {
        Restrictions = Restrictions,
    };
}

/// <summary>
/// Cancels jobs. A running handler is asked to stop, but may still complete successfully. With <c>Force</c>, its lease
/// is revoked instead.
/// </summary>
public sealed record CancelJobs(string Namespace, JobRef[] Jobs, bool Force) : Command
{
    /// <summary>
    /// Whether the caller submitted these jobs itself. Such cancellations are routine and are not audited.
    /// </summary>
    public bool IsByOwner { get; init; }
}

/// <summary>
/// Cancels the waiting job of a unique key and asks its running jobs to stop. The result has one item for each of these
/// jobs, newest first.
/// </summary>
public sealed record CancelByKey(string Namespace, ReadOnlyMemory<byte> Key) : Command
{
    /// <summary>See <see cref="UniqueRule.Version"/>.</summary>
    public long Version { get; init; }

    /// <summary>See <see cref="UniqueRule.Owner"/>.</summary>
    public long Owner { get; init; }
}

/// <summary>
/// Requeues dead jobs with their attempts reset. A job whose outcome is unknown because its worker was lost may have
/// run already, so it is requeued only if the caller allows a duplicate run.
/// </summary>
public sealed record RequeueJobs(string Namespace, JobRef[] Jobs, bool AllowDuplicateRun) : Command;

/// <summary>
/// Changes the due time of jobs, given as an absolute time or a delay. Operators can also requeue dead jobs.
/// </summary>
public sealed record RescheduleJobs(
    string Namespace, JobRef[] Jobs, long DueMs, bool DueIsDelay, bool AllowDuplicateRun)
    : Command
{
    /// <summary>See <see cref="CancelJobs.IsByOwner"/>.</summary>
    public bool IsByOwner { get; init; }
}

/// <summary>Moves waiting jobs to another queue of their namespace.</summary>
public sealed record MoveJobs(string Namespace, JobRef[] Jobs, string Queue) : Command;

/// <summary>Deletes waiting and dead jobs. Their payload, errors and output are no longer visible.</summary>
public sealed record DeleteJobs(string Namespace, JobRef[] Jobs) : Command;

/// <summary>Advances the timing wheel to <see cref="ToMs"/>, or as far as the log entry's work budget allows.</summary>
public sealed record AdvanceTime(long ToMs) : Command;

/// <summary>Steps cluster time forward because it was behind. Leases keep their remaining time.</summary>
public sealed record StepTime(long ToMs) : Command;

/// <summary>
/// Rewinds a clock that was ahead. Absolute due times are unchanged; leases, retry delays and retention keep their
/// remaining time.
/// </summary>
/// <param name="ByMs">How far to rewind.</param>
/// <param name="Number">
/// The number of previous rewinds. The command is rejected if this does not match the cluster's count, so that a
/// duplicate cannot rewind the clock twice.
/// </param>
public sealed record RewindTime(long ByMs, int Number) : Command;

/// <summary>Resumes a cluster that was restored from a backup. Its time continues from <see cref="ToMs"/>.</summary>
public sealed record ResumeCluster(long ToMs) : Command;

/// <summary>Opens a worker session. The leader generates a random ID.</summary>
public sealed record OpenSession(SessionId Id, string Namespace, string[] Queues, long TtlMs, string WorkerName)
    : Command
{
    /// <summary>The worker's application version, for display.</summary>
    public string WorkerVersion { get; init; } = "";

    /// <summary>Strict queue order: a queue is served only when all earlier queues are empty.</summary>
    public bool IsInOrder { get; init; }
}

/// <summary>Expires a session and releases its runs.</summary>
/// <param name="Session">The session's number.</param>
/// <param name="Started">
/// Fencing tokens of runs whose handlers have started, in ascending order. These runs use up an attempt.
/// </param>
public sealed record ExpireSession(uint Session, FencingToken[] Started) : Command
{
    /// <summary>
    /// True if the leader does not know which handlers started, because the worker has not contacted it. Every run then
    /// uses up an attempt.
    /// </summary>
    public bool IsStartUnknown { get; init; }
}

/// <summary>
/// Leases runs to a session. Including its existing leases, the session may hold at most <see cref="WindowJobs"/>
/// leases and <see cref="WindowBytes"/> of payload. A worker with a free slot always gets at least one job, even if the
/// job exceeds the byte limit.
/// </summary>
public sealed record GrantLeases(uint Session, int Slots, int WindowJobs, long WindowBytes) : Command;

/// <summary>Acks from a worker.</summary>
/// <param name="Session">The worker's session.</param>
/// <param name="FirstToken">The first fencing token of the block that the bitmap covers.</param>
/// <param name="Count">The number of runs in the block.</param>
/// <param name="Bitmap">
/// One bit per run in the block, lowest bit first. Set if the run succeeded and returned no result.
/// </param>
/// <param name="Items">The acks that the bitmap cannot express, such as failures and successes with a result.</param>
public sealed record AckRuns(
    uint Session, FencingToken FirstToken, int Count, ReadOnlyMemory<byte> Bitmap, AckItem[] Items) : Command
{
    /// <summary>Mean handler duration of the successful runs, in microseconds.</summary>
    public long MeanRunUs { get; init; }

    /// <summary>Whether the bitmap marks the run at this block position as succeeded.</summary>
    internal bool HasSucceeded(int position) => ((Bitmap.Span[position / 8] >> (position % 8)) & 1) != 0;
}

/// <summary>
/// Releases leases without an ack, because the handler has not started or the worker is shutting down.
/// </summary>
public sealed record ReleaseRuns(uint Session, RunRef[] Runs) : Command
{
    public FencingToken[] Started { get; init; } = [];

    /// <summary>
    /// If true, releasing an unstarted run does not count toward <see cref="Limits.FreeReturnsMax"/>.
    /// </summary>
    public bool IsPrefetched { get; init; }
}

/// <summary>No two live jobs may have the same unique key.</summary>
public sealed record UniqueRule(ReadOnlyMemory<byte> Key, UniqueScope Scope, UniqueConflict OnConflict)
{
    /// <summary>
    /// Orders the operations on the key: an operation is superseded unless its version is higher than the retained
    /// version. 0 for an operation that always applies.
    /// </summary>
    public long Version { get; init; }

    /// <summary>
    /// The ID of a caller that may replace and cancel only its own jobs; 0 for a caller that may cancel any job. Each
    /// owner has its own versions.
    /// </summary>
    public long Owner { get; init; }
}

/// <summary>How long a job keeps its unique key.</summary>
public enum UniqueScope : byte
{
    /// <summary>Until the job finishes.</summary>
    WhileActive = 1,

    /// <summary>While the job waits for its due time, a worker, or its next attempt.</summary>
    WhilePending = 2,
}

/// <summary>What happens to a submission if another live job has its unique key.</summary>
public enum UniqueConflict : byte
{
    Reject = 1,
    ReturnExisting = 2,

    /// <summary>
    /// Cancels the job that holds the key and accepts the new job. If the job that holds the key is leased, the new job
    /// is rejected instead.
    /// </summary>
    Replace = 3,

    /// <summary>
    /// Cancels the existing job and accepts the new one. If the existing job is leased, it keeps running and the new
    /// job waits for it to finish.
    /// </summary>
    Latest = 4,
}

/// <summary>A job to submit because a run or a batch has finished.</summary>
/// <param name="Seq">Sequence number of the finished run or batch.</param>
/// <param name="Number">Cluster-wide sequence number of the run's outcome; 0 for a batch.</param>
/// <param name="Kind">Which follow-up template to use.</param>
public sealed record FollowUp(long Seq, long Number, FollowUpKind Kind)
{
    public bool IsForBatch => Kind is FollowUpKind.OnBatchEnd or FollowUpKind.OnBatchSuccess;

    public bool IsOnSuccess => Kind is FollowUpKind.OnSuccess or FollowUpKind.OnBatchSuccess;
}

public enum FollowUpKind : byte
{
    OnSuccess = 1,
    OnDead = 2,
    OnBatchEnd = 3,
    OnBatchSuccess = 4,
}

/// <summary>A follow-up that could not be submitted.</summary>
/// <param name="FollowUp">Identifies the follow-up and its parent run or batch.</param>
/// <param name="Code">Why it was rejected.</param>
/// <param name="AtMs">When it was rejected, on the steady clock.</param>
public sealed record RejectedFollowUp(FollowUp FollowUp, ResultCode Code, long AtMs)
{
    /// <summary>Whether this result code means that the follow-up was rejected.</summary>
    public static bool IsRejection(ResultCode code) => code is not (
        ResultCode.Done or ResultCode.Duplicate or ResultCode.ReturnedExisting or ResultCode.FollowUpGone);
}

/// <summary>Refers to a job by its client- or server-generated ID.</summary>
public readonly record struct JobRef(ReadOnlyMemory<byte> Id);

/// <summary>A run and the fencing token of its lease.</summary>
public readonly record struct RunRef(long Seq, FencingToken Token);

/// <summary>A single ack.</summary>
/// <param name="Seq">The run's sequence number.</param>
/// <param name="Token">The fencing token of its lease.</param>
/// <param name="AckType">The outcome that the worker reports.</param>
/// <param name="Detail">
/// An error of at most 5 KiB, or a result of at most 4 KiB. One more byte marks a result that was truncated.
/// </param>
public readonly record struct AckItem(long Seq, FencingToken Token, AckType AckType, ReadOnlyMemory<byte> Detail)
{
    /// <summary>The snooze duration or retry delay, in ms; 0 uses the run's backoff.</summary>
    public long DelayMs { get; init; }

    /// <summary>Handler duration in ms; 0 if not reported. Workers report it for schedule runs.</summary>
    public int RunMs { get; init; }

    /// <summary>The expired session that held the lease; 0 if the acking session holds it.</summary>
    public uint Session { get; init; }
}
