// Generated from the options in wire/api/schedapi/v1/.
// Do not edit. To regenerate, run 'make docs-reference'.

namespace Sched.Sdk;

/// <summary>
/// The values of <see cref="SchedException.Reason"/>: why the cluster rejected something. A newer server
/// may send reasons that are missing here. The error reference gives the fix for each reason, at an anchor
/// such as <c>docs/reference/errors.md#job_not_found</c>.
/// </summary>
public static class ErrorReasons
{
    /// <summary>
    /// A field is empty, too long, out of range or malformed, or the request is not a valid message.
    /// </summary>
    public const string InvalidField = "INVALID_FIELD";

    /// <summary>
    /// The payload is larger than 256 KiB. Metadata: <c>limit</c>.
    /// </summary>
    public const string PayloadTooLarge = "PAYLOAD_TOO_LARGE";

    /// <summary>
    /// The request has more than 1,000 items or more than 4 MiB of jobs, or needs more memory than the node allows one
    /// client. Metadata: <c>limit</c>.
    /// </summary>
    public const string RequestTooLarge = "REQUEST_TOO_LARGE";

    /// <summary>
    /// The due time is more than 33.8 years after the cluster was created. Past due times are allowed.
    /// </summary>
    public const string DueOutOfRange = "DUE_OUT_OF_RANGE";

    /// <summary>
    /// The ID belongs to a job, backfill or bulk operation with different content. Repeating an identical request is
    /// not an error: it returns the first response. Metadata: <c>id</c>.
    /// </summary>
    public const string JobIdReused = "JOB_ID_REUSED";

    /// <summary>
    /// The job does not exist, or its retention has expired. Metadata: <c>id</c>, <c>unique_key</c>.
    /// </summary>
    public const string JobNotFound = "JOB_NOT_FOUND";

    /// <summary>
    /// The queue does not exist, and its namespace does not create queues automatically. Metadata: <c>queue</c>.
    /// </summary>
    public const string QueueNotFound = "QUEUE_NOT_FOUND";

    /// <summary>
    /// The namespace does not exist, or the API token is for another namespace. Metadata: <c>namespace</c>.
    /// </summary>
    public const string NamespaceNotFound = "NAMESPACE_NOT_FOUND";

    /// <summary>
    /// The job has finished, so it cannot be changed, cancelled or run again. Metadata: <c>id</c>, <c>state</c>.
    /// </summary>
    public const string AlreadyFinished = "ALREADY_FINISHED";

    /// <summary>
    /// The acked lease has expired, or was released or revoked.
    /// </summary>
    public const string LeaseLost = "LEASE_LOST";

    /// <summary>
    /// The lease was already acked with a different outcome. Repeating the same ack is allowed.
    /// </summary>
    public const string AlreadyAcked = "ALREADY_ACKED";

    /// <summary>
    /// The worker's session has ended, and so have all its leases.
    /// </summary>
    public const string SessionExpired = "SESSION_EXPIRED";

    /// <summary>
    /// An election is in progress, or too few members are running. Nothing was changed. Metadata:
    /// <c>retry_after_ms</c>, <c>unreachable</c>.
    /// </summary>
    public const string NoLeader = "NO_LEADER";

    /// <summary>
    /// The leader changed during the request. Some or all of the changes may have been committed, or may still be.
    /// </summary>
    public const string CommitUnknown = "COMMIT_UNKNOWN";

    /// <summary>
    /// The leader cannot create checkpoints, and its log has reached <c>--log-max-entries</c>. Submissions are
    /// rejected; workers and reads are unaffected. Metadata: <c>member</c>.
    /// </summary>
    public const string LogFull = "LOG_FULL";

    /// <summary>
    /// Too many requests are waiting, a client has too many pending requests or unread responses, or a worker is not
    /// reading its stream. Metadata: <c>retry_after_ms</c>.
    /// </summary>
    public const string Overloaded = "OVERLOADED";

    /// <summary>
    /// A fixed limit was reached. Metadata: <c>batch</c>, <c>limit</c>.
    /// </summary>
    public const string LimitReached = "LIMIT_REACHED";

    /// <summary>
    /// This version does not support the field or RPC yet.
    /// </summary>
    public const string NotSupported = "NOT_SUPPORTED";

    /// <summary>
    /// This node is shutting down. Nothing was changed.
    /// </summary>
    public const string Stopping = "STOPPING";

