using System.Text;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>
/// Reads the backlog of fairness keys. It scans the engine's keys in short steps and keeps only the largest, so its
/// memory does not grow with the number of keys.
/// </summary>
internal sealed class KeyBacklogReader(Replica node)
{
    public const int DefaultKeysReturned = 10;

    // One step holds the engine lock for well under a millisecond.
    private const int KeysPerLock = 4_096;
    private const int QueuesPerLock = 1_024;

    // The number of steps after which a scan of the keys stops and its result is a sample.
    private const int MaxScanSteps = 64;

    /// <param name="name">The name of the namespace.</param>
    /// <param name="request">The validated request.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public async Task<GetKeyBacklogResponse> ReadBacklogAsync(
        string name, GetKeyBacklogRequest request, long epochUnixMs)
    {
        var (ns, queue) = QueueIdResolver.Resolve(node, name, request.Queue);
        var maxKeys = request.MaxKeys == 0 ? DefaultKeysReturned : request.MaxKeys;
        var response = new GetKeyBacklogResponse();
        var largest = new PriorityQueue<KeyBacklogView, long>();
        if (request.Key.Length > 0)
        {
            await FindKeyInQueuesAsync(ns, queue, Encoding.UTF8.GetBytes(request.Key), KeepIfLargest);
        }
        else
        {
            response.IsSample = !await ScanReadyKeysAsync(ns, KeepIfLargest);
        }

        if (largest.Count == 0)
        {
            return response;
        }

        var context = new Context(
            name,
            epochUnixMs,
            QueueWorkerCounts.CountForAllQueues(node),
            PrefetchedJobs.CountIdleLeasesBy(
                node, static (engine, lease) => engine.Backlogs.GetFairnessKeyNumber(lease.Run.Seq)));

        // A key that is removed and added again during the scan can be seen twice.
        var keys = largest.UnorderedItems.Select(static item => item.Element).DistinctBy(static key => key.KeyHash);
        var described = new List<KeyBacklog>();
        foreach (var key in keys)
        {
            var head = node.Host.Read(engine => engine.Backlogs.FindOldestRunOfKey(key));
            response.IsSample |= head.IsBeyondScanLimit && request.Key.Length == 0;
            described.Add(await BuildKeyBacklogAsync(key, head, request.Key, context));
        }

        // A key has no name if its last ready job has started since the scan, or if none of its jobs was found.
        response.TotalKeys -= described.RemoveAll(static key => key.Key.Length == 0);
        response.Keys.Add(described.OrderByDescending(static key => key.Ready)
            .ThenBy(static key => key.Key, StringComparer.Ordinal)
            .ThenBy(static key => key.Queue, StringComparer.Ordinal));
        return response;

        void KeepIfLargest(KeyBacklogView key)
        {
            if (queue != 0 && key.QueueId != queue)
            {
                return;
            }

            if (++response.TotalKeys <= maxKeys)
            {
                largest.Enqueue(key, key.ReadyCount);
            }
            else
            {
                largest.EnqueueDequeue(key, key.ReadyCount);
            }
        }
    }

    /// <summary>Finds the keys that are paused or at a limit, for all queues of a namespace in one scan.</summary>
    public async Task<Dictionary<uint, ThrottledKeys>> ReadThrottledKeysAsync(uint ns)
    {
        var queues = new Dictionary<uint, ThrottledKeys>();
        var isComplete = await ScanReadyKeysAsync(ns, key =>
        {
            if (key.ReachedLimit != BlockReason.None)
            {
                if (!queues.TryGetValue(key.QueueId, out var keys))
                {
                    queues[key.QueueId] = keys = new ThrottledKeys();
                }

                keys.AddKey(key);
            }
        });
        foreach (var keys in queues.Values)
        {
            keys.IsPartialScan = !isComplete;
        }

        return queues;
    }

    /// <summary>Reads the names of keys from their jobs. Omits the keys that no longer have a ready job.</summary>
    public async Task<string[]> ReadKeyNamesAsync(IReadOnlyList<KeyBacklogView> keys)
    {
        var names = new List<string>();
        foreach (var key in keys)
        {
            names.Add(GetKeyName(
                await ReadHeadJobAsync(node.Host.Read(engine => engine.Backlogs.FindOldestRunOfKey(key)))));
        }

        return [.. names.Where(static name => name.Length > 0)];
    }

    // Visits the keys that have ready jobs. Returns false if it stopped before the last key.
    private async Task<bool> ScanReadyKeysAsync(uint ns, Action<KeyBacklogView> visit)
    {
        var keys = new List<KeyBacklogView>();
        var next = 0;
        for (var step = 0; step < MaxScanSteps; step++)
        {
            keys.Clear();
            next = node.Host.Read(engine => engine.Backlogs.ListFairnessKeys(ns, next, KeysPerLock, keys));
            keys.ForEach(visit);
            if (next < 0)
            {
                return true;
            }

            await node.Scheduler.YieldAsync();
        }

        return false;
    }

    // Looks up one key in one queue, or in every queue of the namespace if the queue is 0.
    private async Task FindKeyInQueuesAsync(uint ns, uint queue, byte[] name, Action<KeyBacklogView> visit)
    {
        IReadOnlyList<uint> queues =
            queue == 0 ? node.Host.Read(engine => engine.Queues.ListNumbersInNamespace(ns)) : [queue];
        foreach (var chunk in queues.Chunk(QueuesPerLock))
        {
            node.Host.Read(engine =>
                    chunk.Select(each => engine.Backlogs.FindFairnessKey(each, name)).OfType<KeyBacklogView>().ToList())
                .ForEach(visit);
            await node.Scheduler.YieldAsync();
        }
    }

    private async Task<KeyBacklog> BuildKeyBacklogAsync(
        KeyBacklogView key, OldestKeyRun head, string knownName, Context context)
    {
        var (queue, blocker) =
            node.Host.Read(engine => (engine.Queues.GetView(key.QueueId), engine.Backlogs.GetKeyBlocker(key)));
        var job = await ReadHeadJobAsync(head);
        var idle = context.Idle.GetValueOrDefault(key.KeyHash);
        var workers = context.Workers.GetValueOrDefault(key.QueueId);
        var message = new KeyBacklog
        {
            Queue = queue.Name,
            Key = knownName.Length > 0 ? knownName : GetKeyName(job),
            Ready = key.ReadyCount,
            Running = Math.Clamp(key.LeasedCount - idle.TotalCount, 0, workers.RunningHandlerCount),
            Prefetched = Math.Min(key.LeasedCount, idle.PrefetchedCount),
        };
        if (head.IsReady && job.Seq > 0)
        {
            message.OldestJob = job.FormatId();
            message.OldestReady = Times.ToTimestamp(context.EpochUnixMs, head.DueMs);
        }

        if (key.ReadyCount > 0)
        {
            var (settings, queuePauses) = node.Host.Read(
                engine => (engine.Keys.Get(key.QueueId, message.Key), engine.Keys.GetQueuePauses(key.QueueId)));
            var reason = new QueueWaitReason(
                context.Space, queue.Name, new RelativeTimes(context.EpochUnixMs, node.Runtime.NowMs), queuePauses);
            message.HeldBy = ToBacklogLimit(blocker.Reason);
            message.WaitReason = reason.ExplainBlockedQueue(in blocker, queue.Limits.WholeQueue)
                ?? reason.ExplainBlockedKey(settings, in blocker)
                ?? reason.ExplainWorkerWait(workers, contentType: "", "")
                ?? "";
        }

        return message;
    }

    private async Task<JobRecord> ReadHeadJobAsync(OldestKeyRun head) =>
        head.Seq > 0 && await node.RecordReader.ReadJobsAsync([head.Seq]) is [{ Seq: > 0 } job] ? job : default;

    private static string GetKeyName(JobRecord job) => job.Seq == 0 ? "" : Encoding.UTF8.GetString(job.Spec.Key.Span);

    private static BacklogLimit ToBacklogLimit(BlockReason reason) => reason switch
    {
        BlockReason.Paused => BacklogLimit.Paused,
        BlockReason.QueueConcurrency => BacklogLimit.QueueConcurrency,
        BlockReason.QueueRate => BacklogLimit.QueueRate,
        BlockReason.MaxConcurrencyPerKey => BacklogLimit.KeyConcurrency,
        BlockReason.KeyRate => BacklogLimit.KeyRate,
        BlockReason.KeyOrder => BacklogLimit.KeyOrder,
        BlockReason.KeyBlocked => BacklogLimit.KeyBlocked,
        BlockReason.KeyPaused => BacklogLimit.KeyPaused,
        BlockReason.MaintenancePause => BacklogLimit.MaintenancePause,
        _ => BacklogLimit.Unspecified,
    };

    // What all keys of one response share. Workers are by queue, and idle leases are by key number.
    private sealed record Context(
        string Space, long EpochUnixMs, Dictionary<uint, QueueWorkerCounts> Workers, Dictionary<long, IdleLeases> Idle);
}
