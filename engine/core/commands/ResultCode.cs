namespace Sched.Engine;

/// <summary>
/// The result of a command or of one of its items. Expected rejections are result codes; exceptions are for bugs. The
/// numeric values are hashed into the digest, so never change existing values.
/// </summary>
public enum ResultCode : byte
{
    None = 0,

    /// <summary>Succeeded, either now or in an earlier identical request.</summary>
    Done = 1,

    /// <summary>The same job was already submitted. The original result is returned.</summary>
    Duplicate = 2,

    /// <summary>The ID belongs to a job with different content.</summary>
    JobIdReused = 3,

    /// <summary>The job does not exist or is past its retention.</summary>
    JobNotFound = 4,

    /// <summary>The run has finished, so the request cannot change it.</summary>
    AlreadyFinished = 5,

    /// <summary>The fencing token is stale.</summary>
    LeaseLost = 6,

    /// <summary>The lease was already acked with a different outcome.</summary>
    AlreadyAcked = 7,

    /// <summary>The session is unknown or has expired.</summary>
    SessionExpired = 8,

    QueueNotFound = 9,
    NamespaceNotFound = 10,
    TooManyQueues = 11,
    TooManySessions = 12,
    TooManyPolicies = 13,

    /// <summary>The due time is outside the clock's range.</summary>
    DueOutOfRange = 14,

    /// <summary><see cref="Genesis"/> was applied twice, or another command preceded it.</summary>
    BootstrapOutOfOrder = 15,

    /// <summary>
    /// The command needs more work than one log entry may do. Propose the same command again to continue.
    /// </summary>
    Partial = 16,

    /// <summary>The run's state does not allow this operation.</summary>
    InvalidState = 17,

    /// <summary>The lease belongs to another session.</summary>
    LeaseNotOwned = 18,

    /// <summary>Another live job has the unique key. The result identifies that job.</summary>
    UniqueConflict = 19,

    /// <summary>Another live job has the unique key, and the submission asked to return the existing job.</summary>
    ReturnedExisting = 20,

    /// <summary>The follow-up was already submitted or is no longer needed.</summary>
    FollowUpGone = 21,

    /// <summary>No such schedule.</summary>
    ScheduleNotFound = 22,

    /// <summary>
    /// The schedule's revision does not match, or the planned occurrences do not start where the previous plan ended.
    /// </summary>
    RevisionConflict = 23,

    /// <summary>
    /// The leader has not yet planned some occurrences that are already due. Retry the command shortly.
    /// </summary>
    NotSettled = 24,

    TooManySchedules = 25,
    TooManyNamespaces = 26,

    /// <summary>The cluster has reached its live job limit.</summary>
    TooManyJobs = 27,

    /// <summary>A number is too large, or a string is too long: see <see cref="CommandBounds"/>.</summary>
    OutOfBounds = 28,

    /// <summary>The bulk operation does not exist or is past its retention.</summary>
    BulkOperationNotFound = 29,

    /// <summary>
    /// A bulk step or clock rewind was proposed twice, or a step's bulk operation has already finished.
    /// </summary>
    StepRejected = 30,

    TooManyBulkOperations = 31,

    /// <summary>The ID belongs to a bulk operation with different content.</summary>
    BulkOperationIdReused = 32,

    /// <summary>The cluster was restored from a backup and is paused until it is resumed.</summary>
    ClusterPaused = 33,

    // The namespace has reached one of its own limits: see NamespaceLimits.
    QueueQuota = 34,
    ScheduleQuota = 35,
    JobQuota = 36,
    PayloadQuota = 37,
    SubmitQuota = 38,

    /// <summary>The queue or namespace still has live jobs, schedules or workers.</summary>
    NotEmpty = 39,

    /// <summary>Two API tokens already have this name, or the cluster has reached its token limit.</summary>
    TooManyTokens = 40,

    TokenNotFound = 41,

    /// <summary>The schedule set belongs to another caller.</summary>
    NotYourSet = 42,

    /// <summary>The alert does not exist or has resolved.</summary>
    AlertNotFound = 43,

    BatchNotFound = 44,

    /// <summary>The batch has finished or was cancelled, so it accepts no new jobs.</summary>
    BatchDone = 45,

    /// <summary>A batch with this name already exists with different follow-up jobs.</summary>
    BatchReused = 46,

    TooManyBatches = 47,

