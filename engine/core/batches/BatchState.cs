namespace Sched.Engine;

/// <summary>
/// A batch's job counts and the state derived from them: whether it has failed, and how long it is retained.
/// </summary>
internal sealed class BatchState(long number, uint ns, string name, ulong contentHash)
{
    public const ulong SeveralKeys = ulong.MaxValue;

    private const int RunStateCount = (int)RunState.Unknown + 1;

    public long Number => number;
    public uint NamespaceNumber => ns;
    public string Name => name;

    /// <summary>Hash of the batch's follow-up templates.</summary>
    public ulong ContentHash => contentHash;

    public BatchStage Stage { get; set; } = BatchStage.Open;
    public string OpenedBy { get; init; } = "";
    public long OpenedAtMs { get; init; }

    /// <summary>See <see cref="OpenBatch.HasCommand"/>.</summary>
    public bool HasCommandFollowUp { get; init; }

    public long LastJobAddedAtMs { get; set; }
    public long CompletedAtMs { get; set; }

    /// <summary>
    /// The steady clock time of the latest job completion, or of the batch being closed, cancelled or accepted.
    /// </summary>
    public long LastProgressSteadyMs { get; set; }

    /// <summary>
    /// When the last outcome of the batch's succeeded, cancelled and expired jobs expires, on the steady clock.
    /// </summary>
    public long OutcomesExpireAtMs { get; set; }

    /// <summary>When retention ends for the last of the batch's Dead and Unknown jobs, on the steady clock.</summary>
    public long DeadJobsExpireAtMs { get; set; }

    /// <summary>The number of Dead and Unknown jobs that block their keys, and therefore do not expire.</summary>
    public long KeyBlockingJobCount { get; set; }

    /// <summary>The job whose settings the batch's follow-ups inherit; 0 if the batch is empty.</summary>
    public long FirstJobSeq { get; set; }

    /// <summary>The queue to which <see cref="FirstJobSeq"/> was submitted.</summary>
    public string FirstJobQueueName { get; set; } = "";

    /// <summary>
    /// The hash of the fairness key of all jobs that were added from feature level 3 on, excluding follow-ups. It is 0
    /// before the first, and <see cref="SeveralKeys"/> once two keys differ.
    /// </summary>
    public ulong KeyHash { get; set; }

    /// <summary>The most recently added job, excluding the schedule run that owns the batch; 0 for none.</summary>
    public long LastJobSeq { get; set; }

    /// <summary>The number of jobs in the batch, including pending and rejected follow-ups.</summary>
    public long JobCount { get; set; }

    /// <summary>The number of finished jobs, indexed by <see cref="RunState"/>.</summary>
    public long[] FinishedCountsByState { get; set; } = new long[RunStateCount];

    /// <summary>
    /// The number of jobs that were cancelled by ID while Dead or Unknown. These jobs do not make the batch fail.
    /// </summary>
    public long CancelledDeadJobCount { get; set; }

    /// <summary>The number of follow-ups of the batch's jobs that could not be submitted.</summary>
    public long RejectedFollowUpCount { get; set; }

    /// <summary>Whether any job has succeeded, excluding follow-ups and a schedule run's own job.</summary>
    public bool HasSucceededJob { get; set; }

    /// <summary>Whether <see cref="AcceptBatch"/> has overridden the batch's failure.</summary>
    public bool IsFailureAccepted { get; set; }

    /// <summary>The number of <see cref="BatchJobRange"/> rows for this batch.</summary>
    public int JobRangeCount { get; set; }

    public BatchFollowUp OnFinishFollowUp;
    public BatchFollowUp OnSuccessFollowUp;

    /// <summary>The schedule run that owns this batch. Both have the same sequence number.</summary>
    public BatchScheduleRun ScheduleRun;

    /// <summary>
    /// Which counters and sets of <see cref="BatchIndex"/> currently include the batch. Not saved in snapshots.
    /// </summary>
    public BatchIndex.BatchListing IndexMembership;

    public bool IsDoneOrCancelled => Stage is BatchStage.Done or BatchStage.Cancelled;

    public long LiveJobCount => JobCount - RejectedFollowUpCount - FinishedCountsByState.Sum();

    /// <summary>
    /// Whether jobs can be added. A completed batch accepts jobs again while one of its jobs is requeued and
    /// unfinished, so that the requeued job can add jobs as it did on its first run.
    /// </summary>
    public bool AcceptsJobs => !IsDoneOrCancelled || (Stage == BatchStage.Done && LiveJobCount > 0);

    public bool IsDoneWithNoLiveJobs => Stage == BatchStage.Done && LiveJobCount == 0;

    public bool HasPendingFollowUp =>
        OnFinishFollowUp.Stage == FollowUpStage.Pending || OnSuccessFollowUp.Stage == FollowUpStage.Pending;

    /// <summary>
    /// Whether the batch has failed. <see cref="OnSuccessFollowUp"/> is then withheld until the failed jobs are
    /// requeued or cancelled, or the batch is accepted.
    /// </summary>
    public bool HasFailed => Stage != BatchStage.Cancelled && !IsFailureAccepted
        && (UnsuccessfulJobCount > 0 || (IsDoneWithNoLiveJobs && LastJobSeq != 0 && !HasSucceededJob));

