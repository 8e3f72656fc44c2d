namespace Sched.Engine;

/// <summary>
/// Job options that a live run keeps in memory because they do not fit in its ticket. A schedule also keeps a copy for
/// its future runs, so that it can fire without reading the store.
/// </summary>
internal struct RunOptions : IRow
{
    /// <summary>A hash of the run's fairness key; 0 for no key.</summary>
    public long FairnessKeyHash;

    /// <summary>How long after its first due time the run may start, in ms; 0 for no limit.</summary>
    public long StartDeadlineMs;

    /// <summary>The run's index in the policy table; -1 to use the queue's policy.</summary>
    public int PolicyIndex;

    /// <summary>The run's original queue.</summary>
    public uint OriginalQueueId;

    /// <summary>
    /// The day to which the run's schedule occurrence belongs, for daily stats. 0 if no schedule started the run, or if
    /// the run was requeued after it finished.
    /// </summary>
    public int OccurrenceDay;

    /// <summary>See <see cref="Wheel.Ticket.SizeBytesLog2"/>.</summary>
    public byte SizeBytesLog2;

    /// <summary>
    /// Whether this is a manually triggered schedule run. Unlike scheduled runs, such a run has a client-supplied job
    /// ID.
    /// </summary>
    public bool IsManualTrigger;

    /// <summary>Whether the run has an on-success or on-dead follow-up.</summary>
    public bool HasOnSuccess;

    public bool HasOnDead;

    public static RunOptions FromJobSpec(in JobSpec job, uint queue, int policy, HashKey hashKey) => new()
    {
        FairnessKeyHash = ComputeKeyHash(in job, queue, hashKey),
        StartDeadlineMs = job.StartDeadlineMs,
        PolicyIndex = policy,
        OriginalQueueId = queue,
        SizeBytesLog2 = (byte)job.SizeBytesLog2,
        HasOnSuccess = !job.OnSuccess.IsEmpty,
        HasOnDead = !job.OnDead.IsEmpty,
    };

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref FairnessKeyHash);
        fields.Serialize(ref StartDeadlineMs);
        fields.Serialize(ref PolicyIndex);
        fields.Serialize(ref OriginalQueueId);
        fields.Serialize(ref OccurrenceDay);
        fields.Serialize(ref SizeBytesLog2);
        fields.Serialize(ref IsManualTrigger);
        fields.Serialize(ref HasOnSuccess);
        fields.Serialize(ref HasOnDead);
    }

    public static long ComputeKeyHash(in JobSpec job, uint queue, HashKey hashKey) =>
        job.Key.IsEmpty ? 0 : JobIds.ComputeKeyHash(hashKey, queue, job.Key.Span);
}
