using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using Sched.Wire.Api;
using Enum = System.Enum;

namespace Sched.Server.Requests;

/// <summary>Factory methods for request and item errors.</summary>
internal static class ApiErrors
{
    /// <summary>How long a throttled caller should wait before it retries.</summary>
    public static readonly TimeSpan ThrottleDelay = TimeSpan.FromMilliseconds(500);

    private static readonly Dictionary<ErrorReason, string> ProtoNamesByReason = Enum.GetValues<ErrorReason>()
        .ToDictionary(reason => reason, reason => ErrorsReflection.Descriptor.EnumTypes
            .Single(type => type.Name == nameof(ErrorReason)).FindValueByNumber((int)reason).Name);

    /// <summary>Rejects the request if there is an error.</summary>
    public static void ThrowIf(ApiError? error)
    {
        if (error is not null)
        {
            throw error.ToException();
        }
    }

    /// <summary>The reason's name in the .proto file.</summary>
    public static string GetReasonName(ErrorReason reason) => ProtoNamesByReason[reason];

    public static ApiError InvalidField(string field, string why) =>
        new(StatusCode.InvalidArgument, ErrorReason.InvalidField, CreateFieldViolations(field, why));

    public static ApiError UnknownField(string field, string what) => new(
        StatusCode.InvalidArgument, ErrorReason.UnknownField,
        CreateFieldViolations(field, $"{what}. The node may be older than the client. Omit it, or upgrade the node."));

    public static ApiError ScheduleNeverFires(string field, string why) =>
        new(StatusCode.InvalidArgument, ErrorReason.NeverFires, CreateFieldViolations(field, why));

    public static ApiError PayloadTooLarge(string field, int bytes) => new(
        StatusCode.InvalidArgument, ErrorReason.PayloadTooLarge,
        CreateFieldViolations(field, $"{bytes} bytes; the limit is {FieldRanges.JobSpec.PayloadLength.Max}."),
        ("limit", $"{FieldRanges.JobSpec.PayloadLength.Max}"));

    /// <param name="field">The list field that is too large.</param>
    /// <param name="size">The actual size.</param>
    /// <param name="limit">The maximum size.</param>
    /// <param name="unit">The unit of the size and the limit: "items" or "bytes".</param>
    public static ApiError RequestTooLarge(string field, long size, int limit, string unit) => new(
        StatusCode.InvalidArgument, ErrorReason.RequestTooLarge,
        CreateFieldViolations(field, $"{size} {unit}; the limit is {limit}."), ("limit", $"{limit}"));

    public static ApiError NoSuchPath(string list) => new(
        StatusCode.Unimplemented, ErrorReason.UnknownMethod,
        $"No endpoint matches this path. GET {list} lists all endpoints.");

    public static ApiError HttpMethodNotAllowed(string method, string allowed) => new(
        StatusCode.Unimplemented, ErrorReason.UnknownMethod, $"This path does not support {method}. Use {allowed}.",
        ("allow", allowed));

    public static ApiError BodyTooLarge(int bytes) => new(
        StatusCode.ResourceExhausted, ErrorReason.MessageTooLarge,
        $"The body is larger than {bytes >> 20} MB. Split it into smaller requests.",
        ("limit", $"{bytes}"));

    public static ApiError NotSupported(string field) => new(
        StatusCode.Unimplemented, ErrorReason.NotSupported,
        CreateFieldViolations(field, "this version does not support it. Omit it."));

    public static ApiError NoLeader() => NoLeader(members: 1, []);

    /// <param name="members">The number of members.</param>
    /// <param name="unreachable">The names of the unreachable members.</param>
    public static ApiError NoLeader(int members, IReadOnlyCollection<string> unreachable)
    {
        const string RetryAfterMs = "500";
        var names = string.Join(", ", unreachable);
        var why = members - unreachable.Count > members / 2
            ? "Try again soon."
            : $"It needs {(members / 2) + 1} of its {members} members, but cannot reach {names}. Start them. If their "
                + "data is lost, see 'schedd force-quorum --help'.";
        return new(
            StatusCode.Unavailable, ErrorReason.NoLeader, $"The cluster has no leader right now. {why}",
            ("retry_after_ms", RetryAfterMs), ("unreachable", names));
    }

