using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>Reads a page of queues, ordered by queue number.</summary>
internal sealed class QueuePageReader(Replica node)
{
    // The number of queues read each time the engine lock is taken. It is limited because the lock blocks log entries
    // and other requests.
    private const int QueuesPerLock = 128;

    private const int MaxPageBytes = 2 << 20;

    private readonly JobLookup _jobLookup = new(node);
    private readonly KeyBacklogReader _keyBacklogReader = new(node);

    /// <param name="ns">The name of the namespace.</param>
    /// <param name="number">The namespace's internal ID.</param>
    /// <param name="contains">Only queues whose names contain this string.</param>
    /// <param name="cursor">The cursor to start from.</param>
    /// <param name="maxCount">The maximum number of queues on the page.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    /// <param name="includeKeyNames">Whether wait reasons may name fairness keys.</param>
    public async Task<ListQueuesResponse> ReadPageAsync(
        string ns, uint number, string contains, SearchCursor cursor, int maxCount, long epochUnixMs,
        bool includeKeyNames)
    {
        var unsupportedTypes = await _jobLookup.ListUnsupportedTypesAsync();
        var workerCounts = QueueWorkerCounts.CountForAllQueues(node);
        var idle = PrefetchedJobs.CountIdleLeasesByQueue(node);
        Dictionary<uint, ThrottledKeys>? throttled = null;
        var times = new RelativeTimes(epochUnixMs, node.Runtime.NowMs);
        var last = node.Host.Read(static engine => engine.Queues.Count);
        var response = new ListQueuesResponse();
        var bytes = 0;
        for (var next = Math.Min(cursor.PrimaryPosition, last) + 1; next <= last;)
        {
            var capacity = maxCount - response.Queues.Count;
            if (bytes > MaxPageBytes || capacity == 0)
            {
                response.NextPageToken = new SearchCursor(0, next - 1).ToPageToken();
                break;
            }

            var chunk = Enumerable.Range((int)next, (int)Math.Min(QueuesPerLock, last - next + 1));
            var states = node.Host.Read(engine => chunk
                .Where(queue => engine.Queues.GetNamespaceNumber((uint)queue) == number)
                .Select(queue => engine.Queues.GetView((uint)queue))
                .Where(queue => !queue.IsDeleted && queue.Name.Contains(contains, StringComparison.OrdinalIgnoreCase))
                .Take(capacity)
                .Select(queue => TakeSnapshot(engine, in queue)).ToArray());
            next = states.Length == capacity ? states[^1].Queue.Number + 1 : next + QueuesPerLock;

            // Record the revision now, because the queue states were just read and more entries may be applied during
            // the awaits below.
            response.Revision = node.Host.AppliedIndex;
            foreach (var state in states)
            {
                var queue = state.Queue;
                var counts = workerCounts.GetValueOrDefault(queue.Number);
                var message = ToMessage(in state, epochUnixMs);
                message.Workers = counts.WorkerCount;
                var (notRunning, prefetched) = idle.GetValueOrDefault(queue.Number);
                message.Prefetched = Math.Min(queue.LeasedCount, prefetched);
                message.Running = Math.Clamp(queue.LeasedCount - notRunning, 0, counts.RunningHandlerCount);
                message.UnsupportedTypes.Add(unsupportedTypes[queue.Number]);
                var keys = new ThrottledKeys();
                if (queue.ReadyCount > 0 && (queue.Ordering != KeyOrdering.None || state.HasKeySettings
                    || queue.Limits.PerKey is { MaxConcurrency: > 0 } or { Rate.IsSet: true }))
                {
                    throttled ??= await _keyBacklogReader.ReadThrottledKeysAsync(number);
                    keys = throttled.GetValueOrDefault(queue.Number, keys);
                    keys.ReconcileWithQueueCounters(in queue, state.HasKeySettings);
                    keys.MostBackloggedKeyNames =
                        includeKeyNames ? await _keyBacklogReader.ReadKeyNamesAsync(keys.MostBackloggedKeys) : [];
                    message.Throttled = keys.ReadyJobCount;
                }

                message.WaitReason = new QueueWaitReason(ns, queue.Name, times, state.Pauses)
                    .Explain(in queue, state.Blocker, counts, keys);
                message.LastError = queue.LastFailedRunSeq == 0 ? "" : await ReadLastErrorAsync(queue.LastFailedRunSeq);
                response.Queues.Add(message);
                bytes += message.CalculateSize();
            }

            await node.Scheduler.YieldAsync();
        }

        return response;
    }