    /// <summary>
    /// A worker opened its stream on a node that is not the leader. Other requests are forwarded. Metadata:
    /// <c>leader</c>.
    /// </summary>
    public const string NotLeader = "NOT_LEADER";

    /// <summary>
    /// The message is larger than <c>limit</c> bytes. On a worker's stream, this error closes the stream. Metadata:
    /// <c>limit</c>.
    /// </summary>
    public const string MessageTooLarge = "MESSAGE_TOO_LARGE";

    /// <summary>
    /// The node failed unexpectedly.
    /// </summary>
    public const string InternalError = "INTERNAL_ERROR";

    /// <summary>
    /// The current state does not allow the change. For example, the job is running, is <c>DEAD</c> and cannot be
    /// moved, or is <c>UNKNOWN</c> and may have run; or the schedule is at its limit of concurrent runs. Metadata:
    /// <c>batch</c>, <c>id</c>, <c>member</c>, <c>queue</c>, <c>schedule</c>, <c>state</c>.
    /// </summary>
    public const string InvalidState = "INVALID_STATE";

    /// <summary>
    /// The lease belongs to another session.
    /// </summary>
    public const string LeaseNotOwned = "LEASE_NOT_OWNED";

    /// <summary>
    /// The unfinished job <c>id</c> holds the unique key. Metadata: <c>id</c>.
    /// </summary>
    public const string UniqueConflict = "UNIQUE_CONFLICT";

    /// <summary>
    /// The schedule does not exist. Metadata: <c>schedule</c>.
    /// </summary>
    public const string ScheduleNotFound = "SCHEDULE_NOT_FOUND";

    /// <summary>
    /// The schedule or calendar has changed since its etag was read, or since the change to undo. With the etag
    /// <c>none</c>, it already exists. Metadata: <c>calendar</c>, <c>schedule</c>.
    /// </summary>
    public const string EtagMismatch = "ETAG_MISMATCH";

    /// <summary>
    /// The schedule would not fire between 1970 and 2199.
    /// </summary>
    public const string NeverFires = "NEVER_FIRES";

    /// <summary>
    /// A member already has this name or address, or the node is a member that lost its data directory. Metadata:
    /// <c>member</c>.
    /// </summary>
    public const string MemberExists = "MEMBER_EXISTS";

    /// <summary>
    /// The cluster has no member with this name, or no such node is waiting to be added. Metadata: <c>member</c>.
    /// </summary>
    public const string MemberNotFound = "MEMBER_NOT_FOUND";

    /// <summary>
    /// The new node is unreachable, is a different node, already belongs to a cluster, or does not support the
    /// cluster's feature level. Also returned if a node cannot create a cluster. Metadata: <c>member</c>.
    /// </summary>
    public const string CannotJoin = "CANNOT_JOIN";

    /// <summary>
    /// Removing this member would leave no quorum of up-to-date members. Metadata: <c>member</c>, <c>unreachable</c>.
    /// </summary>
    public const string WouldLoseQuorum = "WOULD_LOSE_QUORUM";

    /// <summary>
    /// Another member is being added or removed. Metadata: <c>member</c>.
    /// </summary>
    public const string ChangeInProgress = "CHANGE_IN_PROGRESS";

    /// <summary>
    /// No majority of members has <c>--disk-reserve-mb</c> of free disk space. New submissions are rejected, those of
    /// the largest namespaces even earlier. Workers and reads are unaffected while there is a leader. Metadata:
    /// <c>member</c>, <c>namespace</c>.
    /// </summary>
    public const string DiskFull = "DISK_FULL";

    /// <summary>
    /// The cluster cannot apply a log entry and has stopped at it. Changes are rejected, and reads may show the state
    /// before that entry. Metadata: <c>index</c>.
    /// </summary>
    public const string ApplyFailed = "APPLY_FAILED";

    /// <summary>
    /// The nodes failed to apply this request's log entry and skipped it, so the request had no effect. Metadata:
    /// <c>id</c>.
    /// </summary>
    public const string RequestSkipped = "REQUEST_SKIPPED";

    /// <summary>
    /// The disk of the leader or of the receiving node is not responding. Nothing was changed. Metadata: <c>member</c>.
    /// </summary>
    public const string DiskHung = "DISK_HUNG";

