using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Api;
using static Sched.NumberText;

namespace Sched.Server.Jobs;

/// <summary>
/// Explains why an unfinished job is in its current state and what the user can do. Reasons are checked in a fixed
/// order, and the first match wins.
/// </summary>
internal sealed class JobWaitReason(Replica node)
{
    private const int WorkersMax = 1_000;
    private const int WorkersShown = 10;
    private const int JobsAheadMax = 1_000;
    private const int TypesMax = 10;

    /// <param name="job">The response built so far, including the job's history and worker.</param>
    /// <param name="seq">The job's sequence number.</param>
    /// <param name="run">The job's run.</param>
    /// <param name="rules">The run's policy.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public string Of(Job job, long seq, in RunView run, RunPolicy rules, long epochUnixMs)
    {
        if (!node.Runtime.IsLeading)
        {
            return "The cluster has stopped, so no jobs are running. To see why: schedctl status";
        }

        var times = new RelativeTimes(epochUnixMs, node.Runtime.NowMs);
        return run.State switch
        {
            RunState.Scheduled => OfScheduled(job, in run, rules, times),
            RunState.Ready => OfReady(job, seq, run.Queue, times),
            _ => OfLeased(job, in run, rules, times),
        };
    }

    private string OfScheduled(Job job, in RunView run, RunPolicy rules, RelativeTimes times)
    {
        var last = job.History.FirstOrDefault();
        var when = times.Until(run.DueMs);
        var runNow = $"To run it now: {ShellCommand.For(job.Spec.Id, job.Namespace, "job reschedule --due +0s")}";
        return last?.Outcome switch
        {
            V1.AttemptOutcome.Unsupported when last.Error.Length > 0 =>
                $"{NameOf(last.Worker)} released it: {ErrorFingerprinter.Quote(last.Error)} It will be offered again "
                + $"{when}.",
            V1.AttemptOutcome.Unsupported => UnsupportedType(job, last.Worker, run.Queue, when),
            V1.AttemptOutcome.Snoozed => $"Its handler snoozed it. It runs again {when}. {runNow}",
            V1.AttemptOutcome.Failed or V1.AttemptOutcome.WorkerLost
                or V1.AttemptOutcome.TimedOut when run.Attempts > 0 =>
                $"Attempt {run.Attempts} of {rules.AttemptsMax} failed: "
                + $"{ErrorFingerprinter.Quote(last.Error)} The next attempt starts {when}. {runNow}",
            _ => $"It is due {when}.{NoWorker(job, run.Queue)} {runNow}",
        };
    }

    // Warns if the queue has no workers, which reveals a misspelled queue name before the job is due.
    private string NoWorker(Job job, uint queue) => node.Runtime.WorkersOf(queue, 1).Count > 0 ? ""
        : $" {WaitReasons.NoWorker(job.Spec.Queue)}";

    private string UnsupportedType(Job job, string worker, uint queue, string when)
    {
        var (type, name) = (job.Spec.Type, job.Spec.Queue);
        var workers = node.Runtime.WorkersOf(queue, WorkersMax);
        string[] known = [.. workers.Take(WorkersShown).SelectMany(static each => each.Types).Distinct()
            .Order(StringComparer.Ordinal)];
        var others = workers.Any(each => each.Types.Contains(type)) ? $"Another worker on queue '{name}' has one."
            : known.Length == 0 ? $"Start a worker with a handler for it."
            : $"The workers on queue '{name}' have handlers for {Quote(known)}. Start a worker for '{type}'.";
        return $"{NameOf(worker)} has no handler for the type '{type}'. {others} It will be offered again {when}.";
    }

    private string OfReady(Job job, long seq, uint queue, RelativeTimes times)
    {
        var (hold, limits) =
            node.Host.Read(engine => (engine.Queues.BlockerOf(seq, queue), engine.Queues.Get(queue).Limits));
        var reason = new QueueWaitReason(job.Namespace, job.Spec.Queue, times);
        return reason.OfHold(in hold, limits.All)
            ?? reason.OfKey(job.Spec.Key, in hold, limits.PerKey)
            ?? OfWorkers(job, seq, queue, reason);
    }

    private string OfWorkers(Job job, long seq, uint queue, QueueWaitReason reason)
    {
        var counts = default(QueueWorkerCounts);
        foreach (var worker in node.Runtime.WorkersOf(queue, WorkersMax))
        {
            counts = counts.With(worker, node.Host.Read(engine => engine.Sessions.Find(worker.Session)));
        }

        var ahead = counts.Able == 0 ? "" : JobsAhead(seq, queue);
        return reason.OfWorkers(counts, job.Spec.ContentType, $"{ahead} ")
            ?? $"{ahead} Workers on queue '{job.Spec.Queue}' have free slots.";
    }

    /// <summary>Returns a sentence that estimates how many jobs will start before this one.</summary>
    private string JobsAhead(long seq, uint queue)
    {
        var first = new long[JobsAheadMax];
        var count = node.Host.Read(engine => engine.Queues.FirstReadyRuns(queue, first, long.MaxValue));
        var ahead = Array.IndexOf(first, seq, 0, count);
        return ahead switch
        {
            0 => "This job is next in line.",
            > 0 => $"About {Count(ahead, "job")} will start before this one.",
            _ => $"At least {Count(count, "job")} will start before this one.",
        };
    }

    private string OfLeased(Job job, in RunView run, RunPolicy rules, RelativeTimes times)
    {
        var worker = node.Runtime.FindWorker(run.Session);
        var name = NameOf(job.Worker);
        var hasStarted = worker?.Started.Contains(run.Token.Value) == true;
        if (worker?.UnresponsiveSinceMs is { } silentMs)
        {
            var fate = run.IsCancelling ? "the job is cancelled"
                : rules.IsAtMostOnce || (hasStarted && rules.AttemptsMax == 1) ? "the job becomes UNKNOWN"
                : hasStarted ? "this attempt fails"
                : "another worker gets the job";
            return $"{name} has the job, but has been unresponsive for {times.Since(silentMs)}. Unless it recovers, "
                + $"{fate} {times.Until(worker.ExpiresMs)}.";
        }

        return run.IsCancelling
            ? $"{name} was asked to stop the job, and has not done so yet. To cancel it without waiting: "
                + ShellCommand.For(job.Spec.Id, job.Namespace, "job cancel --force")
            : hasStarted ? $"{name} has been running the job for {times.Since(run.LeasedMs)}."
            : $"{name} has had the job for {times.Since(run.LeasedMs)}, and has not started its handler yet.";
    }

    private static string NameOf(string worker) => worker.Length == 0 ? "A worker" : $"Worker '{worker}'";

    private static string Quote(string[] types) =>
        string.Join(", ", types.Take(TypesMax).Select(static type => $"'{type}'"))
        + (types.Length > TypesMax ? $" and {types.Length - TypesMax} more types" : "");
}
