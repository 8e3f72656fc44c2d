namespace Sched.Engine;

/// <summary>
/// One fairness key in a queue. The row exists while the key has ready runs, leases or a head, or is rate-limited.
/// </summary>
internal struct FairnessKeyRow : IRow
{
    /// <summary>A hash of the queue and the key: <see cref="JobIds.ComputeKeyHash"/>.</summary>
    public long KeyHash;

    public long ReadyCount;
    public long LeasedCount;

    /// <summary>When to recheck the key's rate limit; 0 if no check is scheduled.</summary>
    public long RateRecheckAtMs;

    public RateLimiter LeaseRateLimiter;
    public uint QueueId;

    /// <summary>The head of the key's linked list of subqueues; -1 for none.</summary>
    public int FirstSubqueueSlot;

    /// <summary>
    /// True if the key is paused or has reached its concurrency or rate limit, in which case its subqueues are excluded
    /// from the round-robin.
    /// </summary>
    public bool IsThrottled;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref KeyHash);
        fields.Serialize(ref ReadyCount);
        fields.Serialize(ref LeasedCount);
        fields.Serialize(ref RateRecheckAtMs);
        fields.Serialize(ref LeaseRateLimiter.BucketFullAtFixedPoint);
        fields.Serialize(ref QueueId);
        fields.Serialize(ref FirstSubqueueSlot);
        fields.Serialize(ref IsThrottled);
    }
}
