using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>
/// Reports the state of a previously submitted job, so that a duplicate submission is not mistaken for a new job.
/// </summary>
internal static class DuplicateJobReport
{
    /// <param name="context">The command.</param>
    /// <param name="id">The job ID.</param>
    /// <param name="stop">Cancels the call.</param>
    /// <returns>One or two sentences with a leading space; empty if the job cannot be read.</returns>
    public static async Task<string> DescribeAsync(CommandContext context, string id, CancellationToken stop)
    {
        try
        {
            var job = await context.CallAsync(client => client.GetAsync(id, stop));
            return $" {Describe(context, job)}";
        }
        catch (SchedException error)
        {
            // The submission itself succeeded, so a failed lookup is not an error.
            return error.Reason == ErrorReasons.JobNotFound
                ? " It was deleted, and its ID is reserved for an hour. Use a different ID for a new job."
                : "";
        }
    }

    private static string Describe(CommandContext context, JobInfo job)
    {
        var now = context.Environment.Time.GetUtcNow();
        string Command(params string[] words) => context.CommandLine(context.Namespace, words);
        return job.State switch
        {
            JobState.Scheduled when job.IsSuspended => "It has started, and is suspended.",
            JobState.Scheduled when job.WaitsFor.Count > 0 => "It is waiting for its dependencies.",
            JobState.Scheduled => $"It is scheduled to run {TimeText.Relative(job.DueAt, now)}.",
            JobState.Ready => "It is ready and waiting for a worker.",
            JobState.Leased when job.IsPrefetched => $"Worker {job.Worker} has prefetched it.",
            JobState.Leased => $"It is running on worker {job.Worker}.",
            JobState.Dead => $"It failed {TimeText.Relative(job.FinishedAt, now)} and will not be retried. To run it "
                + $"again: {Command("job", "requeue", job.Id)}",
            JobState.Unknown => "Its worker was lost, so it may have run. To run it again: "
                + Command("job", "requeue", job.Id, "--allow-duplicate-run"),
            _ =>
                $"It {WordOf(job.State)} {TimeText.Relative(job.FinishedAt, now)}, and will not run again. Use a "
                + "different ID for a new job.",
        };
    }

    private static string WordOf(JobState state) => state switch
    {
        JobState.Succeeded => "succeeded",
        JobState.Cancelled => "was cancelled",
        _ => "expired",
    };
}
