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
        if (wait.Targets.Length == 0)
        {
            return ExplainSleepOrSignal(job, times);
        }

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

    private static string ExplainSleepOrSignal(V1.Job job, RelativeTimes times)
    {
        var end = job.DueAt is null ? null : times.FormatTimeUntil(Times.ToMsRoundedUp(job.DueAt) - times.EpochUnixMs);
        return job.WaitsForSignal.Length == 0
            ? $"It is sleeping in step '{job.Step}', and continues {end ?? "only if it is rescheduled"}. "
                + $"{JobWaitReason.RunNowAdvice} "
                + ShellCommand.For(job.Spec.Id, job.Namespace, "job reschedule --due +0s")
            : $"It is waiting for the signal '{job.WaitsForSignal}'. "
                + (end is null ? "The wait has no timeout. " : $"The wait times out {end}. ")
                + $"To send it: {ShellCommand.Of(job.Namespace, "job signal")} "
                + ShellCommand.Arguments([job.Spec.Id, job.WaitsForSignal]) + " VALUE";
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