    /// <summary>An operator has set a limit that an application declares. Its other limits took effect.</summary>
    LimitOverridden = 48,

    /// <summary>The batch has reached its limit of <see cref="Limits.MaxJobsPerBatch"/> jobs.</summary>
    BatchFull = 49,

    /// <summary>The unique key or schedule name already has this version or a higher one. Nothing changed.</summary>
    Superseded = 50,

    /// <summary>The unique key is held by a job that the caller may not cancel.</summary>
    NotYourKey = 51,

    /// <summary>Another application has declared the queue's limits. Nothing changed.</summary>
    NotYourLimits = 52,

    /// <summary>The namespace has reached <see cref="NamespaceLimits.MaxRetainedKeyVersions"/>.</summary>
    VersionQuota = 53,

    /// <summary>The job's schedule has a fixed delay, and another of its runs is live.</summary>
    ScheduleBusy = 54,

    CalendarNotFound = 55,

    /// <summary>A schedule uses the calendar, so it cannot be deleted.</summary>
    CalendarInUse = 56,

    TooManyCalendars = 57,

    /// <summary>The queue cannot change its ordering, because it has unfinished jobs or blocked keys.</summary>
    OrderingInUse = 58,

    /// <summary>
    /// The schedule or setting has changed since the leader authorized the request. Authorize the request again.
    /// </summary>
    ChangedConcurrently = 59,

    /// <summary>See <see cref="Restrictions.LacksCommandRole"/>.</summary>
    CommandRoleRequired = 60,

    /// <summary>See <see cref="Restrictions.ApiTokenId"/>.</summary>
    TokenRevoked = 61,

    /// <summary>The namespace has reached <see cref="Limits.MaxScheduleSetsPerNamespace"/>.</summary>
    TooManySets = 62,

    /// <summary>
    /// The namespace has reached <see cref="NamespaceLimits.KeyOverrides"/>, or the cluster has reached
    /// <see cref="Limits.MaxKeySettings"/>. For an operator's pause, the only limit is
    /// <see cref="Limits.MaxKeySettingsForOperatorPause"/>.
    /// </summary>
    KeyOverrideQuotaExceeded = 63,

    /// <summary>A job or batch to wait for does not exist or is past its retention.</summary>
    TargetNotFound = 64,

    /// <summary>A batch to wait for is still open.</summary>
    BatchOpen = 65,

    /// <summary>The job would wait for itself: through a batch, a child, an ordered key or a unique key.</summary>
    WaitCycle = 66,

    /// <summary>The job has only one attempt, so it cannot save state or be suspended.</summary>
    SingleAttempt = 67,

    /// <summary>The job has reached <see cref="Limits.MaxSuspensionsPerJob"/>.</summary>
    TooManySuspensions = 68,

    /// <summary>The group could never be admitted. The result names the <see cref="FamilyLimit"/>.</summary>
    FamilyTooLarge = 69,

    /// <summary>Nothing was saved. The lease has ended, and the job starts again when it is admitted.</summary>
    WaitsForCapacity = 70,

    /// <summary>The cluster would exceed <see cref="Limits.MaxWaitReferences"/>, or the namespace its share.</summary>
    TooManyWaitReferences = 71,

    /// <summary>The job has a key in an ordered queue, and the move is not forced.</summary>
    MoveBreaksOrder = 72,

    /// <summary>The namespace has reached <see cref="NamespaceLimits.MaxRetainedBatches"/>.</summary>
    BatchQuota = 73,

    /// <summary>The parent has no group of children with this name.</summary>
    GroupNotFound = 74,

    /// <summary>The group exists with another count or hash.</summary>
    ChildrenChanged = 75,

    /// <summary>The group is admitted, and not all of its children have been submitted.</summary>
    ChildrenMissing = 76,

    /// <summary>The lease has ended: the job is suspended, has a <see cref="FamilyWait"/>, or was cancelled.</summary>
    Suspended = 77,

    /// <summary>The job would exceed <see cref="Limits.MaxStepsPerJob"/> or the size of its values.</summary>
    StepsTooLarge = 78,

    /// <summary>The job has a signal with this name and another value.</summary>
    AlreadySignalled = 79,

    /// <summary>The job's wait for this signal has ended without it.</summary>
    SignalTimedOut = 80,

    /// <summary>The job would exceed <see cref="Limits.MaxEarlySignalsPerJob"/> or the size of its signals.</summary>
    TooManySignals = 81,
}
