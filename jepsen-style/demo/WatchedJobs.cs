using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.History;
using Sched.JepsenStyle.Workers;
using Sched.Sdk;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Submits jobs and runs them on workers that record what they observe. Each job's final history combines its submit,
/// the workers' events and the attempts stored in the cluster.
/// </summary>
internal sealed class WatchedJobs(HarnessRun harness, LocalCluster cluster, WorkerPlan plan) : IDisposable
{
    private const int JobsPerCall = 2_000;
    private const int ConcurrentReads = 200;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(5);

    // Allows many attempts, because a job may lose its worker repeatedly.
    private static readonly RetryPolicy Retry = new() { MaxAttempts = 100, Backoff = TimeSpan.FromSeconds(1) };

    private readonly SchedClient _client = cluster.NewClient();

    public WorkerProcesses Workers { get; } = new(plan, string.Join(',', cluster.Endpoints), harness.Directory);

    public RunHistories Histories { get; } = new();

    /// <summary>The schedule runs that the workers saw. They are not in <see cref="Histories"/>.</summary>
    public IReadOnlyList<OccurrenceRun> ScheduleRuns { get; private set; } = [];

    /// <summary>Starts the workers one at a time, so that they do not starve the nodes of CPU.</summary>
    public async Task StartWorkersAsync(CancellationToken cancellation)
    {
        for (var i = 0; i < plan.Workers; i++)
        {
            Workers.Start(i);
            await cluster.WaitForSessionsAsync(i + 1, cancellation);
        }

        harness.Say($"Started a cluster of {cluster.Nodes.Length} nodes, and {plan.Workers} workers.");
    }

    /// <summary>Submits one job for each of the given due times, which are in Unix microseconds.</summary>
    public async Task SubmitAsync(IEnumerable<long> allDuesUs, CancellationToken cancellation)
    {
        foreach (var duesUs in allDuesUs.Chunk(JobsPerCall))
        {
            var results = await _client.TrySubmitManyAsync([.. duesUs.Select(NewJob)], cancellation);
            foreach (var (result, dueUs) in results.Zip(duesUs))
            {
                Histories.Add(new RequestedJob(result.Id, dueUs, Acknowledged: result.Job is not null));
            }
        }
    }

    /// <summary>Waits until all jobs finish or the timeout expires, then reads the workers' histories.</summary>
    public async Task FinishAsync(TimeSpan limit, CancellationToken cancellation)
    {
        await DrainAsync(limit, cancellation);
        await Workers.StopAllAsync();
        var entries = new List<HistoryEvent>();
        Workers.ReadNew(entries.Add);
        ScheduleRuns = [.. entries.OfType<OccurrenceRun>()];
        var scheduled = ScheduleRuns.Select(static run => run.Job).ToHashSet();
        foreach (var entry in entries.Where(entry => !scheduled.Contains(entry.Job)))
        {
            Histories.Add(entry);
        }
    }

    /// <summary>Waits until all jobs have finished, or for the given time.</summary>
    public async Task DrainAsync(TimeSpan limit, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        var said = TimeSpan.Zero;
        while (TimeProvider.System.GetElapsedTime(start) is var elapsed && elapsed < limit)
        {
            var queue = (await _client.Admin.ListQueuesAsync(cancellation)).Single(queue => queue.Name == plan.Queue);
            if (queue.Scheduled + queue.Ready + queue.Leased == 0)
            {
                break;
            }

            if (elapsed > said + ProgressPeriod)
            {
                harness.Say($"{queue.Succeeded:N0} jobs have succeeded.");
                said = elapsed;
            }

            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>Reads the state and attempts of jobs from the cluster.</summary>
    public async Task ReadJobsAsync(Func<RunHistory, bool> isWanted, CancellationToken cancellation)
    {
        string[] wanted = [.. Histories.All.Where(run => run.IsAcknowledged && isWanted(run)).Select(run => run.Job)];
        foreach (var ids in wanted.Chunk(ConcurrentReads))
        {
            var jobs = await Task.WhenAll(ids.Select(id => _client.GetAsync(id, cancellation)));
            Array.ForEach(jobs, Histories.Add);
        }
    }

    public void Dispose()
    {
        Workers.Dispose();
        _client.Dispose();
    }

    private JobRequest NewJob(long dueUs) =>
        new() { Type = "demo", Queue = plan.Queue, Due = WallClock.At(dueUs), Retry = Retry };
}
