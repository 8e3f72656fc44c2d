namespace Sched.Sdk;

/// <summary>The result of cancelling one job: a state or an error, never both.</summary>
public sealed record CancelResult : IItemResult
{
    /// <summary>The job's ID.</summary>
    public required string Id { get; init; }

    /// <summary>The job's state after the call; null if there is an error.</summary>
    public JobState? State { get; init; }

    /// <summary>
    /// True if the job is running and its worker was asked to stop. The job finishes when the handler returns.
    /// </summary>
    public bool IsCancelling { get; init; }

    /// <summary>
    /// Why the job was not cancelled, such as <see cref="ErrorReasons.JobNotFound"/> or
    /// <see cref="ErrorReasons.AlreadyFinished"/>; null if there was no error.
    /// </summary>
    public SchedException? Error { get; init; }
}

/// <summary>The result of cancelling the jobs of a unique key.</summary>
public sealed record CancelByUniqueKeyResult
{
    /// <summary>The jobs that were cancelled or asked to stop, newest first; empty if there were none.</summary>
    public IReadOnlyList<CancelResult> Jobs { get; init; } = [];

    /// <summary>
    /// True if nothing was changed, because the unique key has this <see cref="UniqueKey.Version"/> or a higher one.
    /// </summary>
    public bool Superseded { get; init; }
}
