namespace Sched.Engine;

/// <summary>The current state of a queue.</summary>
public readonly record struct QueueView(
    uint Number,
    uint NamespaceNumber,
    string Name,
    long ScheduledCount,
    long ReadyCount,
    long LeasedCount,
    RunPolicy DefaultPolicy)
{
    /// <summary>After this many consecutive failures, the whole queue is considered to be failing.</summary>
    public const int FailureStreakThreshold = 5;

    public long SucceededCount { get; init; }
    public long DeadCount { get; init; }
    public long CancelledCount { get; init; }
    public long ExpiredCount { get; init; }
    public long UnknownOutcomeCount { get; init; }

    /// <summary>The number of ready runs that are blocked by their key's limit, order or pause.</summary>
    public long KeyThrottledRunCount { get; init; }

    /// <summary>The policy for runs that specify no options.</summary>
    public RunPolicy EffectivePolicy => DefaultPolicy.WithDefaults();

    /// <summary>The number of attempts that have failed since the queue's last successful run.</summary>
    public long ConsecutiveFailures { get; init; }

    /// <summary>The most recently failed run; 0 if a run has succeeded since.</summary>
    public long LastFailedRunSeq { get; init; }

    /// <summary>
    /// When a success last ended a streak of at least <see cref="FailureStreakThreshold"/> failures; 0 for never.
    /// </summary>
    public long FailureStreakEndedAtMs { get; init; }

    /// <summary>
    /// Whether the whole queue appears to be failing: it still has live or dead jobs, and its consecutive failures are
    /// too many to be caused by individual jobs.
    /// </summary>
    public bool IsFailing =>
        ConsecutiveFailures >= FailureStreakThreshold
        && ScheduledCount + ReadyCount + LeasedCount + DeadCount + UnknownOutcomeCount > 0;

    /// <summary>The number of live or finished runs whose last attempt failed.</summary>
    public long FailedCount { get; init; }

    public QueueLimits Limits { get; init; }

    /// <summary>The part of <see cref="Limits"/> that an application has declared in code.</summary>
    public QueueLimits DeclaredLimits { get; init; }

    public RetentionPolicy Retention { get; init; }

    /// <summary>
    /// Priority aging: after waiting this long, a run ranks like a new run of the next higher priority. 0 means strict
    /// priority order.
    /// </summary>
    public long PriorityAgingMs { get; init; }

    public KeyOrdering Ordering { get; init; }

    /// <summary>The number of keys that a dead or unknown job blocks.</summary>
    public int BlockedKeyCount { get; init; }

    /// <summary>Whether any source has paused the queue.</summary>
    public bool IsPaused { get; init; }

    /// <summary>A human-readable reason for the operator's pause.</summary>
    public string PauseNote { get; init; } = "";

    /// <summary>See <see cref="PutQueue.MaxHandlerPauseMs"/>.</summary>
    public long MaxHandlerPauseMs { get; init; }

    /// <summary>Whether the queue was deleted and only its history remains.</summary>
    public bool IsDeleted { get; init; }

    /// <summary>The number of schedules whose jobs go to this queue.</summary>
    public int ScheduleCount { get; init; }

    /// <summary>The number of follow-ups waiting to be submitted for this queue's finished jobs.</summary>
    public int PendingFollowUpCount { get; init; }

    /// <summary>The number of open sessions that pull from the queue.</summary>
    public int SessionCount { get; init; }

    /// <summary>
    /// The queue's newest open session, or else its last recorded closed session; 0 for none. Approximate, because
    /// sessions that never held a lease are recorded at most once a minute.
    /// </summary>
    public uint LastSessionNumber { get; init; }
}

/// <summary>The current state and limits of a namespace.</summary>
public sealed record NamespaceView(string Name, NamespaceLimits Limits)
{
    public int QueueCount { get; init; }

    /// <summary>
    /// The number of deleted queues whose history is still retained. They count toward the namespace's queue limit.
    /// </summary>
    public int DeletedQueueCount { get; init; }

    public long ScheduleCount { get; init; }
    public long LiveJobCount { get; init; }

    /// <summary>The number of follow-ups of finished jobs that have not been submitted yet.</summary>
    public long PendingFollowUpCount { get; init; }

    /// <summary>What the live jobs and the retained versions count toward the byte quota.</summary>
    public long UsedQuotaBytes { get; init; }

    /// <summary>The number of live or finished runs whose last attempt failed.</summary>
    public long FailedCount { get; init; }

    public long DeadCount { get; init; }
    public long UnknownOutcomeCount { get; init; }

