using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Finds the descendants of a job through its groups. If they are unknown or too large, the search scans all jobs that
/// were submitted after it.
/// </summary>
internal static class FamilySearch
{
    private const int MaxChildrenListed = 2 * Limits.MaxChildrenPerJob;

    // Each request reads their outcomes, to find the parents among them.
    private const int MaxDescendantsListed = 20_000;
    private const int OutcomesPerRead = 256;

    /// <summary>Narrows a search for descendants to the job that has the parent's ID now, if there is one.</summary>
    public static async Task NarrowConditionAsync(Replica node, JobCondition condition, string ns)
    {
        if (condition.ParentId.Length == 0
            || await new JobLookup(node).FindRecordAsync(ns, condition.ParentId) is not { Seq: > 0 } parent)
        {
            return;
        }

        condition.ParentSeq = parent.Seq;
        condition.MinJobSeq = Math.Max(condition.MinJobSeq, parent.Seq + 1);
        condition.ChildSeqs = await ListDescendantsAsync(node, parent.Seq, condition.OnlyDirectChildren);

        // Once time has been set back, a descendant may have finished before its ancestor was submitted.
        if (node.Host.Read(static engine => engine.Clock.RewindCount) == 0)
        {
            condition.MinFinishedAtMs = Math.Max(condition.MinFinishedAtMs, parent.SubmittedMs);
        }
    }

    // Lists the descendants, and some jobs that were submitted between them. Returns null unless all are known.
    private static async Task<long[]?> ListDescendantsAsync(Replica node, long root, bool onlyChildren)
    {
        var found = new HashSet<long>();
        for (long[] parents = [root]; parents.Length > 0;)
        {
            var children = new List<long>();
            foreach (var parent in parents)
            {
                if (await FamilyReader.ReadSummaryAsync(node, parent) is not { HasStartedOver: false } summary
                    || found.Count + summary.Groups.Sum(static group => group.LastSeq - group.FirstSeq)
                        > (onlyChildren ? MaxChildrenListed : MaxDescendantsListed))
                {
                    return null;
                }

                children.AddRange(summary.Groups.Where(static group => group.FirstSeq > 0)
                    .SelectMany(static group => Enumerable.Sequence(group.FirstSeq, group.LastSeq, 1))
                    .Where(found.Add));
            }

            parents = onlyChildren ? [] : await ListPossibleParentsAsync(node, [.. children]);
        }

        return found.Count == 0 ? null : [.. found.Order()];
    }

    // A job without an outcome may have expired before its own children.
    private static async Task<long[]> ListPossibleParentsAsync(Replica node, long[] seqs)
    {
        var (parents, finished) = node.Host.Read(engine => (
            Array.FindAll(seqs, seq => engine.Runs.IsLive(seq) && engine.SavedStates.Find(seq)?.HasChildren == true),
            Array.FindAll(seqs, seq => !engine.Runs.IsLive(seq))));
        foreach (var chunk in finished.Chunk(OutcomesPerRead))
        {
            var outcomes = await node.RecordReader.ReadOutcomesAsync(chunk);
            parents = [.. parents, .. chunk.Where((_, i) => outcomes[i] is { Seq: 0 } or { HasChildren: true })];
        }

        return parents;
    }
}