    public static ApiError OldClusterStillRunning(string name, string old) => new(
        StatusCode.Unavailable, ErrorReason.NoLeader,
        $"The restored node '{name}' does not start while '{old}' runs in another cluster, because jobs would run in "
        + "both. Stop all old nodes and empty their directories.");

    public static ApiError WaitingToJoin(string name) => new(
        StatusCode.Unavailable, ErrorReason.NoLeader,
        $"Node '{name}' does not belong to a cluster. Use another node, or add this one: schedctl cluster add.");

    public static ApiError MessageTooLarge() => new(
        StatusCode.ResourceExhausted, ErrorReason.MessageTooLarge,
        $"The message exceeds {FieldValidator.MaxMessageBytes} bytes. Send smaller messages.",
        ("limit", $"{FieldValidator.MaxMessageBytes}"));

    public static ApiError NotLeader(string? leader) => leader is null
        ? NoLeader()
        : new(StatusCode.FailedPrecondition, ErrorReason.NotLeader,
            $"Only the leader serves workers. Connect to {leader}.", ("leader", leader));

    public static ApiError CommitUnknown() => new(
        StatusCode.Unavailable, ErrorReason.CommitUnknown,
        "The change may or may not have been committed. Retry with the same IDs; it is applied only once.");

    public static ApiError NestingTooDeep() => InvalidField(Nesting.Field, $"it {Nesting.Error}");

    public static ApiError MalformedRequest() => InvalidField(
        "request",
        "it is not a valid message for this RPC. Generate the client from the .proto files of this version.");

    public static ApiError Internal(string what) => new(StatusCode.Internal, ErrorReason.InternalError, what);

    public static ApiError ClientNotReading(string why) => new(
        StatusCode.ResourceExhausted, ErrorReason.Overloaded,
        $"{why} The stream was closed. Open another one and resume the session.");

    public static ApiError TooManyStreams(string client, long streams) => new(
        StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"Client {client} has reached the limit of {streams} worker streams and polls, or all clients together have "
        + $"reached {4 * streams}. Large requests count as several. Start fewer workers with more slots.",
        ("limit", "streams"));

    public static ApiError TooManyWaiters(string client, long waiters) => new(
        StatusCode.ResourceExhausted, ErrorReason.Overloaded,
        $"Client {client} has reached the limit of {waiters} waits and watches, or all clients together have reached "
        + $"{4 * waiters}. Wait for a batch instead of its jobs, or raise --max-waiters and memory on all nodes.");

    public static ApiError MemoryQuotaExceeded(string client, long bytes) => new(
        StatusCode.ResourceExhausted, ErrorReason.Overloaded,
        $"Client {client} has {bytes >> 20} MB of pending requests and unread responses, or all clients together "
        + "have four times as much. Retry with fewer concurrent large requests.");

    public static ApiError RequestTooSlow(TimeSpan timeout) => new(
        StatusCode.ResourceExhausted, ErrorReason.Overloaded,
        $"The request was not fully received within {timeout.TotalSeconds} s and was dropped. Send smaller requests.");

    public static ApiError Throttled(string why) => new(
        StatusCode.ResourceExhausted, ErrorReason.Overloaded, why,
        ("retry_after_ms", $"{ThrottleDelay.TotalMilliseconds}"));

    public static ApiError Overloaded(string why) =>
        new(StatusCode.ResourceExhausted, ErrorReason.Overloaded, why);

    public static ApiError LogFull(string name) => new(
        StatusCode.ResourceExhausted, ErrorReason.LogFull,
        $"The replicated log is full, because node '{name}' cannot create checkpoints. See that node's logs.",
        ("member", name));

    public static ApiError MemberExists(string name, string address) => new(
        StatusCode.AlreadyExists, ErrorReason.MemberExists,
        $"Node '{name}' at {address} is already a member, with a different name or address. Remove it first, or "
        + "choose another name and address.", ("member", name));

    public static ApiError MemberDataLost(string name) => new(
        StatusCode.AlreadyExists, ErrorReason.MemberExists,
        $"Node '{name}' is a member, but has come back with a new data directory. Replace it: schedctl "
        + $"cluster replace {name}.", ("member", name));

    public static ApiError ReplacementIsMember(string name, string replaced) => new(
        StatusCode.AlreadyExists, ErrorReason.MemberExists,
        $"Node '{name}' is already a member, so it cannot replace '{replaced}'. Name a node with an empty data "
        + $"directory. To finish an interrupted replacement, run: schedctl cluster remove {replaced}.",
        ("member", name));

