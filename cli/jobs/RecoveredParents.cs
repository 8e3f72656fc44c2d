using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>
/// The parents of a recovered dependent. It must not wait for a cancelled parent, which would cancel it too, or let it
/// run before the parent's copy.
/// </summary>
/// <param name="Targets">What the dependent's copy waits for; null if the job has no parents.</param>
/// <param name="Gone">The first parent that cannot be waited for, as a phrase; null if there is none.</param>
internal sealed record RecoveredParents(WaitTargets? Targets, string? Gone = null)
{
    /// <summary>Replaces each parent of a line with its copy, if that exists.</summary>
    public static async Task<RecoveredParents> FindAsync(SchedClient client, JobLine line, CancellationToken stop)
    {
        // The parents of a job that had become ready have finished, regardless of their outcomes.
        if (line.Job.After is not { } after || line.State >= JobState.Ready)
        {
            return new(line.Job.After);
        }

        var jobs = await Task.WhenAll(after.Jobs.Select(async id =>
            await CanWaitForJobAsync(client, JobRecovery.NewIdOf(id), stop) ? JobRecovery.NewIdOf(id)
            : await CanWaitForJobAsync(client, id, stop) ? id
            : null));
        var batches = await Task.WhenAll(after.Batches.Select(name => CanWaitForBatchAsync(client, name, stop)));
        return Array.IndexOf(jobs, null) is >= 0 and var job ? new(null, $"job '{after.Jobs[job]}'")
            : Array.IndexOf(batches, false) is >= 0 and var batch ? new(null, $"batch '{after.Batches[batch]}'")
            : new(after with { Jobs = jobs! });
    }

    private static async Task<bool> CanWaitForJobAsync(SchedClient client, string id, CancellationToken stop) =>
        await JobRecovery.FindAsync(client, id, stop) is { State: not JobState.Cancelled };

    // The copies of a batch's cancelled jobs do not belong to it.
    private static async Task<bool> CanWaitForBatchAsync(SchedClient client, string name, CancellationToken stop)
    {
        try
        {
            return await client.Batches.GetAsync(name, stop) is { Cancelled: 0, State: not BatchState.Cancelled };
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.BatchNotFound)
        {
            return false;
        }
    }
}
