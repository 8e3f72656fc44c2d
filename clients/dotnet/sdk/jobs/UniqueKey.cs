namespace Sched.Sdk;

/// <summary>
/// Allows only one unfinished job with this unique key. Use it when different submissions may request the same work,
/// such as the invoice for one order. A job ID, in contrast, deduplicates retries of the same submission.
/// </summary>
public sealed record UniqueKey
{
    /// <summary>The unique key, 1 to 128 characters, unique in the namespace.</summary>
    public required string Key { get; init; }

    /// <summary>How long the job holds the unique key. Default: <see cref="UniqueScope.WhileActive"/>.</summary>
    public UniqueScope Scope { get; init; } = UniqueScope.WhileActive;

    /// <summary>
    /// What happens to a submission while another job holds it. Default: <see cref="UniqueConflict.Reject"/>.
    /// </summary>
    public UniqueConflict OnConflict { get; init; } = UniqueConflict.Reject;

    /// <summary>
    /// Orders the operations on the unique key, for senders whose requests may be repeated or reordered. The cluster
    /// retains the highest version for 24 hours, and ignores an operation whose version is not higher. Requires
    /// <see cref="UniqueConflict.Latest"/>. Default: 0, which always applies.
    /// </summary>
    public long Version { get; init; }
}

/// <summary>How long a job holds its unique key.</summary>
public enum UniqueScope
{
    /// <summary>Until the job finishes, in any final state.</summary>
    WhileActive = 1,

    /// <summary>
    /// While the job is waiting for a worker or a retry. A second job can be submitted while the first runs; if the
    /// first job's attempt then fails, it is cancelled instead of retried.
    /// </summary>
    WhilePending = 2,
}

/// <summary>What happens to a submission while another job holds its unique key.</summary>
public enum UniqueConflict
{
    /// <summary>
    /// The submission is rejected with <see cref="ErrorReasons.UniqueConflict"/>. <c>Metadata["id"]</c> contains the
    /// existing job's ID.
    /// </summary>
    Reject = 1,

    /// <summary>
    /// No job is created, and the submission returns the existing job; <see cref="SubmittedJob.IsExisting"/>
    /// is true.
    /// </summary>
    ReturnExisting = 2,

    /// <summary>
    /// The existing job is cancelled and replaced by the new job. If the existing job is leased, the submission is
    /// rejected instead.
    /// </summary>
    Replace = 3,

    /// <summary>
    /// The new job replaces the existing job. If the existing job is leased, the new job waits for it to finish
    /// instead. Only the newest waiting job is kept, which suits jobs that sync an entity's latest state.
    /// </summary>
    Latest = 4,
}
