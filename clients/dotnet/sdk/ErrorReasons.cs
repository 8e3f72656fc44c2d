namespace Sched.Sdk;

/// <summary>
/// The values of <see cref="SchedException.Reason"/>: why the cluster rejected something. A newer server may send
/// reasons that are missing here. The error reference gives the fix for each reason, at an anchor such as
/// <c>docs/reference/errors.md#job_not_found</c>.
/// </summary>
public static class ErrorReasons
{
    /// <summary>A field is malformed or out of range. See <see cref="SchedException.Fields"/>.</summary>
    public const string InvalidField = "INVALID_FIELD";

    /// <summary>The payload exceeds 64 KiB.</summary>
    public const string PayloadTooLarge = "PAYLOAD_TOO_LARGE";

    /// <summary>
    /// A request exceeds 1,000 items or 4 MiB of jobs. The SDK splits its requests to avoid this error.
    /// </summary>
    public const string RequestTooLarge = "REQUEST_TOO_LARGE";

    /// <summary>A message exceeds 5 MiB.</summary>
    public const string MessageTooLarge = "MESSAGE_TOO_LARGE";

    /// <summary>The due time is more than 33.8 years after the cluster was bootstrapped.</summary>
    public const string DueOutOfRange = "DUE_OUT_OF_RANGE";

    /// <summary>A job with this ID exists with different content. <c>Metadata["id"]</c> contains the ID.</summary>
    public const string JobIdReused = "JOB_ID_REUSED";

    /// <summary>Another unfinished job has the same unique key. <c>Metadata["id"]</c> contains that job's ID.</summary>
    public const string UniqueConflict = "UNIQUE_CONFLICT";

    /// <summary>The job does not exist in the namespace, or its retention has expired.</summary>
    public const string JobNotFound = "JOB_NOT_FOUND";

    /// <summary>The queue does not exist, and its namespace does not create queues automatically.</summary>
    public const string QueueNotFound = "QUEUE_NOT_FOUND";

    /// <summary>The namespace does not exist. <c>schedctl namespace put</c> creates it.</summary>
    public const string NamespaceNotFound = "NAMESPACE_NOT_FOUND";

    /// <summary>The namespace has no such schedule.</summary>
    public const string ScheduleNotFound = "SCHEDULE_NOT_FOUND";

    /// <summary>The <see cref="BulkOperation"/> does not exist, or finished more than a day ago.</summary>
    public const string BulkOperationNotFound = "BULK_OPERATION_NOT_FOUND";

    /// <summary>
    /// The schedule has changed since its etag was read, or already exists although the request used
    /// <see cref="ScheduleRequest.NoEtag"/>. Read the schedule again.
    /// </summary>
    public const string EtagMismatch = "ETAG_MISMATCH";

    /// <summary>The schedule has no occurrence between 1970 and 2199.</summary>
    public const string NeverFires = "NEVER_FIRES";

    /// <summary>The job has already finished, so it cannot be changed.</summary>
    public const string AlreadyFinished = "ALREADY_FINISHED";

    /// <summary>
    /// The job cannot be changed in its current state, for example while it is leased. <c>Metadata["state"]</c>
    /// contains the state.
    /// </summary>
    public const string InvalidState = "INVALID_STATE";

    /// <summary>A worker acked a job after losing its lease. The ack was ignored.</summary>
    public const string LeaseLost = "LEASE_LOST";

    /// <summary>The lease was already acked with a different result. The first ack wins.</summary>
    public const string AlreadyAcked = "ALREADY_ACKED";

    /// <summary>The lease belongs to another worker's session.</summary>
    public const string LeaseNotOwned = "LEASE_NOT_OWNED";

    /// <summary>The worker's session and its leases have expired. The SDK opens a new session.</summary>
    public const string SessionExpired = "SESSION_EXPIRED";

    /// <summary>The node is not the leader, so it does not serve workers. The SDK connects to the leader.</summary>
    public const string NotLeader = "NOT_LEADER";

    /// <summary>There is no leader: an election is in progress, or too few nodes are running.</summary>
    public const string NoLeader = "NO_LEADER";

    /// <summary>
    /// The leader changed during a write, so the write may or may not have been committed. It is safe to retry a
    /// submission with the same ID.
    /// </summary>
    public const string CommitUnknown = "COMMIT_UNKNOWN";

    /// <summary>The node is shutting down. Another node can serve the call.</summary>
    public const string Stopping = "STOPPING";

    /// <summary>
    /// The leader's replicated log is full because the leader cannot write the checkpoints needed to truncate it. No
    /// jobs are accepted.
    /// </summary>
    public const string LogFull = "LOG_FULL";

    /// <summary>
    /// Too little disk space is free. No jobs are accepted. <c>Metadata["member"]</c> names the nodes.
    /// </summary>
    public const string DiskFull = "DISK_FULL";

    /// <summary>
    /// Too little memory is free. No jobs are accepted. <c>Metadata["member"]</c> names the nodes.
    /// </summary>
    public const string MemoryFull = "MEMORY_FULL";

    /// <summary>The node's disk is not responding. Another node may serve the request.</summary>
    public const string DiskHung = "DISK_HUNG";

    /// <summary>The nodes' clocks disagree: no majority agrees on the time.</summary>
    public const string NoClockQuorum = "NO_CLOCK_QUORUM";

