using Sched.Sdk;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <content>An operator who looks after the parents of the default namespace.</content>
internal sealed partial class ClientActor
{
    /// <summary>
    /// Until the faults end, cancels and requeues the parent that ran last. Afterwards, cancels the parents that wait
    /// for themselves, because a child can close a cycle when it joins an ordered key.
    /// </summary>
    public void KeepFamiliesMoving() => Do(async () =>
    {
        var (time, random) = (_process.Clock, new SeededRandom(_world.Options.Seed, "family operator"));
        while (!_world.IsHealed || _world.Options.IsOrdered)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Between(200, 2_000)), time);
            await RetryAsync(() => _world.IsHealed ? CancelCyclesAsync() : ChangeLastParentAsync(random));
        }
    });

    // The results do not matter here, because the reference model checks each command.
    private Task ChangeLastParentAsync(SeededRandom random) => _world.Jobs.LastParent is not { } id
        ? Task.CompletedTask
        : random.Below(6) switch
        {
            0 => _client.CancelManyAsync([id]),
            1 => TolerateAsync(() => _client.RequeueManyAsync([id], allowDuplicateRun: false, startOver: true)),
            _ => _client.RequeueManyAsync([id], allowDuplicateRun: false, startOver: false),
        };

    private async Task CancelCyclesAsync()
    {
        await foreach (var job in _client.ListAsync(new JobFilter { States = [JobState.Scheduled] }))
        {
            if (job.HasChildren && await WaitsForAsync(job.Id, job.Id, []))
            {
                await _client.CancelManyAsync([job.Id]);
            }
        }
    }

    private async Task<bool> WaitsForAsync(string id, string target, HashSet<string> visited)
    {
        foreach (var next in await FindAwaitedAsync(id))
        {
            if (next == target || (visited.Add(next) && await WaitsForAsync(next, target, visited)))
            {
                return true;
            }
        }

        return false;
    }

    // The job's live children, or the job that holds its ordered key.
    private async Task<List<string>> FindAwaitedAsync(string id)
    {
        var filter = new JobFilter { Parent = id, DirectChildren = true };
        var awaited = new List<string>();
        await foreach (var child in _client.ListAsync(filter with { States = [JobState.Scheduled, JobState.Ready] }))
        {
            awaited.Add(child.Id);
        }

        try
        {
            return await _client.GetAsync(id) is { Behind: [_, ..] head } ? [head] : awaited;
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.JobNotFound)
        {
            // The job has finished, and a jump of the clocks has ended its retention.
            return [];
        }
    }
}