    // Takes a snapshot of a queue. GetBlockReason is given sequence number 0, which matches no job, so that it reports
    // only queue-wide limits and not per-key limits.
    private static QueueSnapshot TakeSnapshot(JobEngine engine, in QueueView queue) => new(
        queue,
        engine.Queues.GetStats(PeriodOwner.Queue, queue.Number),
        engine.Ready.GetOldestReadyDueMs(queue.Number),
        engine.Backlogs.GetRunBlocker(0, queue.Number),
        engine.Keys.GetQueuePauses(queue.Number),
        engine.Keys.List(queue.Number, afterKey: "", count: 1).Count > 0);

    private async Task<string> ReadLastErrorAsync(long run)
    {
        var newest = node.Host.Read(engine => engine.Runs.FindStartedRun(run)?.LastAttemptToken);
        if (newest is null)
        {
            var outcome = await node.RecordReader.ReadOutcomeAsync(run);
            return node.Host.Read(engine => engine.History.IsRetained(in outcome)) && !outcome.IsDeleted
                ? ErrorFingerprinter.GetHeadline(
                    JobMapper.GetOutcomeText(outcome.ResultOrError, outcome.AttemptOutcome))
                : "";
        }

        await foreach (var attempt in node.RecordReader.ReadAttemptsAsync(
            newest.Value, ErrorFingerprinter.MaxAttemptsScanned))
        {
            if (ErrorFingerprinter.IsFailedOutcome(attempt.Outcome))
            {
                return ErrorFingerprinter.GetHeadline(JobMapper.GetOutcomeText(attempt.ErrorMessage, attempt.Outcome));
            }
        }

        return "";
    }

    private static V1.Queue ToMessage(in QueueSnapshot state, long epochUnixMs)
    {
        var (queue, stats) = (state.Queue, state.Stats);
        return new V1.Queue
        {
            Name = queue.Name,
            Scheduled = queue.ScheduledCount,
            Ready = queue.ReadyCount,
            Leased = queue.LeasedCount,
            Succeeded = queue.SucceededCount,
            Dead = queue.DeadCount,
            Cancelled = queue.CancelledCount,
            Expired = queue.ExpiredCount,
            Unknown = queue.UnknownOutcomeCount,
            Throttled = queue.KeyThrottledRunCount,
            Failed = queue.FailedCount,
            ConsecutiveFailures = queue.ConsecutiveFailures,
            Paused = queue.IsPaused,
            PauseNote = queue.PauseNote,
            Pauses = { PauseMapper.ToMessages(state.Pauses, key: "", epochUnixMs) },
            MaxHandlerPause = queue.MaxHandlerPauseMs == 0 ? null : Times.ToDuration(queue.MaxHandlerPauseMs),
            Retry = PolicyMapper.ToRetryMessage(queue.DefaultPolicy),
            RetryWindow = Times.ToDuration(PolicyMapper.ComputeRetryWindowMs(queue.EffectivePolicy)),
            RunTimeout = PolicyMapper.ToRunTimeoutDuration(queue.EffectivePolicy.RunTimeoutMs),
            Limits = PolicyMapper.ToMessage(queue.Limits),
            DeclaredLimits = PolicyMapper.ToMessage(queue.DeclaredLimits),
            Retention = PolicyMapper.ToMessage(queue.Retention),
            Ordering = PolicyMapper.ToMessage(queue.Ordering),
            BlockedKeys = queue.BlockedKeyCount,
            Aging = queue.PriorityAgingMs == 0 ? null : Times.ToDuration(queue.PriorityAgingMs),
            TypicalDuration = DrainTimeEstimator.ToTypicalDuration(stats.MeanRunUs),
            OldestReady = StatsMapper.ToOptionalTimestamp(epochUnixMs, state.OldestReadyDueMs),
            RecoveredAt = StatsMapper.ToOptionalTimestamp(epochUnixMs, queue.FailureStreakEndedAtMs),
            LastSuccess = StatsMapper.ToOptionalTimestamp(epochUnixMs, stats.LastSucceededMs),
            Total = StatsMapper.ToMessage(stats.AllTime),
            Recent = StatsMapper.ToMessage(stats.LastTwoHours),
        };
    }

    /// <summary>A point-in-time view of a queue.</summary>
    private readonly record struct QueueSnapshot(
        QueueView Queue, StatsView Stats, long OldestReadyDueMs, BlockedRun Blocker, PauseView[] Pauses,
        bool HasKeySettings);
}
