using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>
/// Checks that neither handlers nor leases exceed a key's concurrency limit while leaders are killed. Overrides raise
/// the limit in one queue and lower it in another. Each queue has half of the keys.
/// </summary>
internal static class KeyLimitBenchmark
{
    private const int Kills = 3;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxRunTime = TimeSpan.FromMinutes(5);

    public static async Task<bool> MeasureAsync(HarnessRun harness, KeyLoad load, CancellationToken cancellation)
    {
        var half = load with { Keys = load.Keys / 2, Overrides = load.Overrides / 2 };
        LimitedQueue[] queues =
        [
            new(half with { Queue = "raised" }, defaultLimit: 1, overrides: [2, 3, 4]),
            new(half with { Queue = "lowered" }, defaultLimit: 3, overrides: [1]),
        ];
        var cluster = await harness.StartThreeAsync(cancellation);
        using var client = cluster.NewClient();
        foreach (var queue in queues)
        {
            await queue.FillAsync(client, cancellation);
        }

        var jobs = queues.Sum(static queue => queue.CountJobs());
        var start = TimeProvider.System.GetTimestamp();
        var (succeeded, kills) = await KeyLoad.WithWorkersAsync(
            queues.SelectMany(queue => queue.CreateWorkers(cluster.Endpoints)),
            () => KillAndSampleAsync(cluster, queues, jobs, cancellation),
            cancellation);
        harness.Print("key-kills", new
        {
            jobs,
            not_done = jobs - succeeded,
            leader_kills = kills,
            done_s = Math.Round(TimeProvider.System.GetElapsedTime(start).TotalSeconds, 1),
        });
        var isWell = succeeded == jobs && kills == Kills;
        foreach (var queue in queues)
        {
            isWell &= queue.Report(harness);
        }

        return isWell;
    }

    private static async Task<(long Succeeded, int Kills)> KillAndSampleAsync(
        LocalCluster cluster, LimitedQueue[] queues, long jobs, CancellationToken cancellation)
    {
        using var client = cluster.NewClient();
        var start = TimeProvider.System.GetTimestamp();
        var (succeeded, kills) = (0L, 0);
        while (succeeded < jobs && TimeProvider.System.GetElapsedTime(start) < MaxRunTime)
        {
            // The kills follow the progress, and leave two fifths of the jobs to the last leader.
            if (kills < Kills && succeeded >= jobs * (kills + 1) / (Kills + 2))
            {
                var leader = await cluster.FindLeaderAsync(cancellation);
                await cluster.ReplaceAsync(leader, cancellation);
                cluster.Restart(leader);
                kills++;
            }

            await Task.WhenAll(queues.Select(queue => queue.SampleLeasesAsync(client, cancellation)));
            await Task.Delay(SampleInterval, cancellation);
            succeeded = (await client.Admin.ListQueuesAsync(cancellation)).Sum(static queue => queue.Succeeded);
        }

        return (succeeded, kills);
    }

    /// <summary>A queue's jobs and limits, and the highest concurrency that was observed for each key.</summary>
    private sealed class LimitedQueue(KeyLoad load, int defaultLimit, int[] overrides)
    {
        private const int MaxKeysPerSample = 100;

        private static readonly TimeSpan HandlerTime = TimeSpan.FromMilliseconds(3);

        // Protects _running and _peakHandlers.
        private readonly Lock _lock = new();
        private readonly List<JobContext> _running = [];
        private readonly int[] _peakHandlers = new int[load.Keys];
        private readonly long[] _peakLeases = new long[load.Keys];

        public int CountJobs() => load.Numbers.Sum(BacklogOf);

        public async Task FillAsync(SchedClient client, CancellationToken cancellation)
        {
            var policy = new QueuePolicy { Limits = new QueueLimits { MaxConcurrencyPerKey = defaultLimit } };
            await client.Admin.PutQueueAsync(load.Queue, policy, cancellation);
            await load.SetOverridesAsync(client, key => new KeyLimits { MaxConcurrency = LimitOf(key) }, cancellation);
            await load.SubmitAsync(
                client,
                key => Enumerable.Repeat(load.NewJob(key) with { Priority = IsHot(key) ? 0 : 1 }, BacklogOf(key)),
                cancellation);
        }

        public IEnumerable<JobWorker> CreateWorkers(string[] endpoints) =>
            new DueWorkers { Handler = HandleAsync }.Create(endpoints, "default", load.Queue);

        /// <summary>Records the leases of the keys with the largest backlogs.</summary>
        public async Task SampleLeasesAsync(SchedClient client, CancellationToken cancellation)
        {
            var backlog = await client.Queues().GetKeyBacklogAsync(
                new() { Queue = load.Queue, MaxKeys = MaxKeysPerSample }, cancellationToken: cancellation);
            foreach (var sample in backlog.Keys)
            {
                var key = KeyLoad.NumberOf(sample.Key);
                _peakLeases[key] = Math.Max(_peakLeases[key], sample.Running + sample.Prefetched);
            }
        }

        /// <summary>Prints the result. Returns true if limits were reached, and none was exceeded.</summary>
        public bool Report(HarnessRun harness)
        {
            // Any job reaches a limit of 1, so such a key does not show that the load was high enough.
            int[] limited = [.. load.Numbers.Where(key => LimitOf(key) > 1)];
            var result = new
            {
                queue = load.Queue,
                keys = load.Keys,
                overrides = load.Overrides,
                keys_at_limit_by_handlers = limited.Count(key => _peakHandlers[key] == LimitOf(key)),
                keys_at_limit_by_leases = limited.Count(key => _peakLeases[key] == LimitOf(key)),
                keys_over_limit_by_handlers = load.Numbers.Count(key => _peakHandlers[key] > LimitOf(key)),
                keys_over_limit_by_leases = load.Numbers.Count(key => _peakLeases[key] > LimitOf(key)),
            };
            harness.Print("key-limits", result);
            return result is { keys_at_limit_by_handlers: > 0, keys_at_limit_by_leases: > 0 }
                and { keys_over_limit_by_handlers: 0, keys_over_limit_by_leases: 0 };
        }

        private async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken cancellation)
        {
            var key = KeyLoad.NumberOf(job.Key);
            lock (_lock)
            {
                _running.Add(job);
                var holders = _running.Count(other => other.Key == job.Key && other.StopReason == StopReason.None);
                _peakHandlers[key] = Math.Max(_peakHandlers[key], holders);
            }

            await Task.Delay(HandlerTime, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_lock)
            {
                _running.Remove(job);
            }

            return JobResult.Success();
        }

        private int LimitOf(int key) =>
            load.OverrideIndexOf(key) is { } index ? overrides[index % overrides.Length] : defaultLimit;

        // Most keys wait long for their next turn. A few hot keys, with and without overrides, have a higher priority
        // and a long backlog, so that they are at their limits when a leader is killed.
        private bool IsHot(int key) => (load.OverrideIndexOf(key) ?? key) < 4;

        // The other keys with overrides, and a few without, have twice the highest limit. The rest have one job.
        private int BacklogOf(int key) => IsHot(key) ? 500 * LimitOf(key)
            : load.OverrideIndexOf(key) is not null || key % 50 == 1 ? 8
            : 1;
    }
}
