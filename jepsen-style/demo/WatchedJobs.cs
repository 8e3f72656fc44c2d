using Google.Protobuf.WellKnownTypes;
using Sched.JepsenStyle.Cluster;
using Sched.JepsenStyle.Workers;
using Sched.Sdk;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Demo;

/// <summary>Submits jobs, runs them on workers that record what they observe, and checks the history.</summary>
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

    public History History { get; } = new(TimeProvider.System.GetUtcNow) { ClockTolerance = TimeSpan.Zero };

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
            // The SDK chooses the IDs, so that it can send the jobs as a block.
            var (request, response) = (new V1.SubmitJobsRequest(), new V1.SubmitJobsResponse());
            await History.CallAsync("sdk", "SubmitJobs", request, async () =>
            {
                var results = await _client.TrySubmitManyAsync([.. duesUs.Select(NewJob)], cancellation);
                foreach (var (result, dueUs) in results.Zip(duesUs))
                {
                    var due = WallClock.At(dueUs).ToTimestamp();
                    request.Jobs.Add(new V1.JobSpec { Id = result.Id, Queue = plan.Queue, Due = due });
                    response.Results.Add(new V1.SubmitResult { Submitted = result.Job is null ? null : new() });
                }

                return new Reply(response);
            });
        }
    }

    /// <summary>Waits until all jobs finish or the timeout expires, then reads every job and checks it.</summary>
    public async Task<JobsCheckResult> FinishAsync(TimeSpan limit, CancellationToken cancellation)
    {
        await DrainAsync(limit, cancellation);
        await Workers.StopAllAsync();
        using var reader = new SdkClient("sdk", new SchedClientOptions { Endpoints = cluster.Endpoints });
        var reads = new Observations(History).Jobs.Select(static job => new V1.GetJobRequest { Id = job.Id });
        foreach (var chunk in reads.Chunk(ConcurrentReads))
        {
            cancellation.ThrowIfCancellationRequested();
            await Task.WhenAll(
                chunk.Select(get => History.CallAsync("sdk", "GetJob", get, () => reader.CallAsync("GetJob", get))));
        }

        return JobsCheckResult.Of(History, Workers.ReadLogs());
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

    public void Dispose()
    {
        Workers.Dispose();
        _client.Dispose();
    }

    private JobRequest NewJob(long dueUs) =>
        new() { Type = "demo", Queue = plan.Queue, Due = WallClock.At(dueUs), Retry = Retry };
}
