using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The engine's limits, each with its rationale. docs/reference/limits.md shows the summaries of those that affect
/// users.
/// </summary>
public static class Limits
{
    /// <summary>
    /// The number of work units that one log entry may spend. Moving a ticket or releasing a lease costs one unit. An
    /// entry that spends its whole budget takes about 1 ms to apply.
    /// </summary>
    public const int MaxWorkUnitsPerEntry = 16_384;

    /// <summary>
    /// The work units charged for writing an outcome to the store. Moving one wheel entry costs one unit.
    /// </summary>
    public const int WorkUnitsPerOutcome = 16;

    /// <summary>
    /// Once a log entry has read more than this many bytes of jobs and errors, it leaves the rest to a later entry.
    /// This applies from feature level 2. It covers a full bulk step of small dead jobs.
    /// </summary>
    public const int MaxReadBytesPerEntry = 8 << 20;

    /// <summary>
    /// The maximum number of runs in a lease block. A block is sent as one message, and its ack bitmap of one bit per
    /// run takes 32 bytes.
    /// </summary>
    public const int MaxRunsPerGrant = 256;

    /// <summary>
    /// The maximum payload bytes per lease block, so that the block's message fits in the stream's flow-control window.
    /// </summary>
    public const long MaxBytesPerGrant = 1 << 20;

    /// <summary>The maximum number of leases per worker session, counting slots and prefetch.</summary>
    /// <remarks>A single log entry must be able to release them all when the session expires.</remarks>
    public const int MaxLeasesPerSession = 4_096;

    /// <summary>The maximum number of queues per worker session.</summary>
    public const int MaxQueuesPerSession = 16;

    /// <summary>
    /// The maximum number of worker sessions in a cluster. A node accepts as many worker streams and polls, or
    /// proportionally fewer if it has less than 4 GiB of memory. One client can have a quarter of them.
    /// </summary>
    /// <remarks>Each session takes memory on every node, even when idle.</remarks>
    public const int MaxSessions = 20_000;

    /// <summary>The maximum number of queues in a cluster.</summary>
    /// <remarks>The 24-bit queue number in a wheel entry would allow more, but only a million were tested.</remarks>
    public const int MaxQueues = 1_000_000;

    /// <summary>The maximum number of namespaces in a cluster.</summary>
    public const int MaxNamespaces = 10_000;

    /// <summary>
    /// The default quota of queues per namespace, so that one tenant cannot use up the cluster's queues.
    /// </summary>
    public const int DefaultQueueQuota = 10_000;

    /// <summary>The default quota of schedules per namespace.</summary>
    public const int DefaultScheduleQuota = 100_000;

    /// <summary>Effectively unlimited: 64 TiB.</summary>
    public const long MaxPayloadBytesPerNamespace = 1L << 46;

    /// <summary>The maximum number of unfinished jobs in a cluster.</summary>
    /// <remarks>This is about half of the 31-bit row number range, which leaves room for schedule runs.</remarks>
    public const int MaxLiveJobs = 1_000_000_000;

    /// <summary>
    /// The latest due time, measured from the cluster's epoch. The epoch is one year before the cluster was created, so
    /// the limit is 33.8 years after creation. Error messages round this down to 33 years.
    /// </summary>
    /// <remarks>
    /// This is also the maximum cluster time. Jobs that are due later are kept in the timing wheel one millisecond past
    /// this time, so they never fire.
    /// </remarks>
    public const long MaxDueMs = Ticket.MaxDue - 1;

    /// <summary>
    /// The maximum number of distinct job policies in use per namespace, because each policy is kept in memory.
    /// </summary>
    public const int MaxPoliciesPerNamespace = 65_536;

    /// <summary>
    /// The maximum number of ranges of already-fired occurrences that a schedule remembers, so that they do not fire
    /// again after a clock rewind. Each rewind adds one range.
    /// </summary>
    public const int MaxFiredRangesPerSchedule = 8;

    /// <summary>The number of priority levels. Level 0 is the most urgent.</summary>
    public const int PriorityCount = 8;

    /// <summary>The default priority.</summary>
    public const byte DefaultPriority = 3;

