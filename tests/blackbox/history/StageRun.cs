namespace Sched.Tests.BlackBox;

/// <summary>A handler's call of a step or of a group of children. It is recorded before the call.</summary>
internal sealed class StageRun(DateTimeOffset start)
{
    public DateTimeOffset Start => start;

    /// <summary>When a sleep or a wait for a signal returned.</summary>
    public DateTimeOffset End { get; set; }

    /// <summary>Whether the step's code started.</summary>
    public bool HasRun { get; set; }

    /// <summary>
    /// The step's value, or each child's result, with 0 for a child that has failed. Null unless the call returned.
    /// </summary>
    public long[]? Values { get; set; }

    /// <summary>Whether the call threw because a child had failed.</summary>
    public bool HasFailedChild { get; set; }

    /// <summary>Why the call was rejected, unless the lease was lost or the cluster was unavailable.</summary>
    public string? Rejection { get; set; }

    /// <summary>Whether the call received a step's value or a group's outcomes.</summary>
    public bool IsFinished => Values is not null || HasFailedChild;

    public override string ToString() => (HasRun ? "ran " : "")
        + (Values is not null ? $"[{string.Join(',', Values)}]" : HasFailedChild ? "failed" : Rejection ?? "open");
}
