using static Sched.Raft.FailedEntryStep;

namespace Sched.Raft;

/// <summary>
/// Decides what happens to an entry that cannot be applied. The cluster skips the entry only if no client can have seen
/// its effect. raft/DESIGN.md explains each condition for skipping, and a model in tests/simulator shows that each one
/// is necessary.
/// </summary>
public static class FailedEntryPolicy
{
    private const long RepeatWindowMs = 10 * 60_000;

    public static FailedEntryDecision Decide(FailedEntryInfo info)
    {
        var index = info.Entry.Index;
        if (info.AppliedBy.Where(static other => !other.IsStopped).MaxBy(static other => other.IsServing) is { } holder)
        {
            var step = holder.IsServing ? TakeCheckpoint : LetLead;
            return new(step, $"Node {holder.Name} has applied entry {index}.", holder.Name);
        }

        if (RunsFixedBuild(info))
        {
            return new(TryAgain, $"Build {info.Own.Build} has not failed on entry {index}.");
        }

        if ((WhyStateIsBroken(info) ?? WhyMayBeAcknowledged(info)) is { } reason)
        {
            // Retry once after the first failure, in case the cause was in-memory corruption that the restart fixed.
            return new(info.Entry.Failures == 1 ? TryAgain : StayReadOnly, reason);
        }

        var failures = info.Failures.Count();
        return info.IsMajority(failures) && IsUnacknowledged(info)
            ? new(SkipEntry, $"A majority of nodes failed on entry {index}, and no client received a response.")
            : new(Wait, $"{failures} of {info.MemberCount} nodes have failed on entry {index}; waiting for the rest.");
    }

    private static bool RunsFixedBuild(FailedEntryInfo info) =>
        info.Own.Build != info.Entry.Build
        && info.IsMajority(info.Others.Count + 1)
        && info.Others.All(other => other.Build == info.Own.Build);

    private static string? WhyStateIsBroken(FailedEntryInfo info)
    {
        var entry = info.Entry;
        if (entry.IsOwnCommand)
        {
            return $"Entry {entry.Index} failed in the internal command {entry.Command}: the state is corrupt.";
        }

        var sinceLastMs = entry.AtMs - info.LastSkipped?.AtMs;
        return sinceLastMs < RepeatWindowMs && !IsAfterSkipped(info)
            ? $"Entry {entry.Index} is the second to fail within ten minutes: the state is corrupt."
            : null;
    }

    private static string? WhyMayBeAcknowledged(FailedEntryInfo info)
    {
        var index = info.Entry.Index;
        if (info.HasLaterCommand)
        {
            return $"Entry {index} may have been acknowledged: a later leader has applied it.";
        }

        var failures = info.Failures.Count();
        if (failures + info.AppliedBy.Count() < info.MemberCount)
        {
            return null;
        }

        return !info.IsMajority(failures) ? $"Entry {index} fails on only {failures} of {info.MemberCount} nodes."
            : IsUnacknowledged(info) ? null
            : $"Entry {index} may have been acknowledged: the node that proposed it did not record that it failed.";
    }

    private static bool IsUnacknowledged(FailedEntryInfo info) =>
        info.Failures.Any(static failure => failure.IsUnacknowledged) || IsAfterSkipped(info);

    // True if the failed entry follows a skipped entry from the same leader. That leader stopped applying at the
    // skipped entry, so it cannot have acknowledged the failed entry to a client.
    private static bool IsAfterSkipped(FailedEntryInfo info) =>
        info.LastSkipped is { } skipped
        && skipped.Term == info.Entry.Term
        && skipped.Index < info.Entry.Index
        && info.Entry.Index < skipped.RecordIndex;
}