    /// <summary>The maximum <see cref="QueueView.PriorityAgingMs"/>: 7 days per priority level.</summary>
    public const long MaxPriorityAgingMs = 7 * 24 * 3_600_000L;

    /// <summary>The default number of attempts, including the first.</summary>
    public const int DefaultMaxAttempts = 12;

    /// <summary>The maximum number of attempts.</summary>
    public const int MaxAllowedAttempts = 1_000;

    /// <summary>The default initial delay, if a retry policy uses exponential backoff.</summary>
    public const long DefaultInitialBackoffMs = 1_000;

    /// <summary>The default maximum delay, if a retry policy uses exponential backoff.</summary>
    public const long DefaultMaxBackoffMs = 3_600_000;

    /// <summary>The maximum number of explicit retry delays.</summary>
    public const int MaxRetryDelayCount = 16;

    /// <summary>The minimum run timeout.</summary>
    public const long MinRunTimeoutMs = 1_000;

    /// <summary>The maximum run timeout.</summary>
    public const long MaxRunTimeoutMs = 7 * 24 * 3_600_000L;

    /// <summary>The minimum snooze. Shorter snoozes would flood the log.</summary>
    public const long MinSnoozeMs = 1_000;

    /// <summary>
    /// A lease expires after this multiple of the run timeout. The margin is needed because a prefetched job may wait
    /// in the worker before its handler starts.
    /// </summary>
    public const int LeaseDeadlineFactor = 2;

    /// <summary>
    /// The most that a new leader extends a lease deadline, so that an outage does not count as run time.
    /// </summary>
    public const long MaxLeaseGraceMs = 10 * 60_000L;

    /// <summary>
    /// The time slice that each fairness key gets per turn, in ms. It covers one long run or up to
    /// <see cref="MaxRunsPerFairnessTurn"/> short runs, so that a key with long runs cannot starve other keys.
    /// </summary>
    public const int FairnessTimeSliceMs = 100;

    /// <summary>
    /// The maximum number of runs that one fairness key gets per round-robin turn. A larger value would not further
    /// reduce the overhead of switching keys.
    /// </summary>
    public const int MaxRunsPerFairnessTurn = 16;

    /// <summary>The maximum number of jobs per period in a rate limit.</summary>
    public const int MaxJobsPerRatePeriod = 1_000_000;

    /// <summary>The maximum period of a rate limit.</summary>
    public const long MaxRatePeriodMs = 24 * 3_600_000L;

    /// <summary>The maximum weight of a fairness key. The default weight is 1.</summary>
    public const int MaxKeyWeight = 100;

    /// <summary>
    /// The default quota per namespace of keys with an override, or with a pause by an operator or an application.
    /// </summary>
    public const int DefaultKeyOverrideQuota = 100_000;

    /// <summary>
    /// The maximum number of keys in a cluster with an override, or with a pause by an operator or an application.
    /// </summary>
    /// <remarks>Each takes about 300 bytes of memory, without its notes.</remarks>
    public const int MaxKeySettings = 1_000_000;

    /// <summary>
    /// The number of keys in a cluster with an override or a pause up to which an operator can pause another key. No
    /// namespace quota applies to an operator's pause.
    /// </summary>
    public const int MaxKeySettingsForOperatorPause = 1_100_000;

    /// <summary>
    /// The maximum number of keys in a cluster that handlers have paused. Further rate-limited jobs are snoozed.
    /// </summary>
    public const int MaxHandlerPausedKeys = 1_000_000;

    /// <summary>
    /// The maximum number of keys in a namespace that handlers have paused. Further rate-limited jobs are snoozed.
    /// </summary>
    public const int MaxHandlerPausedKeysPerNamespace = 100_000;

    /// <summary>The maximum length of a pause that has an end.</summary>
    public const long MaxPauseMs = 366 * 24 * 3_600_000L;

    /// <summary>The shortest pause after a handler reports a rate limit. Shorter pauses would flood the log.</summary>
    public const long MinHandlerPauseMs = 1_000;

    /// <summary>The default of a queue's longest pause after a handler reports a rate limit.</summary>
    public const long DefaultMaxHandlerPauseMs = 3_600_000;

