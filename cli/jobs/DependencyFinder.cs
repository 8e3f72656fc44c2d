using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>
/// Finds the dependencies of the jobs that are recovered together. A job must not wait for a cancelled dependency,
/// which would cancel it too, or let it run before the dependency's copy.
/// </summary>
internal sealed class DependencyFinder(SchedClient client, CancellationToken stop)
{
    private readonly Dictionary<string, Task<string?>> _jobsByOldId = [];
    private readonly Dictionary<string, Task<bool>> _batchesByName = [];

    /// <summary>Replaces each dependency of a line with its copy, if that exists. Not thread-safe.</summary>
    public async Task<Dependencies> FindAsync(JobLine line)
    {
        // The dependencies of a job that had become ready have finished, regardless of their outcomes.
        if (line.Job.After is not { } after || line.State >= JobState.Ready || line.Attempts > 0)
        {
            return new(line.Job.After);
        }

        var jobLookups = Task.WhenAll(after.Jobs.Select(id => Cached(_jobsByOldId, id, FindJobAsync)));
        var batchLookups =
            Task.WhenAll(after.Batches.Select(name => Cached(_batchesByName, name, IsIntactBatchAsync)));
        var (jobs, batches) = (await jobLookups, await batchLookups);
        return Array.IndexOf(jobs, null) is >= 0 and var job ? new(null, $"job '{after.Jobs[job]}'")
            : Array.IndexOf(batches, false) is >= 0 and var batch ? new(null, $"batch '{after.Batches[batch]}'")
            : new(after with { Jobs = jobs! });
    }

    private static Task<T> Cached<T>(Dictionary<string, Task<T>> started, string name, Func<string, Task<T>> start) =>
        started.TryGetValue(name, out var lookup) ? lookup : started[name] = start(name);

    private async Task<string?> FindJobAsync(string id) =>
        await IsIntactJobAsync(JobRecovery.NewIdOf(id)) ? JobRecovery.NewIdOf(id)
        : await IsIntactJobAsync(id) ? id
        : null;

    private async Task<bool> IsIntactJobAsync(string id) =>
        await JobRecovery.FindAsync(client, id, stop) is { State: not JobState.Cancelled };

    // The copies of a batch's cancelled jobs do not belong to it.
    private async Task<bool> IsIntactBatchAsync(string batch)
    {
        try
        {
            return await client.Batches.GetAsync(batch, stop) is { Cancelled: 0, State: not BatchState.Cancelled };
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.BatchNotFound)
        {
            return false;
        }
    }

    /// <param name="Targets">What the dependent's copy waits for; null if the job has no dependencies.</param>
    /// <param name="Gone">The first dependency that cannot be waited for, as a phrase; null if there is none.</param>
    internal sealed record Dependencies(WaitTargets? Targets, string? Gone = null);
}
