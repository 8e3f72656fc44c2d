using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>Explains why a dependent or a suspended job is not running.</summary>
internal static class TargetWaitReason
{
    /// <param name="job">The response built so far, with the targets that the caller can see.</param>
    /// <param name="wait">The job's current wait.</param>
    /// <param name="times">Formats the timeout.</param>
    public static string Explain(V1.Job job, WaitView wait, RelativeTimes times)
    {
        var pending = wait.Targets.Count(static each => each.Status == TargetStatus.Pending);
        var progress = $"Unfinished: {pending} of {wait.Targets.Length}.";
        if (wait.Kind == WaitKind.Suspension)
        {
            var timeout = times.FormatTimeUntil(Times.ToMsRoundedUp(job.DueAt) - times.EpochUnixMs);
            return $"Its handler is waiting for other jobs. {progress} The wait times out {timeout}. To run it now: "
                + ShellCommand.For(job.Spec.Id, job.Namespace, "job reschedule --due +0s");
        }

        return wait.Kind == WaitKind.WaitOnFailure
            && Array.Exists(wait.Targets, static each => each.Status == TargetStatus.Failed)
                ? ExplainFailedParent(job)
                : $"It is waiting for its parents. {progress}";
    }

    private static string ExplainFailedParent(V1.Job job) =>
        job.WaitsFor.FirstOrDefault(static each => each.Status == V1.TargetStatus.TargetFailed) switch
        {
            { Job.Length: > 0 } parent => $"Its parent '{parent.Job}' has failed. Cancel this job, or run: "
                + ShellCommand.For(parent.Job, job.Namespace, "job requeue"),
            { } parent => $"Its parent batch '{parent.Batch}' has failed. Cancel this job, requeue the batch's dead "
                + $"jobs, or run: {ShellCommand.For(parent.Batch, job.Namespace, "batch accept")}",
            _ => "One of its parents has failed. It waits until that parent is requeued and succeeds.",
        };
}