    /// <summary>The maximum of a queue's longest pause after a handler reports a rate limit.</summary>
    public const long MaxHandlerPauseMs = 7 * 24 * 3_600_000L;

    /// <summary>
    /// How many times a job can be rate limited without using an attempt. Each further time uses an attempt, so a job
    /// that is always rate limited eventually becomes dead.
    /// </summary>
    public const int MaxFreeRateLimitedReturns = 100;

    /// <summary>The maximum size of a step's value or cursor, and of a signal's value.</summary>
    public const int MaxValueBytes = 256 * 1024;

    /// <summary>The maximum total size of the values of a job's steps, and that of its signals.</summary>
    public const int MaxValueBytesPerJob = 4 * 1024 * 1024;

    /// <summary>The maximum number of steps per job, including sleeps and waits. Starting over resets it.</summary>
    public const int MaxStepsPerJob = 1_000;

    /// <summary>The maximum number of signals that a job keeps before it has waited for them.</summary>
    public const int MaxEarlySignalsPerJob = 100;

    /// <summary>The maximum size of the raw state that a shell or HTTP worker saves for a job.</summary>
    public const int MaxSavedStateBytes = 4_096;

    /// <summary>
    /// Below feature level 3, the maximum number of jobs in a cluster that have saved state or children. One namespace
    /// can use half.
    /// </summary>
    /// <remarks>Those levels keep saved state in memory, so this is up to 1 GB. A small leader lowers it.</remarks>
    public const int MaxSavedStates = 250_000;

    /// <summary>
    /// The maximum number of wait references in a cluster. Each wait holds two per job and one per batch, and each
    /// parent holds four per group and two per child. One namespace can use half.
    /// </summary>
    /// <remarks>A reference is a target or a pin, and uses about 100 bytes. A small leader lowers the limit.</remarks>
    public const int MaxWaitReferences = 10_000_000;

    /// <summary>The maximum number of jobs and batches that a dependent or a suspended job waits for.</summary>
    public const int MaxWaitTargets = 100;

    /// <summary>The maximum number of children in a group.</summary>
    public const int MaxChildrenPerGroup = 10_000;

    /// <summary>The maximum number of children per job. Starting over resets the count.</summary>
    public const int MaxChildrenPerJob = 100_000;

    /// <summary>The maximum number of groups of children per job. Starting over resets the count.</summary>
    public const int MaxGroupsPerJob = 1_000;

    /// <summary>The maximum number of levels of descendants below a family's root.</summary>
    public const int MaxFamilyDepth = 8;

    /// <summary>
    /// The maximum total size of the results that a group of children returns. Beyond it, each is cut to 4 KiB.
    /// </summary>
    public const int MaxResultBytesPerGroup = 64 * 1024 * 1024;

    /// <summary>How much of a child's error its parent receives.</summary>
    public const int MaxChildErrorBytes = 200;

    /// <summary>The wait references that a group of children counts as, in proportion to its memory.</summary>
    public const int ReferencesPerGroup = 4;

    /// <summary>The wait references that a child counts as: its row and its pin.</summary>
    public const int ReferencesPerChild = 2;

    /// <summary>The first delay of a parent whose children the cluster cannot accept now.</summary>
    public const long MinChildRetryMs = 10_000;

    /// <summary>The longest delay of a parent whose children the cluster cannot accept now.</summary>
    public const long MaxChildRetryMs = 5 * 60_000L;

    /// <summary>
    /// How long a job keeps its precedence while its family is idle. The time doubles with each unfinished job of the
    /// namespace that has lost its precedence, at most seven times.
    /// </summary>
    public const long PrecedenceTimeoutMs = 10 * 60_000L;

    /// <summary>
    /// The maximum number of children that one step cancels or requeues. They use a quarter of an entry's work budget.
    /// </summary>
    public const int MaxChildrenPerStep = 256;

    /// <summary>The maximum number of groups that one log entry finishes, and of its turns at admission.</summary>
    public const int MaxFamilyUpdatesPerEntry = 1_024;

    /// <summary>How many failures make a job dead, even if it makes progress. A requeue resets the count.</summary>
    public const int MaxFailuresPerJob = 1_000;