    /// <summary>The number of open worker sessions.</summary>
    public int SessionCount { get; init; }

    public long ScheduledCount { get; init; }
    public long ReadyCount { get; init; }
    public long LeasedCount { get; init; }
    public StatsView Stats { get; init; }
}

/// <summary>The current state of a live run. <see cref="State"/> is None if the run is not live.</summary>
public readonly record struct RunView(
    RunState State, int Attempts, FencingToken LeaseToken, long DueMs, long LeasedAtMs, bool IsCancelling)
{
    /// <summary>When the run could first start. Its maximum age is measured from this time.</summary>
    public long FirstDueMs { get; init; }

    /// <summary>The run's current queue. It may have been moved since submission.</summary>
    public uint QueueNumber { get; init; }

    /// <summary>The session that holds the lease, or held it last.</summary>
    public uint SessionNumber { get; init; }

    /// <summary>Fencing token of the newest lease that has an <see cref="AttemptRecord"/>.</summary>
    public FencingToken LastAttemptToken { get; init; }

    /// <summary>When the last attempt failed; 0 if it did not fail.</summary>
    public long FailedAtMs { get; init; }

    /// <summary>See <see cref="OutcomeRecord.MayHaveRunTwice"/>.</summary>
    public bool MayHaveRunTwice { get; init; }

    /// <summary>How many workers were lost while holding the run, up to 255.</summary>
    public int LostWorkerCount { get; init; }

    /// <summary>
    /// The sequence number of the older run with the same unique key that this run is waiting for; 0 for none.
    /// </summary>
    public long BlockedByRunSeq { get; init; }

    /// <summary>Whether the run's handler waits for other jobs. <see cref="DueMs"/> is then the timeout.</summary>
    public bool IsSuspended { get; init; }

    /// <summary>Whether the run has no timer. <see cref="DueMs"/> is then its first due time.</summary>
    public bool IsParked { get; init; }

    /// <summary>
    /// Whether the run waits for its children or for room. Unless it waits to retry, <see cref="DueMs"/> is then only
    /// its <see cref="FirstDueMs"/>.
    /// </summary>
    public FamilyWait FamilyWait { get; init; }
}

/// <summary>A schedule that needs more occurrences planned.</summary>
/// <param name="ScheduleSeq">The schedule's sequence number.</param>
/// <param name="Revision">The schedule revision to plan occurrences for.</param>
/// <param name="PlanAfterMs">All occurrences up to this time are already planned.</param>
/// <param name="PausedUntilMs">Occurrences up to this time are skipped, because the schedule was paused.</param>
/// <param name="MaxOccurrences">The maximum number of additional occurrences that may be planned.</param>
/// <param name="IsBackfill">Whether the schedule is a backfill.</param>
public readonly record struct PlanningRequest(
    long ScheduleSeq, long Revision, long PlanAfterMs, long PausedUntilMs, int MaxOccurrences, bool IsBackfill)
{
    /// <summary>See <see cref="ScheduleStep.ReplacedFireTimeMs"/>.</summary>
    public long? ReplacedFireTimeMs { get; init; }

    public uint NamespaceNumber { get; init; }

    /// <summary>The due time of the last planned catch-up run; 0 for none.</summary>
    public long LastCatchUpDueMs { get; init; }

    /// <summary>The schedule's calendar; null for none.</summary>
    public CalendarView? Calendar { get; init; }

    /// <summary>
    /// For a schedule that moves occurrences, when its fire times were put, unless it was paused. Occurrences that the
    /// calendar moves to this time or earlier never run. Otherwise null.
    /// </summary>
    public long? MovedOccurrenceCutoffMs { get; init; }

    /// <summary>
    /// Whether <see cref="MovedOccurrenceCutoffMs"/> is the schedule's creation, so that earlier occurrences need no
    /// outcome.
    /// </summary>
    public bool IsFirstDefinition { get; init; }

    /// <summary>
    /// The time up to which a put must settle the occurrences of a schedule that moves them: the time of the put, or
    /// the start of the pause. They are not merged with later occurrences. Null for none.
    /// </summary>
    public long? MergeBoundaryMs { get; init; }

    /// <summary>
    /// Whether the schedule is paused. Only the occurrences up to <see cref="MergeBoundaryMs"/> are needed.
    /// </summary>
    public bool IsPaused { get; init; }

    /// <summary>When the last run finished; 0 for never.</summary>
    public long LastRunFinishedAtMs { get; init; }

    /// <summary>Occurrences that fired before a clock rewind. They do not fire again.</summary>
    public IReadOnlyList<FiredRange> FiredRanges { get; init; } = [];

    /// <summary>The job's payload size, rounded up to a power of two.</summary>
    public long MaxPayloadBytes { get; init; }
}

