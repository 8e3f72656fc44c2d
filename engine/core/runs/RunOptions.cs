namespace Sched.Engine;

/// <summary>
/// Job options that a live run keeps in memory because they do not fit in its ticket. A schedule also keeps a copy for
/// its future runs, so that it can fire without reading the store.
/// </summary>
internal struct RunOptions : IRow
{
    /// <summary>A hash of the run's fairness key; 0 for no key.</summary>
    public long Key;

    /// <summary>How long after its first due time the run may start, in ms; 0 for no limit.</summary>
    public long StartDeadlineMs;

    /// <summary>The run's index in the policy table; -1 to use the queue's policy.</summary>
    public int Policy;

    /// <summary>The run's original queue.</summary>
    public uint Queue;

    /// <summary>
    /// The day to which the run's schedule occurrence belongs, for daily stats. 0 if no schedule started the run, or if
    /// the run was requeued after it finished.
    /// </summary>
    public int Day;

    /// <summary>See <see cref="Wheel.Ticket.SizeClass"/>.</summary>
    public byte SizeClass;

    /// <summary>
    /// Whether this is a manually triggered schedule run. Unlike scheduled runs, such a run has a client-supplied job
    /// ID.
    /// </summary>
    public bool IsManual;

    /// <summary>Whether the run has an on-success or on-dead follow-up.</summary>
    public bool HasOnSuccess;

    public bool HasOnDead;

    public static RunOptions Of(in JobSpec job, uint queue, int policy, HashKey hashKey) => new()
    {
        Key = KeyNumberOf(in job, queue, hashKey),
        StartDeadlineMs = job.StartDeadlineMs,
        Policy = policy,
        Queue = queue,
        SizeClass = (byte)job.SizeClass,
        HasOnSuccess = !job.OnSuccess.IsEmpty,
        HasOnDead = !job.OnDead.IsEmpty,
    };

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Key);
        fields.Serialize(ref StartDeadlineMs);
        fields.Serialize(ref Policy);
        fields.Serialize(ref Queue);
        fields.Serialize(ref Day);
        fields.Serialize(ref SizeClass);
        fields.Serialize(ref IsManual);
        fields.Serialize(ref HasOnSuccess);
        fields.Serialize(ref HasOnDead);
    }

    public static long KeyNumberOf(in JobSpec job, uint queue, HashKey hashKey) =>
        job.Key.IsEmpty ? 0 : JobIds.KeyNumberOf(hashKey, queue, job.Key.Span);
}