    /// <summary>How many times a job can be suspended. A requeue resets the count.</summary>
    public const int MaxSuspensionsPerJob = 1_000;

    /// <summary>The minimum length of a suspension. Shorter suspensions would flood the log.</summary>
    public const long MinSuspensionMs = 1_000;

    /// <summary>The default timeout of a wait for jobs or batches.</summary>
    public const long DefaultSuspensionMs = 24 * 3_600_000L;

    /// <summary>The maximum timeout of a wait for jobs or batches.</summary>
    public const long MaxSuspensionMs = 30 * 24 * 3_600_000L;

    /// <summary>The bytes that each awaited job or batch counts toward its namespace's byte quota.</summary>
    public const int QuotaBytesPerWaitTarget = 64;

    /// <summary>
    /// The maximum number of waits that one log entry updates. Each update may finish a run, so this is the number of
    /// outcomes in an entry's work budget.
    /// </summary>
    public const int MaxWaitUpdatesPerEntry = MaxWorkUnitsPerEntry / WorkUnitsPerOutcome;

    /// <summary>The maximum number of pins that one log entry releases, and of children that it drops.</summary>
    public const int MaxUnpinsPerEntry = 4_096;

    /// <summary>The maximum number of unfinished batches per namespace.</summary>
    public const int MaxLiveBatchesPerNamespace = 10_000;

    /// <summary>
    /// The maximum number of batches retained per namespace. Each takes about 800 bytes of memory. At the limit, a new
    /// batch evicts the oldest batch in a final state.
    /// </summary>
    public const int MaxRetainedBatchesPerNamespace = 1_000_000;

    /// <summary>
    /// The number of batches that a namespace may retain for each job of its job quota. Any byte quota also allows this
    /// many.
    /// </summary>
    public const int BatchQuotaPerJob = 10;

    /// <summary>The bytes of a namespace's byte quota that allow it to retain one batch.</summary>
    /// <remarks>This is about the batch's memory. Batches do not reduce the bytes that are left for jobs.</remarks>
    public const int QuotaBytesPerBatch = 1_024;

    /// <summary>
    /// The maximum number of jobs in a batch. A batch keeps all its job IDs on disk, and no quota covers that space.
    /// </summary>
    public const int MaxJobsPerBatch = 10_000_000;

    /// <summary>The maximum total size of a job's follow-ups, excluding their payloads.</summary>
    public const int MaxFollowUpMetadataBytes = 16 * 1024;

    /// <summary>The maximum total size of a job's follow-ups, including their payloads.</summary>
    public const int MaxFollowUpBytes = MaxPayloadBytes + MaxFollowUpMetadataBytes;

    /// <summary>
    /// How many closed sessions are remembered, and for how long, so that late acks from their workers can still be
    /// accepted.
    /// </summary>
    public const int MaxClosedSessions = 65_536;

    public const long ClosedSessionRetentionMs = 24 * 3_600_000L;

    /// <summary>
    /// How many times a job can be released without using an attempt. Further releases use an attempt, so a job that
    /// crashes its workers eventually becomes dead.
    /// </summary>
    public const int MaxUncountedReleases = 10;

    /// <summary>
    /// The maximum number of schedules in a cluster. A schedule takes about as much memory as ten jobs.
    /// </summary>
    public const int MaxSchedules = 10_000_000;

    /// <summary>The maximum number of named calendars in a cluster.</summary>
    public const int MaxCalendars = 1_000;

    /// <summary>The maximum number of named calendars in a namespace.</summary>
    public const int MaxCalendarsPerNamespace = 100;

    /// <summary>The maximum size of a calendar in bytes, which is enough for more than 2,000 dates.</summary>
    public const int MaxCalendarBytes = 32 * 1024;

    /// <summary>The maximum number of schedule sets in a namespace. They count toward its schedule quota.</summary>
    /// <remarks>A set takes up to 30 KB of memory, far more than a schedule.</remarks>
    public const int MaxScheduleSetsPerNamespace = 1_000;

    public const int MaxBuildsPerScheduleSet = 32;

