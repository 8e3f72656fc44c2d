using System.Globalization;
using Sched.Engine;
using Sched.Server.Answers;
using Sched.Server.Machine;
using Sched.Wire.Api;
using static Sched.Server.Answers.CommandText;
using static Sched.Server.Machine.TroubleNames;

namespace Sched.Server.Troubles;

/// <summary>
/// The words for a trouble of a namespace: the cause, which jobs are safe, and the command that helps. They are made
/// for each request, so that the times in them are right.
/// </summary>
internal sealed class TroubleText(RelativeTimes times)
{
    /// <summary>If this many workers vanish with one job, it is no chance.</summary>
    public const int EndsMin = 3;

    public V1.Trouble Of(Trouble trouble)
    {
        if (trouble.Key.Namespace.Length == 0)
        {
            return NodeHelp.Help(new V1.Trouble
            {
                Name = trouble.Key.Name,
                Object = trouble.Key.Object,
                Text = trouble.Cause,
                Since = Times.ToTimestamp(times.EpochUnixMs, trouble.SinceMs),
            });
        }

        var (text, unaffected, command) = trouble.Key.Object.Length == 0 && trouble.Key.Name != NamespaceFull
            ? OfOthers(trouble)
            : Of(trouble, trouble.Key.Namespace, trouble.Key.Object);
        var kind = KindOf(trouble.Key.Name);
        return new V1.Trouble
        {
            Name = kind.Name,
            Severity = kind.Severity,
            Subject = trouble.Key.Object.Length == 0 ? V1.TroubleSubject.Namespace : kind.Subject,
            HasFailedJobs = kind.HasFailedJobs,
            Namespace = trouble.Key.Namespace,
            Object = trouble.Key.Object,
            Since = Times.ToTimestamp(times.EpochUnixMs, trouble.SinceMs),
            Count = trouble.Count,
            Text = text,
            Unaffected = unaffected,
            Command = command,
            IsQuiet = trouble.IsQuiet,
        };
    }

    private (string Text, string Unaffected, string Command) OfReturned(Trouble trouble, string space, string what)
    {
        var (text, unaffected) = trouble.Key.Name switch
        {
            WorkersEnded => (
                $"{Jobs(trouble.Count)} of type '{what}' had {EndsMin} workers or more that ended without a word.",
                "Probably the job ends the process, such as by using up the memory. Nothing runs beside it."),
            JobsGivenBack => (
                $"Workers give back jobs of type '{what}'.{trouble.Cause}",
                "These jobs wait, use no attempts, and are offered again each minute."),
            _ => (
                $"The handler of type '{what}' has put jobs off for {times.Since(trouble.SinceMs)}.{trouble.Cause}",
                "This uses no attempts, so it does not end by itself."),
        };
        return (text, unaffected, WithOption(space, "job list --live", "--type", what));
    }

    private (string Text, string Unaffected, string Command) Of(Trouble trouble, string space, string what) =>
        trouble.Key.Name switch
        {
            QueueFailing => (
                $"No job of queue '{what}' succeeds any more, and {Jobs(trouble.Count)} failed: {trouble.Cause}",
                Retries(trouble),
                WithOption(space, "job requeue --failed", "--queue", what) + Spread(trouble)),
            QueueWithoutWorkers => (
                $"{Reasons.NoWorker(what)} {Jobs(trouble.Count, "wait")}.{trouble.Cause}",
                "Jobs start as soon as a worker is there.",
                WithOption(space, "job list --state ready", "--queue", what)),
            QueueStuck => (
                $"All workers of queue '{what}' are busy with jobs that do not end, and "
                    + $"{Jobs(trouble.Count, "wait")}.",
                "The jobs that wait are not lost.",
                WithOption(space, "worker list --running", "--queue", what)),
            QueueFlooded => (
                $"Queue '{what}' got {Number(trouble.Count)} jobs within ten minutes, ten times as many as in any hour "
                    + $"of the last week.{trouble.Cause}",
                "They run as always. If they are a mistake, pause the queue first.",
                CommandText.Of(space, "queue pause", what)),
            JobsFailing => (
                $"{Jobs(trouble.Count, "fail")} of type '{what}' again and again: {trouble.Cause}",
                $"{Retries(trouble)} Jobs of other types succeed.",
                WithOption(space, "job requeue --failed", "--type", what) + Spread(trouble)),
            TypeUnknown => (
                Reasons.NoHandler(trouble.Cause, what),
                "These jobs are offered again each minute.",
                WithOption(space, "worker list", "--queue", trouble.Cause)),
            WorkersEnded or JobsGivenBack or JobsPutOff => OfReturned(trouble, space, what),
            ScheduleLate => (
                $"Schedule '{what}' was due {times.Since(trouble.SinceMs)} ago, and has not succeeded. {trouble.Cause}",
                trouble.UntilMs > times.NowMs ? $"Its run is tried again until {times.At(trouble.UntilMs)}." : "",
                CommandText.Of(space, "schedule runs", what)),
            BatchOpen => (
                $"Batch '{what}' has been open for {times.Since(trouble.SinceMs)} since its last job.{trouble.Cause}",
                "Its jobs run as always, but nothing follows them before it is closed.",
                CommandText.Of(space, "batch close", what)),
            BatchFailed => (
                $"Batch '{what}' has failed: {trouble.Cause}",
                "Its on_success job is withheld until then.",
                trouble.Count > 0
                    ? WithOption(space, "job requeue --failed", "--batch", what)
                    : CommandText.Of(space, "batch accept", what)),
            FollowUpRefused => (
                $"The job that should follow '{what}' was refused: {trouble.Cause}",
                "It is not tried again.",
                CommandText.Of(space, "job get", what)),
            QueuePaused => (
                $"Queue '{what}' is paused, and the next runs of its schedules wait for it.{trouble.Cause}",
                "Its jobs are kept.",
                CommandText.Of(space, "queue resume", what)),
            NamespaceFull => (
                $"Namespace '{space}' has as many jobs, or bytes of jobs, as it may have. New ones are refused.",
                "The jobs that it has run as always, and so do its schedules.",
                CommandText.Of(space, "queue", "list")),
            WorkerSuspect => (
                $"Worker '{what}' fails its jobs, while other workers succeed.",
                "It gets one job at a time, and the others do the rest.",
                CommandText.Of(space, "worker drain", what)),
            _ => (trouble.Cause, "", ""),
        };

    private static (string Text, string Unaffected, string Command) OfOthers(Trouble trouble) =>
        ($"There are {Number(trouble.Count)} more troubles of this kind.", "", trouble.Key.Name == ScheduleLate
            ? CommandText.Of(trouble.Key.Namespace, "schedule", "list") + " --late"
            : CommandText.Of(trouble.Key.Namespace, "queue", "list"));

    // A few jobs are no load for the service that has just come back.
    private static string Spread(Trouble trouble) => trouble.Count > 100 ? " --over 10m" : "";

    private string Retries(Trouble trouble) => trouble.UntilMs > times.NowMs
        ? $"Those with attempts left are tried again until {times.At(trouble.UntilMs)}. The others are kept, and can "
            + "run again."
        : "They are kept, and can run again.";

    private static string Jobs(long count, string verb = "have") => count == 1
        ? $"1 job {(verb == "have" ? "has" : $"{verb}s")}"
        : $"{Number(count)} jobs {verb}";

    private static string Number(long count) => count.ToString("N0", CultureInfo.InvariantCulture);
}
