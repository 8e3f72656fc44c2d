namespace Sched.Engine;

/// <summary>
/// One fairness key in a queue. The row exists while the key has ready runs, leases or a head, or is rate-limited.
/// </summary>
internal struct KeyRow : IRow
{
    /// <summary>A hash of the queue and the key: <see cref="JobIds.KeyNumberOf"/>.</summary>
    public long Number;

    public long Ready;
    public long Leased;

    /// <summary>When to recheck the key's rate limit; 0 if no check is scheduled.</summary>
    public long WakeAtMs;

    public RateLimiter Limiter;
    public uint Queue;

    /// <summary>The head of the key's linked list of subqueues; -1 for none.</summary>
    public int FirstSubqueue;

    /// <summary>
    /// True if the key has reached its concurrency or rate limit, in which case its subqueues are excluded from the
    /// round-robin.
    /// </summary>
    public bool IsThrottled;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Number);
        fields.Serialize(ref Ready);
        fields.Serialize(ref Leased);
        fields.Serialize(ref WakeAtMs);
        fields.Serialize(ref Limiter.FullAt);
        fields.Serialize(ref Queue);
        fields.Serialize(ref FirstSubqueue);
        fields.Serialize(ref IsThrottled);
    }
}
