namespace Sched.Engine;

/// <summary>
/// The live runs of deleted schedules. A new schedule with the same name adopts them, so that its concurrency limit and
/// its fixed delay also hold across a delete.
/// </summary>
internal sealed class OrphanRuns
{
    private readonly SortedDictionary<long, long> _nameByRun = [];
    private readonly SortedSet<(long Name, long Run)> _byName = [];

    /// <param name="name">See <see cref="ScheduleRow.Name"/>.</param>
    public long[] Of(long name) => _byName.Count == 0
        ? []
        : [.. _byName.GetViewBetween((name, 0), (name, long.MaxValue)).Select(static orphan => orphan.Run)];

    public void Add(long name, long run)
    {
        _nameByRun[run] = name;
        _byName.Add((name, run));
    }

    /// <summary>Removes a run that has finished or was adopted. Does nothing if the run is no orphan.</summary>
    public void Remove(long run)
    {
        if (_nameByRun.TryGetValue(run, out var name))
        {
            _nameByRun.Remove(run);
            _byName.Remove((name, run));
        }
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeLargeList(
        _byName,
        default,
        static (ref fields, orphan) => (fields.Serialize(orphan.Name), fields.Serialize(orphan.Run)),
        orphan => Add(orphan.Name, orphan.Run));
}
