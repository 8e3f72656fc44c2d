namespace Sched.Engine;

/// <summary>
/// The live runs of deleted schedules. A new schedule with the same name adopts them, so that its concurrency limit and
/// its fixed delay also hold across a delete.
/// </summary>
internal sealed class OrphanRuns
{
    private readonly SortedDictionary<long, long> _nameHashByRun = [];
    private readonly SortedSet<(long Name, long Run)> _runsByNameHash = [];

    /// <param name="nameHash">See <see cref="ScheduleRow.NameHash"/>.</param>
    public long[] ListByScheduleName(long nameHash) => _runsByNameHash.Count == 0
        ? []
        : [.. _runsByNameHash.GetViewBetween((nameHash, 0), (nameHash, long.MaxValue))
            .Select(static orphan => orphan.Run)];

    public bool TryGetNameHash(long run, out long nameHash) => _nameHashByRun.TryGetValue(run, out nameHash);

    public void Add(long nameHash, long run)
    {
        _nameHashByRun[run] = nameHash;
        _runsByNameHash.Add((nameHash, run));
    }

    /// <summary>Removes a run that has finished or was adopted. Does nothing if the run is no orphan.</summary>
    public void Remove(long run)
    {
        if (_nameHashByRun.TryGetValue(run, out var nameHash))
        {
            _nameHashByRun.Remove(run);
            _runsByNameHash.Remove((nameHash, run));
        }
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeDeferred(
        _runsByNameHash,
        default,
        static (ref fields, orphan) => (fields.Serialize(orphan.Name), fields.Serialize(orphan.Run)),
        orphan => Add(orphan.Name, orphan.Run));
}