    /// <summary>
    /// The maximum number of processes tracked per application build. Additional processes can run the build, but their
    /// shutdown is not recorded.
    /// </summary>
    public const int MaxProcessesPerAppBuild = 32;

    /// <summary>
    /// The maximum number of values that the server can store with a schedule set: one per declared schedule, and one
    /// for the build.
    /// </summary>
    public const int MaxStateValuesPerScheduleSet = 1_001;

    /// <summary>
    /// An application build that has not renewed its claim on its schedule set for this long is considered to have
    /// stopped running.
    /// </summary>
    public const long AppBuildClaimTimeoutMs = 10 * 60_000;

    /// <summary>
    /// The default minimum interval between a schedule's occurrences. It guards against typos such as <c>1ms</c> for
    /// <c>1m</c>, which would fill the disk within minutes. A namespace can override it.
    /// </summary>
    public const long DefaultMinScheduleIntervalMs = 1_000;

    public const long MaxScheduleIntervalFloorMs = 24 * 3_600_000;

    /// <summary>
    /// The work units charged for firing one occurrence, which creates a run, an options row and a history row.
    /// </summary>
    public const int WorkUnitsPerOccurrence = 8;

    /// <summary>The maximum number of unfinished runs per schedule, regardless of its overlap policy.</summary>
    public const int MaxLiveRunsPerSchedule = 1_000;

    /// <summary>How long a replaced or deleted schedule revision can be restored.</summary>
    public const long ScheduleChangeRetentionMs = 30 * 24 * 3_600_000L;

    /// <summary>
    /// The maximum number of changes retained per schedule, so that a schedule that changes every second cannot fill
    /// the disk.
    /// </summary>
    public const int MaxChangesPerSchedule = 100;

    /// <summary>
    /// The maximum number of schedule changes retained per cluster. Each takes about 140 bytes of memory.
    /// </summary>
    public const int MaxScheduleChangesPerCluster = 1_000_000;

    /// <summary>
    /// The maximum number of audit events retained. A full audit log adds a few MB to each checkpoint. A busy cluster
    /// produces a few dozen events a day.
    /// </summary>
    public const int MaxAuditEvents = 10_000;

    /// <summary>Maximum audit events for logins and rejected tokens. These are kept in a separate list.</summary>
    public const int MaxLoginAuditEvents = 2_000;

    /// <summary>
    /// Repeated logins with the same caller and login name within this window produce one audit event.
    /// </summary>
    public const long AuditLoginMergeWindowMs = 3_600_000;

    /// <summary>Audit retention: one quarter, as auditors typically require.</summary>
    public const long AuditRetentionMs = 90 * 24 * 3_600_000L;

    /// <summary>
    /// Repeated job actions by the same caller within this window are merged into one audit event. Otherwise an
    /// application that constantly cancels jobs would push operator actions out of the audit log.
    /// </summary>
    public const long AuditMergeWindowMs = 60_000;

    /// <summary>
    /// A partial time zone data upload is discarded if the next part does not arrive within this time.
    /// </summary>
    public const long TimeZoneUploadTimeoutMs = 60_000;

    /// <summary>The maximum number of a schedule's occurrences that may wait for an earlier run to finish.</summary>
    public const int MaxWaitingOccurrences = 64;

    /// <summary>
    /// The maximum number of missed occurrences that may wait to run, per schedule and across outages. It is low enough
    /// that one log entry can update all their jobs.
    /// </summary>
    public const int MaxWaitingMissedOccurrences = MaxWorkUnitsPerEntry / WorkUnitsPerOutcome;

    /// <summary>
    /// The maximum number of days of skipped occurrences that one planning step reports. It matches the one-year
    /// retention of daily stats.
    /// </summary>
    public const int MaxSkippedDaysPerPlanStep = 366;

    /// <summary>The default number of missed occurrences that a schedule catches up on.</summary>
    public const int DefaultCatchUpOccurrences = 100;

    /// <summary>The maximum number of missed occurrences that a schedule catches up on.</summary>
    public const int MaxCatchUpOccurrences = 1_000;

    /// <summary>
    /// The default misfire threshold: an occurrence up to this late counts as on time. It is longer than a leader
    /// failover.
    /// </summary>
    public const int DefaultMisfireThresholdMs = 60_000;

