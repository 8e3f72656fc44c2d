namespace Sched.Engine;

/// <summary>Namespaces and queues in a snapshot.</summary>
internal sealed partial class QueueTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.SerializeList(_namespaces, new NamespaceState(0, ""), SerializeNamespace, AddToIndexes);
        fields.SerializeDeferred(
            _queues.Select(static queue => (queue, queue.Settings)),
            (new QueueState(0, 0, "", _rows), QueueSettings.Empty),
            SerializeQueue,
            AddToIndexes);
        _longestRetentionHours = fields.Serialize(_longestRetentionHours);
        fields.Serialize(_rows);
        fields.SerializeList([.. ListAllDeadRuns()], (0U, new DeadRuns(pool, 0)), SerializeDeadRuns);
        _dueCountsByMinute.SerializeFields(ref fields);
        _queueStats.SerializeFields(ref fields);
        _namespaceStats.SerializeFields(ref fields);
        if (fields.Version >= 2)
        {
            SerializeKeySettingLimits(ref fields);
        }
    }

    private void SerializeKeySettingLimits(ref SnapshotFields fields)
    {
        foreach (var ns in _namespaces)
        {
            ns.SerializeKeyOverrideQuota(ref fields);
        }

        fields.SerializeDeferred(
            _queues.Where(static queue => queue.MaxHandlerPauseMs > 0)
                .Select(static queue => (queue.Number, queue.MaxHandlerPauseMs)),
            (Number: 0U, MaxHandlerPauseMs: 0L),
            static (ref fields, item) => (fields.Serialize(item.Number), fields.Serialize(item.MaxHandlerPauseMs)),
            item => this[item.Number].MaxHandlerPauseMs = item.MaxHandlerPauseMs);
    }

    private NamespaceState SerializeNamespace(ref SnapshotFields fields, NamespaceState ns)
    {
        var name = fields.Serialize(ns.Name);
        ns = fields.IsReading ? new NamespaceState((uint)_namespaces.Count + 1, name) : ns;
        ns.SerializeFields(ref fields);
        return ns;
    }

    private void AddToIndexes(NamespaceState ns)
    {
        _namespaces.Add(ns);
        if (!ns.IsDeleted)
        {
            _namespaceIdByName.Add(ns.Name, ns.Number);
        }
    }

    private (QueueState, QueueSettings) SerializeQueue(
        ref SnapshotFields fields, (QueueState Queue, QueueSettings Settings) item) => (
        new QueueState(
            fields.Serialize(item.Queue.Number), fields.Serialize(item.Queue.NamespaceNumber),
            fields.Serialize(item.Queue.Name), _rows),
        item.Settings.Serialize(ref fields));

    private void AddToIndexes((QueueState Queue, QueueSettings Settings) read)
    {
        read.Queue.Settings = read.Settings;
        AddToIndexes(read.Queue);
    }

    private IEnumerable<(uint Queue, DeadRuns Runs)> ListAllDeadRuns() =>
        from queue in _queues
        where queue.DeadRunLists is not null
        from dead in queue.DeadRunLists!
        select (queue.Number, dead);

    private (uint Queue, DeadRuns Runs) SerializeDeadRuns(ref SnapshotFields fields, (uint Queue, DeadRuns Runs) dead)
    {
        var (queue, hours) = (fields.Serialize(dead.Queue), fields.Serialize(dead.Runs.RetentionHours));
        var runs = fields.IsReading && !fields.IsVerifyOnly ? this[queue].GetOrCreateDeadRuns(hours, pool) : dead.Runs;
        runs.SerializeFields(ref fields);
        return (queue, runs);
    }
}
