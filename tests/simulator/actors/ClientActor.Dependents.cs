using Sched.Sdk;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator.Actors;

/// <content>Jobs with dependencies. The reference model checks when they are released or cancelled.</content>
internal sealed partial class ClientActor
{
    /// <summary>Cancels failed dependencies periodically, because their dependents would wait for a requeue.</summary>
    public void KeepFailedDependenciesCancelled() => Do(async () =>
    {
        var time = _process.Clock;
        while (true)
        {
            await RetryAsync(CancelFailedDependenciesAsync);
            await Task.Delay(TimeSpan.FromSeconds(2), time);
        }
    });

    private Task SubmitDependentsAsync(Operation operation) => SubmitManyAsync(
    [
        .. Enumerable.Range(operation.Job, operation.Count).Select(number =>
            _world.Jobs.DependentOf(number, followsPrevious: number > operation.Job, _process.Clock.GetUtcNow())),
    ]);

    private async Task CancelFailedDependenciesAsync()
    {
        await foreach (var listed in _client.ListAsync(new JobFilter { States = [JobState.Scheduled] }))
        {
            foreach (var id in JobRegistry.IsDependent(listed.Id) ? await FindFailedTargetsAsync(listed.Id) : [])
            {
                await _client.CancelManyAsync([id]);
            }
        }
    }

    private async Task<string[]> FindFailedTargetsAsync(string id)
    {
        try
        {
            var job = await _client.GetAsync(id);
            return [.. from target in job.WaitsFor where target.Status == TargetStatus.Failed select target.JobId];
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.JobNotFound)
        {
            // The job has finished, and a jump of the clocks has ended its retention.
            return [];
        }
    }
}
