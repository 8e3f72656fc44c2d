namespace Sched.Engine;

/// <summary>The current state of a batch.</summary>
/// <param name="Number">Sequence number of the record that holds the batch's name and follow-ups.</param>
/// <param name="NamespaceNumber">The namespace.</param>
/// <param name="Name">The name.</param>
public sealed record BatchView(long Number, uint NamespaceNumber, string Name)
{
    public BatchStage Stage { get; init; }

    /// <summary>
    /// Whether a schedule run opened this batch. If so, the run is the batch's first job and shares its sequence
    /// number.
    /// </summary>
    public bool BelongsToScheduleRun { get; init; }

    /// <summary>Whether the run that opened this batch finished unsuccessfully.</summary>
    public bool HasScheduleRunFailed { get; init; }

    /// <summary>The caller that opened the batch.</summary>
    public string OpenedBy { get; init; } = "";

    public long OpenedAtMs { get; init; }

    /// <summary>See <see cref="OpenBatch.HasCommand"/>.</summary>
    public bool HasCommandFollowUp { get; init; }

    /// <summary>Whether the batch has an <c>on_success</c> job that waits for the batch to succeed.</summary>
    public bool IsOnSuccessWaiting { get; init; }

    /// <summary>When the newest job was added; 0 if there is none.</summary>
    public long LastJobAddedAtMs { get; init; }

    /// <summary>When the batch first completed; 0 if it has not.</summary>
    public long CompletedAtMs { get; init; }

    /// <summary>The job whose settings the batch's follow-ups inherit; 0 if the batch is empty.</summary>
    public long FirstJobSeq { get; init; }

    /// <summary>Whether the batch's jobs differ in their fairness keys. It is known from feature level 3.</summary>
    public bool HasSeveralKeys { get; init; }

    /// <summary>The queue to which <see cref="FirstJobSeq"/> was submitted.</summary>
    public string FirstJobQueueName { get; init; } = "";

    /// <summary>
    /// Whether the batch has failed. <c>on_success</c> is then withheld until the failed jobs are requeued or
    /// cancelled, or the batch is accepted.
    /// </summary>
    public bool HasFailed { get; init; }

    /// <summary>Whether <see cref="AcceptBatch"/> has overridden the batch's failure.</summary>
    public bool IsFailureAccepted { get; init; }

    /// <summary>The number of jobs in the batch, including pending and rejected follow-ups.</summary>
    public long JobCount { get; init; }

    /// <summary>Finished job counts, indexed by <see cref="RunState"/>.</summary>
    public required IReadOnlyList<long> FinishedCountsByState { get; init; }

    /// <summary>The number of follow-ups of the batch's jobs that could not be submitted.</summary>
    public long RejectedFollowUpCount { get; init; }

    /// <summary>
    /// The number of jobs that are dead, unknown, expired or rejected, or were cancelled before they finished.
    /// </summary>
    public long UnsuccessfulJobCount { get; init; }

    public long LiveJobCount => JobCount - RejectedFollowUpCount - FinishedCountsByState.Sum();

    /// <summary>The number of jobs in the Dead or Unknown state.</summary>
    public long DeadJobCount =>
        FinishedCountsByState[(int)RunState.Dead] + FinishedCountsByState[(int)RunState.Unknown];
}

public enum BatchStage : byte
{
    /// <summary>More jobs are expected.</summary>
    Open = 1,

    /// <summary>The batch completes when its last job finishes. Until then, jobs can still be added.</summary>
    Closed = 2,

    /// <summary>
    /// The batch has completed. It accepts new jobs only if one of its jobs is requeued, and only until that job
    /// finishes.
    /// </summary>
    Done = 3,

    /// <summary>The batch's jobs are cancelled and its follow-ups are dropped.</summary>
    Cancelled = 4,
}
