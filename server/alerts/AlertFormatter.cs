using Sched.Engine;
using Sched.Server.Health;
using Sched.Wire.Api;
using static Sched.Server.Health.AlertKinds;

namespace Sched.Server.Alerts;

/// <summary>
/// Formats a namespace alert: the cause, which jobs are unaffected, and a suggested command. Formatted per request so
/// that relative times are current.
/// </summary>
internal sealed class AlertFormatter(RelativeTimes times)
{
    /// <summary>
    /// The number of workers that must disappear while running a job before it counts as a poison job.
    /// </summary>
    public const int MinLostWorkersForPoison = 3;

    public V1.Alert Format(Alert alert)
    {
        if (alert.Key.Namespace.Length == 0)
        {
            return NodeAlertCatalog.AddGuidance(new V1.Alert
            {
                Kind = alert.Key.Kind,
                Object = alert.Key.SubjectName,
                Message = alert.Cause,
                Since = Times.ToTimestamp(times.EpochUnixMs, alert.FiringSinceMs),
            });
        }

        var isSummary =
            alert.Key is { SubjectName: "", Kind: not (NamespaceFull or NamespaceThrottled or DependentsBlocked) };
        var (text, unaffected, command) = isSummary
            ? FormatOverflowSummary(alert)
            : Format(alert, alert.Key.Namespace, alert.Key.SubjectName);
        var kind = GetDefinition(alert.Key.Kind);
        return new V1.Alert
        {
            Kind = kind.Name,
            Severity = kind.Severity,
            Subject = alert.Key.SubjectName.Length == 0 ? V1.AlertSubject.Namespace : kind.Subject,
            HasFailedJobs = kind.HasFailedJobs,
            Namespace = alert.Key.Namespace,
            Object = alert.Key.SubjectName,
            Since = Times.ToTimestamp(times.EpochUnixMs, alert.FiringSinceMs),
            Count = alert.Count,
            Message = text,
            Unaffected = unaffected,
            Command = command,
            IsSilenced = alert.IsSilenced,
            ExampleJob = alert.Key.Kind == DependentsBlocked ? alert.Cause : "",
        };
    }

    private (string Text, string Unaffected, string Command) FormatReturnedJobs(Alert alert, string ns, string subject)
    {
        var (text, unaffected) = alert.Key.Kind switch
        {
            PoisonJob => (
                $"{FormatJobCount(alert.Count)} of type '{subject}' ran on at least "
                    + $"{MinLostWorkersForPoison} workers that disappeared.{alert.Cause}",
                "The job may be crashing them, for example by running out of memory. It now runs in isolation."),
            JobsReleased => (
                $"Workers keep releasing jobs of type '{subject}'.{alert.Cause}",
                "These jobs are offered again every minute. This does not count as an attempt."),
            _ => (
                $"The handler for type '{subject}' has been snoozing jobs for "
                    + $"{times.FormatElapsed(alert.FiringSinceMs)}.{alert.Cause}",
                "Snoozing does not count as an attempt, so it can continue indefinitely."),
        };
        return (text, unaffected, ShellCommand.Of(ns, "job list --unfinished", ("--type", subject)));
    }

