namespace Sched.Server.Membership;

/// <summary>Why a filling cluster rejects one namespace's new work.</summary>
/// <param name="Error">The error for its requests.</param>
/// <param name="StopsDerivedWork">
/// Whether its steps, children and schedule runs must wait too. Until then, its jobs can finish and so free space.
/// </param>
internal sealed record NamespaceRejection(ApiError Error, bool StopsDerivedWork)
{
    /// <summary>Whether its jobs must not even start, because a result cannot be rejected.</summary>
    public bool StopsLeases { get; init; }
}
