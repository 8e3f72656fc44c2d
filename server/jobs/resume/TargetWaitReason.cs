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
            return $"Its handler is waiting for other jobs. {progress} The wait times out {timeout}. "
                + $"{JobWaitReason.RunNowAdvice} "
                + ShellCommand.For(job.Spec.Id, job.Namespace, "job reschedule --due +0s");
        }

        return wait.Kind == WaitKind.WaitOnFailure
            && Array.Exists(wait.Targets, static each => each.Status == TargetStatus.Failed)
                ? ExplainFailedDependency(job)
                : $"It is waiting for its dependencies. {progress}";
    }

    private static string ExplainFailedDependency(V1.Job job) =>
        job.WaitsFor.FirstOrDefault(static each => each.Status == V1.TargetStatus.TargetFailed) switch
        {
            { Job.Length: > 0 } failed => $"Its dependency '{failed.Job}' has failed. Cancel this job, or run: "
                + ShellCommand.For(failed.Job, job.Namespace, "job requeue"),
            { } failed => $"It depends on batch '{failed.Batch}', which has failed. Cancel this job, requeue the "
                + $"batch's dead jobs, or run: {ShellCommand.For(failed.Batch, job.Namespace, "batch accept")}",
            _ => "One of its dependencies has failed. It waits until that dependency is requeued and succeeds.",
        };
}