    private (string Text, string Unaffected, string Command) Format(Alert alert, string ns, string subject) =>
        alert.Key.Kind switch
        {
            QueueFailing => (
                $"All jobs in queue '{subject}' are failing. {FormatJobCount(alert.Count)} failed. "
                    + $"The latest error: {alert.Cause}",
                DescribeRetries(alert),
                ShellCommand.Of(ns, "job requeue --failed", ("--queue", subject)) + FormatSpreadOverOption(alert)),
            QueueWithoutWorkers => (
                $"{WaitReasons.NoWorker(subject)} {FormatJobCount(alert.Count)} waiting.{alert.Cause}",
                "Jobs start as soon as a worker connects.",
                ShellCommand.Of(ns, "job list --state ready", ("--queue", subject))),
            QueueStuck => FormatStuckQueue(alert, ns, subject),
            KeyBlocked => FormatBlockedKeys(alert, ns, subject),
            RateLimitPersists => FormatPersistentRateLimit(alert, ns, subject),
            QueueFlooded => (
                $"Queue '{subject}' received {FormatJobCount(alert.Count)} within ten minutes, ten "
                    + $"times its usual peak.{alert.Cause}",
                "They run normally. No action is needed unless they were submitted by mistake.",
                ShellCommand.Of(ns, "job list", ("--queue", subject))),
            JobsFailing => (
                $"{FormatJobCount(alert.Count)} of type '{subject}' failed repeatedly. The latest error: {alert.Cause}",
                $"{DescribeRetries(alert)} Jobs of other types succeed.",
                ShellCommand.Of(ns, "job requeue --failed", ("--type", subject)) + FormatSpreadOverOption(alert)),
            NoHandler => (
                WaitReasons.NoHandler(alert.Cause, subject),
                "These jobs are offered again every minute.",
                ShellCommand.Of(ns, "worker list", ("--queue", alert.Cause))),
            PoisonJob or JobsReleased or JobsSnoozedTooLong => FormatReturnedJobs(alert, ns, subject),
            ScheduleLate or ScheduleBlocked or ScheduleUnplanned => FormatScheduleAlert(alert, ns, subject),
            CalendarExpiring => (
                $"Calendar '{subject}' has no date {AlertEvaluator.CalendarExpiryWarningDays} or more "
                    + "days ahead. Add holidays.",
                "Its schedules keep running, but treat later holidays as business days.",
                ShellCommand.For(subject, ns, "calendar get")),
            BatchOpen => (
                $"Batch '{subject}' has been open for {times.FormatElapsed(alert.FiringSinceMs)} "
                    + $"since its last job.{alert.Cause}",
                "Its jobs run normally, but its follow-up jobs do not start until it is closed.",
                ShellCommand.For(subject, ns, "batch close")),
            BatchFailed => (
                $"Batch '{subject}' has failed: {alert.Cause}",
                "",
                alert.Count > 0
                    ? ShellCommand.Of(ns, "job requeue --failed", ("--batch", subject))
                    : ShellCommand.For(subject, ns, "batch accept")),
            FollowUpRejected => (
                $"The follow-up of job '{subject}' was rejected: {alert.Cause}",
                "It will not be retried.",
                ShellCommand.For(subject, ns, "job get")),
            QueuePaused => (
                $"Queue '{subject}' is paused, which blocks the next runs of its schedules.{alert.Cause}",
                "Its jobs are retained.",
                ShellCommand.For(subject, ns, "queue resume")),
            NamespaceFull when alert.Cause.Length > 0 =>
                (alert.Cause, "Smaller namespaces are not affected.", "schedctl namespace list"),
            NamespaceFull => FormatFullNamespace(ns),
            NamespaceThrottled => FormatThrottling(alert, ns),
            RunsSkipped => FormatSkippedRuns(ns, subject),
            DependentsBlocked => FormatBlockedDependents(alert, ns),
            WorkerQuarantined => (
                $"Worker '{subject}' is failing jobs while other workers succeed.",
                "It is quarantined and receives one job at a time. Other workers handle the rest.",
                ShellCommand.For(subject, ns, "worker drain")),
            _ => (alert.Cause, "", ""),
        };

    private (string Text, string Unaffected, string Command) FormatScheduleAlert(Alert alert, string ns, string name) =>
        alert.Key.Kind switch
        {
            ScheduleBlocked => (
                $"Schedule '{name}' is skipping its runs. {alert.Cause}",
                "The next run starts once that run has finished. Skipped runs are not repeated.",
                ShellCommand.For(name, ns, "schedule runs")),
            ScheduleUnplanned => (
                $"The next runs of schedule '{name}' cannot be computed. {alert.Cause}",
                "Runs that are already planned still start, and other schedules are not affected.",
                ShellCommand.For(name, ns, "schedule get")),
            _ => (
                $"Schedule '{name}' was due {times.FormatElapsed(alert.FiringSinceMs)} ago, "
                    + $"and has not succeeded. {alert.Cause}",
                alert.RetriesEndAtMs > times.NowMs
                    ? $"Its run will be retried until {times.FormatTimestamp(alert.RetriesEndAtMs)}."
                    : "",
                ShellCommand.For(name, ns, "schedule runs")),
        };

