using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Submits, changes and reads jobs and batches. Each loop awaits one call before it makes the next.</summary>
internal sealed class JobActor(Application app, JobGenerator generator)
{
    // Changes go to one of this many newest jobs, because older jobs have usually finished.
    private const int RecentJobs = 12;
    private const int BurstJobs = 16;

    // Bulk operations go to the group of one of this many newest jobs.
    private const int RecentGroupedJobs = 30;

    private readonly List<(JobSpec Job, IClient Client)> _submitted = [];
    private readonly WaitGenerator _waits = new(app);
    private int _firstOfRound;

    public List<string> Batches { get; } = [];

    /// <summary>Call this after a jump in time. Outside a batch, an expired job ID would create a new job.</summary>
    public void BeginRound() => _firstOfRound = _submitted.Count;

    public async Task RunAsync()
    {
        while (app.IsBusy)
        {
            await (_submitted.Count == 0 ? SubmitAsync([NewJob()]) : app.Random.Next(20) switch
            {
                < 3 => SubmitAsync([.. Enumerable.Range(0, app.Random.Next(2, 7)).Select(_ => NewJob())]),
                3 when app.Uses(Feature.Bursts, 2) => SubmitBurstAsync(),
                4 when app.Has(Feature.Batches) => SubmitBatchAsync(),
                5 when app.Has(Feature.Resubmits) => ResubmitAsync(),
                < 10 => ChangeAsync(app.Pick([.. _submitted.TakeLast(RecentJobs)]).Job),
                < 14 when app.HandlerUrl is { } url => SubmitRemoteAsync(url),
                _ => SubmitAsync([NewJob()]),
            });
            await app.PauseAsync(20, 700);
        }
    }

    /// <summary>Reads the newest jobs through all clients, without waiting for a node that does not respond.</summary>
    public async Task ReadAsync()
    {
        var reads = new List<Task>();
        for (; app.IsBusy; await app.PauseAsync(50, 600))
        {
            reads.AddRange(_submitted.TakeLast(3).Take(1)
                .Select(each => app.CallAsync(new GetJobRequest { Id = Observations.IdOf(each.Job) })));
        }

        await Task.WhenAll(reads);
    }

    /// <summary>The jobs that share their group with a recent job; empty if there is none.</summary>
    public JobSpec[] PickGroup()
    {
        JobSpec[] jobs = [.. _submitted.Select(static each => each.Job).Where(static job => GroupOf(job) is not null)];
        var group = jobs.Length > 0 ? GroupOf(app.Pick([.. jobs.TakeLast(RecentGroupedJobs)])) : null;
        return [.. jobs.Where(job => GroupOf(job) == group)];

        static string? GroupOf(JobSpec job) => job.Labels.GetValueOrDefault(Labels.Group);
    }