    /// <summary>
    /// The bulk operation does not exist, or finished more than a day ago. Metadata: <c>id</c>.
    /// </summary>
    public const string BulkOperationNotFound = "BULK_OPERATION_NOT_FOUND";

    /// <summary>
    /// <c>schedctl cluster accept-time</c> found no majority of clocks that agree on the time within a second. Nothing
    /// was changed.
    /// </summary>
    public const string NoClockQuorum = "NO_CLOCK_QUORUM";

    /// <summary>
    /// The node cannot create a checkpoint, so it cannot send a backup. Usually its disk is full, or a file is corrupt.
    /// Metadata: <c>member</c>.
    /// </summary>
    public const string NoCheckpoint = "NO_CHECKPOINT";

    /// <summary>
    /// The cluster was restored from a backup. Nothing runs until it is resumed.
    /// </summary>
    public const string ClusterPaused = "CLUSTER_PAUSED";

    /// <summary>
    /// The namespace has reached its quota of queues, schedules, unfinished jobs, bytes, batches, key overrides or
    /// submissions per second. Metadata: <c>limit</c>, <c>namespace</c>.
    /// </summary>
    public const string QuotaExceeded = "QUOTA_EXCEEDED";

    /// <summary>
    /// The queue or namespace to delete has workers, or it has jobs or schedules and <c>force</c> is not set. Metadata:
    /// <c>jobs</c>, <c>schedules</c>, <c>workers</c>.
    /// </summary>
    public const string NotEmpty = "NOT_EMPTY";

    /// <summary>
    /// No connected worker has this name. Metadata: <c>worker</c>.
    /// </summary>
    public const string WorkerNotFound = "WORKER_NOT_FOUND";

    /// <summary>
    /// The cluster requires an API token.
    /// </summary>
    public const string TokenRequired = "TOKEN_REQUIRED";

    /// <summary>
    /// The API token is unknown, revoked, expired or incomplete.
    /// </summary>
    public const string TokenInvalid = "TOKEN_INVALID";

    /// <summary>
    /// The API token lacks the required role, or a remote client called a cluster that has authentication disabled.
    /// Metadata: <c>name</c>, <c>namespace</c>, <c>queue</c>, <c>role</c>, <c>unique_key</c>.
    /// </summary>
    public const string PermissionDenied = "PERMISSION_DENIED";

    /// <summary>
    /// No API token matches the request. Metadata: <c>name</c>.
    /// </summary>
    public const string TokenNotFound = "TOKEN_NOT_FOUND";

    /// <summary>
    /// The alert does not exist or has resolved. Metadata: <c>alert</c>.
    /// </summary>
    public const string AlertNotFound = "ALERT_NOT_FOUND";

    /// <summary>
    /// No notification channel has this name. Metadata: <c>name</c>.
    /// </summary>
    public const string ChannelNotFound = "CHANNEL_NOT_FOUND";

    /// <summary>
    /// No endpoint matches this path and HTTP method. Metadata: <c>allow</c>.
    /// </summary>
    public const string UnknownMethod = "UNKNOWN_METHOD";

    /// <summary>
    /// The batch does not exist, or its retention has expired. Metadata: <c>batch</c>.
    /// </summary>
    public const string BatchNotFound = "BATCH_NOT_FOUND";

    /// <summary>
    /// All jobs in the batch have finished, or it was cancelled. Metadata: <c>batch</c>.
    /// </summary>
    public const string BatchDone = "BATCH_DONE";

    /// <summary>
    /// A batch with this name exists with different follow-ups. Metadata: <c>batch</c>.
    /// </summary>
    public const string BatchExists = "BATCH_EXISTS";

    /// <summary>
    /// A record that the request needs is corrupt in the leader's store. A list of jobs or schedules fails where it
    /// reaches such a record. To list the rest, continue with the page token in the error, which is empty if nothing
    /// follows. Metadata: "next_page_token", only for a list.
    /// </summary>
    public const string RecordCorrupt = "RECORD_CORRUPT";

    /// <summary>
    /// The leader, or too many members to leave a majority, have reached 85% of their memory limit. New submissions are
    /// rejected, those of the largest namespaces from 80%. Workers and reads are unaffected. Metadata: <c>member</c>,
    /// <c>namespace</c>.
    /// </summary>
    public const string MemoryFull = "MEMORY_FULL";