/// <summary>A range of occurrences, both ends included.</summary>
public readonly record struct FiredRange(long FromMs, long ToMs)
{
    public bool Contains(long occurrenceMs) => FromMs <= occurrenceMs && occurrenceMs <= ToMs;
}

/// <summary>The current state of a schedule.</summary>
public sealed record ScheduleView(long Seq, long Revision, uint NamespaceNumber, uint QueueNumber)
{
    /// <summary>The maximum length of <see cref="RecentRuns"/>.</summary>
    public const int MaxRecentRuns = OccurrenceHistory.MaxRecentOccurrences;

    /// <summary>Hash of the whole definition: <see cref="Engine.ContentHash"/>.</summary>
    public ulong ContentHash { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>A human-readable reason for the pause.</summary>
    public string PauseNote { get; init; } = "";

    /// <summary>Whether the schedule is paused only by <see cref="ScheduleChange.PauseUndeclared"/>.</summary>
    public bool IsPausedAsUndeclared { get; init; }

    public bool IsBackfill { get; init; }

    /// <summary>Whether the schedule has no more occurrences.</summary>
    public bool IsExhausted { get; init; }

    /// <summary>All occurrences up to this time are already planned.</summary>
    public long PlannedUntilMs { get; init; }

    /// <summary>The upcoming occurrences that are planned but have not fired yet.</summary>
    public IReadOnlyList<PlannedOccurrence> UpcomingOccurrences { get; init; } = [];

    /// <summary>The live runs of the schedule, oldest first.</summary>
    public IReadOnlyList<long> LiveRunSeqs { get; init; } = [];

    /// <summary>
    /// The live runs that were triggered manually. Unlike scheduled runs, they have client-supplied job IDs.
    /// </summary>
    public IReadOnlyList<long> ManualRunSeqs { get; init; } = [];

    /// <summary>
    /// The number of occurrences that have fired but are waiting for their due time or for an earlier run to finish.
    /// </summary>
    public int WaitingOccurrenceCount { get; init; }

    public int RunsLeft { get; init; }
    public long LastSucceededAtMs { get; init; }
    public long LastFailedAtMs { get; init; }

    /// <summary>When the last run finished, whatever its outcome; 0 for never.</summary>
    public long LastFinishedAtMs { get; init; }

    /// <inheritdoc cref="SchedulePolicy.HasFixedDelay"/>
    public bool HasFixedDelay { get; init; }

    /// <summary>The schedule's calendar; null for none.</summary>
    public CalendarView? Calendar { get; init; }

    /// <inheritdoc cref="SchedulePolicy.MovesOccurrences"/>
    public bool MovesOccurrences { get; init; }

    /// <summary>Whether the last finished run failed.</summary>
    public bool HasLastRunFailed => LastFailedAtMs > LastSucceededAtMs;

    /// <inheritdoc cref="OccurrenceHistory.AwaitingSuccessSinceMs"/>
    public long AwaitingSuccessSinceMs { get; init; }

    /// <summary>When the schedule became late, meaning that no run succeeded in time; null if it is not late.</summary>
    public long? LateSinceMs { get; init; }

    /// <summary>The median duration of recent successful runs; 0 if there are none.</summary>
    public int TypicalRunMs { get; init; }

    /// <summary>Recent occurrences, newest first.</summary>
    public IReadOnlyList<OccurrenceEntry> RecentRuns { get; init; } = [];

    /// <summary>
    /// The number of occurrences with each outcome since the schedule was created, indexed by
    /// <see cref="ScheduleOutcome"/>.
    /// </summary>
    public IReadOnlyList<long> CountsByOutcome { get; init; } = [];
}

/// <summary>Locates a schedule's definition in the store.</summary>
/// <param name="Seq">The schedule's ID.</param>
/// <param name="Revision">Sequence number of the record that holds the definition.</param>
/// <param name="NamespaceNumber">The namespace.</param>
/// <param name="QueueNumber">The schedule's target queue.</param>
/// <param name="IsBackfill">Whether the schedule is a backfill.</param>
public readonly record struct ScheduleRef(
    long Seq, long Revision, uint NamespaceNumber, uint QueueNumber, bool IsBackfill);

/// <summary>What an overview needs to decide whether to examine a schedule.</summary>
/// <param name="Seq">The schedule's ID.</param>
/// <param name="Traits">Its queue and state.</param>
/// <param name="LongestRunMs">The longest run of its last 40 days; 0 if unknown.</param>
public readonly record struct ScheduleSummary(long Seq, ScheduleTraits Traits, int LongestRunMs);

/// <summary>A schedule's queue and state, which many schedules share. See <see cref="ScheduleView"/>.</summary>
/// <param name="WorstOutcome">The worst outcome of its last 40 days.</param>
public readonly record struct ScheduleTraits(
    uint QueueNumber, bool IsBackfill, bool IsPaused, bool HasLastRunFailed, bool IsLate, DayOutcome WorstOutcome);

/// <summary>A schedule that has gone too long without a successful run.</summary>
/// <param name="Revision">Sequence number of the record that holds the schedule's name.</param>
/// <param name="NamespaceNumber">The namespace.</param>
/// <param name="QueueNumber">The schedule's target queue.</param>
/// <param name="SuccessExpectedSinceMs">The first due time after the schedule's last success.</param>
public readonly record struct OverdueSchedule(
    long Revision, uint NamespaceNumber, uint QueueNumber, long SuccessExpectedSinceMs);

/// <summary>A schedule that skips occurrences because one of its runs waits.</summary>
/// <param name="Revision">Sequence number of the record that holds the schedule's name.</param>
/// <param name="NamespaceNumber">The namespace.</param>
public readonly record struct BlockedSchedule(long Revision, uint NamespaceNumber);

/// <summary>When a schedule last succeeded.</summary>
/// <param name="ScheduleRevision">Sequence number of the record that holds the schedule's name.</param>
/// <param name="NamespaceNumber">The namespace.</param>
/// <param name="SucceededAtMs">The time of the last success; 0 for never.</param>
/// <param name="IsScheduleLate">Whether the schedule has gone too long without a successful run.</param>
public readonly record struct LastSuccess(
    long ScheduleRevision, uint NamespaceNumber, long SucceededAtMs, bool IsScheduleLate);

/// <summary>The load on a queue.</summary>
/// <param name="QueueNumber">The queue.</param>
/// <param name="NamespaceNumber">Its namespace.</param>
/// <param name="RecentJobCount">
/// The number of jobs that are ready or running, or were started in the current or previous hour.
/// </param>
public readonly record struct QueueLoad(uint QueueNumber, uint NamespaceNumber, long RecentJobCount)
{
    /// <summary>The number of unfinished jobs.</summary>
    public long LiveJobCount { get; init; }

    /// <summary>The number of jobs ever received, excluding cancelled jobs and dead jobs that were purged.</summary>
    public long ReceivedJobCount { get; init; }
}

/// <summary>The outcome of one occurrence, or of consecutive occurrences with the same outcome.</summary>
/// <param name="Outcome">The outcome.</param>
/// <param name="FirstFireTimeMs">The first occurrence.</param>
/// <param name="LastFireTimeMs">The last occurrence.</param>
/// <param name="Count">The number of occurrences.</param>
/// <param name="IsCountLowerBound">Whether the count is only a lower bound.</param>
/// <param name="RunSeq">The run that was started; 0 for none.</param>
public readonly record struct OccurrenceEntry(
    ScheduleOutcome Outcome, long FirstFireTimeMs, long LastFireTimeMs, int Count, bool IsCountLowerBound, long RunSeq)
{
    /// <summary>The run's final state; None if it is unfinished or there is no run.</summary>
    public RunState FinalRunState { get; init; }

    /// <summary>See <see cref="OutcomeRecord.DurationMs"/>. Rounded up by 0.1 % at most.</summary>
    public int RunDurationMs { get; init; }
}

/// <summary>The current state of an open session.</summary>
public sealed record SessionView(
    uint Number,
    SessionId Id,
    uint NamespaceNumber,
    uint[] QueueNumbers,
    long TtlMs,
    string WorkerName,
    int LeasedCount,
    long LeasedBytes)
{
    public bool IsExpiring { get; init; }
    public bool IsDrained { get; init; }
    public long OpenedAtMs { get; init; }
    public string WorkerVersion { get; init; } = "";

    /// <summary>The caller that opened the session. The session counts against that client's limit.</summary>
    public string CallerName { get; init; } = "";

    /// <summary>
    /// When the session may lease its next run, or null if it is not quarantined. A session is quarantined if its
    /// recent runs failed while other sessions' runs succeeded.
    /// </summary>
    public long? QuarantinedUntilMs { get; init; }
}

/// <summary>A lease held by a session.</summary>
public readonly record struct LeaseView(
    uint QueueNumber, LeasedRun Run, FencingToken Token, long RunTimeoutMs, long DeadlineMs);
