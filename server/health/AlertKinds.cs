using Sched.V1;

namespace Sched.Server.Health;

/// <summary>
/// Namespace-scoped alert kinds. Node alerts are in <see cref="NodeAlerts"/>. In docs/reference/alerts.md, each
/// constant's summary is the alert's meaning and its remarks are the fix.
/// </summary>
internal static class AlertKinds
{
    /// <summary>
    /// At least the last five attempts in a queue have failed. One failing key is ignored while others run.
    /// </summary>
    /// <remarks>
    /// Usually a service that the jobs depend on is down. The message has the last error, and <c>schedctl job errors
    /// --queue NAME</c> lists all errors. Requeue the failed jobs when the service is back. Add <c>--spread-over
    /// 10m</c> to avoid overloading it.
    /// </remarks>
    public const string QueueFailing = "QUEUE_FAILING";

    /// <summary>Jobs are waiting in a queue that has no connected worker.</summary>
    /// <remarks>Start a worker for the queue. <c>schedctl worker list</c> shows the connected workers.</remarks>
    public const string QueueWithoutWorkers = "QUEUE_WITHOUT_WORKERS";

    /// <summary>
    /// All of a queue's workers are busy, more jobs are waiting, and no job has finished for ten minutes or for five
    /// times the queue's usual run duration. In an ordered queue, the jobs may instead be waiting for their keys.
    /// </summary>
    /// <remarks>List the running jobs, and cancel those that hang with <c>schedctl job cancel ID</c>.</remarks>
    public const string QueueStuck = "QUEUE_STUCK";

    /// <summary>
    /// A queue received at least 100,000 jobs in ten minutes, ten times as many as in any other ten minutes that the
    /// leader has seen in the last week. The queue has been in use for a day, and has not started a tenth as many jobs
    /// in any hour of that week, nor as many on any day. For its first day, a new leader counts the backlog that it
    /// found as one such peak.
    /// </summary>
    /// <remarks>
    /// The message names the submitter. If the jobs are a mistake, pause the queue, then run <c>schedctl job cancel
    /// --queue NAME</c>. Otherwise no action is needed.
    /// </remarks>
    public const string QueueFlooded = "QUEUE_FLOODED";

    /// <summary>A schedule is late because an operator or an application has paused its queue.</summary>
    /// <remarks>Resume the queue. The message includes the note that explains the pause.</remarks>
    public const string QueuePaused = "QUEUE_PAUSED";

    /// <summary>A dead or unknown job blocks the later jobs of its fairness key in an ordered queue.</summary>
    /// <remarks>
    /// Fix the cause and requeue the job, which then runs first. To skip it, run <c>schedctl job cancel ID</c>.
    /// <c>schedctl job list --blocking</c> lists the blocking jobs.
    /// </remarks>
    public const string KeyBlocked = "KEY_BLOCKED";

    /// <summary>
    /// A handler has reported a rate limit more than 100 times for the same job. Each further report uses an attempt.
    /// </summary>
    /// <remarks>
    /// The message has the handler's reason. Set a rate limit that the service accepts, with <c>schedctl key set</c>
    /// for one key or <c>schedctl queue put</c> for the queue. If the service asks for longer pauses than the queue
    /// allows, raise <c>--max-handler-pause</c>.
    /// </remarks>
    public const string RateLimitPersists = "RATE_LIMIT_PERSISTS";

    /// <summary>
    /// At least five jobs of one type have failed three times each, while other jobs in the queue succeed.
    /// </summary>
    /// <remarks>
    /// Read the error in the message, and check whether the handler changed recently. Requeue the jobs after the fix.
    /// </remarks>
    public const string JobsFailing = "JOBS_FAILING";

    /// <summary>None of the queue's workers has a handler for a job type.</summary>
    /// <remarks>Start a worker that has the handler. The jobs are offered again every minute.</remarks>
    public const string NoHandler = "NO_HANDLER";

    /// <summary>
    /// Three or more workers were lost while running the same job. The job probably crashes them, for example by
    /// running out of memory.
    /// </summary>
    /// <remarks>
    /// Read the worker's log, then fix the handler or run <c>schedctl job cancel ID</c>. After the second lost worker
    /// the job runs in isolation, so it interrupts no other jobs.
    /// </remarks>
    public const string PoisonJob = "POISON_JOB";

