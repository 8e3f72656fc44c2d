using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>Reads a page of queues, ordered by queue number.</summary>
internal sealed class QueueScan(Replica node)
{
    // The number of queues read each time the engine lock is taken. It is limited because the lock blocks log entries
    // and other requests.
    private const int QueuesPerTurn = 512;

    private const int BytesPerPage = 2 << 20;

    private readonly JobLookup _lookup = new(node);
    private readonly KeyBacklogReader _keys = new(node);

    /// <param name="space">The name of the namespace.</param>
    /// <param name="number">The namespace's internal ID.</param>
    /// <param name="contains">Only queues whose names contain this string.</param>
    /// <param name="place">The cursor to start from.</param>
    /// <param name="countMax">The maximum number of queues on the page.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    /// <param name="namesKeys">Whether wait reasons may name fairness keys.</param>
    public async Task<ListQueuesResponse> ReadAsync(
        string space, uint number, string contains, SearchCursor place, int countMax, long epochUnixMs, bool namesKeys)
    {
        var unknown = await _lookup.UnknownTypesAsync();
        var crowds = QueueWorkerCounts.OfAll(node);
        var idle = PrefetchedJobs.CountByQueue(node);
        Dictionary<uint, ThrottledKeys>? throttled = null;
        var times = new RelativeTimes(epochUnixMs, node.Runtime.NowMs);
        var last = node.Host.Read(static engine => engine.Queues.Count);
        var response = new ListQueuesResponse();
        var bytes = 0;
        for (var next = Math.Min(place.First, last) + 1; next <= last;)
        {
            var capacity = countMax - response.Queues.Count;
            if (bytes > BytesPerPage || capacity == 0)
            {
                response.NextPageToken = new SearchCursor(0, next - 1).ToToken();
                break;
            }

            var some = Enumerable.Range((int)next, (int)Math.Min(QueuesPerTurn, last - next + 1));
            var states = node.Host.Read(engine => some.Where(queue => engine.Queues.NamespaceOf((uint)queue) == number)
                .Select(queue => engine.Queues.Get((uint)queue))
                .Where(queue => !queue.IsDeleted && queue.Name.Contains(contains, StringComparison.OrdinalIgnoreCase))
                .Take(capacity)
                .Select(queue => StateOf(engine, in queue)).ToArray());
            next = states.Length == capacity ? states[^1].Queue.Number + 1 : next + QueuesPerTurn;

            // Record the revision now, because the queue states were just read and more entries may be applied during
            // the awaits below.
            response.Revision = node.Host.AppliedIndex;
            foreach (var state in states)
            {
                var queue = state.Queue;
                var counts = crowds.GetValueOrDefault(queue.Number);
                var message = MessageOf(in state, epochUnixMs);
                message.Workers = counts.Workers;
                var (notRunning, prefetched) = idle.GetValueOrDefault(queue.Number);
                message.Prefetched = Math.Min(queue.Leased, prefetched);
                message.Running = Math.Clamp(queue.Leased - notRunning, 0, counts.Running);
                message.UnsupportedTypes.Add(unknown[queue.Number]);
                var keys = new ThrottledKeys();
                if (queue.Ready > 0 && (queue.Ordering != KeyOrdering.None
                    || queue.Limits.PerKey is { MaxConcurrency: > 0 } or { Rate.IsSet: true }))
                {
                    throttled ??= await _keys.ReadThrottledAsync(number);
                    keys = throttled.GetValueOrDefault(queue.Number, keys);
                    keys.Reconcile(in queue);
                    keys.Names = namesKeys ? await _keys.NamesAsync(keys.Largest) : [];
                    message.Throttled = keys.Jobs;
                }

                message.WaitReason =
                    new QueueWaitReason(space, queue.Name, times).Of(in queue, state.Hold, counts, keys);
                message.LastError = queue.LastFailed == 0 ? "" : await LastErrorAsync(queue.LastFailed);
                response.Queues.Add(message);
                bytes += message.CalculateSize();
            }

            await Task.Yield();
        }

        return response;
    }

    // Takes a snapshot of a queue. BlockerOf is given sequence number 0, which matches no job, so that it reports only
    // queue-wide limits and not per-key limits.
    private static QueueSnapshot StateOf(JobEngine engine, in QueueView queue) => new(
        queue,
        engine.Queues.StatsOf(PeriodOwner.Queue, queue.Number),
        engine.Queues.OldestReadyMs(queue.Number),
        engine.Queues.BlockerOf(0, queue.Number));

    private async Task<string> LastErrorAsync(long run)
    {
        var newest = node.Host.Read(engine => engine.Runs.FindStarted(run)?.LastAttempt);
        if (newest is null)
        {
            var end = await node.Readers.ReadOutcomeAsync(run);
            return node.Host.Read(engine => engine.History.Exists(in end)) && !end.IsDeleted
                ? ErrorFingerprinter.Headline(JobMapper.TextOf(end.Detail, end.End))
                : "";
        }

        await foreach (var attempt in node.Readers.ReadAttemptsAsync(newest.Value, ErrorFingerprinter.AttemptsLookedAt))
        {
            if (ErrorFingerprinter.IsFailure(attempt.End))
            {
                return ErrorFingerprinter.Headline(JobMapper.TextOf(attempt.Detail, attempt.End));
            }
        }

        return "";
    }

    private static V1.Queue MessageOf(in QueueSnapshot state, long epochUnixMs)
    {
        var (queue, stats) = (state.Queue, state.Stats);
        return new V1.Queue
        {
            Name = queue.Name,
            Scheduled = queue.Scheduled,
            Ready = queue.Ready,
            Leased = queue.Leased,
            Succeeded = queue.Succeeded,
            Dead = queue.Dead,
            Cancelled = queue.Cancelled,
            Expired = queue.Expired,
            Unknown = queue.Unknown,
            Throttled = queue.Throttled,
            Failed = queue.Failed,
            ConsecutiveFailures = queue.ConsecutiveFailures,
            Paused = queue.IsPaused,
            PauseNote = queue.Note,
            Retry = PolicyMapper.ToRetry(queue.Defaults),
            RetryWindow = Times.ToDuration(PolicyMapper.TriedMs(queue.Rules)),
            RunTimeout = PolicyMapper.ToRunTimeout(queue.Rules.RunTimeoutMs),
            Limits = PolicyMapper.ToMessage(queue.Limits),
            DeclaredLimits = PolicyMapper.ToMessage(queue.DeclaredLimits),
            Retention = PolicyMapper.ToMessage(queue.History),
            Ordering = queue.Ordering == KeyOrdering.None ? Ordering.Unspecified : (Ordering)(queue.Ordering + 1),
            BlockedKeys = queue.BlockedKeys,
            Aging = queue.AgingMs == 0 ? null : Times.ToDuration(queue.AgingMs),
            TypicalDuration = DrainRateEstimate.ToDuration(stats.TypicalRunUs),
            OldestReady = StatsMapper.TimeOf(epochUnixMs, state.OldestReadyMs),
            RecoveredAt = StatsMapper.TimeOf(epochUnixMs, queue.RecoveredMs),
            LastSuccess = StatsMapper.TimeOf(epochUnixMs, stats.SucceededMs),
            Total = StatsMapper.Of(stats.Total),
            Recent = StatsMapper.Of(stats.Recent),
        };
    }

    /// <summary>A point-in-time view of a queue.</summary>
    private readonly record struct QueueSnapshot(QueueView Queue, StatsView Stats, long OldestReadyMs, BlockedRun Hold);
}
