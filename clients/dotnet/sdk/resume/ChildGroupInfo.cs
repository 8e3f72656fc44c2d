namespace Sched.Sdk;

/// <summary>The children that a job has submitted with one call.</summary>
public sealed class ChildGroupInfo
{
    private readonly V1.ChildGroup _group;

    internal ChildGroupInfo(V1.ChildGroup group) => _group = group;

    /// <summary>The group's name.</summary>
    public string Name => _group.Name;

    /// <summary>The group's size. It exceeds the sum of <see cref="States"/> until all children exist.</summary>
    public int Count => _group.Count;

    /// <summary>The number of children in each state, failures first.</summary>
    public IReadOnlyList<KeyValuePair<JobState, long>> States =>
        [.. _group.States.Select(static each => KeyValuePair.Create((JobState)each.State, each.Count))];

    /// <summary>True if no child is live, and the outcomes are fixed.</summary>
    public bool IsFinished => _group.Finished;

    /// <summary>True if children have failed, and a requeue of the dead parent would run them again.</summary>
    public bool IsUncaught => _group.Uncaught;

    /// <summary>The first ten children that have finished without success.</summary>
    public IReadOnlyList<FailedChild> Failures => [.. _group.Failures.Select(static child => new FailedChild(child))];

    /// <summary>The <see cref="JobInfo.WaitReason"/> of the first waiting child; empty if no child waits.</summary>
    public string WaitReason => _group.WaitReason;
}
