namespace Sched.Engine;

/// <summary>Namespaces and queues in a snapshot.</summary>
internal sealed partial class QueueTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.SerializeList(_namespaces, new NamespaceState(0, ""), SerializeNamespace, Register);
        fields.SerializeDeferred(
            _queues.Select(static queue => (queue, queue.Settings)),
            (new QueueState(0, 0, "", _rows), QueueSettings.None),
            SerializeQueue,
            Register);
        _longestHistoryHours = fields.Serialize(_longestHistoryHours);
        fields.Serialize(_rows);
        fields.SerializeList([.. AllDeadRuns()], (0U, new DeadRuns(pool, 0)), SerializeDeadRuns);
        _dueCounts.SerializeFields(ref fields);
        _queueStats.SerializeFields(ref fields);
        _namespaceStats.SerializeFields(ref fields);
    }

    private NamespaceState SerializeNamespace(ref SnapshotFields fields, NamespaceState space)
    {
        var name = fields.Serialize(space.Name);
        space = fields.IsReading ? new NamespaceState((uint)_namespaces.Count + 1, name) : space;
        space.SerializeFields(ref fields);
        return space;
    }

    private void Register(NamespaceState space)
    {
        _namespaces.Add(space);
        if (!space.IsDeleted)
        {
            _namespaceNumbers.Add(space.Name, space.Number);
        }
    }

    private (QueueState, QueueSettings) SerializeQueue(
        ref SnapshotFields fields, (QueueState Queue, QueueSettings Settings) item) => (
        new QueueState(
            fields.Serialize(item.Queue.Number), fields.Serialize(item.Queue.Namespace),
            fields.Serialize(item.Queue.Name), _rows),
        item.Settings.Serialize(ref fields));

    private void Register((QueueState Queue, QueueSettings Settings) read)
    {
        read.Queue.Settings = read.Settings;
        Register(read.Queue);
    }

    private IEnumerable<(uint Queue, DeadRuns Runs)> AllDeadRuns() =>
        from queue in _queues
        where queue.DeadRuns is not null
        from dead in queue.DeadRuns!
        select (queue.Number, dead);

    private (uint Queue, DeadRuns Runs) SerializeDeadRuns(ref SnapshotFields fields, (uint Queue, DeadRuns Runs) dead)
    {
        var (queue, hours) = (fields.Serialize(dead.Queue), fields.Serialize(dead.Runs.Hours));
        var runs = fields.IsReading && !fields.IsCheck ? this[queue].DeadRunsOf(hours, pool) : dead.Runs;
        runs.SerializeFields(ref fields);
        return (queue, runs);
    }
}
