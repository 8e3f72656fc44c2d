namespace Sched.Raft;

/// <summary>A member's reported progress.</summary>
/// <param name="Name">The member's name.</param>
/// <param name="Build">The build that the member runs.</param>
/// <param name="AppliedIndex">The index of the last entry that the member has applied.</param>
/// <param name="IsServingLeader">True when it is the leader and has applied the first command of its term.</param>
/// <param name="FailedEntry">The entry that the member failed to apply; null if there is none.</param>
public sealed record MemberStatus(
    string Name, string Build, long AppliedIndex, bool IsServingLeader, FailedEntry? FailedEntry)
{
    /// <summary>True when the member has stopped before an entry that it cannot apply.</summary>
    public bool IsBlockedOnFailedEntry => FailedEntry is not null && AppliedIndex < FailedEntry.Index;
}
