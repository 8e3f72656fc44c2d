namespace Sched.Engine;

/// <summary>The header of a log entry.</summary>
/// <param name="Index">The entry's position in the log.</param>
/// <param name="Term">The term of the leader that proposed the entry.</param>
/// <param name="ClockMs">The leader's time.</param>
/// <param name="FeatureLevel">
/// The leader's feature level. The first entry with a higher level raises the cluster's level.
/// </param>
public readonly record struct EntryHeader(long Index, long Term, long ClockMs, int FeatureLevel)
{
    /// <summary>The caller name for commands that originate in the leader.</summary>
    public const string LeaderCallerName = "leader";

    /// <summary>The number of clock rewinds known to the leader. Only the low byte is serialized.</summary>
    public byte ClockRewindCount { get; init; }

    /// <summary>The caller of each command; null if none is known.</summary>
    public string[]? Callers { get; init; }

    /// <summary>
    /// Whether level 2 means the rules of 1.0.0-rc.1 in this cluster. The log does not say so. It matters only in the
    /// entry that raises the cluster to level 2.
    /// </summary>
    public bool IsLevel2Rc1 { get; init; }
}

/// <summary>Bootstraps the cluster. The epoch is a UTC midnight, so that minutes, hours and days align.</summary>
public sealed record Genesis(long EpochUnixMs, HashKey HashKey, Guid ClusterId, int Level) : Command
{
    /// <summary>See <see cref="JobEngine.RequiresApiTokens"/>.</summary>
    public bool NeedsTokens { get; init; }

    internal override Result Apply(JobEngine engine) => engine.Bootstrap(this);
}

/// <summary>The first command of each leader. It records the term's start time.</summary>
public sealed record NewTerm : Command
{
    internal override Result Apply(JobEngine engine) => engine.BeginTerm();

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();
}

/// <summary>Creates a namespace or changes its settings.</summary>
/// <param name="Name">1 to 128 characters.</param>
/// <param name="CreateQueues">Whether a submission may create a queue; null leaves the setting as it is.</param>
public sealed record PutNamespace(string Name, bool? CreateQueues) : Command
{
    /// <summary>The minimum interval between schedule occurrences, in ms; 0 leaves it unchanged.</summary>
    public long ScheduleIntervalMs { get; init; }

    public NamespaceLimits Limits { get; init; }

    public override int MinFeatureLevel => Limits.KeyOverrides == 0 ? FeatureLevels.Initial : FeatureLevels.Version1;

    internal override Result Apply(JobEngine engine) => engine.QueueCommands.Put(this);

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) => settings.CaptureNamespace(Name);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(before is null ? AuditAction.CreateNamespace : AuditAction.ChangeNamespace, Name, []);
}

/// <summary>Creates a queue or replaces its policy. The policy also applies to runs already in the queue.</summary>
public sealed record PutQueue(string Namespace, string Name, RunPolicy Defaults) : Command
{
    public QueueLimits Limits { get; init; }

    /// <summary>The retention policy. A change applies only to runs that finish afterwards.</summary>
    public RetentionPolicy History { get; init; }

    /// <summary>See <see cref="QueueView.PriorityAgingMs"/>.</summary>
    public long AgingMs { get; init; }

    public KeyOrdering Ordering { get; init; }

    /// <summary>
    /// The ID of the application that sent the command; 0 for an operator. An application's command with
    /// <see cref="Ordering"/> only turns ordering on. Without it, the command changes only the limits, and cannot
    /// override a limit set by an operator or another application.
    /// </summary>
    public long Application { get; init; }

    /// <summary>Whether an operator's command also removes the declared limits. Otherwise omitted ones stay.</summary>
    public bool ResetsDeclared { get; init; }

    /// <summary>The longest pause that a rate-limited ack can cause, in ms; 0 for the default.</summary>
    public long MaxHandlerPauseMs { get; init; }

    public override int MinFeatureLevel => MaxHandlerPauseMs == 0 ? FeatureLevels.Initial : FeatureLevels.Version1;

    internal override Result Apply(JobEngine engine) => engine.QueueCommands.Put(this);

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) => settings.CaptureQueue(Namespace, Name);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(before is null ? AuditAction.CreateQueue : AuditAction.ChangeQueue, Namespace, [Name]);
}