    /// <summary>Whether the batch can no longer change.</summary>
    public bool CanNoLongerChange => IsFinishedAndDrained && !HasFailed && DeadJobCount == 0;

    /// <summary>Whether a change to one of the batch's jobs could start a command job.</summary>
    public bool CanStartCommandJob => HasCommandFollowUp && Stage != BatchStage.Cancelled && !CanNoLongerChange;

    /// <summary>
    /// When the batch is removed, on the steady clock; 0 for never. A batch is kept at least as long as its jobs.
    /// </summary>
    public long ExpiresAtMs => !IsFinishedAndDrained || KeyBlockingJobCount > 0 ? 0 : Math.Max(
        LastProgressSteadyMs
            + ((HasFailed ? Limits.DefaultFailureRetentionHours : Limits.DefaultSuccessRetentionHours)
                * RetentionPolicy.HourMs),
        Math.Max(OutcomesExpireAtMs, DeadJobCount > 0 ? DeadJobsExpireAtMs : 0));

    /// <summary>The outcome of a schedule run together with all the jobs that it added.</summary>
    public RunState ScheduleRunOutcome => ScheduleRun.OwnJobState switch
    {
        RunState.Dead or RunState.Unknown => ScheduleRun.OwnJobState,
        RunState.Succeeded when Stage != BatchStage.Cancelled => HasFailed ? RunState.Dead : RunState.Succeeded,
        _ when DeadJobCount > 0 => RunState.Dead,
        _ => Stage == BatchStage.Cancelled ? RunState.Cancelled : ScheduleRun.OwnJobState,
    };

    /// <summary>The batch's status for the jobs that wait for it.</summary>
    public TargetStatus WaitStatus =>
        !IsDoneOrCancelled || LiveJobCount > 0 ? TargetStatus.Pending
        : Stage == BatchStage.Cancelled ? TargetStatus.Cancelled
        : (ScheduleRun.IsScheduleRunBatch ? ScheduleRun.OwnJobState : RunState.Succeeded) switch
        {
            RunState.Cancelled => TargetStatus.Cancelled,
            RunState.Expired => TargetStatus.Expired,
            RunState.Succeeded when !HasFailed => TargetStatus.Succeeded,
            _ => TargetStatus.Failed,
        };

    private bool IsFinishedAndDrained => IsDoneOrCancelled && LiveJobCount == 0 && !HasPendingFollowUp;

    private long DeadJobCount =>
        FinishedCountsByState[(int)RunState.Dead] + FinishedCountsByState[(int)RunState.Unknown];

    private long UnsuccessfulJobCount =>
        DeadJobCount + FinishedCountsByState[(int)RunState.Expired] + FinishedCountsByState[(int)RunState.Cancelled]
        - CancelledDeadJobCount + RejectedFollowUpCount;

    public ref BatchFollowUp GetFollowUp(FollowUpKind kind) =>
        ref kind == FollowUpKind.OnBatchEnd ? ref OnFinishFollowUp : ref OnSuccessFollowUp;

    public void RecordKey(ulong hash) => KeyHash = KeyHash == 0 || KeyHash == hash ? hash : SeveralKeys;

    public void AdjustFinishedCount(RunState state, int delta)
    {
        FinishedCountsByState[(int)state] += delta;
        Invariant.Holds(FinishedCountsByState[(int)state] >= 0);
    }

    /// <summary>
    /// Returns a copy of the batch that later commands do not modify, or the batch itself if it can no longer change.
    /// </summary>
    public BatchState CloneUnlessFinal()
    {
        if (CanNoLongerChange)
        {
            return this;
        }

        var copy = (BatchState)MemberwiseClone();
        copy.FinishedCountsByState = [.. FinishedCountsByState];
        return copy;
    }

    public BatchView ToView() => new(number, ns, name)
    {
        BelongsToScheduleRun = ScheduleRun.IsScheduleRunBatch,
        HasScheduleRunFailed =
            ScheduleRun.IsScheduleRunBatch && Stage != BatchStage.Open && ScheduleRun.OwnJobState != RunState.Succeeded,
        Stage = Stage,
        OpenedBy = OpenedBy,
        OpenedAtMs = OpenedAtMs,
        HasCommandFollowUp = HasCommandFollowUp,
        IsOnSuccessWaiting = OnSuccessFollowUp.Stage == FollowUpStage.Waiting,
        LastJobAddedAtMs = LastJobAddedAtMs,
        CompletedAtMs = CompletedAtMs,
        FirstJobSeq = FirstJobSeq,
        FirstJobQueueName = FirstJobQueueName,
        HasSeveralKeys = KeyHash == SeveralKeys,
        HasFailed = HasFailed,
        IsFailureAccepted = IsFailureAccepted,
        JobCount = JobCount,
        FinishedCountsByState = [.. FinishedCountsByState],
        RejectedFollowUpCount = RejectedFollowUpCount,
        UnsuccessfulJobCount = UnsuccessfulJobCount,
    };
}
