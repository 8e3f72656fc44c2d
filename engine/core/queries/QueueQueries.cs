namespace Sched.Engine;

/// <summary>Queries queues and their stats.</summary>
public sealed class QueueQueries
{
    private readonly ApplyContext _applyContext;
    private readonly QueueTable _queues;

    internal QueueQueries(ApplyContext entry, QueueTable queues) => (_applyContext, _queues) = (entry, queues);

    /// <summary>How many queues there are. They are numbered from 1.</summary>
    public int Count => _queues.Count;

    public bool TryGetNumber(uint namespaceNumber, string name, out uint queue) =>
        _queues.GetNamespace(namespaceNumber).QueueNumbersByName.TryGetValue(name, out queue);

    /// <summary>
    /// Returns the numbers of the deleted queues of a name whose history is still retained, followed by that of the
    /// existing queue, if there is one.
    /// </summary>
    public uint[] ListNumbersIncludingDeleted(uint namespaceNumber, string name)
    {
        var deleted = _queues.ListDeletedQueues(_queues.GetNamespace(namespaceNumber))
            .Where(queue => _queues[queue].Name == name);
        return TryGetNumber(namespaceNumber, name, out var existing) ? [.. deleted, existing] : [.. deleted];
    }

    /// <summary>Whether jobs can be submitted to a queue: it exists, or a submission would create it.</summary>
    public bool CanSubmitTo(uint namespaceNumber, string name) =>
        _queues.GetNamespace(namespaceNumber).AutoCreatesQueues || TryGetNumber(namespaceNumber, name, out _);

    /// <summary>
    /// Returns why a queue can be neither found nor created implicitly, or else <c>Done</c>. While a deleted queue is
    /// due for purging, only a command can tell, so the result is <c>Done</c> too.
    /// </summary>
    public ResultCode CheckFindOrCreate(uint namespaceNumber, string name) =>
        TryGetNumber(namespaceNumber, name, out _) ? ResultCode.Done
        : !CanSubmitTo(namespaceNumber, name) ? ResultCode.QueueNotFound
        : _queues.IsPurgeDue ? ResultCode.Done
        : _queues.CheckQueueLimits(_queues.GetNamespace(namespaceNumber));

    /// <summary>
    /// Returns the numbers of a namespace's queues in name order, followed by its deleted queues whose history is still
    /// retained.
    /// </summary>
    public IReadOnlyList<uint> ListNumbersInNamespace(uint namespaceNumber) =>
        [
            .. _queues.GetNamespace(namespaceNumber).QueueNumbersByName.Values,
            .. _queues.ListDeletedQueues(_queues.GetNamespace(namespaceNumber)),
        ];

    public QueueView GetView(uint queue) => _queues[queue].ToView();

    public uint GetNamespaceNumber(uint queue) => _queues[queue].NamespaceNumber;

    /// <summary>Whether a queue has ready runs, including those that a pause, a limit or a key blocks.</summary>
    public bool HasReadyRuns(uint queue) => _queues[queue].ReadOnlyRow.ReadyCount > 0;

    /// <summary>Whether a queue has retained dead runs.</summary>
    public bool HasDeadRuns(uint queue) => _queues[queue].DeadRunLists is { Count: > 0 };

    /// <summary>Whether any job in the queue has ever missed its start deadline.</summary>
    public bool HasExpiredRuns(uint queue) => _queues[queue].ExpiredCount > 0;

    /// <summary>Stats for a queue or namespace. All zero if it has had no activity.</summary>
    public StatsView GetStats(PeriodOwner kind, uint owner) => _queues.GetStatsTable(kind).GetView(owner);

    /// <summary>
    /// Returns the stats so far for the most recent hour and day in which a queue or namespace was active. Stats for
    /// earlier periods are in the store.
    /// </summary>
    public PeriodRecord[] GetCurrentStatsPeriods(PeriodOwner kind, uint owner) =>
        _queues.GetStatsTable(kind).GetCurrentPeriodRecords(owner);

    /// <summary>
    /// The number of ready runs in a queue that can be leased now, because no pause or limit blocks them.
    /// </summary>
    public long CountLeasableRuns(uint queue) =>
        _applyContext.MaintenancePause is null ? _queues[queue].LeasableCount : 0;

    /// <summary>The effective policy of a job in its current queue.</summary>
    public RunPolicy GetEffectivePolicy(in JobRecord job, uint queue) =>
        (job.Spec.Policy ?? RunPolicy.Unset).WithQueueDefaults(_queues[queue].EffectivePolicy, _applyContext.Rules);

    /// <summary>
    /// Lists queues whose last attempt failed or whose jobs are waiting for a worker, and ordered queues that have
    /// blocked keys or waiting jobs. Omits paused and deleted queues.
    /// </summary>
    /// <param name="from">The queue to start after; 0 for the first page.</param>
    /// <param name="maxScanned">How many queues to scan.</param>
    /// <param name="into">Receives the queues.</param>
    /// <returns>The queue to continue after; 0 at the end.</returns>
    public uint ListAlertCandidates(uint from, int maxScanned, List<QueueView> into)
    {
        var end = (uint)Math.Min(Count, from + maxScanned);
        for (var number = from + 1; number <= end; number++)
        {
            var queue = _queues[number];
            if (queue is { PurgeAtMs: 0, IsPaused: false }
                && (queue.LeasableCount > 0 || queue.ReadOnlyRow.ConsecutiveFailures > 0
                    || queue.ReadOnlyRow.BlockedKeyCount > 0
                    || (queue.Ordering != KeyOrdering.None && queue.ReadOnlyRow.ReadyCount > 0)))
            {
                into.Add(queue.ToView());
            }
        }

        return end < Count ? end : 0;
    }

    /// <summary>Lists all queues with their job counts, except deleted queues.</summary>
    /// <param name="from">The queue to start after; 0 for the first page.</param>
    /// <param name="maxScanned">How many queues to scan.</param>
    /// <param name="into">Receives the queues.</param>
    /// <returns>The queue to continue after; 0 at the end.</returns>
    public uint ListLoads(uint from, int maxScanned, List<QueueLoad> into)
    {
        var end = (uint)Math.Min(Count, from + maxScanned);
        for (var number = from + 1; number <= end; number++)
        {
            var queue = _queues[number];
            if (queue.PurgeAtMs == 0)
            {
                ref readonly var counts = ref queue.ReadOnlyRow;
                var jobs = _queues.GetStatsTable(PeriodOwner.Queue).CountRecentStarts(number) + counts.ReadyCount
                    + counts.LeasedCount;
                var live = counts.ScheduledCount + counts.ReadyCount + counts.LeasedCount;
                into.Add(new QueueLoad(number, queue.NamespaceNumber, jobs)
                {
                    LiveJobCount = live,
                    ReceivedJobCount =
                        live + counts.SucceededCount + counts.DeadCount + counts.ExpiredCount
                        + counts.UnknownOutcomeCount,
                });
            }
        }

        return end < Count ? end : 0;
    }
}
