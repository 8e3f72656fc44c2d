namespace Sched.Engine;

/// <summary>One namespace: its queues by name, its settings and its quota usage.</summary>
internal sealed class NamespaceState(uint number, string name)
{
    // The margin keeps schedules running in a namespace that submissions have filled.
    private const int QuotaFactorForRuns = 2;

    private NamespaceLimits _limits = NamespaceLimits.Default;
    private Rate _submitRate;
    private RateLimiter _submits;
    private long _reservedJobs;
    private long _reservedBytes;

    public uint Number { get; } = number;
    public string Name { get; } = name;

    /// <summary>Whether submitting a job to an unknown queue creates the queue.</summary>
    public bool CreateQueues { get; set; } = true;

    /// <summary>The minimum interval between schedule occurrences, in ms.</summary>
    public long ScheduleIntervalMs { get; set; } = Limits.ScheduleIntervalMsDefault;

    public SortedDictionary<string, uint> Queues { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The number of deleted queues whose history is still retained. They count toward the queue quota.
    /// </summary>
    public int KeptQueues { get; set; }

    public bool IsDeleted { get; set; }

    /// <summary>True if nothing refers to the namespace any more, so its ID can be reused.</summary>
    public bool IsFree => IsDeleted && KeptQueues == 0 && Versions == 0;

    /// <summary>The number of open worker sessions.</summary>
    public int Sessions { get; set; }

    public long Schedules { get; set; }

    /// <summary>The total <see cref="ScheduleSpec.Bytes"/> of the schedules' current definitions.</summary>
    public long ScheduleBytes { get; set; }

    /// <summary>The number of schedule sets. They count toward the schedule quota.</summary>
    public int ScheduleSets { get; set; }

    /// <summary>
    /// The quota for which a schedule's run was last skipped, and when, on <see cref="ApplyContext.SteadyMs"/>. The
    /// quota is <see cref="ResultCode.Done"/> if no run was skipped since the job or byte quota was last raised.
    /// </summary>
    public (ResultCode Quota, long AtMs) LastSkip { get; set; } = (ResultCode.Done, 0);

    /// <summary>The number of follow-up jobs that are still pending for finished jobs.</summary>
    public long FollowUps { get; set; }

    /// <summary>The number of retained versions. <see cref="VersionTable"/> recounts it from a snapshot.</summary>
    public long Versions { get; set; }

    public long LiveJobs { get; private set; }

    /// <summary>
    /// The total size of all live jobs (<see cref="JobSpec.Bytes"/>), with each size rounded up to a power of two.
    /// </summary>
    public long PayloadBytes { get; private set; }

    /// <summary>The bytes that count toward the byte quota.</summary>
    public long UsedBytes => PayloadBytes + _reservedBytes + ScheduleBytes + (Versions * Limits.VersionBytes);

    /// <summary>The quota that the namespace exceeds so far that its schedules start no runs; Done for none.</summary>
    public ResultCode CapacityForRun =>
        LiveJobs + _reservedJobs > QuotaFactorForRuns * _limits.Jobs ? ResultCode.JobQuota
        : UsedBytes > QuotaFactorForRuns * _limits.PayloadBytes ? ResultCode.PayloadQuota
        : ResultCode.Done;

    public NamespaceLimits Quotas => _limits;

    public bool HasCapacityForQueue => Queues.Count + KeptQueues < _limits.Queues;

    public bool HasCapacityForSchedules(int count) => Schedules + ScheduleSets + count <= _limits.Schedules;

    public void SetLimits(in NamespaceLimits limits, long nowMs)
    {
        if (limits.Jobs > _limits.Jobs || limits.PayloadBytes > _limits.PayloadBytes)
        {
            LastSkip = (ResultCode.Done, 0);
        }

        _limits = limits.WithDefaults(in _limits);
        _submitRate = _limits.SubmitRate;
        _submits.Change(in _submitRate, nowMs);
    }

    /// <summary>
    /// Checks whether the quota allows another job. For occurrences, see <see cref="CapacityForRun"/>.
    /// </summary>
    public ResultCode CapacityForJob(int sizeClass) => CapacityFor(1, 1L << sizeClass);

    public ResultCode CapacityForBytes(long bytes) =>
        UsedBytes + bytes > _limits.PayloadBytes ? ResultCode.PayloadQuota : ResultCode.Done;

    /// <summary>Checks a submission against the rate, job count and payload size quotas.</summary>
    public ResultCode CapacityForSubmit(int jobs, long payloadBytes, long nowMs) =>
        AllowsSubmit(nowMs) ? CapacityFor(jobs, payloadBytes) : ResultCode.SubmitQuota;

    /// <summary>Checks a submission that adds no job. Only growth is checked against the byte quota.</summary>
    public ResultCode CapacityForChange(long addedBytes, long nowMs) =>
        !AllowsSubmit(nowMs) ? ResultCode.SubmitQuota
        : addedBytes > 0 ? CapacityForBytes(addedBytes)
        : ResultCode.Done;

    /// <summary>Whether the quota allows a whole block of jobs.</summary>
    public bool HasCapacityFor(int jobs, long payloadBytes, long nowMs) =>
        _submits.Allows(in _submitRate, nowMs, jobs) && CapacityFor(jobs, payloadBytes) == ResultCode.Done;

    /// <summary>
    /// Reserves quota for a batch's follow-up job if change is 1, or releases the reservation if change is -1.
    /// </summary>
    public void Reserve(int bytes, int change)
    {
        _reservedJobs += change;
        _reservedBytes += change * bytes;
        Invariant.Holds(_reservedJobs >= 0);
    }

    public void CountSubmits(long nowMs, int jobs = 1) => _submits.Charge(in _submitRate, nowMs, jobs);

    /// <summary>Updates quota usage. Pass a change of 1 when a run is created and -1 when it finishes.</summary>
    public void CountJob(int sizeClass, int change)
    {
        LiveJobs += change;
        PayloadBytes += (long)change << sizeClass;
        Invariant.Holds(LiveJobs >= 0);
        Invariant.Holds(PayloadBytes >= 0);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        IsDeleted = fields.Serialize(IsDeleted);
        CreateQueues = fields.Serialize(CreateQueues);
        ScheduleIntervalMs = fields.Serialize(ScheduleIntervalMs);
        _limits = fields.Serialize(_limits);
        _submitRate = _limits.SubmitRate;
        _submits = fields.Serialize(_submits);
        Sessions = fields.Serialize(Sessions);
        Schedules = fields.Serialize(Schedules);
        ScheduleBytes = fields.Serialize(ScheduleBytes);
        ScheduleSets = fields.Serialize(ScheduleSets);
        LastSkip = ((ResultCode)fields.Serialize((int)LastSkip.Quota), fields.Serialize(LastSkip.AtMs));
        FollowUps = fields.Serialize(FollowUps);
        LiveJobs = fields.Serialize(LiveJobs);
        PayloadBytes = fields.Serialize(PayloadBytes);
        _reservedJobs = fields.Serialize(_reservedJobs);
        _reservedBytes = fields.Serialize(_reservedBytes);
    }

    private bool AllowsSubmit(long nowMs) => _submits.Allows(in _submitRate, nowMs);

    private ResultCode CapacityFor(int jobs, long payloadBytes) =>
        LiveJobs + _reservedJobs + jobs > _limits.Jobs ? ResultCode.JobQuota : CapacityForBytes(payloadBytes);
}
