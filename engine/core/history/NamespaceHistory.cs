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

    private readonly ExpiringBytes _finishedBytes = new();

    // The cluster's outcome number at the end of each step, oldest first.
    private readonly List<long> _stepEnds = [];

    private long _outcomeCount;
    private long _deadBytes;

    /// <summary>The namespace's outcomes up to this number in the cluster have been evicted.</summary>
    public long LastEvictedOutcome { get; private set; }

    /// <summary>The number of dead and unknown jobs.</summary>
    public long DeadCount { get; private set; }

    /// <summary>The part of the account that is results with records of their own.</summary>
    public ExpiringBytes LargeResultBytes { get; } = new();

    public long CountBytes(long steadyMs) => _deadBytes + _finishedBytes.Count(steadyMs);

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
    public void Charge(long bytes, long steadyMs, int hours) => _finishedBytes.Add(bytes, steadyMs, hours);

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
        _finishedBytes.SerializeFields(ref fields);
        LargeResultBytes.SerializeFields(ref fields);
    }
}
