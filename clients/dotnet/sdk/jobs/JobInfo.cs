namespace Sched.Sdk;

/// <summary>A job and its current state.</summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
public sealed class JobInfo(V1.Job message)
{
    /// <summary>The raw protobuf message, including fields unknown to this version.</summary>
    public V1.Job Proto { get; } = message;

    /// <summary>The job's ID.</summary>
    public string Id => Proto.Spec.Id;

    /// <summary>The job's namespace.</summary>
    public string Namespace => Proto.Namespace;

    /// <summary>The job's queue.</summary>
    public string Queue => Proto.Spec.Queue;

    /// <summary>The job's type. It selects the handler.</summary>
    public string Type => Proto.Spec.Type;

    /// <summary>The job's fairness key, as in <see cref="JobRequest.Key"/>; empty if it has none.</summary>
    public string Key => Proto.Spec.Key;

    /// <summary>The job's state.</summary>
    public JobState State => (JobState)Proto.State;

    /// <summary>True if the job is in a final state.</summary>
    public bool IsFinished => State > JobState.Leased;

    /// <summary>True if the job was cancelled while leased, and its worker was asked to stop it.</summary>
    public bool IsCancelling => Proto.Cancelling;

    /// <summary>True if the job is leased but still waiting for a free slot on its worker.</summary>
    public bool IsPrefetched => Proto.Prefetched;

    /// <summary>The priority inside the queue: 0 is the most urgent, 7 the least.</summary>
    public int Priority => Proto.Spec.HasPriority ? Proto.Spec.Priority : 3;

    /// <summary>Whether the job may start more than once.</summary>
    public Delivery Delivery => Messages.ToDelivery(Proto.Spec.Delivery);

    /// <summary>How long after its due time the job may start; null for no limit.</summary>
    public TimeSpan? StartDeadline => Proto.Spec.StartDeadline?.ToTimeSpan();

    /// <summary>
    /// The run timeout; <see cref="Timeout.InfiniteTimeSpan"/> for none. If the job sets no timeout, this is the
    /// queue's default, or null in list results and for finished jobs.
    /// </summary>
    public TimeSpan? RunTimeout => (Proto.RunTimeout ?? Proto.Spec.RunTimeout)?.ToTimeSpan();

    /// <summary>The job's unique key; empty if it has none.</summary>
    public string UniqueKey => Proto.Spec.Unique?.Key ?? "";

    /// <summary>
    /// The number of attempts used, including the current attempt. Snoozes, releases and rate limits do not count. A
    /// failure after progress, such as a finished step, counts as the first attempt.
    /// </summary>
    public int Attempts => Proto.Attempts;

    /// <summary>When the job was submitted.</summary>
    public DateTimeOffset? SubmittedAt => Messages.ToTime(Proto.SubmittedAt);

    /// <summary>When the job is next due, including any retry delay.</summary>
    public DateTimeOffset? DueAt => Messages.ToTime(Proto.DueAt);

    /// <summary>The original due time, as submitted.</summary>
    public DateTimeOffset? FirstDueAt => Messages.ToTime(Proto.Spec.Due);

    /// <summary>
    /// When the job's final attempt would start if every attempt failed immediately. Null for finished jobs and in list
    /// results.
    /// </summary>
    public DateTimeOffset? LastAttemptAt => Messages.ToTime(Proto.LastAttemptAt);

    /// <summary>
    /// When the current attempt started, or the final attempt if the job has finished; null if the job is waiting or
    /// never ran.
    /// </summary>
    public DateTimeOffset? LeasedAt => Messages.ToTime(Proto.LeasedAt);

    /// <summary>When the job finished; null while it is unfinished.</summary>
    public DateTimeOffset? FinishedAt => Messages.ToTime(Proto.FinishedAt);

    /// <summary>When the last attempt failed; null if the last attempt did not fail.</summary>
    public DateTimeOffset? FailedAt => Messages.ToTime(Proto.FailedAt);

    /// <summary>True if the job was deleted. Its payload, error and output can no longer be read.</summary>
    public bool IsDeleted => Proto.Deleted;

    /// <summary>
    /// True if the job's work may have been done twice: it was restarted after a worker was lost, or its lease expired,
    /// while the handler was running.
    /// </summary>
    public bool MayHaveRunTwice => Proto.MayHaveRunTwice;