    /// <summary>
    /// Workers keep returning jobs of one type to the queue because they cannot run them. A common cause is a payload
    /// property that was renamed while the jobs were waiting.
    /// </summary>
    /// <remarks>
    /// The message gives the reason. Deploy a build that can read the jobs, or start the worker that the message names.
    /// The jobs are offered again every minute and use no attempts.
    /// </remarks>
    public const string JobsReleased = "JOBS_RELEASED";

    /// <summary>Jobs of one type were due more than a day ago, and their handler still snoozes them.</summary>
    /// <remarks>
    /// The message has the handler's reason. If the job waits for something that will never happen, run <c>schedctl job
    /// cancel ID</c>.
    /// </remarks>
    public const string JobsSnoozedTooLong = "JOBS_SNOOZED_TOO_LONG";

    /// <summary>
    /// A schedule has had no successful run within its <c>late_after</c>. The default deadline is the next occurrence,
    /// but at least 5 minutes and at most 4 hours after the missed occurrence. After a dead run, the default applies if
    /// it is earlier.
    /// </summary>
    /// <remarks>
    /// The message reports whether the run failed, is still running or is waiting. Check the recent runs.
    /// </remarks>
    public const string ScheduleLate = "SCHEDULE_LATE";

    /// <summary>
    /// A schedule skips its occurrences, because an earlier run is waiting for other jobs or for delayed children, as
    /// for an approval.
    /// </summary>
    /// <remarks>
    /// End the wait, or cancel the oldest unfinished run. To let runs wait side by side, raise the schedule's
    /// <c>max_concurrency</c>.
    /// </remarks>
    public const string ScheduleBlocked = "SCHEDULE_BLOCKED";

    /// <summary>The leader cannot compute a schedule's next runs. It tries again every ten seconds.</summary>
    /// <remarks>
    /// The message has the error. Put the schedule with corrected times, or delete it. If the error ends by itself,
    /// the misfire policy decides which missed runs start.
    /// </remarks>
    public const string ScheduleUnplanned = "SCHEDULE_UNPLANNED";

    /// <summary>The last date of a calendar that schedules use is less than 30 days away, or has passed.</summary>
    /// <remarks>
    /// Add the next holidays with <c>schedctl calendar put NAME --add --date DATE</c> or <c>--from-ics FILE</c>. A
    /// calendar without dates raises no alert.
    /// </remarks>
    public const string CalendarExpiring = "CALENDAR_EXPIRING";

    /// <summary>A batch is still open more than an hour after its last job was added.</summary>
    /// <remarks>
    /// The message names the client that opened the batch. If that program crashed, restart it: it continues the same
    /// batch. Otherwise close the batch.
    /// </remarks>
    public const string BatchOpen = "BATCH_OPEN";

    /// <summary>
    /// A job in a batch is dead, expired, was cancelled or was rejected, or no job succeeded. Any
    /// <c>on_success</c> job is withheld.
    /// </summary>
    /// <remarks>
    /// Requeue the dead jobs. Alternatively, <c>schedctl batch accept NAME</c> submits <c>on_success</c> without them,
    /// and <c>schedctl batch cancel NAME</c> discards it.
    /// </remarks>
    public const string BatchFailed = "BATCH_FAILED";

    /// <summary>The follow-up of a job or batch was rejected within the last day.</summary>
    /// <remarks>
    /// Fix the cause that the message gives, then submit the follow-up job yourself. It is not retried.
    /// </remarks>
    public const string FollowUpRejected = "FOLLOW_UP_REJECTED";

    /// <summary>Jobs cannot start, because a job or batch that they were submitted <c>after</c> has failed.</summary>
    /// <remarks>
    /// <c>schedctl job get ID</c> shows the failed dependency. Requeue it, or accept the batch. To give up, cancel or
    /// delete the dependency, which cancels its dependents.
    /// </remarks>
    public const string DependentsBlocked = "DEPENDENTS_BLOCKED";

    /// <summary>
    /// A namespace has reached its quota of jobs or bytes, or is filling the disks or the memory. Its submissions fail.
    /// </summary>
    /// <remarks>
    /// Find the program that submits the jobs, add capacity, or
    /// <see href="docs/operate/namespaces.md">raise the quota</see>.
    /// </remarks>
    public const string NamespaceFull = "NAMESPACE_FULL";

    /// <summary>
    /// The leader keeps rejecting requests of a namespace with <c>OVERLOADED</c>, because too many of them are waiting.
    /// Other namespaces keep their share.
    /// </summary>
    /// <remarks>
    /// The message names the class of the requests. Find the program that sends them, and make it send fewer at a time.
    /// See <see href="docs/operate/throttling.md">throttling</see>.
    /// </remarks>
    public const string NamespaceThrottled = "NAMESPACE_THROTTLED";

