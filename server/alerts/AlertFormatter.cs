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
    public const int EndsMin = 3;

    public V1.Alert Of(Alert alert)
    {
        if (alert.Key.Namespace.Length == 0)
        {
            return NodeAlertCatalog.Help(new V1.Alert
            {
                Kind = alert.Key.Name,
                Object = alert.Key.Object,
                Message = alert.Cause,
                Since = Times.ToTimestamp(times.EpochUnixMs, alert.SinceMs),
            });
        }

        var (text, unaffected, command) = alert.Key.Object.Length == 0 && alert.Key.Name != NamespaceFull
            ? OfOthers(alert)
            : Of(alert, alert.Key.Namespace, alert.Key.Object);
        var kind = KindOf(alert.Key.Name);
        return new V1.Alert
        {
            Kind = kind.Name,
            Severity = kind.Severity,
            Subject = alert.Key.Object.Length == 0 ? V1.AlertSubject.Namespace : kind.Subject,
            HasFailedJobs = kind.HasFailedJobs,
            Namespace = alert.Key.Namespace,
            Object = alert.Key.Object,
            Since = Times.ToTimestamp(times.EpochUnixMs, alert.SinceMs),
            Count = alert.Count,
            Message = text,
            Unaffected = unaffected,
            Command = command,
            IsSilenced = alert.IsSilenced,
        };
    }

    private (string Text, string Unaffected, string Command) OfReturned(Alert alert, string space, string what)
    {
        var (text, unaffected) = alert.Key.Name switch
        {
            PoisonJob => (
                $"{Jobs(alert.Count)} of type '{what}' ran on at least {EndsMin} workers that disappeared.",
                "The job may be crashing them, for example by running out of memory. It now runs in isolation."),
            JobsReleased => (
                $"Workers keep releasing jobs of type '{what}'.{alert.Cause}",
                "These jobs are offered again every minute. This does not count as an attempt."),
            _ => (
                $"The handler for type '{what}' has been snoozing jobs for {times.Since(alert.SinceMs)}.{alert.Cause}",
                "Snoozing does not count as an attempt, so it can continue indefinitely."),
        };
        return (text, unaffected, ShellCommand.Of(space, "job list --unfinished", ("--type", what)));
    }

    private (string Text, string Unaffected, string Command) Of(Alert alert, string space, string what) =>
        alert.Key.Name switch
        {
            QueueFailing => (
                $"All jobs in queue '{what}' are failing. {Jobs(alert.Count)} failed: {alert.Cause}",
                Retries(alert),
                ShellCommand.Of(space, "job requeue --failed", ("--queue", what)) + Spread(alert)),
            QueueWithoutWorkers => (
                $"{WaitReasons.NoWorker(what)} {Jobs(alert.Count)} waiting.{alert.Cause}",
                "Jobs start as soon as a worker connects.",
                ShellCommand.Of(space, "job list --state ready", ("--queue", what))),
            QueueStuck => OfStuck(alert, space, what),
            KeyBlocked => OfBlocked(alert, space, what),
            QueueFlooded => (
                $"Queue '{what}' received {Jobs(alert.Count)} within ten minutes, ten times as many as in any "
                + $"hour of the last week.{alert.Cause}",
                "They run normally. If they were submitted by mistake, pause the queue first.",
                ShellCommand.For(what, space, "queue pause")),
            JobsFailing => (
                $"{Jobs(alert.Count)} of type '{what}' failed repeatedly: {alert.Cause}",
                $"{Retries(alert)} Jobs of other types succeed.",
                ShellCommand.Of(space, "job requeue --failed", ("--type", what)) + Spread(alert)),
            NoHandler => (
                WaitReasons.NoHandler(alert.Cause, what),
                "These jobs are offered again every minute.",
                ShellCommand.Of(space, "worker list", ("--queue", alert.Cause))),
            PoisonJob or JobsReleased or JobsSnoozedTooLong => OfReturned(alert, space, what),
            ScheduleLate => (
                $"Schedule '{what}' was due {times.Since(alert.SinceMs)} ago, and has not succeeded. {alert.Cause}",
                alert.UntilMs > times.NowMs ? $"Its run will be retried until {times.At(alert.UntilMs)}." : "",
                ShellCommand.For(what, space, "schedule runs")),
            CalendarExpiring => (
                $"Calendar '{what}' has no date {AlertEvaluator.CalendarDaysMin} or more days ahead. Add holidays.",
                "Its schedules keep running, but treat later holidays as business days.",
                ShellCommand.For(what, space, "calendar get")),
            BatchOpen => (
                $"Batch '{what}' has been open for {times.Since(alert.SinceMs)} since its last job.{alert.Cause}",
                "Its jobs run normally, but its follow-up jobs do not start until it is closed.",
                ShellCommand.For(what, space, "batch close")),
            BatchFailed => (
                $"Batch '{what}' has failed: {alert.Cause}",
                "Its on_success job is withheld until then.",
                alert.Count > 0
                    ? ShellCommand.Of(space, "job requeue --failed", ("--batch", what))
                    : ShellCommand.For(what, space, "batch accept")),
            FollowUpRejected => (
                $"The follow-up of job '{what}' was rejected: {alert.Cause}",
                "It will not be retried.",
                ShellCommand.For(what, space, "job get")),
            QueuePaused => (
                $"Queue '{what}' is paused, which blocks the next runs of its schedules.{alert.Cause}",
                "Its jobs are retained.",
                ShellCommand.For(what, space, "queue resume")),
            NamespaceFull => (
                $"Namespace '{space}' has reached its quota of jobs or payload bytes. New jobs are rejected.",
                "Existing jobs run normally, and so do schedules up to twice the quota.",
                ShellCommand.Of(space, "queue list")),
            RunsSkipped => (
                $"Schedule runs were skipped because namespace '{space}' was above twice its quota of {what}. Start "
                + $"workers, cancel jobs, or run: schedctl namespace put {space} --max-{what} NUMBER.",
                "Existing jobs and their follow-ups run normally. Schedules continue when usage falls.",
                ShellCommand.Of(space, "schedule list")),
            WorkerQuarantined => (
                $"Worker '{what}' is failing jobs while other workers succeed.",
                "It is quarantined and receives one job at a time. Other workers handle the rest.",
                ShellCommand.For(what, space, "worker drain")),
            _ => (alert.Cause, "", ""),
        };

    // The alert has a cause only if all waiting jobs are behind other jobs of their keys.
    private static (string Text, string Unaffected, string Command) OfStuck(Alert alert, string space, string what) => (
        alert.Cause.Length > 0
            ? $"{alert.Cause} {Jobs(alert.Count)} waiting for an earlier job with the same key."
            : $"All workers on queue '{what}' are busy with jobs that are not finishing. {Jobs(alert.Count)} waiting.",
        "The waiting jobs are not lost.",
        ShellCommand.Of(space, "worker list --running", ("--queue", what)));

    private static (string Text, string Unaffected, string Command) OfBlocked(Alert alert, string space, string what) =>
    (
        $"Dead or unknown jobs block {NumberText.Count(alert.Count, "key")} in ordered queue '{what}'.",
        "Other keys run normally. A blocking job is retained until it is requeued, cancelled or deleted.",
        ShellCommand.Of(space, "job requeue --blocking", ("--queue", what)) + Spread(alert));

    private static (string Text, string Unaffected, string Command) OfOthers(Alert alert) =>
        ($"There are {NumberText.Count(alert.Count)} more alerts of this kind.", "", alert.Key.Name == ScheduleLate
            ? ShellCommand.Of(alert.Key.Namespace, "schedule list") + " --late"
            : ShellCommand.Of(alert.Key.Namespace, "queue list"));

    // Suggests spreading out a large requeue, which could overload a service that has just recovered.
    private static string Spread(Alert alert) => alert.Count > 100 ? " --spread-over 10m" : "";

    private string Retries(Alert alert) => alert.UntilMs > times.NowMs
        ? $"Jobs with attempts left will be retried until {times.At(alert.UntilMs)}. The rest are retained and can "
            + "be requeued."
        : "They are retained and can be requeued.";

    private static string Jobs(long count) => NumberText.Count(count, "job");
}
