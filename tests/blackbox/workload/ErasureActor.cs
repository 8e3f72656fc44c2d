using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Gives two keys jobs and schedules in a namespace of their own, and erases one of the keys.</summary>
internal sealed class ErasureActor(Application app, JobGenerator generator)
{
    public const string ErasedKey = "erased";

    private static readonly string[] Keys = [ErasedKey, "kept"];

    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(3_000, 10_000))
        {
            await RunOnceAsync(app.NewName(DeletionActor.Prefix));
        }
    }

    /// <param name="ns">A new namespace, whose name starts with <see cref="DeletionActor.Prefix"/>.</param>
    public async Task RunOnceAsync(string ns)
    {
        await app.RequireAsync<PutNamespaceResponse>(new PutNamespaceRequest { Name = ns });
        JobSpec[] jobs = [.. Enumerable.Range(0, 6).Select(i => NewJob(Keys[i % 2]))];
        await app.RetryAsync(new SubmitJobsRequest { Namespace = ns, Jobs = { jobs } });
        foreach (var key in Keys.Concat(Keys))
        {
            await app.RetryAsync(new PutSchedulesRequest { Namespace = ns, Schedules = { NewSchedule(key) } });
        }

        await ReadAsync(ns, jobs);
        await EraseAsync(ns);
        await ReadAsync(ns, jobs);
    }

    // Nothing becomes due, because the namespace has no workers.
    private JobSpec NewJob(string key) =>
        new(generator.NewBasic(Queues.Plain)) { Id = app.NewName("job-"), Key = key, Delay = JobGenerator.FarDelay };

    private PutSchedule NewSchedule(string key) => new()
    {
        Schedule = new()
        {
            Name = key,
            Times = new() { Cron = { "0 0 1 1 *" } },
            Paused = true,
            Job = new JobSpec { Type = app.NewName("type-"), Key = key },
        },
    };

    private async Task EraseAsync(string ns)
    {
        var call = await app.RetryAsync(
            new StartBulkOperationRequest { Namespace = ns, Id = ns, Erase = new() { Key = ErasedKey } });
        while (call.Response is BulkOperation { State: BulkState.BulkRunning })
        {
            await app.WaitAsync(TimeSpan.FromMilliseconds(100));
            call = await app.RetryAsync(new GetBulkOperationRequest { Namespace = ns, Id = ns });
        }
    }

    private async Task ReadAsync(string ns, JobSpec[] jobs)
    {
        await Task.WhenAll(jobs.Select(job => app.RetryAsync(new GetJobRequest { Namespace = ns, Id = job.Id })));
        await app.RetryAsync(new ListScheduleChangesRequest { Namespace = ns });
    }
}
