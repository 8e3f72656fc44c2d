using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Waits until nothing is left to run, and then reads every job, batch and schedule.</summary>
internal sealed class FinalReader(Application app, IEnumerable<string> batches, IEnumerable<string> schedules)
{
    private const int ConcurrentReads = 16;

    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(1);

    // The time in which the cluster must finish its work. A job that is due later than this may keep waiting.
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromMinutes(4);

    private TimeSpan Interval => app.QuietTime < MaxInterval ? app.QuietTime : MaxInterval;

    /// <summary>Returns null if the cluster came to rest, and otherwise what kept it busy.</summary>
    public async Task<string?> ReadAsync()
    {
        string? activity = null;
        var deadline = app.History.Now() + SettleTimeout;
        for (; app.History.Now() < deadline; await app.WaitAsync(Interval))
        {
            if ((activity = await FindActivityAsync()) is not null)
            {
                continue;
            }

            // The reads are consistent with each other only if nothing changed while they ran.
            var before = await ListAsync();

            // A job that keeps snoozing can slip between the separate reads that look for activity.
            if ((Array.Find(before, static job => job.State == JobState.Leased) ?? await FindDueSoonAsync(before))
                is { } active)
            {
                activity = StateOf(active);
                continue;
            }

            // So can a job that has just become ready, and a quarantined worker may leave it ready during the reads.
            if ((activity = await FindActivityAsync()) is not null)
            {
                continue;
            }

            await ReadAllAsync(before);
            await app.WaitAsync(Interval);
            if ((await ListAsync()).Select(StateOf).Except(before.Select(StateOf)).FirstOrDefault() is not { } changed)
            {
                return null;
            }

            activity = $"{changed} during the final reads.";
        }

        await ReadAllAsync(await ListAsync());
        return activity;
    }

    private static string StateOf(Job job) =>
        $"{job.Spec.Id} became {job.State} in attempt {job.Attempts} with token {job.FencingToken}";

    // In a queue without ordering, a throttled job waits only for a limit or a pause that will end.
    private static long BlockedOf(Queue queue) => queue.Name == Queues.Plain ? 0 : queue.Throttled;

    // A job that waits for its children or for capacity has no due time.
    private bool IsDueSoon(Job job) =>
        job.State == JobState.Scheduled && job.DueAt?.ToDateTimeOffset() < app.History.Now() + SettleTimeout;

    // A job stays scheduled past its due time while its dependencies or its unique key's previous job hold it, which
    // only GetJob shows.
    private async Task<Job?> FindDueSoonAsync(Job[] listed)
    {
        foreach (var job in listed.Where(IsDueSoon).OrderBy(static job => job.Spec.After is not null))
        {
            if (job.Spec is { After: null, Unique: null }
                || (await app.RetryAsync(new GetJobRequest { Id = job.Spec.Id })).Response is not Job read
                || !(JobHistory.WaitsForDependencies(read) || JobHistory.WaitsForUniqueKey(read)))
            {
                return job;
            }
        }

        return null;
    }

    private async Task<string?> FindActivityAsync()
    {
        var queues = (await app.RequireAsync<ListQueuesResponse>(new ListQueuesRequest())).Queues;
        if (queues.Any(static queue => queue.Name == PingActor.Queue && queue.Ready + queue.Leased > 0))
        {
            // The external job has stopped.
            var filter = new JobFilter { Queue = PingActor.Queue, States = { JobState.Ready, JobState.Leased } };
            foreach (var job in await ListAsync(filter))
            {
                await app.RetryAsync(new CancelJobsRequest { Ids = { job.Spec.Id }, Force = true });
            }
        }

        var scheduled = new JobFilter { States = { JobState.Scheduled } };
        return queues.FirstOrDefault(static queue => queue.Leased > 0 || queue.Ready > BlockedOf(queue)) is { } busy
                ? $"The queue '{busy.Name}' has {busy.Ready} ready and {busy.Leased} leased jobs."
            : app.History.Now() - app.History.LastHandlerEnd() < app.QuietTime ? "Handlers are running."
            : app.Outboxes is [var outbox, ..] && !await outbox.IsDrainedAsync() ? "The outbox is not empty."
            : await FindDueSoonAsync(await ListAsync(scheduled)) is { } due
                ? $"{due.Spec.Id} is due at {due.DueAt}."
            : null;
    }

    private async Task<Job[]> ListAsync(JobFilter? filter = null)
    {
        var (jobs, token) = (new List<Job>(), "");
        do
        {
            var page = await app.RequireAsync<ListJobsResponse>(
                new ListJobsRequest { Filter = filter, PageSize = 200, PageToken = token });
            jobs.AddRange(page.Jobs);
            token = page.NextPageToken;
        }
        while (token.Length > 0);
        return [.. jobs.OrderBy(static job => job.Spec.Id, StringComparer.Ordinal)];
    }

    // Reads batches before jobs, so that a job that is found proves that its batch was still needed.
    private async Task ReadAllAsync(Job[] listed)
    {
        foreach (var name in batches)
        {
            await app.RetryAsync(new GetBatchRequest { Name = name });
        }

        foreach (var name in schedules)
        {
            await app.RetryAsync(new GetScheduleRequest { Name = name });
            await app.RetryAsync(new ListScheduleChangesRequest { Name = name, PageSize = 1_000 });
        }

        var ids = app.History.JobIds().Union(listed.Select(static job => job.Spec.Id)).ToArray();
        foreach (var chunk in ids.Chunk(ConcurrentReads))
        {
            await Task.WhenAll(chunk.Select(id => app.RetryAsync(new GetJobRequest { Id = id })));
        }

        await ListAsync(new JobFilter { MaybeDuplicated = true });
    }
}