    /// <summary>
    /// Has the reason of <see cref="NodeNotWaitingToJoin"/>, so that callers wait for the node to start.
    /// </summary>
    public static ApiError MemberIsDown(string name) => new(
        StatusCode.NotFound, ErrorReason.MemberNotFound,
        $"Node '{name}' is already a member, but is unreachable, and no node of that name is waiting to join. Start "
        + "it, or replace it if it has lost its data.", ("member", name));

    public static ApiError WorkerNotFound(string name) => new(
        StatusCode.NotFound, ErrorReason.WorkerNotFound,
        $"No worker in this namespace is named '{name}'. To see the names, run: schedctl worker list.",
        ("worker", name));

    public static ApiError MemberNotFound(string name) => new(
        StatusCode.NotFound, ErrorReason.MemberNotFound,
        $"There is no member '{name}'. To see the names, run: schedctl cluster status.", ("member", name));

    public static ApiError NodeNotWaitingToJoin(string name) => new(
        StatusCode.NotFound, ErrorReason.MemberNotFound,
        $"No node named '{name}' is waiting to join. Start it with an empty data directory and a member in its "
        + $"settings, or give its address: {name}=HOST:RAFT-PORT:PEER-PORT.", ("member", name));

    public static ApiError UniqueKeyNotHeld(string uniqueKey) => new(
        StatusCode.NotFound, ErrorReason.JobNotFound,
        $"No unfinished job in this namespace holds the unique key '{uniqueKey}'.", ("unique_key", uniqueKey));

    /// <summary>The job cannot run again because another unfinished job holds its unique key.</summary>
    public static ApiError UniqueKeyTaken(string id) => new(
        StatusCode.AlreadyExists, ErrorReason.UniqueConflict,
        $"A job with the same unique key as '{id}' has not finished yet. Wait for it, or cancel one of the two.",
        ("id", id));

    /// <summary>A schedule change cannot be undone because the schedule was modified again later.</summary>
    public static ApiError ScheduleChangedSince(string schedule) => new(
        StatusCode.Aborted, ErrorReason.EtagMismatch,
        $"Schedule '{schedule}' has been modified since, so this change was not undone. Choose a revision from "
        + "the schedule's history, and revert to it.",
        ("schedule", schedule));

    public static ApiError BackfillIdReused(string id, string backfill) => new(
        StatusCode.AlreadyExists, ErrorReason.JobIdReused,
        $"Operation '{id}' belongs to the backfill '{backfill}' with a different period or max_concurrency. "
            + "Choose another ID.",
        ("id", id));

