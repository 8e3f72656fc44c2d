namespace Sched.Engine;

/// <summary>
/// What a namespace's finished jobs occupy, and how many of them it may keep. The sizes are estimates that follow from
/// rows and commands alone, because the sizes of records depend on what a node has compacted.
/// </summary>
internal sealed class NamespaceHistory
{
    /// <summary>About what a job's records need beside its payload, result and errors.</summary>
    public const int BytesPerJob = 100;

    // Outcomes are evicted in steps of this many, so that a namespace needs few checkpoints.
    private const long OutcomesPerStep = Limits.MaxOutcomesPerNamespace / 200;

    private readonly SortedList<long, long> _bytesByExpiryHour = [];

    // The cluster's outcome number at the end of each step, oldest first.
    private readonly List<long> _stepEnds = [];

    private long _outcomeCount;
    private long _deadBytes;

    /// <summary>The namespace's outcomes up to this number in the cluster have been evicted.</summary>
    public long LastEvictedOutcome { get; private set; }

    /// <summary>The number of dead and unknown jobs.</summary>
    public long DeadCount { get; private set; }

    public long CountBytes(long steadyMs) => _deadBytes
        + _bytesByExpiryHour.Where(each => each.Key > steadyMs / RetentionPolicy.HourMs).Sum(static each => each.Value);

    /// <summary>Counts an outcome toward the limit.</summary>
    /// <param name="number">Its number in the cluster.</param>
    public void CountOutcome(long number)
    {
        if (++_outcomeCount % OutcomesPerStep == 0)
        {
            _stepEnds.Add(number);
        }

        if (_outcomeCount > Limits.MaxOutcomesPerNamespace)
        {
            (LastEvictedOutcome, _outcomeCount) = (_stepEnds[0], _outcomeCount - OutcomesPerStep);
            _stepEnds.RemoveAt(0);
        }
    }

    /// <summary>Charges bytes for at least this many hours.</summary>
    public void Charge(long bytes, long steadyMs, int hours)
    {
        var now = steadyMs / RetentionPolicy.HourMs;
        while (_bytesByExpiryHour.Count > 0 && _bytesByExpiryHour.GetKeyAtIndex(0) <= now)
        {
            _bytesByExpiryHour.RemoveAt(0);
        }

        _bytesByExpiryHour[now + hours + 1] = _bytesByExpiryHour.GetValueOrDefault(now + hours + 1) + bytes;
    }

    public void AddDeadJobs(long count, long bytes) =>
        (DeadCount, _deadBytes) = (DeadCount + count, _deadBytes + bytes);

    /// <summary>Refunds the mean size of the dead jobs, because a job's own size is no longer in memory.</summary>
    public void RemoveDeadJob()
    {
        Invariant.Holds(DeadCount > 0);
        _deadBytes -= _deadBytes / DeadCount--;
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _outcomeCount = fields.Serialize(_outcomeCount);
        LastEvictedOutcome = fields.Serialize(LastEvictedOutcome);
        fields.Serialize(_stepEnds);
        DeadCount = fields.Serialize(DeadCount);
        _deadBytes = fields.Serialize(_deadBytes);
        fields.SerializeList(
            _bytesByExpiryHour, default,
            static (ref fields, each) => KeyValuePair.Create(fields.Serialize(each.Key), fields.Serialize(each.Value)),
            each => _bytesByExpiryHour.Add(each.Key, each.Value));
    }
}