    /// <summary>
    /// A schedule's run was skipped within the last hour, because its namespace was above twice its quota of jobs or
    /// bytes.
    /// </summary>
    /// <remarks>
    /// Start workers, cancel jobs, or <see href="docs/operate/namespaces.md">raise the quota</see>, which also resolves
    /// the alert. Skipped runs have the outcome <c>SKIPPED_QUOTA</c>; <c>schedctl schedule backfill</c> repeats them.
    /// </remarks>
    public const string RunsSkipped = "RUNS_SKIPPED";

    /// <summary>
    /// A worker's last five jobs have failed, while other workers on the same queue succeed. The worker receives one
    /// job at a time until a job succeeds.
    /// </summary>
    /// <remarks>
    /// Check its machine for a missing program, a full disk or wrong configuration. Then restart the worker.
    /// </remarks>
    public const string WorkerQuarantined = "WORKER_QUARANTINED";

    private static readonly AlertDefinition[] Definitions =
    [
        new(QueueFailing, AlertSeverity.Critical, AlertSubject.Queue) { HasFailedJobs = true },
        new(QueueWithoutWorkers, AlertSeverity.Critical, AlertSubject.Queue),
        new(QueueStuck, AlertSeverity.Critical, AlertSubject.Queue),
        new(QueueFlooded, AlertSeverity.Warning, AlertSubject.Queue),
        new(QueuePaused, AlertSeverity.Info, AlertSubject.Queue),
        new(KeyBlocked, AlertSeverity.Warning, AlertSubject.Queue),
        new(RateLimitPersists, AlertSeverity.Warning, AlertSubject.Queue),
        new(JobsFailing, AlertSeverity.Warning, AlertSubject.JobType) { HasFailedJobs = true },
        new(NoHandler, AlertSeverity.Warning, AlertSubject.JobType),
        new(PoisonJob, AlertSeverity.Warning, AlertSubject.JobType),
        new(JobsReleased, AlertSeverity.Warning, AlertSubject.JobType),
        new(JobsSnoozedTooLong, AlertSeverity.Info, AlertSubject.JobType),
        new(ScheduleLate, AlertSeverity.Warning, AlertSubject.Schedule),
        new(ScheduleBlocked, AlertSeverity.Warning, AlertSubject.Schedule),
        new(ScheduleUnplanned, AlertSeverity.Warning, AlertSubject.Schedule),
        new(CalendarExpiring, AlertSeverity.Warning, AlertSubject.Calendar),
        new(BatchOpen, AlertSeverity.Info, AlertSubject.Batch),
        new(BatchFailed, AlertSeverity.Warning, AlertSubject.Batch) { HasFailedJobs = true },
        new(FollowUpRejected, AlertSeverity.Warning, AlertSubject.Job),
        new(DependentsBlocked, AlertSeverity.Warning, AlertSubject.Namespace),
        new(NamespaceFull, AlertSeverity.Critical, AlertSubject.Namespace),
        new(NamespaceThrottled, AlertSeverity.Warning, AlertSubject.Namespace),
        new(RunsSkipped, AlertSeverity.Critical, AlertSubject.Namespace),
        new(WorkerQuarantined, AlertSeverity.Info, AlertSubject.Worker),
    ];

    public static IReadOnlyList<string> QueueKindNames { get; } =
        [.. Definitions.Where(static kind => kind.Subject == AlertSubject.Queue).Select(static kind => kind.Name)];

    /// <summary>A kind that only a newer version knows is a warning about its namespace.</summary>
    public static AlertDefinition GetDefinition(string name) => Array.Find(Definitions, kind => kind.Name == name)
        ?? new AlertDefinition(name, AlertSeverity.Warning, AlertSubject.Namespace);
}

/// <summary>The definition of an alert kind.</summary>
/// <param name="Name">The name of the kind.</param>
/// <param name="Severity">See <see cref="Alert.Severity"/>.</param>
/// <param name="Subject">The type of object that the alert applies to.</param>
internal sealed record AlertDefinition(string Name, AlertSeverity Severity, AlertSubject Subject)
{
    /// <summary>See <see cref="Alert.HasFailedJobs"/>.</summary>
    public bool HasFailedJobs { get; init; }
}
