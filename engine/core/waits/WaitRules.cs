namespace Sched.Engine;

/// <summary>Decides from the statuses of its targets whether a wait ends, and how.</summary>
internal static class WaitRules
{
    /// <summary>The status of a job with this outcome.</summary>
    public static TargetStatus GetStatus(in OutcomeRecord outcome) => outcome.State switch
    {
        _ when outcome.IsDeleted => TargetStatus.Deleted,
        RunState.Succeeded => TargetStatus.Succeeded,
        RunState.Expired => TargetStatus.Expired,
        RunState.Cancelled => TargetStatus.Cancelled,
        _ => TargetStatus.Failed,
    };

    /// <summary>Whether the job can go on: a dependent is released, and a suspended job wakes.</summary>
    public static bool IsSatisfied(WaitView wait) => wait.Kind is WaitKind.WaitOnFailure or WaitKind.CancelOnFailure
        ? Array.TrueForAll(wait.Targets, static each => each.Status == TargetStatus.Succeeded)
        : Array.TrueForAll(wait.Targets, static each => each.Status != TargetStatus.Pending);

    /// <summary>The position of the first dependency whose status cancels the dependent; -1 if there is none.</summary>
    public static int FindCancellingDependency(WaitView wait) => wait.Kind switch
    {
        WaitKind.WaitOnFailure => Array.FindIndex(wait.Targets, static each => IsLost(each.Status)),
        WaitKind.CancelOnFailure =>
            Array.FindIndex(wait.Targets, static each => IsLost(each.Status) || each.Status == TargetStatus.Failed),
        _ => -1,
    };

    public static bool MustEnd(WaitView wait) => IsSatisfied(wait) || FindCancellingDependency(wait) >= 0;

    /// <summary>Whether a dependent waits for a failed dependency to be requeued.</summary>
    public static bool IsBlocked(WaitView wait) => wait is { Kind: WaitKind.WaitOnFailure, HasEnded: false }
        && Array.Exists(wait.Targets, static each => each.Status == TargetStatus.Failed);

    /// <summary>Applies a target's new status, unless the wait has already seen a permanent status.</summary>
    public static WaitView WithStatus(WaitView wait, WaitTarget target, TargetStatus status) => wait with
    {
        Targets = Array.ConvertAll(
            wait.Targets,
            each => each.Target == target && each.Status is TargetStatus.Pending or TargetStatus.Failed
                ? each with { Status = status }
                : each),
    };

    private static bool IsLost(TargetStatus status) =>
        status is TargetStatus.Cancelled or TargetStatus.Expired or TargetStatus.Deleted or TargetStatus.Gone;
}