    /// <summary>Requeues or cancels some of the failed jobs, and accepts batches, like an operator.</summary>
    public async Task RepairAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(500, 3_000))
        {
            if (Batches.Count > 0 && app.Uses(Feature.BatchAccepts, 2))
            {
                await app.CallAsync(new AcceptBatchRequest { Name = app.Pick(Batches) });
            }

            var filter = new JobFilter { States = { JobState.Dead, JobState.Unknown } };
            var page = await app.CallAsync(new ListJobsRequest { Filter = filter }, app.Clients[0]);
            foreach (var job in (page.Response as ListJobsResponse)?.Jobs ?? [])
            {
                if (job.Spec.Queue == Queues.Outbox || !app.OneIn(job.Spec.Queue == Queues.Block ? 2 : 6))
                {
                    continue;
                }

                await app.CallAsync(new GetJobRequest { Id = job.Spec.Id });
                await app.CallAsync(app.Has(Feature.Requeues) && !app.OneIn(4)
                    ? NewRequeue(job.Spec.Id, allowsDuplicate: !app.OneIn(4))
                    : new CancelJobsRequest { Ids = { job.Spec.Id } });
            }
        }
    }

    /// <summary>
    /// Makes one call through each client whose requests are too large for a burst to be split. The first and the last
    /// jobs of the call share a key, and are in different requests.
    /// </summary>
    public async Task SubmitLargeCallsAsync()
    {
        foreach (var client in app.Clients.Where(static client => client.JobsToSplit > BurstJobs))
        {
            await app.PauseAsync(0, 3_000);
            var job = new JobSpec(generator.NewBasic(Queues.Continue)) { Key = app.NewName("large-") };
            var filler = new JobSpec(generator.NewBasic(Queues.Filler)) { Delay = JobGenerator.FarDelay };
            await SubmitAsync([.. Copy(job, 2), .. Copy(filler, client.JobsToSplit), .. Copy(job, 2)], client);
        }
    }

    private JobSpec NewJob(string batch = "") =>
        _waits.Extend(new JobSpec(generator.NewJob()) { Batch = batch }, Batches);

    // Repeats the jobs that have no definite result, as an application does.
    private async Task SubmitAsync(JobSpec[] jobs, IClient? client = null)
    {
        client ??= app.ClientFor(nameof(JobService.JobServiceBase.SubmitJobs));
        _submitted.AddRange(jobs.Where(static job => job.Queue != Queues.Filler).Select(job => (job, client)));
        for (var tries = 0; tries < 3 && jobs.Length > 0; tries++)
        {
            var call = await app.CallAsync(new SubmitJobsRequest { Jobs = { jobs } }, client);
            jobs = call.Reply.Rejection is not null ? []
                : [.. jobs.Where((_, index) => new Submission(call, index).Result is null or { ResultCase: 0 })];
        }
    }

    private Task SubmitRemoteAsync(Uri url)
    {
        var queue = app.Pick(Queues.Shell, Queues.Http);
        return SubmitAsync(
            [.. Enumerable.Range(0, app.Random.Next(1, 4)).Select(_ => generator.NewRemoteJob(queue, url))],
            app.Clients[0]);
    }

    private RequeueJobsRequest NewRequeue(string id, bool allowsDuplicate) =>
        new() { Ids = { id }, AllowDuplicateRun = allowsDuplicate, StartOver = app.Uses(Feature.StartOvers, 2) };

    // Many similar jobs, which workers prefetch.
    private Task SubmitBurstAsync()
    {
        var first = generator.NewJob();
        (first.Unique, first.OnSuccess, first.OnDead) = (null, null, null);
        return SubmitAsync([.. Copy(first, BurstJobs)]);
    }

    private IEnumerable<JobSpec> Copy(JobSpec job, int count) =>
        Enumerable.Range(0, count).Select(_ => new JobSpec(job) { Id = app.NewName("job-") });

    private async Task SubmitBatchAsync()
    {
        var name = app.NewName("batch-");
        var count = app.Random.Next(1, 4);
        JobSpec[] jobs = [.. Enumerable.Range(0, count).Select(_ => NewJob(name))];
        var opened = await app.RetryAsync(new OpenBatchRequest
        {
            Name = name,
            OnSuccess = generator.NewFollowUp(Labels.OnBatchSuccess, jobs[0].Queue),
            OnFinish = generator.NewFollowUp(Labels.OnBatchFinish, jobs[0].Queue),
        });
        if (opened.Response is null)
        {
            return;
        }

        Batches.Add(name);
        await SubmitAsync(jobs);
        await app.RetryAsync(app.Uses(Feature.Cancels, 6)
            ? new CancelBatchRequest { Name = name }
            : new CloseBatchRequest { Name = name });
    }

    private Task ResubmitAsync()
    {
        (JobSpec Job, IClient Client)[] known =
            [.. _submitted.Where((each, index) => each.Job.Batch.Length > 0 || index >= _firstOfRound)];
        return known.Length > 0 && app.Pick(known) is var (job, client)
            ? app.CallAsync(new SubmitJobsRequest { Jobs = { job } }, client)
            : Task.CompletedTask;
    }

    private Task ChangeAsync(JobSpec job)
    {
        var id = Observations.IdOf(job);
        return app.Random.Next(5) switch
        {
            0 when app.Has(Feature.Cancels) => app.CallAsync(job.Unique is { } unique && app.OneIn(2)
                ? new CancelByUniqueKeyRequest { UniqueKey = unique.Key }
                : new CancelJobsRequest { Ids = { id }, Force = app.OneIn(3) }),

            // No other worker can run an HTTP job.
            1 when app.Has(Feature.Moves) && job.Queue != Queues.Http => app.CallAsync(new MoveJobsRequest
            {
                Ids = { id },
                Queue = app.Pick(Queues.Shared),
                Force = app.Uses(Feature.ForcedMoves, 2),
            }),
            2 when app.Has(Feature.Reschedules) => app.CallAsync(
                new RescheduleJobsRequest { Ids = { id }, Delay = JobGenerator.Ms(app.Random.Next(3) * 1_000) }),
            3 when app.Has(Feature.Requeues) => app.CallAsync(NewRequeue(id, allowsDuplicate: false)),
            4 when app.Has(Feature.JobDeletes) => app.CallAsync(new DeleteJobsRequest { Ids = { id } }),
            _ => Task.CompletedTask,
        };
    }
}
