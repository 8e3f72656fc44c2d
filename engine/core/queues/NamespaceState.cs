namespace Sched.Engine;

/// <summary>One namespace: its queues by name, its settings and its quota usage.</summary>
internal sealed class NamespaceState(uint number, string name)
{
    // The margin keeps schedules running in a namespace that submissions have filled.
    private const int ScheduleRunQuotaFactor = 2;

    private const int MemoryBytesPerRow = 100;
    private const int MemoryBytesPerSchedule = 1_000;

    private NamespaceLimits _limits = NamespaceLimits.Default;
    private Rate _submitRate;
    private RateLimiter _submitRateLimiter;
    private long _reservedJobCount;
    private long _reservedBytes;

    public uint Number { get; } = number;
    public string Name { get; } = name;

    /// <summary>Whether submitting a job to an unknown queue creates the queue.</summary>
    public bool AutoCreatesQueues { get; set; } = true;

    /// <summary>The minimum interval between schedule occurrences, in ms.</summary>
    public long MinScheduleIntervalMs { get; set; } = Limits.DefaultMinScheduleIntervalMs;

    public SortedDictionary<string, uint> QueueNumbersByName { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The number of deleted queues whose history is still retained. They count toward the queue quota.
    /// </summary>
    public int DeletedQueueCount { get; set; }

    public bool IsDeleted { get; set; }

    /// <summary>True if nothing refers to the namespace any more, so its ID can be reused.</summary>
    public bool IsNumberReusable =>
        IsDeleted && DeletedQueueCount == 0 && RetainedVersionCount == 0 && ResumeBytes == 0 && SavedStateCount == 0
        && WaitReferenceCount == 0 && UndoBytes == 0;

    /// <summary>The number of open worker sessions.</summary>
    public int SessionCount { get; set; }

    public long ScheduleCount { get; set; }

    /// <summary>The total <see cref="ScheduleSpec.QuotaBytes"/> of the schedules' current definitions.</summary>
    public long ScheduleBytes { get; set; }

    /// <summary>The number of schedule sets. They count toward the schedule quota.</summary>
    public int ScheduleSetCount { get; set; }

    /// <summary>
    /// The quota for which a schedule's run was last skipped, and when, on <see cref="ApplyContext.SteadyMs"/>. The
    /// quota is <see cref="ResultCode.Done"/> if no run was skipped since the job or byte quota was last raised.
    /// </summary>
    public (ResultCode Quota, long AtMs) LastRunSkippedByQuota { get; set; } = (ResultCode.Done, 0);

    /// <summary>The number of follow-up jobs that are still pending for finished jobs.</summary>
    public long PendingFollowUpCount { get; set; }

    /// <summary>The number of retained versions. <see cref="VersionTable"/> recounts it from a snapshot.</summary>
    public long RetainedVersionCount { get; set; }

    /// <summary>
    /// The number of keys that count toward <see cref="NamespaceLimits.KeyOverrides"/>. Like
    /// <see cref="HandlerPausedKeyCount"/>, <see cref="KeySettingsTable"/> recounts it from a snapshot.
    /// </summary>
    public long KeyOverrideCount { get; set; }

    public long HandlerPausedKeyCount { get; set; }

    /// <summary>
    /// The quota bytes of saved state, waits, pins and reservations. It is recounted from a snapshot.
    /// </summary>
    public long ResumeBytes { get; set; }

    /// <summary>About how much memory the rows of saved state use.</summary>
    public long SavedStateMemoryBytes { get; set; }

    /// <summary>The quota bytes of the jobs in <see cref="UndoTable"/>. It is recounted from a snapshot.</summary>
    public long UndoBytes { get; set; }

    /// <summary>The number of rows in <see cref="SavedStateTable"/>. It is recounted from a snapshot.</summary>
    public int SavedStateCount { get; set; }

    /// <summary>The namespace's wait references. It is recounted from a snapshot.</summary>
    public long WaitReferenceCount { get; set; }

    /// <summary>The children that were admitted but not yet submitted. It is recounted from a snapshot.</summary>
    public long ReservedChildCount { get; set; }

    /// <summary>The runs that wait for capacity. It is recounted from a snapshot.</summary>
    public int CapacityWaiterCount { get; set; }

    public long LiveJobCount { get; private set; }

    /// <summary>
    /// The total size of all live jobs (<see cref="JobSpec.VariableFieldBytes"/>), with each size rounded up to a power
    /// of two.
    /// </summary>
    public long PayloadBytes { get; private set; }

    /// <summary>The jobs that count toward the job quota.</summary>
    public long UsedQuotaJobs => LiveJobCount + _reservedJobCount + ReservedChildCount;

    /// <summary>The bytes that count toward the byte quota.</summary>
    public long UsedQuotaBytes =>
        PayloadBytes + _reservedBytes + ScheduleBytes + ResumeBytes + UndoBytes
        + (RetainedVersionCount * Limits.QuotaBytesPerVersion);

    /// <summary>The quota that the namespace exceeds so far that its schedules start no runs; Done for none.</summary>
    public ResultCode QuotaBlockingScheduleRuns =>
        UsedQuotaJobs > ScheduleRunQuotaFactor * _limits.Jobs ? ResultCode.JobQuota
        : UsedQuotaBytes > ScheduleRunQuotaFactor * _limits.PayloadBytes ? ResultCode.PayloadQuota
        : ResultCode.Done;

    public NamespaceLimits Quotas => _limits;

    public NamespaceHistory History { get; } = new();

    /// <summary>The number of queues, including <see cref="DeletedQueueCount"/>.</summary>
    public int QueueCount => QueueNumbersByName.Count + DeletedQueueCount;

    public bool HasCapacityForQueue => QueueCount < _limits.Queues;

    public bool HasCapacityForSchedules(int count) => ScheduleCount + ScheduleSetCount + count <= _limits.Schedules;

    public NamespaceAccount GetAccount(long steadyMs) => new(
        Name, LiveJobCount,
        DiskBytes: UsedQuotaBytes + (LiveJobCount * NamespaceHistory.BytesPerJob) + History.CountBytes(steadyMs),
        MemoryBytes: SavedStateMemoryBytes + (ScheduleCount * MemoryBytesPerSchedule)
            + ((LiveJobCount + History.DeadCount + RetainedVersionCount + KeyOverrideCount + WaitReferenceCount)
                * MemoryBytesPerRow))
    {
        LargeResultBytes = History.LargeResultBytes.Count(steadyMs),
    };

    public void SetLimits(in NamespaceLimits limits, long nowMs)
    {
        if (limits.Jobs > _limits.Jobs || limits.PayloadBytes > _limits.PayloadBytes)
        {
            LastRunSkippedByQuota = (ResultCode.Done, 0);
        }

        _limits = limits.WithDefaults(in _limits);
        _submitRate = _limits.SubmitRate;
        _submitRateLimiter.ChangeRate(in _submitRate, nowMs);
    }

    /// <summary>
    /// Checks whether the quota allows another job. For occurrences, see <see cref="QuotaBlockingScheduleRuns"/>.
    /// </summary>
    public ResultCode CheckJobQuota(int sizeClass) => CheckJobAndByteQuotas(1, 1L << sizeClass);

    public ResultCode CheckByteQuota(long bytes) =>
        UsedQuotaBytes + bytes > _limits.PayloadBytes ? ResultCode.PayloadQuota : ResultCode.Done;

    /// <summary>The quota that children would take beyond one and a half times its value.</summary>
    public FamilyLimit FindExceededChildMargin(CapacityNeed need) =>
        need.Jobs > 0 && 2 * (UsedQuotaJobs + need.Jobs) > 3 * _limits.Jobs ? FamilyLimit.Jobs
        : need.Bytes > 0 && 2 * (UsedQuotaBytes + need.Bytes) > 3 * _limits.PayloadBytes ? FamilyLimit.Bytes
        : FamilyLimit.None;

    /// <summary>Checks a submission against the rate, job count and payload size quotas.</summary>
    public ResultCode CheckSubmitQuotas(int jobs, long payloadBytes, long nowMs) =>
        IsWithinSubmitRate(nowMs) ? CheckJobAndByteQuotas(jobs, payloadBytes) : ResultCode.SubmitQuota;

    /// <summary>Checks a submission that adds no job. Only growth is checked against the byte quota.</summary>
    public ResultCode CheckChangeQuotas(long addedBytes, long nowMs) =>
        !IsWithinSubmitRate(nowMs) ? ResultCode.SubmitQuota
        : addedBytes > 0 ? CheckByteQuota(addedBytes)
        : ResultCode.Done;

    /// <summary>Whether the quota allows a whole block of jobs.</summary>
    public bool HasCapacityForJobs(int jobs, long payloadBytes, long nowMs) =>
        _submitRateLimiter.CanAcquire(in _submitRate, nowMs, jobs)
        && CheckJobAndByteQuotas(jobs, payloadBytes) == ResultCode.Done;

    /// <summary>
    /// Reserves quota for a batch's follow-up job if change is 1, or releases the reservation if change is -1.
    /// </summary>
    public void AdjustReservedQuota(int bytes, int delta)
    {
        _reservedJobCount += delta;
        _reservedBytes += delta * bytes;
        Invariant.Holds(_reservedJobCount >= 0);
    }

    public void ChargeSubmitRate(long nowMs, int jobs = 1) =>
        _submitRateLimiter.ConsumePermits(in _submitRate, nowMs, jobs);

    /// <summary>Updates quota usage. Pass a change of 1 when a run is created and -1 when it finishes.</summary>
    public void AdjustJobUsage(int sizeClass, int delta)
    {
        LiveJobCount += delta;
        PayloadBytes += (long)delta << sizeClass;
        Invariant.Holds(LiveJobCount >= 0);
        Invariant.Holds(PayloadBytes >= 0);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        IsDeleted = fields.Serialize(IsDeleted);
        AutoCreatesQueues = fields.Serialize(AutoCreatesQueues);
        MinScheduleIntervalMs = fields.Serialize(MinScheduleIntervalMs);
        _limits = _limits.Serialize(ref fields);
        _submitRate = _limits.SubmitRate;
        _submitRateLimiter = fields.Serialize(_submitRateLimiter);
        SessionCount = fields.Serialize(SessionCount);
        ScheduleCount = fields.Serialize(ScheduleCount);
        ScheduleBytes = fields.Serialize(ScheduleBytes);
        ScheduleSetCount = fields.Serialize(ScheduleSetCount);
        LastRunSkippedByQuota =
            ((ResultCode)fields.Serialize((int)LastRunSkippedByQuota.Quota),
                fields.Serialize(LastRunSkippedByQuota.AtMs));
        PendingFollowUpCount = fields.Serialize(PendingFollowUpCount);
        LiveJobCount = fields.Serialize(LiveJobCount);
        PayloadBytes = fields.Serialize(PayloadBytes);
        _reservedJobCount = fields.Serialize(_reservedJobCount);
        _reservedBytes = fields.Serialize(_reservedBytes);
        if (fields.Version >= 3)
        {
            History.SerializeFields(ref fields);
        }
    }

    public void SerializeKeyOverrideQuota(ref SnapshotFields fields) =>
        _limits = _limits with { KeyOverrides = fields.Serialize(_limits.KeyOverrides) };

    private bool IsWithinSubmitRate(long nowMs) => _submitRateLimiter.CanAcquire(in _submitRate, nowMs);

    private ResultCode CheckJobAndByteQuotas(int jobs, long payloadBytes) =>
        UsedQuotaJobs + jobs > _limits.Jobs ? ResultCode.JobQuota : CheckByteQuota(payloadBytes);
}
