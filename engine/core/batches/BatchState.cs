namespace Sched.Engine;

/// <summary>
/// A batch's job counts and the state derived from them: whether it has failed, and how long it is retained.
/// </summary>
internal sealed class BatchState(long number, uint space, string name, ulong contentHash)
{
    private const int States = (int)RunState.Unknown + 1;

    public long Number => number;
    public uint Namespace => space;
    public string Name => name;

    /// <summary>Hash of the batch's follow-up templates.</summary>
    public ulong ContentHash => contentHash;

    public BatchStage Stage { get; set; } = BatchStage.Open;
    public string OpenedBy { get; init; } = "";
    public long OpenedMs { get; init; }

    /// <summary>See <see cref="OpenBatch.HasCommand"/>.</summary>
    public bool HasCommand { get; init; }

    public long AddedMs { get; set; }
    public long DoneMs { get; set; }

    /// <summary>
    /// The steady clock time of the latest job completion, or of the batch being closed, cancelled or accepted.
    /// </summary>
    public long EndedMs { get; set; }

    /// <summary>
    /// When the last outcome of the batch's succeeded, cancelled and expired jobs expires, on the steady clock.
    /// </summary>
    public long OutcomesExpireMs { get; set; }

    /// <summary>When retention ends for the last of the batch's Dead and Unknown jobs, on the steady clock.</summary>
    public long DeadExpireMs { get; set; }

    /// <summary>The number of Dead and Unknown jobs that block their keys, and therefore do not expire.</summary>
    public long Blocking { get; set; }

    /// <summary>The job whose settings the batch's follow-ups inherit; 0 if the batch is empty.</summary>
    public long FirstJob { get; set; }

    /// <summary>The queue to which <see cref="FirstJob"/> was submitted.</summary>
    public string FirstQueue { get; set; } = "";

    /// <summary>The most recently added job, excluding the schedule run that owns the batch; 0 for none.</summary>
    public long LastJob { get; set; }

    /// <summary>The number of jobs in the batch, including pending and rejected follow-ups.</summary>
    public long Members { get; set; }

    /// <summary>The number of finished jobs, indexed by <see cref="RunState"/>.</summary>
    public long[] Ended { get; set; } = new long[States];

    /// <summary>
    /// The number of jobs that were cancelled while Dead or Unknown. These jobs do not make the batch fail.
    /// </summary>
    public long Dismissed { get; set; }

    /// <summary>The number of follow-ups of the batch's jobs that could not be submitted.</summary>
    public long Rejected { get; set; }

    /// <summary>Whether any job has succeeded, excluding follow-ups and a schedule run's own job.</summary>
    public bool HasSuccess { get; set; }

    /// <summary>Whether <see cref="AcceptBatch"/> has overridden the batch's failure.</summary>
    public bool IsAccepted { get; set; }

    /// <summary>The number of <see cref="BatchJobRange"/> rows for this batch.</summary>
    public int Ranges { get; set; }

    public BatchFollowUp OnFinish;
    public BatchFollowUp OnSuccess;

    /// <summary>The schedule run that owns this batch. Both have the same sequence number.</summary>
    public BatchScheduleRun Run;

    /// <summary>
    /// Which counters and sets of <see cref="BatchIndex"/> currently include the batch. Not saved in snapshots.
    /// </summary>
    public BatchIndex.BatchListing Listing;

    public bool IsFinished => Stage is BatchStage.Done or BatchStage.Cancelled;

    public long Live => Members - Rejected - Ended.Sum();

    /// <summary>
    /// Whether jobs can be added. A completed batch accepts jobs again while one of its jobs is requeued and
    /// unfinished, so that the requeued job can add jobs as it did on its first run.
    /// </summary>
    public bool AcceptsJobs => !IsFinished || (Stage == BatchStage.Done && Live > 0);

    public bool IsComplete => Stage == BatchStage.Done && Live == 0;

    public bool HasPendingFollowUp =>
        OnFinish.Stage == FollowUpStage.Pending || OnSuccess.Stage == FollowUpStage.Pending;

    /// <summary>
    /// Whether the batch has failed. <see cref="OnSuccess"/> is then withheld until the failed jobs are requeued or
    /// cancelled, or the batch is accepted.
    /// </summary>
    public bool HasFailed => Stage != BatchStage.Cancelled && !IsAccepted
        && (Unsuccessful > 0 || (IsComplete && LastJob != 0 && !HasSuccess));

    /// <summary>Whether the batch can no longer change.</summary>
    public bool IsFinal => IsIdle && !HasFailed && Dead == 0;

    /// <summary>Whether a change to one of the batch's jobs could start a command job.</summary>
    public bool MayStartCommand => HasCommand && Stage != BatchStage.Cancelled && !IsFinal;

    /// <summary>
    /// When the batch is removed, on the steady clock; 0 for never. A batch is kept at least as long as its jobs.
    /// </summary>
    public long ExpiresMs => !IsIdle || Blocking > 0 ? 0 : Math.Max(
        EndedMs + ((HasFailed ? Limits.FailureKeptHours : Limits.SuccessKeptHours) * RetentionPolicy.HourMs),
        Math.Max(OutcomesExpireMs, Dead > 0 ? DeadExpireMs : 0));

    /// <summary>The outcome of a schedule run together with all the jobs that it added.</summary>
    public RunState RunOutcome => Run.State switch
    {
        RunState.Dead or RunState.Unknown => Run.State,
        RunState.Succeeded when Stage != BatchStage.Cancelled => HasFailed ? RunState.Dead : RunState.Succeeded,
        _ when Dead > 0 => RunState.Dead,
        _ => Stage == BatchStage.Cancelled ? RunState.Cancelled : Run.State,
    };

    private bool IsIdle => IsFinished && Live == 0 && !HasPendingFollowUp;

    private long Dead => Ended[(int)RunState.Dead] + Ended[(int)RunState.Unknown];

    private long Unsuccessful =>
        Dead + Ended[(int)RunState.Expired] + Ended[(int)RunState.Cancelled] - Dismissed + Rejected;

    public ref BatchFollowUp FollowUpOf(FollowUpKind kind) =>
        ref kind == FollowUpKind.OnBatchEnd ? ref OnFinish : ref OnSuccess;

    public void Count(RunState state, int change)
    {
        Ended[(int)state] += change;
        Invariant.Holds(Ended[(int)state] >= 0);
    }

    /// <summary>
    /// Returns a copy of the batch that later commands do not modify, or the batch itself if it can no longer change.
    /// </summary>
    public BatchState Freeze()
    {
        if (IsFinal)
        {
            return this;
        }

        var copy = (BatchState)MemberwiseClone();
        copy.Ended = [.. Ended];
        return copy;
    }

    public BatchView View() => new(number, space, name)
    {
        BelongsToRun = Run.Exists,
        HasRunFailed = Run.Exists && Stage != BatchStage.Open && Run.State != RunState.Succeeded,
        Stage = Stage,
        OpenedBy = OpenedBy,
        OpenedMs = OpenedMs,
        HasCommand = HasCommand,
        AddedMs = AddedMs,
        DoneMs = DoneMs,
        FirstJob = FirstJob,
        FirstQueue = FirstQueue,
        HasFailed = HasFailed,
        IsAccepted = IsAccepted,
        Members = Members,
        Ended = [.. Ended],
        Rejected = Rejected,
        Unsuccessful = Unsuccessful,
    };
}
