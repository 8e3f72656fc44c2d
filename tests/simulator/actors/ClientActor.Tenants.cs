using Sched.Sdk;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <content>
/// A tenant creates a namespace, uses it and deletes it. The next tenant may be assigned the same internal namespace
/// and queue numbers.
/// </content>
internal sealed partial class ClientActor
{
    private const string Batch = "bills";

    private static readonly TimeSpan MinRetention = TimeSpan.FromHours(Engine.Limits.DefaultSuccessRetentionHours);

    private async Task LiveAsync()
    {
        var random = new SeededRandom(_world.Options.Seed, _client.Namespace);
        var (queue, jobs, isForced) = ($"bills-of-{_client.Namespace}", random.Below(4) + 1, random.Happens(1, 3));
        var (isBatch, isCancelled) = (random.Happens(2, 3), random.Happens(1, 6));
        do
        {
            await PutNamespaceAsync(jobQuota: 1_000);
        }
        while (!await (isBatch ? TrySubmitBatchAsync(queue, jobs, isCancelled) : TrySubmitAsync(queue, jobs)));

        // The children of these jobs must then wait for capacity.
        await (_world.Options.HasWaits ? PutNamespaceAsync(jobQuota: 3) : Task.CompletedTask);

        var turns = 0;
        do
        {
            // Run the worker for longer in each round, because it may have to try several hung nodes before it can get
            // any jobs.
            await WorkAsync(queue, ++turns * TimeSpan.FromMilliseconds(random.Between(50, 2_000)));
            if (isBatch && random.Happens(1, 2))
            {
                await TryChangeAsync(() => RequeueAllAsync(queue));
            }

            if (_world is { IsHealed: true, HasWrongTimes: true })
            {
                await TryChangeAsync(RescheduleToNowAsync);
            }
        }
        while (!await TryDeleteAsync(isForced));
        _world.Counts.Tenants++;
    }

    private Task PutNamespaceAsync(int jobQuota) => RetryAsync(() =>
        Queues.PutNamespaceAsync(new() { Name = _client.Namespace, Limits = new() { Jobs = jobQuota } }).ResponseAsync);

    // A request from before a client restart can arrive late, and delete the namespace or lower its quota.
    private static bool IsOutdated(SchedException error) =>
        error.Reason is ErrorReasons.NamespaceNotFound or ErrorReasons.QuotaExceeded;

    // Submits the tenant's jobs. Returns false if the namespace must be put again.
    private async Task<bool> TrySubmitAsync(string queue, int jobs)
    {
        try
        {
            await RetryAsync(() => PutQueueAsync(queue));
            for (var job = 0; job < jobs; job++)
            {
                var request = new JobRequest
                {
                    Id = $"bill-{job}",
                    Type = "simulated",
                    Queue = queue,
                    OnSuccess = new JobRequest { Type = RareJobOptions.FollowingType },
                    OnDead = new JobRequest { Type = RareJobOptions.FollowingType, Queue = job == 0 ? "" : queue },
                };
                await RetryAsync(() => SubmitAsync(request));
            }

            return true;
        }
        catch (SchedException error) when (IsOutdated(error))
        {
            return false;
        }
    }

    /// <summary>
    /// Submits all of the tenant's jobs in one batch. If the client restarts, it submits them again from the beginning.
    /// </summary>
    private async Task<bool> TrySubmitBatchAsync(string queue, int jobs, bool isCancelled)
    {
        var next = new JobRequest { Type = RareJobOptions.FollowingType, Queue = queue };
        try
        {
            await RetryAsync(() => PutQueueAsync(queue));
            await RetryAsync(() => _client.Batches.OpenAsync(Batch, onSuccess: next, onFinish: next));
            var job = new JobRequest { Type = "simulated", Queue = queue, Batch = Batch };
            for (var number = 0; number < jobs; number++)
            {
                var request = job with { Id = $"bill-{number}" };
                await RetryAsync(() => SubmitAsync(request));
            }

            await RetryAsync(
                () => isCancelled ? _client.Batches.CancelAsync(Batch) : _client.Batches.CloseAsync(Batch));
            _world.Counts.Batches++;
            return true;
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.BatchDone)
        {
            // This client already cancelled the batch before it restarted, or the batch's jobs have already finished.
            return true;
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.BatchNotFound && Now >= MinRetention.Ticks)
        {
            // The batch finished and expired during a machine suspension. Only a suspension makes a simulation outlast
            // the retention period, so in any other case a missing batch fails the test.
            return true;
        }
        catch (SchedException error) when (IsOutdated(error))
        {
            return false;
        }
    }

    private async Task TryChangeAsync(Func<Task> change)
    {
        try
        {
            await RetryAsync(change);
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.NamespaceNotFound)
        {
            // This client already deleted the namespace before it restarted.
        }
    }

    private async Task WorkAsync(string queue, TimeSpan duration)
    {
        var (time, stopped) = (_process.Clock, new TaskCompletionSource());
        var worker = new WorkerActor(_world, _process, _client.Namespace, [queue]);
        worker.Start(() => stopped.TrySetResult());
        await Task.Delay(duration, time);
        worker.Stop();
        await stopped.Task;
    }

    /// <summary>
    /// Tries to delete the namespace. Returns false if it still contains jobs that a worker must run first.
    /// </summary>
    private async Task<bool> TryDeleteAsync(bool isForced)
    {
        var time = _process.Clock;
        try
        {
            var request = new V1.DeleteNamespaceRequest { Name = _client.Namespace, Force = isForced };
            await RetryAsync(() => V1.LongRunningOperation.FinishAsync(
                () => Queues.DeleteNamespaceAsync(request), time: time));
            return true;
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.NotEmpty)
        {
            // If sessions remain, wait and retry: a stopped worker's session ends promptly, and a crashed worker's
            // session ends after its TTL.
            var hasWorkers = error.Metadata["workers"] != "0";
            await Task.Delay(hasWorkers ? Pause : TimeSpan.Zero, time);
            return hasWorkers && await TryDeleteAsync(isForced);
        }
    }
}
