using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Queries queues, their stats and their ready runs.</summary>
public sealed class QueueQueries
{
    private readonly QueueTable _queues;
    private readonly ReadyRuns _ready;

    internal QueueQueries(QueueTable queues, ReadyRuns ready) => (_queues, _ready) = (queues, ready);

    /// <summary>How many queues there are. They are numbered from 1.</summary>
    public int Count => _queues.Count;

    public bool TryGet(uint namespaceNumber, string name, out uint queue) =>
        _queues.Namespace(namespaceNumber).Queues.TryGetValue(name, out queue);

    /// <summary>Like <see cref="TryGet"/>, but also finds the last deleted queue of this name.</summary>
    public bool TryGetIncludingDeleted(uint namespaceNumber, string name, out uint queue)
    {
        queue = TryGet(namespaceNumber, name, out var known)
            ? known
            : _queues.DeletedOf(_queues.Namespace(namespaceNumber))
                .LastOrDefault(deleted => _queues[deleted].Name == name);
        return queue != 0;
    }

    /// <summary>Whether jobs can be submitted to a queue: it exists, or a submission would create it.</summary>
    public bool Admits(uint namespaceNumber, string name) =>
        _queues.Namespace(namespaceNumber).CreateQueues || TryGet(namespaceNumber, name, out _);

    /// <summary>
    /// Returns the numbers of a namespace's queues in name order, followed by its deleted queues whose history is still
    /// retained.
    /// </summary>
    public IReadOnlyList<uint> InNamespace(uint namespaceNumber) =>
        [.. _queues.Namespace(namespaceNumber).Queues.Values, .. _queues.DeletedOf(_queues.Namespace(namespaceNumber))];

    public QueueView Get(uint queue) => _queues[queue].ToView();

    public uint NamespaceOf(uint queue) => _queues[queue].Namespace;

    /// <summary>Whether a queue has retained dead runs.</summary>
    public bool HasDead(uint queue) => _queues[queue].DeadRuns is { Count: > 0 };

    /// <summary>Whether any job in the queue has ever missed its start deadline.</summary>
    public bool HasExpired(uint queue) => _queues[queue].Expired > 0;

    /// <summary>Stats for a queue or namespace. All zero if it has had no activity.</summary>
    public StatsView StatsOf(PeriodOwner kind, uint owner) => _queues.StatsOf(kind).ViewOf(owner);

    /// <summary>
    /// Returns the stats so far for the most recent hour and day in which a queue or namespace was active. Stats for
    /// earlier periods are in the store.
    /// </summary>
    public PeriodRecord[] OpenPeriodsOf(PeriodOwner kind, uint owner) => _queues.StatsOf(kind).OpenPeriods(owner);

    /// <summary>
    /// Returns the due time of the queue's oldest ready run, or 0 if there is none. Ignores runs that are blocked by a
    /// per-key limit.
    /// </summary>
    public long OldestReadyMs(uint queue) => _ready.OldestReadyMs(_queues[queue]);

    /// <summary>
    /// The number of ready runs in a queue that can be leased now, because no pause or limit blocks them.
    /// </summary>
    public long GrantableCount(uint queue) => _queues[queue].Grantable;

    /// <inheritdoc cref="ReadyRuns.FirstRuns"/>
    public int FirstReadyRuns(uint queue, Span<long> seqs, long bytes) => _ready.FirstRuns(_queues[queue], seqs, bytes);

    /// <summary>Lists ready runs without reading the store: see <see cref="TicketScan"/>.</summary>
    /// <param name="space">The namespace.</param>
    /// <param name="queue">The queue; 0 for all queues of the namespace.</param>
    /// <param name="afterSeq">Lists only runs with a higher sequence number.</param>
    /// <param name="scanMax">How many tickets to scan.</param>
    /// <returns>Null if there are too many tickets.</returns>
    public IReadOnlyList<long>? ListReady(uint space, uint queue, long afterSeq, long scanMax)
    {
        var scan = new TicketScan(afterSeq, queue, scanMax);
        _ready.AddTo(scan, other => queue == 0 ? NamespaceOf(other) == space : other == queue);
        return scan.IsOverLimit ? null : scan.Seqs;
    }

    /// <summary>Which queue setting blocks a ready run from being leased.</summary>
    public BlockedRun BlockerOf(long seq, uint queue) => _ready.BlockerOf(_queues[queue], seq);

