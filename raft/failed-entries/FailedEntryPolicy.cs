using static Sched.Raft.FailedEntryStep;

namespace Sched.Raft;

/// <summary>
/// Decides what happens to an entry that cannot be applied. The cluster skips the entry only if no client can have seen
/// its effect. raft/DESIGN.md explains each condition for skipping, and a model in tests/simulator shows that each one
/// is necessary.
/// </summary>
public static class FailedEntryPolicy
{
    private const long RepeatFailureWindowMs = 10 * 60_000;

    public static FailedEntryDecision DecideNextStep(FailedEntryInfo info)
    {
        var index = info.Entry.Index;
        if (info.MembersThatApplied.Where(static other => !other.IsBlockedOnFailedEntry)
            .MaxBy(static other => other.IsServingLeader) is { } holder)
        {
            var step = holder.IsServingLeader ? TakeCheckpoint : LetLead;
            return new(step, $"Node {holder.Name} has applied entry {index}.", holder.Name);
        }

        if (IsRunningNewBuild(info))
        {
            return new(TryAgain, $"Build {info.OwnStatus.Build} has not failed on entry {index}.");
        }

        if ((GetCorruptionReason(info) ?? GetUnsafeSkipReason(info)) is { } reason)
        {
            // Retry once after the first failure, in case the cause was in-memory corruption that the restart fixed.
            return new(info.Entry.FailureCount == 1 ? TryAgain : StayReadOnly, reason);
        }

        var failures = info.ReportedFailures.Count();
        return info.IsMajority(failures) && IsUnacknowledged(info)
            ? new(SkipEntry, $"A majority of nodes failed on entry {index}, and no client received a response.")
            : new(Wait, $"{failures} of {info.MemberCount} nodes have failed on entry {index}; waiting for the rest.");
    }

    private static bool IsRunningNewBuild(FailedEntryInfo info) =>
        info.OwnStatus.Build != info.Entry.LastFailedBuild
        && info.IsMajority(info.OtherMembers.Count + 1)
        && info.OtherMembers.All(other => other.Build == info.OwnStatus.Build);

    private static string? GetCorruptionReason(FailedEntryInfo info)
    {
        var entry = info.Entry;
        if (entry.IsInternalCommand)
        {
            return $"Entry {entry.Index} failed in the internal command {entry.CommandKind}: the state is corrupt.";
        }

        var sinceLastMs = entry.ClusterTimeMs - info.LastAutoSkippedEntry?.SkippedAtMs;
        return sinceLastMs < RepeatFailureWindowMs && !FollowsSkippedEntry(info)
            ? $"Entry {entry.Index} is the second to fail within ten minutes: the state is corrupt."
            : null;
    }

    private static string? GetUnsafeSkipReason(FailedEntryInfo info)
    {
        var index = info.Entry.Index;
        if (info.HasLaterCommand)
        {
            return $"Entry {index} may have been acknowledged: a later leader has applied it.";
        }

        var failures = info.ReportedFailures.Count();
        if (failures + info.MembersThatApplied.Count() < info.MemberCount)
        {
            return null;
        }

        return !info.IsMajority(failures) ? $"Entry {index} fails on only {failures} of {info.MemberCount} nodes."
            : IsUnacknowledged(info) ? null
            : $"Entry {index} may have been acknowledged: the node that proposed it did not record that it failed.";
    }

    private static bool IsUnacknowledged(FailedEntryInfo info) =>
        info.ReportedFailures.Any(static failure => failure.IsUnacknowledged) || FollowsSkippedEntry(info);

    // True if the failed entry follows a skipped entry from the same leader. That leader stopped applying at the
    // skipped entry, so it cannot have acknowledged the failed entry to a client.
    private static bool FollowsSkippedEntry(FailedEntryInfo info) =>
        info.LastAutoSkippedEntry is { } skipped
        && skipped.Term == info.Entry.Term
        && skipped.Index < info.Entry.Index
        && info.Entry.Index < skipped.SkipRecordIndex;
}
