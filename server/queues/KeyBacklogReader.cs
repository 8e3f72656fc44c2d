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
    public const int KeysDefault = 10;
    public const int KeysMax = 100;

    // One step holds the engine lock for well under a millisecond.
    private const int KeysPerStep = 4_096;
    private const int QueuesPerStep = 1_024;

    // The number of steps after which a scan of the keys stops and its result is a sample.
    private const int StepsMax = 64;

    /// <param name="name">The name of the namespace.</param>
    /// <param name="request">The validated request.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public async Task<GetKeyBacklogResponse> ReadAsync(string name, GetKeyBacklogRequest request, long epochUnixMs)
    {
        var (space, queue) = QueueIdResolver.Find(node, name, request.Queue);
        var keysMax = request.MaxKeys == 0 ? KeysDefault : request.MaxKeys;
        var response = new GetKeyBacklogResponse();
        var largest = new PriorityQueue<KeyView, long>();
        if (request.Key.Length > 0)
        {
            await FindAsync(space, queue, Encoding.UTF8.GetBytes(request.Key), Keep);
        }
        else
        {
            response.IsSample = !await ScanAsync(space, Keep);
        }

        if (largest.Count == 0)
        {
            return response;
        }

        var context = new Context(
            name,
            epochUnixMs,
            QueueWorkerCounts.OfAll(node),
            PrefetchedJobs.CountBy(node, static (engine, lease) => engine.Queues.KeyNumberOf(lease.Run.Seq)));

        // A key that is removed and added again during the scan can be seen twice.
        var keys = largest.UnorderedItems.Select(static item => item.Element).DistinctBy(static key => key.Number);
        var described = new List<KeyBacklog>();
        foreach (var key in keys)
        {
            var head = node.Host.Read(engine => engine.Queues.OldestOfKey(key));
            response.IsSample |= head.IsBeyondScan && request.Key.Length == 0;
            described.Add(await DescribeAsync(key, head, request.Key, context));
        }

        // A key has no name if its last ready job has started since the scan, or if none of its jobs was found.
        response.TotalKeys -= described.RemoveAll(static key => key.Key.Length == 0);
        response.Keys.Add(described.OrderByDescending(static key => key.Ready)
            .ThenBy(static key => key.Key, StringComparer.Ordinal)
            .ThenBy(static key => key.Queue, StringComparer.Ordinal));
        return response;

        void Keep(KeyView key)
        {
            if (queue != 0 && key.Queue != queue)
            {
                return;
            }

            if (++response.TotalKeys <= keysMax)
            {
                largest.Enqueue(key, key.Ready);
            }
            else
            {
                largest.EnqueueDequeue(key, key.Ready);
            }
        }
    }

    /// <summary>Finds the keys that are at a per-key limit, for all queues of a namespace in one scan.</summary>
    public async Task<Dictionary<uint, ThrottledKeys>> ReadThrottledAsync(uint space)
    {
        var queues = new Dictionary<uint, ThrottledKeys>();
        var isComplete = await ScanAsync(space, key =>
        {
            if (key.Limit != BlockReason.None)
            {
                if (!queues.TryGetValue(key.Queue, out var keys))
                {
                    queues[key.Queue] = keys = new ThrottledKeys();
                }

                keys.Add(key);
            }
        });
        foreach (var keys in queues.Values)
        {
            keys.IsSample = !isComplete;
        }

        return queues;
    }

    /// <summary>Reads the names of keys from their jobs. Omits the keys that no longer have a ready job.</summary>
    public async Task<string[]> NamesAsync(IReadOnlyList<KeyView> keys)
    {
        var names = new List<string>();
        foreach (var key in keys)
        {
            names.Add(NameOf(await JobOfAsync(node.Host.Read(engine => engine.Queues.OldestOfKey(key)))));
        }

        return [.. names.Where(static name => name.Length > 0)];
    }

    // Visits the keys that have ready jobs. Returns false if it stopped before the last key.
    private async Task<bool> ScanAsync(uint space, Action<KeyView> visit)
    {
        var keys = new List<KeyView>();
        var next = 0;
        for (var step = 0; step < StepsMax; step++)
        {
            keys.Clear();
            next = node.Host.Read(engine => engine.Queues.ListKeys(space, next, KeysPerStep, keys));
            keys.ForEach(visit);
            if (next < 0)
            {
                return true;
            }

            await Task.Yield();
        }

        return false;
    }

    // Looks up one key in one queue, or in every queue of the namespace if the queue is 0.
    private async Task FindAsync(uint space, uint queue, byte[] name, Action<KeyView> visit)
    {
        IReadOnlyList<uint> queues = queue == 0 ? node.Host.Read(engine => engine.Queues.InNamespace(space)) : [queue];
        foreach (var some in queues.Chunk(QueuesPerStep))
        {
            node.Host.Read(engine => some.Select(each => engine.Queues.FindKey(each, name)).OfType<KeyView>().ToList())
                .ForEach(visit);
            await Task.Yield();
        }
    }

    private async Task<KeyBacklog> DescribeAsync(KeyView key, KeyHead head, string knownName, Context context)
    {
        var (queue, hold) = node.Host.Read(engine => (engine.Queues.Get(key.Queue), engine.Queues.BlockerOfKey(key)));
        var job = await JobOfAsync(head);
        var idle = context.Idle.GetValueOrDefault(key.Number);
        var workers = context.Workers.GetValueOrDefault(key.Queue);
        var message = new KeyBacklog
        {
            Queue = queue.Name,
            Key = knownName.Length > 0 ? knownName : NameOf(job),
            Ready = key.Ready,
            Running = Math.Clamp(key.Leased - idle.Total, 0, workers.Running),
            Prefetched = Math.Min(key.Leased, idle.Prefetched),
        };
        if (head.IsReady && job.Seq > 0)
        {
            message.OldestJob = job.FormatId();
            message.OldestReady = Times.ToTimestamp(context.EpochUnixMs, head.DueMs);
        }

        if (key.Ready > 0)
        {
            var reason = new QueueWaitReason(
                context.Space, queue.Name, new RelativeTimes(context.EpochUnixMs, node.Runtime.NowMs));
            message.HeldBy = LimitOf(hold.Kind);
            message.WaitReason = reason.OfHold(in hold, queue.Limits.All)
                ?? reason.OfKey(message.Key, in hold, queue.Limits.PerKey)
                ?? reason.OfWorkers(workers, contentType: "", "")
                ?? "";
        }

        return message;
    }

    private async Task<JobRecord> JobOfAsync(KeyHead head) =>
        head.Seq > 0 && await node.Readers.ReadJobsAsync([head.Seq]) is [{ Seq: > 0 } job] ? job : default;

    private static string NameOf(JobRecord job) => job.Seq == 0 ? "" : Encoding.UTF8.GetString(job.Spec.Key.Span);

    private static BacklogLimit LimitOf(BlockReason reason) => reason switch
    {
        BlockReason.Paused => BacklogLimit.Paused,
        BlockReason.QueueConcurrency => BacklogLimit.QueueConcurrency,
        BlockReason.QueueRate => BacklogLimit.QueueRate,
        BlockReason.MaxConcurrencyPerKey => BacklogLimit.KeyConcurrency,
        BlockReason.KeyRate => BacklogLimit.KeyRate,
        BlockReason.KeyOrder => BacklogLimit.KeyOrder,
        BlockReason.KeyBlocked => BacklogLimit.KeyBlocked,
        _ => BacklogLimit.Unspecified,
    };

    // What all keys of one response share. Workers are by queue, and idle leases are by key number.
    private sealed record Context(
        string Space, long EpochUnixMs, Dictionary<uint, QueueWorkerCounts> Workers, Dictionary<long, IdleLeases> Idle);
}