    /// <summary>Which queue setting blocks the ready runs of a fairness key from being leased.</summary>
    public BlockedRun BlockerOfKey(in KeyView key) => _ready.BlockerOfKey(_queues[key.Queue], key.Number);

    /// <summary>Whether a dead or unknown run blocks its key in an ordered queue.</summary>
    public bool IsBlocking(long seq) => _ready.IsBlocking(seq);

    /// <summary>Whether a dead or unknown run blocks this fairness key.</summary>
    public bool IsKeyBlocked(uint queue, ReadOnlySpan<byte> name) => _ready.IsKeyBlocked(_queues[queue], name);

    /// <summary>Lists the fairness keys of a namespace that have ready runs.</summary>
    /// <param name="space">The namespace.</param>
    /// <param name="from">The position to start at; 0 for the first page.</param>
    /// <param name="keysMax">How many keys to examine, including those of other namespaces.</param>
    /// <param name="into">Receives the keys.</param>
    /// <returns>The position to continue at; -1 at the end.</returns>
    public int ListKeys(uint space, int from, int keysMax, List<KeyView> into) =>
        _ready.ListKeys(space, from, keysMax, into);

    /// <summary>Finds a fairness key that has ready or leased runs in a queue.</summary>
    public KeyView? FindKey(uint queue, ReadOnlySpan<byte> name) => _ready.FindKey(_queues[queue], name);

    /// <summary>Finds the oldest ready run of a fairness key. Checks only the front of each subqueue.</summary>
    public KeyHead OldestOfKey(in KeyView key) => _ready.OldestOfKey(_queues[key.Queue], key.Number);

    /// <inheritdoc cref="ReadyRuns.KeyNumberOf"/>
    public long KeyNumberOf(long seq) => _ready.KeyNumberOf(seq);

    /// <summary>The effective policy of a job in its current queue.</summary>
    public RunPolicy RulesOf(in JobRecord job, uint queue) =>
        (job.Spec.Policy ?? RunPolicy.Unset).WithDefaults(_queues[queue].EffectivePolicy);

    /// <summary>
    /// Lists queues whose last attempt failed or whose jobs are waiting for a worker, and ordered queues that have
    /// blocked keys or waiting jobs. Omits paused and deleted queues.
    /// </summary>
    /// <param name="from">The queue to start after; 0 for the first page.</param>
    /// <param name="scanMax">How many queues to scan.</param>
    /// <param name="into">Receives the queues.</param>
    /// <returns>The queue to continue after; 0 at the end.</returns>
    public uint ListAlerting(uint from, int scanMax, List<QueueView> into)
    {
        var end = (uint)Math.Min(Count, from + scanMax);
        for (var number = from + 1; number <= end; number++)
        {
            var queue = _queues[number];
            if (queue is { PurgeAtMs: 0, IsPaused: false }
                && (queue.Grantable > 0 || queue.ReadOnlyRow.ConsecutiveFailures > 0
                    || queue.ReadOnlyRow.BlockedKeys > 0
                    || (queue.Ordering != KeyOrdering.None && queue.ReadOnlyRow.Ready > 0)))
            {
                into.Add(queue.ToView());
            }
        }

        return end < Count ? end : 0;
    }

    /// <summary>Lists all queues with their job counts, except deleted queues.</summary>
    /// <param name="from">The queue to start after; 0 for the first page.</param>
    /// <param name="scanMax">How many queues to scan.</param>
    /// <param name="into">Receives the queues.</param>
    /// <returns>The queue to continue after; 0 at the end.</returns>
    public uint ListBusy(uint from, int scanMax, List<QueueLoad> into)
    {
        var end = (uint)Math.Min(Count, from + scanMax);
        for (var number = from + 1; number <= end; number++)
        {
            var queue = _queues[number];
            if (queue.PurgeAtMs == 0)
            {
                ref readonly var counts = ref queue.ReadOnlyRow;
                var jobs = _queues.StatsOf(PeriodOwner.Queue).RecentStarts(number) + counts.Ready + counts.Leased;
                var live = counts.Scheduled + counts.Ready + counts.Leased;
                into.Add(new QueueLoad(number, queue.Namespace, jobs)
                {
                    Live = live,
                    Received = live + counts.Succeeded + counts.Dead + counts.Expired + counts.Unknown,
                });
            }
        }

        return end < Count ? end : 0;
    }
}
