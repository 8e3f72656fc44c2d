namespace Sched.Raft;

/// <summary>
/// The cluster as seen by a node that has stopped before a failed entry. Reports from other members may be stale.
/// </summary>
public sealed record FailedEntryInfo
{
    /// <summary>The status of this node, which failed to apply the entry.</summary>
    public required MemberStatus OwnStatus { get; init; }

    /// <summary>The other reachable members.</summary>
    public required IReadOnlyList<MemberStatus> OtherMembers { get; init; }

    public required int MemberCount { get; init; }

    /// <summary>
    /// True if the failed entry is followed by a command or member list, either in a later term or after a skip record.
    /// The leader that appended that later entry may have applied the failed one.
    /// </summary>
    public required bool HasLaterCommand { get; init; }

    /// <summary>
    /// The last entry that the cluster skipped automatically, rather than at an operator's request; null if there is
    /// none.
    /// </summary>
    public required SkippedEntry? LastAutoSkippedEntry { get; init; }

    /// <summary>
    /// True when a majority has applied all entries before the failed entry. Those entries can no longer be skipped, so
    /// the state is safe to read.
    /// </summary>
    public bool IsPriorStateSafeToRead =>
        IsMajority(OtherMembers.Count(other => other.AppliedIndex >= Entry.Index - 1) + 1);

    internal FailedEntry Entry => OwnStatus.FailedEntry
        ?? throw new InvalidOperationException($"Node {OwnStatus.Name} has not failed on an entry.");

    /// <summary>All recorded failures for this entry, on this node and on other members.</summary>
    internal IEnumerable<FailedEntry> ReportedFailures =>
        OtherMembers.Select(static other => other.FailedEntry).OfType<FailedEntry>().Where(Entry.IsSameEntry)
            .Prepend(Entry);

    /// <summary>The members that have applied this entry.</summary>
    internal IEnumerable<MemberStatus> MembersThatApplied =>
        OtherMembers.Where(other => other.AppliedIndex >= Entry.Index);

    internal bool IsMajority(int count) => count > MemberCount / 2;
}

/// <summary>An entry that the cluster has skipped.</summary>
/// <param name="Index">The entry's index.</param>
/// <param name="Term">The entry's term.</param>
/// <param name="SkipRecordIndex">The index of the skip record.</param>
/// <param name="SkippedAtMs">The cluster time of the leader's decision, in Unix milliseconds.</param>
public sealed record SkippedEntry(long Index, long Term, long SkipRecordIndex, long SkippedAtMs);