    /// <summary>The node cannot create a checkpoint, so it cannot send a backup. Try another node.</summary>
    public const string NoCheckpoint = "NO_CHECKPOINT";

    /// <summary>The cluster was restored from a backup. Nothing runs until it is resumed.</summary>
    public const string ClusterPaused = "CLUSTER_PAUSED";

    /// <summary>
    /// The nodes cannot apply a log entry, so the cluster accepts no changes until the entry is applied or skipped. See
    /// <c>schedctl cluster skip-entry</c>.
    /// </summary>
    public const string ApplyFailed = "APPLY_FAILED";

    /// <summary>All nodes failed to apply this request and skipped it. Do not retry it unchanged.</summary>
    public const string RequestSkipped = "REQUEST_SKIPPED";

    /// <summary>The cluster already has a node with this name or address.</summary>
    public const string MemberExists = "MEMBER_EXISTS";

    /// <summary>The cluster has no node with this name.</summary>
    public const string MemberNotFound = "MEMBER_NOT_FOUND";

    /// <summary>No worker with this name is connected to the namespace.</summary>
    public const string WorkerNotFound = "WORKER_NOT_FOUND";

    /// <summary>The node cannot join: it is unreachable or already belongs to a cluster.</summary>
    public const string CannotJoin = "CANNOT_JOIN";

    /// <summary>Removing this node would leave no quorum of running, up-to-date nodes.</summary>
    public const string WouldLoseQuorum = "WOULD_LOSE_QUORUM";

    /// <summary>Another node is being added or removed. Wait until that is done.</summary>
    public const string ChangeInProgress = "CHANGE_IN_PROGRESS";

    /// <summary>Too many requests are waiting, in the cluster or in this client. Submit more slowly.</summary>
    public const string Overloaded = "OVERLOADED";

    /// <summary>
    /// The cluster has reached a limit, such as on jobs, queues or schedules. <c>Metadata["limit"]</c> names it.
    /// </summary>
    public const string LimitReached = "LIMIT_REACHED";

    /// <summary>The cluster requires an API token. Set <see cref="SchedClientOptions.Token"/>.</summary>
    public const string TokenRequired = "TOKEN_REQUIRED";

    /// <summary>The API token is unknown, revoked, expired or incomplete.</summary>
    public const string TokenInvalid = "TOKEN_INVALID";

    /// <summary>The API token lacks the required role, which is named in <c>Metadata["role"]</c>.</summary>
    public const string PermissionDenied = "PERMISSION_DENIED";

    /// <summary>There is no token with this name or ID.</summary>
    public const string TokenNotFound = "TOKEN_NOT_FOUND";

    /// <summary>The alert does not exist or has resolved.</summary>
    public const string AlertNotFound = "ALERT_NOT_FOUND";

    /// <summary>
    /// The namespace has reached a quota, named in <c>Metadata["limit"]</c>. <c>schedctl namespace put</c> can raise
    /// it.
    /// </summary>
    public const string QuotaExceeded = "QUOTA_EXCEEDED";

    /// <summary>
    /// The queue or namespace cannot be deleted: it still has workers, or it has jobs or schedules and the deletion was
    /// not forced. <c>Metadata</c> contains the counts.
    /// </summary>
    public const string NotEmpty = "NOT_EMPTY";

    /// <summary>This version of the server does not support the call or the field.</summary>
    public const string NotSupported = "NOT_SUPPORTED";

    /// <summary>The node failed unexpectedly. See its log for details.</summary>
    public const string InternalError = "INTERNAL_ERROR";

    /// <summary>No notification channel has this name.</summary>
    public const string ChannelNotFound = "CHANNEL_NOT_FOUND";

    /// <summary>No endpoint has this path. Only the HTTP API returns this reason.</summary>
    public const string UnknownMethod = "UNKNOWN_METHOD";

    /// <summary>The batch does not exist, or its retention has expired.</summary>
    public const string BatchNotFound = "BATCH_NOT_FOUND";

    /// <summary>The batch is done or cancelled, so it accepts no more jobs.</summary>
    public const string BatchDone = "BATCH_DONE";

    /// <summary>A batch with this name already exists and has different follow-up jobs.</summary>
    public const string BatchExists = "BATCH_EXISTS";

    /// <summary>A record that the request needs is corrupt in the leader's store.</summary>
    public const string RecordCorrupt = "RECORD_CORRUPT";

    /// <summary>The namespace has no calendar with this name.</summary>
    public const string CalendarNotFound = "CALENDAR_NOT_FOUND";

    /// <summary>The calendar cannot be deleted because schedules use it.</summary>
    public const string CalendarInUse = "CALENDAR_IN_USE";

    /// <summary>A schedule with this name exists outside the schedule set that is being applied.</summary>
    public const string OwnedByOtherSet = "OWNED_BY_OTHER_SET";

    /// <summary>The node does not know a field or an enum value. It may be older than the client.</summary>
    public const string UnknownField = "UNKNOWN_FIELD";

    /// <summary>The request needs a higher feature level than the cluster has. Finalize the upgrade.</summary>
    public const string FeatureNotEnabled = "FEATURE_NOT_ENABLED";

    /// <summary>The job would wait for itself: through a batch, an ordered key or a unique key.</summary>
    public const string DependencyCycle = "DEPENDENCY_CYCLE";
}