    /// <summary>
    /// The fencing token of the current lease, or of the final lease if the job has finished; 0 while the job is
    /// waiting. Earlier leases are in <see cref="History"/>.
    /// </summary>
    public long FencingToken => Proto.FencingToken;

    /// <summary>An ID that is the same for all attempts of the job.</summary>
    public string ExecutionId => Proto.ExecutionId;

    /// <summary>Name of the schedule that started this job; empty if it was submitted directly.</summary>
    public string Schedule => Proto.Schedule;

    /// <summary>The scheduled fire time; null if the job was submitted directly.</summary>
    public DateTimeOffset? ScheduledFireTime => Messages.ToTime(Proto.ScheduledFireTime);

    /// <summary>The handler's input; empty if it is no longer retained.</summary>
    public ReadOnlyMemory<byte> Payload => Proto.Spec.Payload.Memory;

    /// <summary>The payload's format, such as <c>application/json</c>; empty if it was not given.</summary>
    public string ContentType => Proto.Spec.ContentType;

    /// <summary>Metadata for the handler.</summary>
    public IReadOnlyDictionary<string, string> Headers => Proto.Spec.Headers.AsReadOnly();

    /// <summary>Labels for display and filtering.</summary>
    public IReadOnlyDictionary<string, string> Labels => Proto.Spec.Labels.AsReadOnly();

    /// <summary>The result that the handler returned with its success, up to 256 KiB.</summary>
    public ReadOnlyMemory<byte> Result => Proto.Result.Memory;

    /// <summary>True if the result exceeded its size limit, so that <see cref="Result"/> is only its start.</summary>
    public bool IsResultTruncated => Proto.ResultTruncated;

    /// <summary>True if the caller's role may not read the payload and the result, which are then empty.</summary>
    public bool IsRedacted => Proto.Redacted;

    /// <summary>
    /// True if the job had a payload that the cluster no longer retains, so that <see cref="Payload"/> is empty.
    /// Payloads over 1 KiB are dropped once a job has finished and cannot run again.
    /// </summary>
    public bool IsPayloadDropped => Proto.PayloadDropped;

    /// <summary>Whether <see cref="BulkOperationClient.UndoAsync"/> may still restore this cancelled job.</summary>
    public bool IsUndoable => Proto.Undoable;

    /// <summary>Whether the job is dead because its handler declared the failure permanent.</summary>
    public bool HasFailedPermanently => Proto.FailedPermanently;

    /// <summary>The last error, up to 5 KiB; empty if there was none.</summary>
    public string Error => Proto.Error;

    /// <summary>
    /// The name of the worker that holds the job, or held it when it finished. Empty if unknown, and for unfinished
    /// jobs in list results.
    /// </summary>
    public string Worker => Proto.Worker;

    /// <summary>
    /// The worker's <see cref="JobWorkerOptions.Version"/>; empty if unknown. Not set in list results.
    /// </summary>
    public string WorkerVersion => Proto.WorkerVersion;

    /// <summary>The handler's latest progress report; null if there is none. Not set in list results.</summary>
    public JobProgress? Progress => Messages.ToProgress(Proto.Progress);

    /// <summary>
    /// Up to 16 earlier leases that ended without finishing the job, newest first. List results include only the last
    /// failure, without its error.
    /// </summary>
    public IReadOnlyList<JobAttempt> History { get; } =
        [.. message.History.Select(static attempt => new JobAttempt(attempt))];

    /// <summary>
    /// A human-readable explanation of why an unfinished job is in its current state, such as a paused queue. Not set
    /// in list results.
    /// </summary>
    public string WaitReason => Proto.WaitReason;

    /// <summary>
    /// For a ready job in an ordered queue, the ID of the job that is first in line for its key. Empty if no job is
    /// ahead of it. Not set in list results.
    /// </summary>
    public string Behind => Proto.Behind;

    /// <summary>The pauses of a waiting job's fairness key and queue. Not set in list results.</summary>
    public IReadOnlyList<PauseInfo> Pauses => Messages.ToPauses(Proto.Pauses);

    /// <summary>True if a limit in its key's override holds back this ready job. Not set in list results.</summary>
    public bool IsHeldByOverride => Proto.HeldByOverride;

