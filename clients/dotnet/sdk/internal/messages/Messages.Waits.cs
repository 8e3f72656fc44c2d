namespace Sched.Sdk.Internal;

/// <content>Conversions for dependencies and suspensions.</content>
internal static partial class Messages
{
    public static V1.Suspension ToSuspension(WaitTargets targets, TimeSpan? timeout) =>
        new() { Jobs = { targets.Jobs }, Batches = { targets.Batches }, Timeout = ToDuration(timeout) };

    public static WaitTargets? ToTargets(V1.Dependencies? after) =>
        after is null ? null : new WaitTargets { Jobs = [.. after.Jobs], Batches = [.. after.Batches] };

    /// <summary>
    /// Replaces the targets. Without targets, a rule other than the default is kept, so that the cluster rejects it.
    /// </summary>
    public static V1.Dependencies? WithTargets(V1.Dependencies? after, WaitTargets? targets)
    {
        var onFailure = after?.OnFailure ?? V1.DependencyFailure.Unspecified;
        return targets is null && onFailure is V1.DependencyFailure.Unspecified or V1.DependencyFailure.Wait
            ? null
            : new V1.Dependencies
            {
                Jobs = { targets?.Jobs ?? [] },
                Batches = { targets?.Batches ?? [] },
                OnFailure = onFailure,
            };
    }

    public static DependencyFailure? ToDependencyFailure(V1.Dependencies? after) =>
        after is null or { OnFailure: V1.DependencyFailure.Unspecified }
            ? null
            : (DependencyFailure)((int)after.OnFailure - 1);

    public static V1.DependencyFailure ToDependencyFailure(DependencyFailure? rule) => rule switch
    {
        null => V1.DependencyFailure.Unspecified,
        DependencyFailure.Wait => V1.DependencyFailure.Wait,
        DependencyFailure.Cancel => V1.DependencyFailure.Cancel,
        DependencyFailure.Run => V1.DependencyFailure.Run,
        _ => throw new ArgumentOutOfRangeException(nameof(rule), rule, "Use Wait, Cancel or Run."),
    };

    public static IReadOnlyList<AwaitedTarget> ToAwaited(IEnumerable<V1.AwaitedTarget> targets) =>
    [
        .. targets.Select(static target => new AwaitedTarget
        {
            JobId = target.Job,
            BatchName = target.Batch,
            Status = (TargetStatus)target.Status,
            Result = target.Result.Memory,
            IsResultTruncated = target.ResultTruncated,
            IsResultDeleted = target.ResultDeleted,
            Error = target.Error,
        }),
    ];
}
