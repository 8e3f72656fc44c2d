namespace Sched.Server.Membership;

/// <summary>Why a filling cluster rejects one namespace's new work.</summary>
/// <param name="Error">The error for its requests.</param>
/// <param name="StopsDerivedWork">
/// Whether its children and schedule runs must wait too. Until then, its families can finish and so free space.
/// </param>
internal sealed record NamespaceRejection(ApiError Error, bool StopsDerivedWork);