/// <summary>Deletes a queue, which must have no live jobs, schedules or workers.</summary>
public sealed record DeleteQueue(string Namespace, string Name) : Command
{
    internal override Result Apply(JobEngine engine) => engine.QueueCommands.Delete(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.DeleteQueue, Namespace, [Name]);
}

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

    internal override Result Apply(JobEngine engine)
    {
        var result = engine.QueueCommands.Delete(this);
        if (result.Code == ResultCode.Done)
        {
            engine.CalendarHandler.RemoveAllInNamespace(Name);
            if (engine.Rules.RetiresDeletedNamespaces)
            {
                engine.State.Alerts.RetireNamespace(Name);
            }
        }

        return result;
    }

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.DeleteNamespace, Name, []);
}

/// <summary>
/// Starts the operator's pause of a queue, without an end, or ends that pause. A paused queue accepts jobs but does not
/// lease them. See also <see cref="SetPause"/>.
/// </summary>
public sealed record PauseQueue(string Namespace, string Name, bool IsPaused) : Command
{
    /// <summary>A human-readable reason for the pause. Empty keeps the existing note.</summary>
    public string Note { get; init; } = "";

    internal override Result Apply(JobEngine engine) => engine.QueueCommands.Pause(this);

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) => settings.CaptureQueue(Namespace, Name);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(IsPaused ? AuditAction.PauseQueue : AuditAction.ResumeQueue, Namespace, [Name]);
}

/// <summary>Advances the timing wheel to <see cref="ToMs"/>, or as far as the log entry's work budget allows.</summary>
public sealed record AdvanceTime(long ToMs) : Command
{
    internal override Result Apply(JobEngine engine) => engine.TimeAdvanceHandler.Advance(this);
}

/// <summary>Steps cluster time forward because it was behind. Leases keep their remaining time.</summary>
public sealed record StepTime(long ToMs) : Command
{
    internal override bool IsRejectedWhilePaused => true;

    internal override Result Apply(JobEngine engine) => engine.TimeAdvanceHandler.StepClockForward(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) => settings.CaptureTimeCorrection();

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.CorrectTime, "", []);
}

/// <summary>
/// Rewinds a clock that was ahead. Absolute due times are unchanged; leases, retry delays and retention keep their
/// remaining time.
/// </summary>
/// <param name="ByMs">How far to rewind.</param>
/// <param name="Number">
/// The number of previous rewinds. The command is rejected if this does not match the cluster's count, so that a
/// duplicate cannot rewind the clock twice.
/// </param>
public sealed record RewindTime(long ByMs, int Number) : Command
{
    internal override bool IsRejectedWhilePaused => true;

    internal override Result Apply(JobEngine engine) => engine.TimeAdvanceHandler.RewindClock(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) => settings.CaptureTimeCorrection();

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.CorrectTime, "", []);
}

/// <summary>Resumes a cluster that was restored from a backup. Its time continues from <see cref="ToMs"/>.</summary>
public sealed record ResumeCluster(long ToMs) : Command
{
    internal override Result Apply(JobEngine engine) => engine.ApplyResumeCluster(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) => settings.CaptureClusterPause();

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.ResumeCluster, "", []);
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
/// <param name="ParentSeq">Sequence number of the finished run or batch.</param>
/// <param name="OutcomeNumber">Cluster-wide sequence number of the run's outcome; 0 for a batch.</param>
/// <param name="Kind">Which follow-up template to use.</param>
public sealed record FollowUp(long ParentSeq, long OutcomeNumber, FollowUpKind Kind)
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
/// <param name="FollowUp">Identifies the follow-up and its predecessor.</param>
/// <param name="Code">Why it was rejected.</param>
/// <param name="RejectedAtMs">When it was rejected, on the steady clock.</param>
/// <param name="NamespaceNumber">Its namespace; 0 if rejected at feature level 1, whose snapshots omit it.</param>
public sealed record RejectedFollowUp(FollowUp FollowUp, ResultCode Code, long RejectedAtMs, uint NamespaceNumber)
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
    /// <summary>The snooze, pause or retry delay, in ms. A retry with 0 uses the run's backoff.</summary>
    public long DelayMs { get; init; }

    /// <summary>Handler duration in ms; 0 if not reported. Workers report it for schedule runs.</summary>
    public int RunMs { get; init; }

    /// <summary>
    /// For <see cref="AckType.KeyRateLimited"/>, the job's fairness key. The leader adds it, so that applying the ack
    /// reads no record. If it is empty, the job is snoozed.
    /// </summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>The expired session that held the lease; 0 if the acking session holds it.</summary>
    public uint Session { get; init; }
}
