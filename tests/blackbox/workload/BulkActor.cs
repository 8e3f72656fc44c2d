using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Cancels, deletes, moves and requeues the jobs with one label, while the other actors use them.</summary>
internal sealed class BulkActor(Application app, JobActor jobs, JobGenerator generator)
{
    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(500, 4_000))
        {
            var isChain = app.Uses(Feature.Chains, 3);
            if ((isChain ? await SubmitChainAsync() : jobs.PickGroup()) is not [var first, ..] group)
            {
                continue;
            }

            var request = NewRequest(isChain);
            request.Id = app.NewName("bulk-");
            request.Filter = new JobFilter { Labels = { [Labels.Group] = first.Labels[Labels.Group] } };

            // The reads show which jobs were dead before the operation, and which leases preceded its end.
            await ReadAsync(group);
            var call = await app.RetryAsync(request);
            while (call.Response is BulkOperation { State: BulkState.BulkRunning })
            {
                await app.WaitAsync(TimeSpan.FromMilliseconds(100));
                call = await app.RetryAsync(new GetBulkOperationRequest { Id = request.Id });
            }

            await ReadAsync(group);
        }
    }

    // Removing the first job releases the others.
    private async Task<JobSpec[]> SubmitChainAsync()
    {
        var group = app.NewName("chain-");
        JobSpec[] chain =
        [
            .. Enumerable.Range(0, 6).Select(_ => new JobSpec(generator.NewBasic(Queues.Plain))
            {
                Id = app.NewName("job-"),
                Labels = { [Labels.Group] = group },
            }),
        ];
        chain[0].Delay = JobGenerator.FarDelay;
        foreach (var dependent in chain[1..])
        {
            dependent.After = new Dependencies { Jobs = { chain[0].Id }, OnFailure = DependencyFailure.Run };
        }

        await app.RetryAsync(new SubmitJobsRequest { Jobs = { chain } });
        return chain;
    }

    private StartBulkOperationRequest NewRequest(bool isRemoval) => app.Random.Next(isRemoval ? 2 : 6) switch
    {
        0 => new() { Cancel = new() { Force = app.OneIn(2) } },
        1 when app.Has(Feature.JobDeletes) => new() { Delete = new() },
        1 when isRemoval => new() { Cancel = new() },
        < 4 => new() { Move = new() { Queue = app.Pick(Queues.Shared), Force = app.Uses(Feature.ForcedMoves, 2) } },
        _ => new()
        {
            Requeue = new() { AllowDuplicateRun = app.OneIn(2), StartOver = app.Uses(Feature.StartOvers, 2) },
        },
    };

    private Task<Call[]> ReadAsync(JobSpec[] group) =>
        Task.WhenAll(group.Select(job => app.CallAsync(new GetJobRequest { Id = Observations.IdOf(job) })));
}
