using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Finds the descendants of a job. They were all submitted after it, so older jobs are not scanned.</summary>
internal static class FamilySearch
{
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
        condition.ChildSeqs = condition.OnlyDirectChildren ? ListChildren(node, parent.Seq) : null;

        // Once time has been set back, a descendant may have finished before its ancestor was submitted.
        if (node.Host.Read(static engine => engine.Clock.RewindCount) == 0)
        {
            condition.MinFinishedAtMs = Math.Max(condition.MinFinishedAtMs, parent.SubmittedMs);
        }
    }

    // Returns null unless the engine knows all children. It forgets those from before the parent started over.
    private static long[]? ListChildren(Replica node, long parent)
    {
        var groups = node.Host.Read(engine =>
            engine.SavedStates.Find(parent) is { Generation: 0 } ? engine.Families.ListGroups(parent).ToArray() : []);
        var seqs = new List<long>();
        foreach (var group in groups)
        {
            var children = node.Host.Read(engine => engine.Families.ListChildren(group, 0, group.CreatedCount));
            if (children.Count < group.CreatedCount)
            {
                return null;
            }

            seqs.AddRange(children.Select(static child => child.Seq));
        }

        return seqs.Count == 0 ? null : [.. seqs.Order()];
    }
}
