using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Explains why a job waits for its children or for capacity. Such a job continues by itself.</summary>
internal static class FamilyWaitReason
{
    /// <param name="node">The leader.</param>
    /// <param name="ns">The job's namespace.</param>
    /// <param name="seq">The job's sequence number.</param>
    /// <param name="wait">What the job waits for.</param>
    /// <param name="when">When a job that waits to retry is due: "in 10s".</param>
    public static string Explain(Replica node, string ns, long seq, FamilyWait wait, string when) => wait switch
    {
        FamilyWait.Children => node.Host.Read(engine => ExplainChildren(FindAwaitedGroup(engine, seq))),
        FamilyWait.Capacity => node.Host.Read(engine => ExplainCapacity(engine, ns, seq)),
        _ => $"The cluster had no room for its next step or its children, so it tries again {when}. "
            + (node.GetNewWorkRejection(ns, isForChildren: true)?.Message
                ?? "Either the cluster was full, or the children exceed the namespace's quota of queues, its limit "
                + "of retry policies or its share of wait references. To see the quotas, run: schedctl namespace list"),
    };

    /// <summary>Returns the group that a job is waiting for; null for none.</summary>
    public static ChildGroupView? FindAwaitedGroup(JobEngine engine, long seq) =>
        engine.SavedStates.Find(seq) is { AwaitedGroup: > 0 } row ? engine.Families.FindGroup(row.AwaitedGroup) : null;

    private static string ExplainChildren(ChildGroupView? group) => group switch
    {
        null => "It is waiting for its children.",
        { Stage: GroupStage.Requeuing } => $"Its dead children in '{group.Name}' are being requeued.",
        _ => $"It is waiting for its children in '{group.Name}'. "
            + $"Unfinished: {group.Current.Live:N0} of {group.Count:N0}.",
    };

    private static string ExplainCapacity(JobEngine engine, string ns, long seq)
    {
        const string Waiting = "It is waiting for capacity, and continues when other jobs have finished.";
        if (engine.Capacity.FindClaim(seq) is not { } claim
            || engine.Capacity.FindShortage(claim) is not (not FamilyLimit.None and var shortage))
        {
            return $"{Waiting} Older families are admitted first.";
        }

        var limit = FamilyLimitText.Describe(shortage, ns, engine, claim.ResumeLimits);
        var need = claim.Need.Jobs > 0 ? $"Its {NumberText.Count(claim.Need.Jobs, "child job")}" : "Its state or wait";
        return $"{Waiting} {need} would exceed {limit.Description}. {limit.Fix}";
    }
}
