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
    /// <summary>Precedes the command that ends a reason, if that command makes the job due now.</summary>
    public const string RunNowAdvice = "To run it now:";

    private const int MaxWorkersExamined = 1_000;
    private const int MaxWorkersScannedForTypes = 10;
    private const int MaxJobsAheadCounted = 1_000;
    private const int MaxTypesListed = 10;

    /// <param name="job">The response built so far, including the job's history and worker.</param>
    /// <param name="seq">The job's sequence number.</param>
    /// <param name="run">The job's run.</param>
    /// <param name="policy">The run's policy.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public string Explain(Job job, long seq, in RunView run, RunPolicy policy, long epochUnixMs)
    {
        if (!node.Runtime.IsLeading)
        {
            return "The cluster has stopped, so no jobs are running. To see why: schedctl status";
        }

        var times = new RelativeTimes(epochUnixMs, node.Runtime.NowMs);
        return run.State switch
        {
            RunState.Scheduled when run.FamilyWait != FamilyWait.None =>
                FamilyWaitReason.Explain(node, job.Namespace, seq, run.FamilyWait, times.FormatTimeUntil(run.DueMs)),
            RunState.Scheduled => ExplainScheduled(job, in run, policy, times),
            RunState.Ready => ExplainReady(job, seq, run.QueueNumber, times),
            _ => ExplainLeased(job, in run, policy, times),
        };
    }

    private string ExplainScheduled(Job job, in RunView run, RunPolicy policy, RelativeTimes times)
    {
        var last = job.History.FirstOrDefault();
        var when = times.FormatTimeUntil(run.DueMs);
        var runNow = $"{RunNowAdvice} {ShellCommand.For(job.Spec.Id, job.Namespace, "job reschedule --due +0s")}";
        return last?.Outcome switch
        {
            V1.AttemptOutcome.Unsupported when last.Error.Length > 0 =>
                $"{FormatWorkerName(last.Worker)} released it: {ErrorFingerprinter.QuoteHeadline(last.Error)} "
                    + $"It will be offered again {when}.",
            V1.AttemptOutcome.Unsupported => ExplainUnsupportedType(job, last.Worker, run.QueueNumber, when),
            V1.AttemptOutcome.Snoozed => $"Its handler snoozed it. It runs again {when}. {runNow}",
            V1.AttemptOutcome.RateLimited => $"Its handler reported a rate limit. It runs again {when}. {runNow}",
            V1.AttemptOutcome.Failed or V1.AttemptOutcome.WorkerLost
                or V1.AttemptOutcome.TimedOut when run.Attempts > 0 =>
                $"Attempt {run.Attempts} of {policy.EffectiveMaxAttempts} failed: "
                + $"{ErrorFingerprinter.QuoteHeadline(last.Error)} The next attempt starts {when}. {runNow}",
            _ => $"It is due {when}.{GetNoWorkerWarning(job, run.QueueNumber)} {runNow}",
        };
    }

    // Warns if the queue has no workers, which reveals a misspelled queue name before the job is due.
    private string GetNoWorkerWarning(Job job, uint queue) =>
        node.Runtime.Workers.ListQueueWorkers(queue, 1).Count > 0 ? ""
        : $" {WaitReasons.NoWorker(job.Spec.Queue)}";

    private string ExplainUnsupportedType(Job job, string worker, uint queue, string when)
    {
        var (type, name) = (job.Spec.Type, job.Spec.Queue);
        var workers = node.Runtime.Workers.ListQueueWorkers(queue, MaxWorkersExamined);
        string[] known = [.. workers.Take(MaxWorkersScannedForTypes).SelectMany(static each => each.JobTypes).Distinct()
            .Order(StringComparer.Ordinal)];
        var others = workers.Any(each => each.JobTypes.Contains(type)) ? $"Another worker on queue '{name}' has one."
            : known.Length == 0 ? $"Start a worker with a handler for it."
            : $"The workers on queue '{name}' have handlers for {FormatTypeList(known)}. Start a worker for '{type}'.";
        return $"{FormatWorkerName(worker)} has no handler for the type '{type}'. {others} "
            + $"It will be offered again {when}.";
    }

    private string ExplainReady(Job job, long seq, uint queue, RelativeTimes times)
    {
        var (blocker, limits, queuePauses, key) = node.Host.Read(engine => (
            engine.Backlogs.GetRunBlocker(seq, queue), engine.Queues.GetView(queue).Limits,
            engine.Keys.GetQueuePauses(queue), engine.Keys.Get(queue, job.Spec.Key)));
        var reason = new QueueWaitReason(job.Namespace, job.Spec.Queue, times, queuePauses);
        return reason.ExplainBlockedQueue(in blocker, limits.WholeQueue)
            ?? reason.ExplainBlockedKey(key, in blocker)
            ?? ExplainUnreadableState(job, seq, queue)
            ?? (node.Status.RejectedNamespaces.GetValueOrDefault(job.Namespace) is { StopsLeases: true } full
                ? $"No job of the namespace starts, because their results fill the disks. {full.Error.Message}"
                : null)
            ?? ExplainWorkerWait(job, seq, queue, reason);
    }

    private string? ExplainUnreadableState(Job job, long seq, uint queue) =>
        node.Host.Read(engine => engine.SavedStates.Find(seq)) is { HasStateOrGroups: true } row
        && node.Runtime.Workers.ListQueueWorkers(queue, MaxWorkersExamined) is { Count: > 0 } workers
        && workers.All(worker => worker.HasReportedToLeader && !worker.Capabilities.HasFlag(row.RequiredCapabilities))
            ? $"It has steps, saved state or children, which no worker on queue '{job.Spec.Queue}' can read. "
                + "Upgrade the workers."
            : null;

    private string ExplainWorkerWait(Job job, long seq, uint queue, QueueWaitReason reason)
    {
        var counts = default(QueueWorkerCounts);
        foreach (var worker in node.Runtime.Workers.ListQueueWorkers(queue, MaxWorkersExamined))
        {
            counts = counts.WithWorkerAdded(
                worker, node.Host.Read(engine => engine.Sessions.Find(worker.SessionNumber)));
        }

        var ahead = counts.AcceptingWorkerCount == 0 ? "" : DescribeJobsAhead(seq, queue);
        return reason.ExplainWorkerWait(counts, job.Spec.ContentType, $"{ahead} ")
            ?? $"{ahead} Workers on queue '{job.Spec.Queue}' have free slots.";
    }

    /// <summary>Returns a sentence that estimates how many jobs will start before this one.</summary>
    private string DescribeJobsAhead(long seq, uint queue)
    {
        var first = new long[MaxJobsAheadCounted];
        var count = node.Host.Read(engine => engine.Ready.PeekReadyRuns(queue, first, long.MaxValue));
        var ahead = Array.IndexOf(first, seq, 0, count);
        return ahead switch
        {
            0 => "This job is next in line.",
            > 0 => $"About {Count(ahead, "job")} will start before this one.",
            _ => $"At least {Count(count, "job")} will start before this one.",
        };
    }

    private string ExplainLeased(Job job, in RunView run, RunPolicy policy, RelativeTimes times)
    {
        var worker = node.Runtime.Workers.FindWorker(run.SessionNumber);
        var name = FormatWorkerName(job.Worker);
        var hasStarted = worker?.StartedLeaseTokens.Contains(run.LeaseToken.Value) == true;
        if (worker?.UnresponsiveSinceMs is { } unresponsiveMs)
        {
            var consequence = run.IsCancelling ? "the job is cancelled"
                : policy.EffectiveMaxAttempts == 1 ? "the job becomes UNKNOWN"
                : hasStarted ? "this attempt fails"
                : "another worker gets the job";
            return $"{name} has the job, but has been unresponsive for {times.FormatElapsed(unresponsiveMs)}. "
                + $"Unless it recovers, {consequence} {times.FormatTimeUntil(worker.ExpiresMs)}.";
        }

        return run.IsCancelling
            ? $"{name} was asked to stop the job, and has not done so yet. To cancel it without waiting: "
                + ShellCommand.For(job.Spec.Id, job.Namespace, "job cancel --force")
            : hasStarted ? $"{name} has been running the job for {times.FormatElapsed(run.LeasedAtMs)}."
            : $"{name} has had the job for {times.FormatElapsed(run.LeasedAtMs)}, and has not started its handler yet.";
    }

    private static string FormatWorkerName(string worker) => worker.Length == 0 ? "A worker" : $"Worker '{worker}'";

    private static string FormatTypeList(string[] types) =>
        string.Join(", ", types.Take(MaxTypesListed).Select(static type => $"'{type}'"))
        + (types.Length > MaxTypesListed ? $" and {types.Length - MaxTypesListed} more types" : "");
}
