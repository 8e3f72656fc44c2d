namespace Sched.Sdk;

/// <summary>A job that is on disk on a majority of the cluster's nodes.</summary>
/// <param name="Id">The job's ID.</param>
/// <param name="IsDuplicate">
/// True if the same job already existed under the caller's ID. Always false if the client generated the ID.
/// </param>
/// <param name="Due">When the job is due.</param>
/// <param name="Revision">A revision of the cluster's state that includes the job.</param>
/// <param name="IsExisting">
/// True if no job was created, and this is the existing job that holds the unique key; see
/// <see cref="UniqueConflict.ReturnExisting"/>.
/// </param>
public sealed record SubmittedJob(
    string Id, bool IsDuplicate, DateTimeOffset Due, long Revision, bool IsExisting = false)
{
    /// <summary>
    /// The job's state when the cluster processed the submission. A duplicate may have finished or been cancelled.
    /// <see cref="JobState.Unspecified"/> if the submission was <see cref="Superseded"/>.
    /// </summary>
    public JobState State { get; init; }

    /// <summary>
    /// True if no job was created, because the unique key already has this <see cref="UniqueKey.Version"/> or a higher
    /// one.
    /// </summary>
    public bool Superseded { get; init; }
}