    private static (string Text, string Unaffected, string Command) FormatBlockedDependents(Alert alert, string ns) => (
        $"A failed dependency blocks {NumberText.Count(alert.Count, "job")}, including '{alert.Cause}'.",
        "A blocked job starts if its dependency is requeued and succeeds. Otherwise it is cancelled when the "
            + "dependency's retention ends.",
        ShellCommand.For(alert.Cause, ns, "job get"));

    private static (string Text, string Unaffected, string Command) FormatFullNamespace(string ns) => (
        $"Namespace '{ns}' has reached its quota of jobs or payload bytes. New jobs are rejected.",
        "Existing jobs run normally, and so do schedules up to twice the quota.",
        ShellCommand.Of(ns, "queue list"));

    private static (string Text, string Unaffected, string Command) FormatThrottling(Alert alert, string ns) => (
        $"Namespace '{ns}' sends more '{alert.Cause}' requests than its share allows. Some fail with OVERLOADED.",
        "Rejected requests change nothing, and clients retry them. Other namespaces keep their share.",
        ShellCommand.Of(ns, "status"));

    private static (string Text, string Unaffected, string Command) FormatSkippedRuns(string ns, string quota) => (
        $"Schedule runs were skipped because namespace '{ns}' was above twice its quota of {quota}. Start workers, "
            + $"cancel jobs, or run: schedctl namespace put {ns} --max-{quota} NUMBER.",
        "Existing jobs and their follow-ups run normally. Schedules continue when usage falls.",
        ShellCommand.Of(ns, "schedule list"));

    // The alert has a cause only if all waiting jobs are behind other jobs of their keys.
    private static (string Text, string Unaffected, string Command) FormatStuckQueue(
        Alert alert, string ns, string subject) => (
        alert.Cause.Length > 0
            ? $"{alert.Cause} {FormatJobCount(alert.Count)} waiting for an earlier job with the same key."
            : $"All workers on queue '{subject}' are busy with jobs that are not finishing. "
                + $"{FormatJobCount(alert.Count)} waiting.",
        "The waiting jobs are not lost.",
        ShellCommand.Of(ns, "worker list --running", ("--queue", subject)));

    private static (string Text, string Unaffected, string Command) FormatBlockedKeys(
        Alert alert, string ns, string subject) =>
    (
        $"Dead or unknown jobs block {NumberText.Count(alert.Count, "key")} in ordered queue '{subject}'.{alert.Cause}",
        "Other keys run normally. A blocking job is retained until it is requeued, cancelled or deleted.",
        ShellCommand.Of(ns, "job requeue --blocking", ("--queue", subject)) + FormatSpreadOverOption(alert));

    private static (string Text, string Unaffected, string Command) FormatPersistentRateLimit(
        Alert alert, string ns, string subject) =>
    (
        $"A job in queue '{subject}' was rate limited more than {Limits.MaxFreeRateLimitedReturns} times.{alert.Cause}",
        "Each further rate limit uses one of its attempts.",
        ShellCommand.For(subject, ns, "key list"));

    private static (string Text, string Unaffected, string Command) FormatOverflowSummary(Alert alert) =>
        ($"There are {NumberText.Count(alert.Count)} more alerts of this kind.", "",
            GetDefinition(alert.Key.Kind).Subject == V1.AlertSubject.Schedule
                ? ShellCommand.Of(alert.Key.Namespace, "schedule list")
                    + (alert.Key.Kind == ScheduleLate ? " --late" : "")
                : ShellCommand.Of(alert.Key.Namespace, "queue list"));

    // Suggests spreading out a large requeue, which could overload a service that has just recovered.
    private static string FormatSpreadOverOption(Alert alert) => alert.Count > 100 ? " --spread-over 10m" : "";

    private string DescribeRetries(Alert alert) => alert.RetriesEndAtMs > times.NowMs
        ? $"Jobs with attempts left will be retried until {times.FormatTimestamp(alert.RetriesEndAtMs)}. "
            + "The rest are retained and can be requeued."
        : "They are retained and can be requeued.";

    private static string FormatJobCount(long count) => NumberText.Count(count, "job");
}