    /// <summary>
    /// The namespace has no calendar with this name. Metadata: <c>calendar</c>.
    /// </summary>
    public const string CalendarNotFound = "CALENDAR_NOT_FOUND";

    /// <summary>
    /// Schedules use the calendar. Metadata: <c>calendar</c>.
    /// </summary>
    public const string CalendarInUse = "CALENDAR_IN_USE";

    /// <summary>
    /// A schedule with this name exists outside the set that is being applied.
    /// </summary>
    public const string OwnedByOtherSet = "OWNED_BY_OTHER_SET";

    /// <summary>
    /// The request has a field or an enum value that the node does not know. The node may be older than the client.
    /// </summary>
    public const string UnknownField = "UNKNOWN_FIELD";

    /// <summary>
    /// The request needs a higher feature level than the cluster has. Metadata: <c>feature_level</c>.
    /// </summary>
    public const string FeatureNotEnabled = "FEATURE_NOT_ENABLED";

    /// <summary>
    /// The job would wait for itself: through a batch, a child, an ordered key or a unique key.
    /// </summary>
    public const string DependencyCycle = "DEPENDENCY_CYCLE";

    /// <summary>
    /// An earlier attempt has submitted this group with other items, or in another order. The job waits for another
    /// build. Metadata: <c>group</c>.
    /// </summary>
    public const string ChildrenChanged = "CHILDREN_CHANGED";

    /// <summary>
    /// The family would exceed a quota even in an empty namespace, or has too many groups, children or levels.
    /// Metadata: <c>group</c>, <c>limit</c>.
    /// </summary>
    public const string FamilyTooLarge = "FAMILY_TOO_LARGE";

    /// <summary>
    /// The job would have more than 1,000 steps, or their values more than 4 MiB. Metadata: <c>limit</c>.
    /// </summary>
    public const string StepsTooLarge = "STEPS_TOO_LARGE";

    /// <summary>
    /// The job did not take the signal. The cause is <c>signalled</c> if another value came first, <c>timed_out</c> or
    /// <c>finished</c>. Metadata: <c>cause</c>, <c>id</c>.
    /// </summary>
    public const string SignalTooLate = "SIGNAL_TOO_LATE";

    /// <summary>
    /// The job would have more than 100 signals that it has not waited for, or the values of all its signals more than
    /// 4 MiB. Metadata: <c>limit</c>.
    /// </summary>
    public const string TooManySignals = "TOO_MANY_SIGNALS";

    /// <summary>Whether a client repeats the request; null if the reason is empty or unknown.</summary>
    internal static bool? IsRetryable(string reason) => reason switch
    {
        InvalidField or PayloadTooLarge or RequestTooLarge
            or DueOutOfRange or JobIdReused or JobNotFound
            or QueueNotFound or NamespaceNotFound or AlreadyFinished
            or LeaseLost or AlreadyAcked or SessionExpired
            or LogFull or LimitReached or NotSupported
            or NotLeader or MessageTooLarge or InternalError
            or InvalidState or LeaseNotOwned or UniqueConflict
            or ScheduleNotFound or EtagMismatch or NeverFires
            or MemberExists or MemberNotFound or CannotJoin
            or WouldLoseQuorum or ChangeInProgress or DiskFull
            or RequestSkipped or BulkOperationNotFound or NoClockQuorum
            or QuotaExceeded or NotEmpty or WorkerNotFound
            or TokenRequired or TokenInvalid or PermissionDenied
            or TokenNotFound or AlertNotFound or ChannelNotFound
            or UnknownMethod or BatchNotFound or BatchDone
            or BatchExists or RecordCorrupt or MemoryFull
            or CalendarNotFound or CalendarInUse or OwnedByOtherSet
            or UnknownField or FeatureNotEnabled or DependencyCycle
            or ChildrenChanged or FamilyTooLarge or StepsTooLarge
            or SignalTooLate or TooManySignals => false,
        NoLeader or CommitUnknown or Overloaded
            or Stopping or ApplyFailed or DiskHung
            or NoCheckpoint or ClusterPaused => true,
        _ => null,
    };

    /// <summary>Whether a request with a retryable error certainly had no effect.</summary>
    internal static bool IsNotApplied(string reason) => reason
        is NoLeader
        or Overloaded
        or DiskHung;
}
