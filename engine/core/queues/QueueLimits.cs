namespace Sched.Engine;

/// <summary>
/// Lease limits for a whole queue and for each of its fairness keys. A lease must satisfy both limits.
/// </summary>
public readonly record struct QueueLimits(RunLimit WholeQueue, RunLimit PerKey)
{
    public bool HasRateLimit => WholeQueue.Rate.IsSet || PerKey.Rate.IsSet;

    /// <summary>The limits that are set.</summary>
    internal LimitKinds ConfiguredLimitKinds =>
        (WholeQueue.MaxConcurrency > 0 ? LimitKinds.Concurrency : LimitKinds.None)
        | (WholeQueue.Rate.IsSet ? LimitKinds.Rate : LimitKinds.None)
        | (PerKey.MaxConcurrency > 0 ? LimitKinds.KeyConcurrency : LimitKinds.None)
        | (PerKey.Rate.IsSet ? LimitKinds.KeyRate : LimitKinds.None);

    /// <summary>Returns these limits without the kinds that are set in <paramref name="other"/>.</summary>
    public QueueLimits Except(QueueLimits other) => WithLimitsFrom(other.ConfiguredLimitKinds, default);

    /// <summary>Returns these limits, with those of the given kinds taken from <paramref name="other"/>.</summary>
    internal QueueLimits WithLimitsFrom(LimitKinds kinds, QueueLimits other) => new(
        new RunLimit(
            (kinds.HasFlag(LimitKinds.Concurrency) ? other : this).WholeQueue.MaxConcurrency,
            (kinds.HasFlag(LimitKinds.Rate) ? other : this).WholeQueue.Rate),
        new RunLimit(
            (kinds.HasFlag(LimitKinds.KeyConcurrency) ? other : this).PerKey.MaxConcurrency,
            (kinds.HasFlag(LimitKinds.KeyRate) ? other : this).PerKey.Rate));

    internal QueueLimits Serialize(ref SnapshotFields fields) =>
        new(WholeQueue.Serialize(ref fields), PerKey.Serialize(ref fields));
}

/// <summary>A selection of a queue's four limits.</summary>
[Flags]
internal enum LimitKinds : byte
{
    None = 0,
    Concurrency = 1,
    Rate = 2,
    KeyConcurrency = 4,
    KeyRate = 8,
}

/// <summary>A concurrency limit and a rate limit. Zero means unlimited.</summary>
public readonly record struct RunLimit(int MaxConcurrency, Rate Rate)
{
    public bool HasCapacityFor(long leased) => MaxConcurrency == 0 || leased < MaxConcurrency;

    internal RunLimit Serialize(ref SnapshotFields fields) => new(
        fields.Serialize(MaxConcurrency),
        new Rate(fields.Serialize(Rate.Count), fields.Serialize(Rate.PeriodMs), fields.Serialize(Rate.Burst)));
}

/// <summary>
/// At most <c>Count</c> leases per period, evenly spaced, with bursts of up to <c>Burst</c> after idle time.
/// </summary>
public readonly record struct Rate(int Count, long PeriodMs, int Burst)
{
    public bool IsSet => Count > 0;
}
