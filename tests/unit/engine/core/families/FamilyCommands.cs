using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>The commands of a parent's worker, the leader and an operator. The default group is <c>g</c>.</summary>
internal static class FamilyCommands
{
    /// <summary>What an empty child counts toward the byte quota while it is live.</summary>
    public const long ChildBytes = 1 + Limits.MaxInlineResultBytes;

    public static RunChildren Group(
        LeaseRef parent, int count, string name = "g", ChildrenAction action = ChildrenAction.Start) =>
        new(parent, name, count, "hash"u8.ToArray(), action) { QuotaBytes = count * ChildBytes };

    public static NewJob JobWith(JobSpec spec) =>
        Job("") with { Spec = spec with { Priority = Limits.DefaultPriority } };

    public static NewJob UniqueJob(UniqueConflict onConflict) =>
        JobWith(new JobSpec { Unique = new UniqueRule("u"u8.ToArray(), UniqueScope.WhileActive, onConflict) });

    /// <summary>Submits a job, and leases it.</summary>
    public static LeaseRef StartJob(this KeyedEngine cluster, NewJob? job = null) =>
        cluster.LeaseJob(cluster.SubmitOne(job ?? Job("")).RunSeq);

    /// <summary>Leases a ready job. The other ready jobs stay ready.</summary>
    public static LeaseRef LeaseJob(this KeyedEngine cluster, long seq)
    {
        var leases = cluster.LeaseResumable(100);
        cluster.Release([.. leases.Where(each => each.Seq != seq).Select(each => new RunRef(each.Seq, each.Token))]);
        return Assert.Single(leases, each => each.Seq == seq);
    }

    /// <summary>Leases and acks ready jobs, one after another.</summary>
    public static void RunJobs(this KeyedEngine cluster, AckType ack, params long[] seqs) => Array.ForEach(
        seqs, seq => Assert.Equal(ResultCode.Done, cluster.AckLease(cluster.LeaseJob(seq), ack).Code));

    public static Result RunGroup(
        this KeyedEngine cluster, LeaseRef parent, int count, string name = "g",
        ChildrenAction action = ChildrenAction.Start) => cluster.Apply(Group(parent, count, name, action));

    public static NewJob CreateChild(
        this JobEngine engine, LeaseRef parent, int index, NewJob job, string name = "g") => job with
        {
            Id = engine.Families.CreateChildId(parent.Seq, name, index),
            Child = new ChildRef(parent, name, index),
        };

    public static ItemResult SubmitChild(
        this KeyedEngine cluster, LeaseRef parent, int index, NewJob job, string name = "g") =>
        cluster.SubmitOne(cluster.Engine.CreateChild(parent, index, job, name));

    public static long[] AwaitChildren(this KeyedEngine cluster, LeaseRef parent, int count, string name = "g") =>
        cluster.AwaitChildren(Group(parent, count, name), [.. Enumerable.Repeat(Job(""), count)]);

    public static long[] AwaitChildren(this KeyedEngine cluster, LeaseRef parent, params NewJob[] jobs) =>
        cluster.AwaitChildren(Group(parent, jobs.Length), jobs);

    /// <summary>Submits a group that must be admitted, and suspends the parent. Returns the children.</summary>
    public static long[] AwaitChildren(this KeyedEngine cluster, RunChildren group, params NewJob[] jobs)
    {
        Assert.Equal(ResultCode.ChildrenMissing, cluster.Apply(group).Code);
        var children = jobs.Select((job, i) => cluster.Engine.CreateChild(group.Lease, i, job, group.Name));
        foreach (var part in children.Chunk(Limits.MaxJobsPerSubmit))
        {
            cluster.Submit(part);
        }

        Assert.Equal(ResultCode.Suspended, cluster.Apply(group with { Action = ChildrenAction.Resume }).Code);
        return [.. cluster.ListChildren(group.Lease.Seq, group.Name).Select(static child => child.Seq)];
    }

    /// <summary>Runs a parent that does not catch the failure of its finished group.</summary>
    public static void FailUncaught(this KeyedEngine cluster, long parent)
    {
        var lease = cluster.LeaseJob(parent);
        var count = cluster.Engine.Families.FindGroup(parent, "g")!.Count;
        Assert.Equal(ResultCode.Done, cluster.RunGroup(lease, count, action: ChildrenAction.ReportUncaught).Code);
        Assert.Equal(RunState.Dead, cluster.AckLease(lease, AckType.Fail).State);
    }

    /// <summary>Applies the leader's next steps. Returns false if there are none.</summary>
    public static bool ApplyNextSteps(this KeyedEngine cluster)
    {
        var lastNamespace = 0u;
        var steps = cluster.Engine.Families.ListSteps(ref lastNamespace);
        Assert.All(steps, step => Assert.Equal(ResultCode.Done, cluster.Apply(step).Code));
        return steps.Count > 0;
    }

    public static void ApplyAllSteps(this KeyedEngine cluster)
    {
        while (cluster.ApplyNextSteps()) { }
    }

    public static ItemResult CancelJob(this KeyedEngine cluster, long seq) =>
        cluster.Apply(new CancelJobs(Namespace, cluster.ReadIds(seq), Force: false)).Items[0];

    public static ItemResult DeleteJob(this KeyedEngine cluster, long seq) =>
        cluster.Apply(new DeleteJobs(Namespace, cluster.ReadIds(seq))).Items[0];

    public static ItemResult RequeueJob(this KeyedEngine cluster, long seq, bool startsOver = false) => cluster.Apply(
        new RequeueJobs(Namespace, cluster.ReadIds(seq), AllowDuplicateRun: true) { StartsOver = startsOver }).Items[0];

    public static void SetQuotas(this KeyedEngine cluster, NamespaceLimits limits) =>
        Assert.Equal(ResultCode.Done, cluster.Apply(new PutNamespace(Namespace, null) { Limits = limits }).Code);

    public static IReadOnlyList<ChildView> ListChildren(this KeyedEngine cluster, long parent, string name = "g") =>
        cluster.Engine.Families.ListChildren(cluster.Engine.Families.FindGroup(parent, name)!, 0, int.MaxValue);

    /// <summary>The states of a group's children as their parent sees them; None for a live child.</summary>
    public static RunState[] ListOutcomes(this KeyedEngine cluster, long parent) =>
        [.. cluster.ListChildren(parent).Select(static child => child.State)];

    /// <summary>The state of a job, live or final.</summary>
    public static RunState GetState(this KeyedEngine cluster, long seq) =>
        cluster.Engine.Runs.Find(seq)?.State ?? cluster.ReadOutcome(seq).State;

    public static RunView GetRun(this KeyedEngine cluster, long seq) => cluster.Engine.Runs.Find(seq)!.Value;
}
