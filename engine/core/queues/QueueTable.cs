using System.Diagnostics.CodeAnalysis;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Namespaces and queues: their policies and per-state run counts.</summary>
internal sealed partial class QueueTable(ApplyContext entry, EntryReads reads, ChunkPool pool, RunTable runs)
    : IDisposable
{
    private readonly SortedList<string, uint> _namespaceNumbers = new(StringComparer.Ordinal);
    private readonly List<NamespaceState> _namespaces = [];
    private readonly List<QueueState> _queues = [];
    private readonly PagedTable<QueueRow> _rows = new();
    private readonly DueCounts _dueCounts = new();

    // The longest retention that any queue has ever had.
    private int _longestHistoryHours = Limits.FailureKeptHours;

    /// <summary>The versions of the namespaces' unique keys and schedule names.</summary>
    public VersionTable Versions => field ??= new VersionTable(entry, this);

    public int Count => _queues.Count;

    public long LongestHistoryMs => _longestHistoryHours * RetentionPolicy.HourMs;

    public int NamespaceCount => _namespaces.Count;

    public bool HasCapacityForNamespace =>
        _namespaces.Count < Limits.NamespacesMax || _namespaces.Exists(static space => space.IsFree);

    /// <summary>All namespaces, ordered by name.</summary>
    public IEnumerable<NamespaceState> Namespaces => _namespaceNumbers.Values.Select(Namespace);

    public QueueState this[uint number] => _queues[(int)number - 1];

    public NamespaceState Namespace(uint number) => _namespaces[(int)number - 1];

    public bool TryFindNamespace(string name, [NotNullWhen(true)] out NamespaceState? space)
    {
        space = _namespaceNumbers.TryGetValue(name, out var number) ? Namespace(number) : null;
        return space is not null;
    }

    public NamespaceState AddNamespace(string name)
    {
        Invariant.Holds(HasCapacityForNamespace);
        var free = _namespaces.FindIndex(static space => space.IsFree);
        var space = new NamespaceState((uint)(free < 0 ? _namespaces.Count : free) + 1, name);
        if (free < 0)
        {
            _namespaces.Add(space);
        }
        else
        {
            _namespaces[free] = space;
            _namespaceStats.Forget(space.Number);
        }

        _namespaceNumbers.Add(name, space.Number);
        return space;
    }

    public QueueState AddQueue(NamespaceState space, string name)
    {
        var number = _free.Count > 0 ? _free.Min : (uint)_rows.Add() + 1;
        _free.Remove(number);

        // Until run times are measured, assume that a run takes a full round-robin time slice, so that each fairness
        // key gets one run per round.
        _rows[(int)number - 1] = new QueueRow { MeanRunUs = Limits.TurnMs * 1_000 };
        var queue = new QueueState(number, space.Number, name, _rows);
        Register(queue);
        return queue;
    }

    /// <summary>Finds a queue by name, creating it if the namespace allows that.</summary>
    public ResultCode FindOrCreate(NamespaceState space, string name, out uint queue)
    {
        if (space.Queues.TryGetValue(name, out queue))
        {
            return ResultCode.Done;
        }

        if (!space.CreateQueues)
        {
            return ResultCode.QueueNotFound;
        }

        var capacity = CapacityFor(space);
        queue = capacity == ResultCode.Done ? AddQueue(space, name).Number : 0;
        return capacity;
    }

    /// <summary>Checks whether the limits allow another queue in the namespace.</summary>
    public ResultCode CapacityFor(NamespaceState space)
    {
        PurgeDeleted();
        return Count >= Limits.QueuesMax && _free.Count == 0 ? ResultCode.TooManyQueues
            : space.HasCapacityForQueue ? ResultCode.Done
            : ResultCode.QueueQuota;
    }

    public NamespaceState SpaceOf(uint queue) => Namespace(this[queue].Namespace);

    /// <summary>A run's effective policy: its own options, falling back to the queue's.</summary>
    public RunPolicy PolicyOf(in RunRow row) => PolicyOf(row.Seq, row.Queue, row.IsPlain);

    public RunPolicy PolicyOf(long seq, uint queue, bool isPlain)
    {
        var queuePolicy = this[queue].EffectivePolicy;
        return !isPlain && runs.TryGetOptionSlot(seq, out var optionSlot)
            && runs.OptionRows.Peek(optionSlot).Options.Policy >= 0
            ? runs.Policies[runs.OptionRows.Peek(optionSlot).Options.Policy].Policy.WithDefaults(queuePolicy)
            : queuePolicy;
    }

    /// <summary>Adjusts the count of runs waiting for a due time; negative to subtract.</summary>
    public void CountScheduled(QueueState queue, long dueMs, long change)
    {
        queue.Scheduled += change;
        Invariant.Holds(queue.Scheduled >= 0);
        CountDue(dueMs, change);
    }

    /// <summary>
    /// Adjusts the per-minute counts of due runs without changing any queue's counters. Used for schedule occurrences,
    /// which belong to no queue until they fire.
    /// </summary>
    public void CountDue(long dueMs, long change) => _dueCounts.Add(dueMs, change);

    public long DueIn(long minute) => _dueCounts[minute];

    public long CountDueThrough(long minute) => _dueCounts.CountThrough(minute);

    /// <summary>Whether a retained run might still refer to a session that closed at the given time.</summary>
    public bool MayReferToSession(long closedMs) =>
        entry.SteadyMs - closedMs < LongestHistoryMs + Limits.EndedSessionsKeptMs;

    public void SetHistory(QueueState queue, in RetentionPolicy history)
    {
        queue.History = history;
        _longestHistoryHours = Math.Max(
            _longestHistoryHours, Math.Max(history.SucceededHours, history.FailedHours));
    }

    public void Dispose()
    {
        _rows.Dispose();
        _queueStats.Dispose();
        _namespaceStats.Dispose();
        Versions.Dispose();
    }

    private void Register(QueueState queue)
    {
        Invariant.Holds(queue.Number is > 0 and <= Ticket.QueueMax);
        if (queue.Number > Count)
        {
            _queues.Add(queue);
        }
        else
        {
            _queues[(int)queue.Number - 1] = queue;
        }

        if (queue.PurgeAtMs == 0)
        {
            Namespace(queue.Namespace).Queues.Add(queue.Name, queue.Number);
        }
        else
        {
            RegisterDeleted(queue);
        }
    }
}