    /// <summary>The minimum misfire threshold.</summary>
    public const int MinMisfireThresholdMs = 1_000;

    /// <summary>The maximum misfire threshold.</summary>
    public const int MaxMisfireThresholdMs = 3_600_000;

    /// <summary>
    /// The maximum number of concurrent bulk operations per namespace. It is low because each operation reads many
    /// records.
    /// </summary>
    public const int MaxRunningBulkOperations = 4;

    /// <summary>
    /// The maximum number of concurrent batch cancellations per namespace; further requests are rejected. Without a
    /// limit, clients could start cancellations faster than the leader completes them.
    /// </summary>
    public const int MaxRunningBatchCancellations = 1_024;

    /// <summary>
    /// The maximum number of bulk operations retained per namespace. At the limit, a new operation is rejected unless
    /// an old one finished at least an hour ago and can be evicted.
    /// </summary>
    public const int MaxRetainedBulkOperations = 1_024;

    /// <summary>How long a finished bulk operation is retained.</summary>
    public const long BulkOperationRetentionMs = 24 * 3_600_000L;

    /// <summary>How long a bulk cancellation can be undone after it has cancelled its last job.</summary>
    public const long UndoRetentionMs = 24 * 3_600_000L;

    /// <summary>
    /// The maximum number of runs per bulk operation step. Finishing this many runs uses a log entry's whole work
    /// budget.
    /// </summary>
    public const int MaxRunsPerBulkStep = MaxWorkUnitsPerEntry / WorkUnitsPerOutcome;

    public const int MaxJobFilterBytes = 8 * 1024;

    /// <summary>The maximum number of API tokens per cluster.</summary>
    /// <remarks>All tokens are written to each checkpoint and are listed without paging.</remarks>
    public const int MaxApiTokens = 10_000;

    /// <summary>The maximum number of API tokens with the same name, which allows rotation without downtime.</summary>
    public const int MaxApiTokensPerName = 2;

    /// <summary>
    /// The maximum number of logins per user. Each browser uses one. At the limit, a new login evicts the oldest.
    /// </summary>
    public const int MaxLoginsPerUser = 10;

    /// <summary>The maximum number of cluster settings. All are written to each checkpoint.</summary>
    public const int MaxClusterSettings = 200;

    public const int MaxSettingBytes = 16 * 1024;

    /// <summary>
    /// The maximum size of a token's serialized role bindings, which is enough for a few hundred queues or namespaces.
    /// </summary>
    public const int MaxRoleBindingBytes = 16 * 1024;

    /// <summary>The lower bound of the default grace period before an overdue schedule is reported as late.</summary>
    public const long MinLateScheduleGraceMs = 5 * 60_000L;

    /// <summary>The upper bound of the default grace period before an overdue schedule is reported as late.</summary>
    public const long MaxLateScheduleGraceMs = 4 * 3_600_000L;

    /// <summary>
    /// The maximum number of firing alerts across all namespaces. Together they use less than a megabyte.
    /// </summary>
    public const int MaxFiringAlerts = 1_000;

    /// <summary>The maximum number of alert notifications waiting for delivery.</summary>
    public const int MaxPendingNotifications = 10_000;

    public const int MaxNotificationBytes = 4 * 1024;

    /// <summary>
    /// The maximum length of an alert's cause, which is enough for the first line of an error plus a few words.
    /// </summary>
    public const int MaxAlertCauseChars = 512;

    /// <summary>The maximum length of a job ID.</summary>
    public const int MaxJobIdChars = 128;

    /// <summary>The maximum length of a job type, key, queue name or namespace name.</summary>
    public const int MaxNameChars = 128;

    /// <summary>
    /// The maximum length of the note that explains why a queue or schedule is paused. It is short because all notes
    /// are held in memory.
    /// </summary>
    public const int MaxPauseNoteChars = 200;

    /// <summary>The maximum size of a job's error: 1 KiB for the message and 4 KiB for the stack trace.</summary>
    public const int MaxErrorBytes = 5 * 1_024;

    /// <summary>The maximum size of a job's result.</summary>
    public const int MaxResultBytes = 256 * 1024;

