using System.Collections.Concurrent;
using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.JepsenStyle.Soak;

/// <summary>Submits groups of jobs, and reads each job as soon as it has finished, long before it expires.</summary>
internal sealed class SoakLoad(SoakClient client, PendingTasks tasks)
{
    private const long UsPerSecond = 1_000_000;
    private const int MaxSubmitTries = 10;

    // The run fails with more waiting groups than this, about five minutes of the default rate. It bounds the memory.
    private const int MaxPendingTasks = 20_000;

    // The probe keeps this many seconds of the requested load in progress, which allows for twice that rate.
    private const int ProbeBacklogSeconds = 4;

    // A follow-up is submitted shortly after its batch is done, so one look at the queues could miss it.
    private const int QuietSeconds = 3;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxProbeDelay = TimeSpan.FromMilliseconds(200);

    // One job of each group, which is read again after three quarters of its retention.
    private readonly ConcurrentQueue<(long PlannedUs, string Id)> _retained = new();
    private long _groups;

    /// <summary>Sets both retentions of the fixture's queues.</summary>
    public async Task PrepareAsync(TimeSpan retention)
    {
        var duration = JobGenerator.Ms((long)retention.TotalMilliseconds);
        foreach (var queue in Queues.Shared)
        {
            await client.NewApplication().RequireAsync<PutQueueResponse>(new PutQueueRequest
            {
                Name = queue,
                Retry = new RetryPolicy { MaxAttempts = Queues.MaxAttempts, Delays = { JobGenerator.Ms(200) } },
                Ordering = Queues.OrderingOf(queue),
                Retention = new RetentionPolicy { Succeeded = duration, Failed = duration },
            });
        }
    }

    /// <summary>Runs the mix in a closed loop, and returns the jobs per second of the second half.</summary>
    public async Task<int> ProbeAsync(int rate, TimeSpan duration, CancellationToken cancellation)
    {
        var endUs = WallClock.NowUs() + (long)duration.TotalMicroseconds;
        var callers = Task.WhenAll(
            Enumerable.Range(0, ProbeBacklogSeconds * rate / JobGroup.Size).Select(_ => RepeatAsync()));
        await Task.Delay(duration / 2, cancellation);
        var before = client.FinishedJobs;
        await Task.Delay(duration / 2, cancellation);
        var sustained = (client.FinishedJobs - before) / (duration / 2).TotalSeconds;
        await callers.WaitAsync(cancellation);
        return (int)sustained;

        async Task RepeatAsync()
        {
            while (WallClock.NowUs() < endUs)
            {
                await RunGroupAsync(WallClock.NowUs(), MaxProbeDelay);
            }
        }
    }

    /// <summary>Submits at the plan's rate, without waiting for responses.</summary>
    public async Task RunAsync(SoakPlan plan, CancellationToken cancellation)
    {
        var startUs = WallClock.NowUs();
        for (var jobs = 0L; jobs < plan.Rate * plan.Duration.TotalSeconds; jobs += JobGroup.Size)
        {
            var plannedUs = startUs + (jobs * UsPerSecond / plan.Rate);
            await WallClock.UntilAsync(plannedUs, cancellation);
            tasks.ThrowIfFailed();
            if (tasks.Count > MaxPendingTasks)
            {
                throw new InvalidOperationException(
                    $"More than {MaxPendingTasks} groups are waiting at {plan.Rate} jobs/s. Lower RATE.");
            }

            tasks.Add(Task.Run(() => RunGroupAsync(plannedUs, MaxDelay), cancellation));
            ReadAgain(plannedUs - (long)(0.75 * plan.Retention.TotalMicroseconds));
        }
    }

    /// <summary>Waits until every job has run and has been read. Returns false if that takes too long.</summary>
    public async Task<bool> DrainAsync(CancellationToken cancellation)
    {
        var (start, quietSeconds) = (TimeProvider.System.GetTimestamp(), 0);
        while (quietSeconds < QuietSeconds
            && TimeProvider.System.GetElapsedTime(start) < SoakClient.FinishTimeout + TimeSpan.FromMinutes(1))
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
            var listed = await client.NewApplication().RequireAsync<ListQueuesResponse>(new ListQueuesRequest());
            var isQuiet = tasks.Count == 0 && listed.Queues.All(static queue => queue.Ready + queue.Leased == 0);
            quietSeconds = isQuiet ? quietSeconds + 1 : 0;
            tasks.ThrowIfFailed();
        }

        return quietSeconds == QuietSeconds;
    }

    /// <summary>Returns the IDs of finished jobs, evenly spread over those that are younger than an age.</summary>
    public string[] SampleFinishedIds(TimeSpan maxAge, int maxCount)
    {
        var sinceUs = WallClock.NowUs() - (long)maxAge.TotalMicroseconds;
        string[] ids = [.. _retained.Where(each => each.PlannedUs > sinceUs).Select(static each => each.Id)];
        return [.. ids.Chunk((ids.Length / maxCount) + 1).Select(static chunk => chunk[0])];
    }

    private static async Task<JobSpec[]> SubmitBatchAsync(Application app, JobGroup jobGroup)
    {
        var members = jobGroup.NewBatchJobs();
        await app.RequireAsync<Batch>(jobGroup.NewBatch());
        await SubmitAsync(app, members);
        await app.RequireAsync<Batch>(new CloseBatchRequest { Name = jobGroup.Name });
        return members;
    }

    // Repeats the whole call, because a job that has no definite result can be a rejected job's dependency.
    private static async Task SubmitAsync(Application app, JobSpec[] jobs)
    {
        for (var tries = 1; ; tries++)
        {
            var response = await app.RequireAsync<SubmitJobsResponse>(new SubmitJobsRequest { Jobs = { jobs } });
            if (response.Results.FirstOrDefault(static result => result.Submitted is null) is not { } failed)
            {
                return;
            }

            if (tries == MaxSubmitTries)
            {
                throw new InvalidOperationException($"A job was not accepted in {tries} tries: {failed}");
            }

            await app.WaitAsync(TimeSpan.FromSeconds(tries));
        }
    }

    private Task RunGroupAsync(long plannedUs, TimeSpan maxDelay)
    {
        var number = Interlocked.Increment(ref _groups);
        var jobGroup = new JobGroup(number, plannedUs, maxDelay);
        return client.RecordAsync(jobGroup.Name, async app =>
        {
            var jobs = jobGroup.NewJobs();
            await SubmitAsync(app, jobs);
            var members = await SubmitBatchAsync(app, jobGroup);
            await app.RequireAsync<SignalJobResponse>(jobGroup.NewSignal());
            await app.WaitAsync(maxDelay);
            string[] ids = [.. jobs.Concat(members).Select(Observations.IdOf)];
            foreach (var id in ids)
            {
                await client.ReadFinishedAsync(app, id);
            }

            await app.RequireAsync<Batch>(new GetBatchRequest { Name = jobGroup.Name });
            _retained.Enqueue((plannedUs, ids[number % ids.Length]));
        });
    }

    // Shows that finished jobs survive kills, checkpoints and compaction.
    private void ReadAgain(long plannedBeforeUs)
    {
        while (_retained.TryPeek(out var oldest) && oldest.PlannedUs < plannedBeforeUs && _retained.TryDequeue(out _))
        {
            var read = new GetJobRequest { Id = oldest.Id };
            tasks.Add(client.RecordAsync(JobGroup.NameOf(read.Id)!, app => app.RetryAsync(read)));
        }
    }
}