    /// <param name="run">The job ID of one of the schedule's unfinished runs.</param>
    public static ApiError MaxConcurrentRunsReached(string schedule, string run) => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        $"Schedule '{schedule}' is at its limit of concurrent runs, and job '{run}' is one of them. Wait for it to "
            + "finish, or cancel it. If it is waiting for a retry, requeue it to run it now.",
        ("id", run), ("schedule", schedule));

    public static ApiError BulkOperationNotFound(string id) => new(
        StatusCode.NotFound, ErrorReason.BulkOperationNotFound,
        $"There is no bulk operation '{id}' in this namespace, or it finished more than a day ago.", ("id", id));

    public static ApiError BulkOperationNotUndoable(string id) => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        $"Bulk operation '{id}' cannot be undone. Only a cancel by filter can be undone, for 24 hours, if it started "
            + "at feature level 2 and was not discarded. Recover the jobs from a backup instead.",
        ("id", id));

    public static ApiError BulkOperationIdReused(string id) => new(
        StatusCode.AlreadyExists, ErrorReason.JobIdReused,
        $"ID '{id}' belongs to another bulk operation. Choose another ID.", ("id", id));

    public static ApiError BatchNotFound(string batch) => new(
        StatusCode.NotFound, ErrorReason.BatchNotFound,
        $"There is no batch '{batch}' in this namespace. Open it first.", ("batch", batch));

    public static ApiError BatchFinished(string batch) => new(
        StatusCode.FailedPrecondition, ErrorReason.BatchDone,
        $"Batch '{batch}' has finished or was cancelled, so it accepts no new jobs. Open a new batch.",
        ("batch", batch));

    public static ApiError BatchAlreadySucceeded(string batch) => new(
        StatusCode.FailedPrecondition, ErrorReason.BatchDone,
        $"Batch '{batch}' has succeeded, so there is nothing to cancel.", ("batch", batch));

    public static ApiError CannotAcceptBatch(string batch, string why) => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState, $"Cannot accept batch '{batch}': {why}.",
        ("batch", batch));

    public static ApiError BatchJobIdReused(string id) => new(
        StatusCode.AlreadyExists, ErrorReason.JobIdReused,
        $"ID '{id}' belongs to a job with a different type or queue, or outside this batch. Choose another ID.",
        ("id", id));

    private static ApiError TooManyBulkOperations() => new(
        StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"The namespace is already running {Limits.MaxRunningBulkOperations} bulk operations, or has run "
        + $"{Limits.MaxRetainedBulkOperations} within the last hour, or is cancelling "
        + $"{Limits.MaxRunningBatchCancellations} batches. Try again when one has finished.",
        ("limit", "bulk operations"));

    private static ApiError TooManyBatches() => new(
        StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"The namespace has {Limits.MaxLiveBatchesPerNamespace:N0} unfinished batches, or "
            + $"{Limits.MaxRetainedBatchesPerNamespace:N0} that have failed or finished within the last hour. "
            + "Close, cancel or accept some: schedctl batch list.",
        ("limit", "batches"));

    private static ApiError BatchFull(string batch) => new(
        StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"Batch '{batch}' has reached the limit of {Limits.MaxJobsPerBatch:N0} jobs. Split the work into more batches.",
        ("limit", "jobs per batch"), ("batch", batch));

    public static ApiError BatchExists(string name) => new(
        StatusCode.AlreadyExists, ErrorReason.BatchExists,
        $"Batch '{name}' already exists with different follow-ups. To continue it, open it with "
                + "the same follow-ups. For a new batch choose another name.", ("batch", name));

    /// <param name="why">The reason, which the message places after "because". It must not end with a period.</param>
    public static ApiError CannotJoin(string name, string why) => new(
        StatusCode.FailedPrecondition, ErrorReason.CannotJoin,
        $"Node '{name}' cannot become a member, because {why}.", ("member", name));

    public static ApiError CannotInitializeCluster(string name, string why) => new(
        StatusCode.FailedPrecondition, ErrorReason.CannotJoin,
        $"Node '{name}' cannot create a cluster, because {why}.", ("member", name));

    public static ApiError WouldLoseQuorum(string name, int staying, IReadOnlyCollection<string> unreachable) => new(
        StatusCode.FailedPrecondition, ErrorReason.WouldLoseQuorum,
        staying == 0
            ? $"Node '{name}' is the last member: without it there is no cluster. Stop it instead."
            : $"Removing '{name}' leaves {staying} members, and {string.Join(", ", unreachable)} "
                + $"{(unreachable.Count == 1 ? "is" : "are")} unreachable, far behind or unable to write. The "
                + "cluster would lose quorum. Start or repair them first.",
        ("member", name), ("unreachable", string.Join(", ", unreachable)));

    public static ApiError MembershipChangeInProgress(string name) => new(
        StatusCode.Aborted, ErrorReason.ChangeInProgress,
        $"Node '{name}' is being added or removed. Wait for that membership change to finish. To cancel an addition, "
        + "stop the new node.", ("member", name));

    public static ApiError CannotTransferLeadership(string name) => new(
        StatusCode.Unavailable, ErrorReason.NoLeader,
        $"Cannot transfer leadership to {name}: that node is unreachable or lagging. Try again.");

    public static ApiError DiskFull(string members) => new(
        StatusCode.ResourceExhausted, ErrorReason.DiskFull,
        $"Disk space is low on {members}. Existing jobs continue. Free some space, but never delete files in the data "
        + "directory.",
        ("member", members));

    public static ApiError NamespaceFillsDisk(string ns, long bytes) => new(
        StatusCode.ResourceExhausted, ErrorReason.DiskFull,
        $"Disk space is running low, and namespace '{ns}' uses about {bytes >> 20} MB, so its new jobs are rejected. "
        + "Existing jobs continue. Delete some of its jobs, or enlarge the disks.",
        ("namespace", ns));

    public static ApiError NamespaceFillsMemory(string ns, long bytes) => new(
        StatusCode.ResourceExhausted, ErrorReason.MemoryFull,
        $"Memory is running low, and namespace '{ns}' uses about {bytes >> 20} MB, so its new jobs are rejected. "
        + "Existing jobs continue. Delete some of its jobs, or add memory.",
        ("namespace", ns));

    public static ApiError RequestNeedsTooMuchMemory(long bytes, long limit) => new(
        StatusCode.InvalidArgument, ErrorReason.RequestTooLarge,
        $"The request needs about {(bytes >> 20) + 1} MB of memory; this node's limit is {limit >> 20} MB. Send fewer "
        + "items in each request.",
        ("limit", $"{limit}"));

    public static ApiError StoreWriteLimitReached(long limitTb) => new(
        StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"The cluster's store has written {limitTb} TB, its limit. Existing jobs continue. An operator must let it be "
        + "rewritten; see the alert STORE_WRITE_LIMIT.");

    public static ApiError MemoryFull(string members, int percent) => new(
        StatusCode.ResourceExhausted, ErrorReason.MemoryFull,
        $"Memory use has reached {percent}% of the limit on {members}, so new jobs are rejected. Existing jobs "
        + "continue. Retry later. Add memory, or shorten the queues' retention and, once jobs have expired, restart "
        + "one node at a time.",
        ("member", members));

    /// <summary>There is no leader because too many members are out of disk space.</summary>
    public static ApiError NoLeaderDiskFull(string members) => new(
        StatusCode.ResourceExhausted, ErrorReason.DiskFull,
        $"The cluster has no leader, because the disk is full on {members}. Free some space, and the cluster "
        + "recovers automatically. Never delete files in the data directory.",
        ("member", members));

    /// <param name="members">The nodes that are unreachable or run an older version.</param>
    public static ApiError MembersNotUpgraded(string members) => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        $"Cannot finalize the upgrade: {members} must be reachable and run the new version. To see the versions, run: "
        + "schedctl cluster status.",
        ("member", members));

    /// <param name="why">A sentence with the required level and the cluster's level.</param>
    public static ApiError FeatureNotEnabled(string why, int requiredLevel) => new(
        StatusCode.FailedPrecondition, ErrorReason.FeatureNotEnabled,
        $"{why} Upgrade all nodes, then run: schedctl cluster finalize.", ("feature_level", $"{requiredLevel}"));

    public static ApiError CannotResumeDevRestore() => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        "This backup was opened with --dev for inspection, so no jobs run here. To restore it, run: "
        + "schedd restore BACKUP --data-dir DIR.");

    public static ApiError CannotResumeCluster(string why) =>
        new(StatusCode.FailedPrecondition, ErrorReason.InvalidState, $"The cluster cannot resume. {why}");

    public static ApiError ClusterPaused() => new(
        StatusCode.Unavailable, ErrorReason.ClusterPaused,
        "This cluster was restored from a backup and is paused: its clock is stopped, and workers receive no jobs. To "
        + "resume it, run: schedctl cluster resume.");

    public static ApiError NoCheckpoint(string name, string why) => new(
        StatusCode.Unavailable, ErrorReason.NoCheckpoint,
        $"Node '{name}' cannot create a checkpoint for a backup: {why}",
        ("member", name));

    public static ApiError LogInMemory() => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        "This node keeps its log in memory, so it cannot be backed up.");

    public static ApiError LogUnreadable(string name, string why) => new(
        StatusCode.Unavailable, ErrorReason.NoCheckpoint, $"Node '{name}' cannot read its log for a backup: {why}",
        ("member", name));

    public static ApiError RecordCorrupt(string detail) => new(
        StatusCode.DataLoss, ErrorReason.RecordCorrupt,
        $"The leader cannot read a record from its store. {detail} Retry in a few seconds: a healthy node takes over "
        + "if there is one. See: schedctl status");

    /// <summary>The next items of a list are corrupt. The cursor skips them; it is null if nothing follows.</summary>
    public static ApiError ListCorrupt(string detail, SearchCursor? after) =>
        RecordCorrupt(detail).WithContext("The list is incomplete. ", ("next_page_token", after?.ToPageToken() ?? ""));

    public static ApiError DiskHung(string name) => new(
        StatusCode.Unavailable, ErrorReason.DiskHung,
        $"The disk of node '{name}' is not responding, so the request was not applied. Try another node.",
        ("member", name));

    /// <param name="what">
    /// Text inserted after "clocks agree" in the message, such as " on the time that was confirmed"; may be empty.
    /// </param>
    public static ApiError NoClockQuorum(string what) => new(
        StatusCode.FailedPrecondition, ErrorReason.NoClockQuorum,
        $"No majority of the nodes' clocks agree{what}, so the cluster's time is unchanged. Check the clocks with "
            + "'schedctl cluster status', correct the skewed ones, and try again.");

    public static ApiError ApplyFailed(long index, string why) => new(
        StatusCode.Unavailable, ErrorReason.ApplyFailed, $"The cluster is not accepting writes. {why}",
        ("index", $"{index}"));

    public static ApiError RequestSkipped(string id) => new(
        StatusCode.FailedPrecondition, ErrorReason.RequestSkipped,
        "The nodes failed to apply this request and skipped it. See their logs, and please report a bug.", ("id", id));

    public static ApiError NodeStopping() => new(
        StatusCode.Unavailable, ErrorReason.Stopping, "This node is shutting down. Try another.");

    /// <param name="remaining">What the queue or namespace still contains.</param>
    /// <param name="queue">The queue being deleted; empty if the namespace itself is being deleted.</param>
    /// <param name="isForced">Whether the delete is forced. Only workers can block a forced delete.</param>
    public static ApiError QueueOrNamespaceNotEmpty(string ns, string queue, Deletion remaining, bool isForced)
    {
        var (what, command) = queue.Length == 0
            ? ($"Namespace '{ns}'", $"namespace delete {ns}")
            : ($"Queue '{queue}'", $"queue delete {queue} --namespace {ns}");
        var more = remaining.Schedules > remaining.ScheduleNames.Count ? ", ..." : "";
        var names = $" ({string.Join(", ", remaining.ScheduleNames)}{more})";
        (long Count, string One, string Many)[] all =
        [
            (remaining.Jobs - remaining.BlockingJobs, "unfinished job", "unfinished jobs"),
            (remaining.BlockingJobs, "failed job that blocks a key", "failed jobs that block keys"),
            (remaining.Schedules, $"schedule{names}", $"schedules{names}"),
            (remaining.Workers, "worker", "workers"), (remaining.Batches, "unfinished batch", "unfinished batches"),
        ];
        var found = all.Where(static each => each.Count > 0)
            .Select(static each => $"{each.Count:N0} {(each.Count == 1 ? each.One : each.Many)}");
        var workers = remaining.Workers == 0 ? "" : " Stop the workers first: schedctl worker drain NAME.";
        var force = isForced
            ? ""
            : $" To also cancel its jobs and delete its schedules, run: schedctl {command} --force.";
        return new ApiError(
            StatusCode.FailedPrecondition, ErrorReason.NotEmpty,
            $"{what} is not empty: {string.Join(", ", found)}.{workers}{force}",
            ("jobs", $"{remaining.Jobs}"), ("schedules", $"{remaining.Schedules}"),
            ("workers", $"{remaining.Workers}"));
    }

    /// <summary>Maps an engine result code to an error. Returns null if the engine accepted the command.</summary>
    /// <param name="what">The ID or name that the request refers to.</param>
    public static ApiError? FromResultCode(ResultCode code, string what) => code switch
    {
        ResultCode.Done or ResultCode.Duplicate or ResultCode.ReturnedExisting or ResultCode.Superseded => null,
        ResultCode.JobIdReused => new(StatusCode.AlreadyExists, ErrorReason.JobIdReused,
            $"ID '{what}' belongs to a job with different content. Use a new ID or the same content.", ("id", what)),
        ResultCode.JobNotFound => JobNotFound(what),
        ResultCode.AlreadyFinished => new(StatusCode.FailedPrecondition, ErrorReason.AlreadyFinished,
            $"Job '{what}' has already finished.", ("id", what)),
        ResultCode.LeaseLost => new(StatusCode.FailedPrecondition, ErrorReason.LeaseLost,
            $"Fencing token {what} is no longer valid: the lease has ended, and another worker may have the job."),
        ResultCode.AlreadyAcked => new(StatusCode.FailedPrecondition, ErrorReason.AlreadyAcked,
            $"The lease with fencing token {what} was already acked with a different result. The first ack wins."),
        ResultCode.LeaseNotOwned => new(StatusCode.FailedPrecondition, ErrorReason.LeaseNotOwned,
            $"Fencing token {what} belongs to another session. If that session has ended, specify it in the request."),
        ResultCode.UniqueConflict => new(StatusCode.AlreadyExists, ErrorReason.UniqueConflict,
            $"Job '{what}' has the same unique key and has not finished. Wait for it, or set "
                + "on_conflict (--unique-conflict) to choose how conflicts are handled.",
            ("id", what)),
        ResultCode.SessionExpired => new(StatusCode.FailedPrecondition, ErrorReason.SessionExpired,
            "The session has ended. Open a new one."),
        ResultCode.QueueNotFound => new(StatusCode.NotFound, ErrorReason.QueueNotFound,
            $"There is no queue '{what}'. To create it, run: schedctl queue put {what}.", ("queue", what)),
        ResultCode.NamespaceNotFound => new(StatusCode.NotFound, ErrorReason.NamespaceNotFound,
            $"There is no namespace '{what}'. To see the names, run: schedctl namespace list.", ("namespace", what)),
        ResultCode.TooManyQueues => LimitReached("queues", Limits.MaxQueues),
        ResultCode.TooManySessions => LimitReached("sessions", Limits.MaxSessions),
        ResultCode.TooManyPolicies => new(StatusCode.ResourceExhausted, ErrorReason.LimitReached,
            $"The namespace has reached the limit of {Limits.MaxPoliciesPerNamespace} distinct job policies. "
                + "Use fewer.",
            ("limit", "policies")),
        ResultCode.DueOutOfRange => new(StatusCode.OutOfRange, ErrorReason.DueOutOfRange,
            CreateFieldViolations("due", "it is too far in the future. The limit is 33 years after cluster creation.")),
        ResultCode.InvalidState => new(StatusCode.FailedPrecondition, ErrorReason.InvalidState,
            $"Job '{what}' cannot be changed in its current state.", ("id", what)),
        ResultCode.ScheduleBusy => ScheduleBusy(what),
        ResultCode.MoveBreaksOrder => MoveBreaksOrder(what),
        ResultCode.CalendarNotFound => CalendarNotFound(what),
        ResultCode.TooManyCalendars => TooManyCalendars(what),
        ResultCode.TooManySets => TooManyScheduleSets(what),
        ResultCode.OrderingInUse => CannotChangeOrdering(what),
        ResultCode.ScheduleNotFound => new(StatusCode.NotFound, ErrorReason.ScheduleNotFound,
            $"There is no schedule '{what}' in this namespace.", ("schedule", what)),
        ResultCode.RevisionConflict => new(StatusCode.Aborted, ErrorReason.EtagMismatch,
            $"Schedule '{what}' was changed since you read it. Read it again and retry your change.",
            ("schedule", what)),
        ResultCode.NotSettled =>
            Overloaded($"Schedule '{what}' is still processing occurrences that are due. Try again."),
        ResultCode.TooManySchedules => LimitReached("schedules", Limits.MaxSchedules),
        ResultCode.TooManyTokens => AuthErrors.TooManyTokens(what),
        ResultCode.TokenNotFound => AuthErrors.TokenNotFound(what),
        ResultCode.NotYourSet => AuthErrors.ScheduleSetNotOwned(what),
        ResultCode.NotYourKey => AuthErrors.UniqueKeyNotOwned(what),
        ResultCode.LimitOverridden => AuthErrors.QueueLimitOverridden(what),
        ResultCode.NotYourLimits => AuthErrors.QueueLimitsNotOwned(what),
        ResultCode.AlertNotFound => new(StatusCode.NotFound, ErrorReason.AlertNotFound,
            $"Alert {what} is not firing. List alerts with: schedctl status", ("alert", what)),
        ResultCode.TooManyNamespaces => LimitReached("namespaces", Limits.MaxNamespaces),
        ResultCode.TooManyJobs => LimitReached("jobs", Limits.MaxLiveJobs),
        ResultCode.BulkOperationNotFound => BulkOperationNotFound(what),
        ResultCode.BulkOperationIdReused => BulkOperationIdReused(what),
        ResultCode.StepRejected => Overloaded("Another step of the bulk operation was applied first. Try again."),
        ResultCode.TooManyBulkOperations => TooManyBulkOperations(),
        ResultCode.BatchNotFound => BatchNotFound(what),
        ResultCode.BatchDone => BatchFinished(what),
        ResultCode.BatchReused => BatchExists(what),
        ResultCode.TooManyBatches => TooManyBatches(),
        ResultCode.BatchFull => BatchFull(what),
        ResultCode.OutOfBounds => InvalidField("request", $"a number or length in '{what}' is out of bounds."),
        _ => FromRareResultCode(code, what),
    };

    private static ApiError? FromRareResultCode(ResultCode code, string what) => code switch
    {
        ResultCode.ChildrenMissing or ResultCode.Suspended or ResultCode.WaitsForCapacity => null,
        ResultCode.CalendarInUse => new(StatusCode.FailedPrecondition, ErrorReason.CalendarInUse,
            $"Schedules use calendar '{what}'. Change or delete them first; 'schedctl calendar get' lists them.",
            ("calendar", what)),
        ResultCode.TokenRevoked => AuthErrors.UnknownToken(),
        ResultCode.ChangedConcurrently => Overloaded($"'{what}' is being changed by other requests. Try again."),
        ResultCode.CommandRoleRequired => AuthErrors.FollowUpNeedsCommandRole(what),
        ResultCode.BootstrapOutOfOrder => NoLeader(),
        ResultCode.ClusterPaused => ClusterPaused(),
        ResultCode.NotEmpty => QueueOrNamespaceNotEmpty(what, "", new Deletion(), isForced: false),
        ResultCode.Partial => Overloaded("The request was too large for one step. Try again."),
        _ => ResumeErrors.FromResultCode(code, what) ?? Internal($"Unexpected code {code} for '{what}'."),
    };

    private static ApiError CalendarNotFound(string schedule) => new(StatusCode.NotFound, ErrorReason.CalendarNotFound,
        $"The calendar of schedule '{schedule}' does not exist. Create it first: schedctl calendar put");

    private static ApiError TooManyScheduleSets(string name) => new(
        StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"Cannot add schedule set '{name}': the limit is {Limits.MaxScheduleSetsPerNamespace:N0} per namespace. "
            + "Use the same set name for all builds of an application, or another namespace.",
        ("limit", "schedule_sets"));

    private static ApiError TooManyCalendars(string name) => new(StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"Cannot add calendar '{name}': the limit is {Limits.MaxCalendarsPerNamespace} per namespace and "
            + $"{Limits.MaxCalendars} per cluster, of which the last tenth is shared. Delete unused calendars.",
        ("limit", "calendars"));

    private static ApiError JobNotFound(string id) => new(StatusCode.NotFound, ErrorReason.JobNotFound,
        $"There is no job '{id}' in this namespace, or its retention has expired.", ("id", id));

    private static ApiError MoveBreaksOrder(string id) => new(StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        $"Job '{id}' has a key in an ordered queue, and a move would break that key's order. Force the move to accept "
            + "that.",
        ("id", id));

    private static ApiError ScheduleBusy(string id) => new(StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        $"Job '{id}' belongs to a schedule with a fixed delay, and another of its runs is active. Wait for that run to "
            + "finish, or cancel it.",
        ("id", id));

    private static ApiError CannotChangeOrdering(string queue) => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        $"Queue '{queue}' cannot change its ordering while it has unfinished jobs or blocked keys. Keep its ordering, "
        + "wait until it is empty, or use a new queue.",
        ("queue", queue));

    /// <summary>The job exists, but its state does not allow the requested change.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="state">The job's state.</param>
    /// <param name="why">The reason and the fix, without a final period.</param>
    public static ApiError InvalidJobState(string id, RunState state, string why) => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState, $"Job '{id}': {why}.",
        ("id", id), ("state", FormatJobState(state)));

    /// <summary>A job in a final state cannot be modified.</summary>
    public static ApiError JobAlreadyFinished(string id, RunState state) => new(
        StatusCode.FailedPrecondition, ErrorReason.AlreadyFinished,
        $"Job '{id}' has finished as {FormatJobState(state)}. Only DEAD and UNKNOWN jobs can run again. "
            + "Submit a new job.",
        ("id", id), ("state", FormatJobState(state)));

    private static FieldViolation[] CreateFieldViolations(string field, string why) =>
        [new FieldViolation { Path = field, Description = why }];

    private static string FormatJobState(RunState state) => state.ToString().ToUpperInvariant();

    private static ApiError LimitReached(string limit, int max) => new(
        StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"The cluster has reached its limit of {max} {limit}"
            + (limit == "namespaces" ? "." : ", or this namespace has used its share of the last tenth."),
        ("limit", limit));
}