    /// <summary>
    /// How much of a result its job's outcome holds, and so what remains of a result that is too large. Below feature
    /// level 3, it is the maximum size of a result.
    /// </summary>
    public const int MaxInlineResultBytes = 4_096;

    /// <summary>The maximum size of a job's payload.</summary>
    public const int MaxPayloadBytes = 256 * 1024;

    /// <summary>The maximum size of a job's payload below feature level 3.</summary>
    public const int MaxLevel2PayloadBytes = 64 * 1024;

    /// <summary>The maximum number of jobs in one submit request.</summary>
    public const int MaxJobsPerSubmit = 1_000;

    /// <summary>
    /// The maximum total size of the jobs in one submit request. Fields shared by a block count once per job.
    /// </summary>
    public const int MaxSubmitBytes = 4 * 1024 * 1024;

    /// <summary>The default session TTL of a streaming worker.</summary>
    public const long DefaultSessionTtlMs = 15_000;

    /// <summary>The minimum session TTL of a streaming worker. Shorter sessions could expire by accident.</summary>
    public const long MinSessionTtlMs = 3_000;

    /// <summary>
    /// The maximum session TTL of a streaming worker. Longer sessions would delay a lost worker's jobs.
    /// </summary>
    public const long MaxSessionTtlMs = 60_000;

    /// <summary>
    /// The default session TTL of a polling worker. It is long because these workers send no keep-alives while a
    /// handler runs.
    /// </summary>
    public const long DefaultPollSessionTtlMs = 5 * 60_000;

    /// <summary>The minimum session TTL of a polling worker.</summary>
    public const long MinPollSessionTtlMs = 10_000;

    /// <summary>The maximum session TTL of a polling worker.</summary>
    public const long MaxPollSessionTtlMs = 12 * 3_600_000;

    /// <summary>The default retention of successful jobs. A queue can override it.</summary>
    public const int DefaultSuccessRetentionHours = 24;

    /// <summary>The default retention of jobs that finished without succeeding.</summary>
    public const int DefaultFailureRetentionHours = 14 * 24;

    /// <summary>The maximum retention of finished jobs.</summary>
    public const int MaxRetentionHours = 366 * 24;

    /// <summary>
    /// The minimum retention of a finished job, even beyond the limits on the number of finished jobs. Duplicate
    /// submissions are detected for at least this long.
    /// </summary>
    public const long MinRetentionMs = 3_600_000;

    /// <summary>
    /// How long the highest version of a unique key or schedule name is retained after it was last raised. A repeated
    /// or reordered operation is detected for this long.
    /// </summary>
    /// <remarks>This equals the default retention of a succeeded job, and therefore of its ID.</remarks>
    public const long KeyVersionRetentionMs = 24 * 3_600_000L;

    /// <summary>The bytes that each retained version counts toward its namespace's byte quota.</summary>
    /// <remarks>This is about the memory that its row and its index entry use.</remarks>
    public const int QuotaBytesPerVersion = 64;

    /// <summary>The number of versions that a namespace may retain for each job of its job quota.</summary>
    /// <remarks>A version outlives its job by a day, so this allows one job after another every 15 minutes.</remarks>
    public const int VersionQuotaPerJob = 100;

    /// <summary>The number of versions that a namespace without a job quota may retain.</summary>
    /// <remarks>This is about 640 MB, or 115 new keys per second all day.</remarks>
    public const int DefaultVersionQuota = 10_000_000;

    /// <summary>
    /// A finished job is evicted after this many newer ones in its queue, unless it can be requeued.
    /// </summary>
    public const long MaxOutcomesPerQueue = 1_000_000;

    /// <summary>
    /// The outcomes that a namespace keeps. Beyond them its oldest are evicted, unless their jobs can be requeued.
    /// </summary>
    public const long MaxOutcomesPerNamespace = 20_000_000;

    /// <summary>History pages, and so lists, reach back this many outcomes, or an hour if that is more.</summary>
    public const long MaxOutcomesPerCluster = 20_000_000;

    /// <summary>The answers that the cluster keeps for retried calls. Each needs about 50 bytes of memory.</summary>
    public const long MaxAnswers = 500_000;
}
