using System.Diagnostics.CodeAnalysis;
using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Namespaces and queues: their policies and per-state run counts.</summary>
internal sealed partial class QueueTable(ApplyContext entry, EntryRecordCache reads, ChunkPool pool, RunTable runs)
    : IDisposable
{
    private readonly SortedList<string, uint> _namespaceIdByName = new(StringComparer.Ordinal);
    private readonly List<NamespaceState> _namespaces = [];
    private readonly List<QueueState> _queues = [];
    private readonly PagedTable<QueueRow> _rows = new();
    private readonly DueCounts _dueCountsByMinute = new();

    // The longest retention that any queue has ever had.
    private int _longestRetentionHours = Limits.DefaultFailureRetentionHours;

    public int Count => _queues.Count;

    /// <summary>All queues by number, including deleted queues.</summary>
    public IReadOnlyList<QueueState> All => _queues;

    public long LongestRetentionMs => _longestRetentionHours * RetentionPolicy.HourMs;

    public int NamespaceCount => _namespaces.Count;

    public bool HasCapacityForNamespace =>
        _namespaces.Count < Limits.MaxNamespaces || _namespaces.Exists(static ns => ns.IsNumberReusable);

    /// <summary>All namespaces, ordered by name.</summary>
    public IEnumerable<NamespaceState> Namespaces => _namespaceIdByName.Values.Select(GetNamespace);

    public QueueState this[uint number] => _queues[(int)number - 1];

    public NamespaceState GetNamespace(uint number) => _namespaces[(int)number - 1];

    public bool TryFindNamespace(string name, [NotNullWhen(true)] out NamespaceState? ns)
    {
        ns = _namespaceIdByName.TryGetValue(name, out var number) ? GetNamespace(number) : null;
        return ns is not null;
    }

    public NamespaceState AddNamespace(string name)
    {
        Invariant.Holds(HasCapacityForNamespace);
        var freeIndex = _namespaces.FindIndex(static ns => ns.IsNumberReusable);
        var ns = new NamespaceState((uint)(freeIndex < 0 ? _namespaces.Count : freeIndex) + 1, name);
        if (freeIndex < 0)
        {
            _namespaces.Add(ns);
        }
        else
        {
            _namespaces[freeIndex] = ns;
            _namespaceStats.ClearStats(ns.Number);
        }

        _namespaceIdByName.Add(name, ns.Number);
        return ns;
    }

    public QueueState AddQueue(NamespaceState ns, string name)
    {
        var number = _freeQueueIds.Count > 0 ? _freeQueueIds.Min : (uint)_rows.Add() + 1;
        _freeQueueIds.Remove(number);

        // Until run times are measured, assume that a run takes a full round-robin time slice, so that each fairness
        // key gets one run per round.
        _rows[(int)number - 1] = new QueueRow { MeanRunUs = Limits.FairnessTimeSliceMs * 1_000 };
        var queue = new QueueState(number, ns.Number, name, _rows);
        AddToIndexes(queue);
        return queue;
    }

    /// <summary>Finds a queue by name, creating it if the namespace allows that.</summary>
    public ResultCode FindOrCreateQueue(NamespaceState ns, string name, out uint queue)
    {
        if (ns.QueueNumbersByName.TryGetValue(name, out queue))
        {
            return ResultCode.Done;
        }

        if (!ns.AutoCreatesQueues)
        {
            return ResultCode.QueueNotFound;
        }

        var code = CheckQueueQuota(ns);
        queue = code == ResultCode.Done ? AddQueue(ns, name).Number : 0;
        return code;
    }

    /// <summary>Checks whether the limits allow another queue in the namespace.</summary>
    public ResultCode CheckQueueQuota(NamespaceState ns)
    {
        PurgeDeletedQueues();
        return CheckQueueLimits(ns);
    }

    /// <summary>Like <see cref="CheckQueueQuota"/>, but changes nothing. Unpurged queues count.</summary>
    public ResultCode CheckQueueLimits(NamespaceState ns) =>
        !SharedCapacity.AllowsWithReserve(
            entry.Rules, Limits.MaxQueues, Count - _freeQueueIds.Count, ns.QueueCount) ? ResultCode.TooManyQueues
        : ns.HasCapacityForQueue ? ResultCode.Done
        : ResultCode.QueueQuota;

    public NamespaceState GetNamespaceOfQueue(uint queue) => GetNamespace(this[queue].NamespaceNumber);

    /// <summary>A run's effective policy: its own options, falling back to the queue's.</summary>
    public RunPolicy GetRunPolicy(in RunRow row) => GetRunPolicy(row.Seq, row.QueueId, row.HasDefaultOptions);

    public RunPolicy GetRunPolicy(long seq, uint queue, bool isPlain)
    {
        var queuePolicy = this[queue].EffectivePolicy;
        return !isPlain && runs.TryGetOptionSlot(seq, out var optionSlot)
            && runs.OptionRows[optionSlot].Options.PolicyIndex >= 0
            ? runs.Policies[runs.OptionRows[optionSlot].Options.PolicyIndex].Policy
                .WithQueueDefaults(queuePolicy, entry.Rules)
            : queuePolicy;
    }

    /// <summary>Adjusts the count of runs waiting for a due time; negative to subtract.</summary>
    public void AdjustScheduledCount(QueueState queue, long dueMs, long delta)
    {
        queue.ScheduledCount += delta;
        Invariant.Holds(queue.ScheduledCount >= 0);
        AdjustDueCount(dueMs, delta);
    }

    /// <summary>
    /// Adjusts the per-minute counts of due runs without changing any queue's counters. Used for schedule occurrences,
    /// which belong to no queue until they fire.
    /// </summary>
    public void AdjustDueCount(long dueMs, long delta) => _dueCountsByMinute.Add(dueMs, delta);

    public long GetDueCountInMinute(long minute) => _dueCountsByMinute[minute];

    public long CountDueThroughMinute(long minute) => _dueCountsByMinute.CountThroughMinute(minute);

    /// <summary>Whether a retained run might still refer to a session that closed at the given time.</summary>
    public bool IsSessionRetained(long closedMs) =>
        entry.SteadyMs - closedMs < LongestRetentionMs + Limits.ClosedSessionRetentionMs;

    public void SetRetention(QueueState queue, in RetentionPolicy retention)
    {
        queue.Retention = retention;
        _longestRetentionHours = Math.Max(
            _longestRetentionHours, Math.Max(retention.SucceededHours, retention.FailedHours));
    }

    public void Dispose()
    {
        _rows.Dispose();
        _queueStats.Dispose();
        _namespaceStats.Dispose();
    }

    private void AddToIndexes(QueueState queue)
    {
        Invariant.Holds(queue.Number is > 0 and <= Ticket.MaxQueue);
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
            GetNamespace(queue.NamespaceNumber).QueueNumbersByName.Add(queue.Name, queue.Number);
        }
        else
        {
            RegisterDeletedQueue(queue);
        }
    }
}