    /// <summary>
    /// The raw state that the handler saved last, while the job can run again. Empty if there is none, or if
    /// <see cref="IsRedacted"/>. Not set in list results.
    /// </summary>
    public ReadOnlyMemory<byte> SavedState => Proto.SavedState.Memory;

    /// <summary>The step that the handler named in its last save; empty if none. Not set in list results.</summary>
    public string Step => Proto.Step;

    /// <summary>
    /// What the job is waiting for: its dependencies, or the targets of its suspension. Not set in list results.
    /// </summary>
    public IReadOnlyList<AwaitedTarget> WaitsFor => Messages.ToAwaited(Proto.WaitsFor);

    /// <summary>The name of the signal that the job is waiting for; empty if none. Not set in list results.</summary>
    public string WaitsForSignal => Proto.WaitsForSignal;

    /// <summary>
    /// True if the handler waits: for <see cref="WaitsFor"/>, at most until <see cref="DueAt"/>, or, without a due
    /// time, for its children or for capacity.
    /// </summary>
    public bool IsSuspended => Proto.Suspended;

    /// <summary>The steps in the saved state, in the order in which they started. Not set in list results.</summary>
    public IReadOnlyList<StepInfo> Steps => [.. Proto.Steps.Select(static step => new StepInfo(step))];

    /// <summary>The job's parent and its place in a group; null if the job is not a child.</summary>
    public ChildOrigin? ChildOf => Proto.ChildOf is { } origin ? new ChildOrigin(origin) : null;

    /// <summary>
    /// The job's last 100 groups of children, oldest first, while it can run again. Not set in list results.
    /// </summary>
    public IReadOnlyList<ChildGroupInfo> Children =>
        [.. Proto.Children.Select(static group => new ChildGroupInfo(group))];

    /// <summary>True if the job has submitted children. <see cref="JobFilter.Parent"/> finds them.</summary>
    public bool HasChildren => Proto.HasChildren;

    /// <summary>The IDs of up to 100 jobs that are waiting for this job. Not set in list results.</summary>
    public IReadOnlyList<string> AwaitedBy => Proto.AwaitedBy;

    /// <summary>
    /// The name of the API token that submitted the job. Empty for schedule runs, if no token was used, or if the token
    /// has been revoked. Not set in list results.
    /// </summary>
    public string SubmittedBy => Proto.SubmittedBy;

    /// <summary>
    /// The ID of the follow-up submitted from <see cref="JobRequest.OnSuccess"/> or <see cref="JobRequest.OnDead"/>
    /// when this job finished; empty if there was none. Not set in list results.
    /// </summary>
    public string FollowedBy => Proto.FollowedBy;

    /// <summary>
    /// The ID of the job that replaced this cancelled job, because it has the same unique key; empty if there is none.
    /// Not set in list results.
    /// </summary>
    public string ReplacedBy => Proto.ReplacedBy;

    /// <summary>The name of the job's batch; empty if there is none. Not set in list results.</summary>
    public string Batch => Proto.BatchName;

    /// <summary>
    /// The typical run time. For a job started by a schedule, it is the median of that schedule's recent runs;
    /// otherwise it is the mean of the queue's recent successful jobs. Null if there is no data. Not set in list
    /// results.
    /// </summary>
    public TimeSpan? TypicalDuration => Proto.TypicalDuration?.ToTimeSpan();

    /// <summary>The original request, for resubmitting under another ID; null if the job was deleted.</summary>
    public JobRequest? Request => Proto.Deleted ? null : JobRequest.Of(Proto.Spec);

    /// <summary>The cluster revision that was read. It increases with every change.</summary>
    public long Revision => Proto.Revision;

    /// <summary>Returns the complete <see cref="Result"/> of a job that has succeeded.</summary>
    /// <exception cref="JobResultException">
    /// The job has not succeeded, or its result was truncated, redacted or deleted.
    /// </exception>
    public ReadOnlyMemory<byte> EnsureResult() =>
        State == JobState.Succeeded && !(IsResultTruncated || IsRedacted || IsDeleted)
        && !EncodedValue.IsEncoded(Result.Span)
            ? Result
            : throw new JobResultException(this);
}
