namespace Sched.Sdk.Internal;

/// <content>Conversions for dependencies and suspensions.</content>
internal static partial class Messages
{
    public static WaitTargets? ToTargets(V1.Dependencies? after) =>
        after is null ? null : new WaitTargets { Jobs = [.. after.Jobs], Batches = [.. after.Batches] };

    /// <summary>
    /// Replaces the parents. Without parents, a rule other than the default is kept, so that the cluster rejects it.
    /// </summary>
    public static V1.Dependencies? WithTargets(V1.Dependencies? after, WaitTargets? targets)
    {
        var onFailure = after?.OnFailure ?? V1.ParentFailure.Unspecified;
        return targets is null && onFailure is V1.ParentFailure.Unspecified or V1.ParentFailure.Wait
            ? null
            : new V1.Dependencies
            {
                Jobs = { targets?.Jobs ?? [] },
                Batches = { targets?.Batches ?? [] },
                OnFailure = onFailure,
            };
    }

    public static ParentFailure? ToParentFailure(V1.Dependencies? after) =>
        after is null or { OnFailure: V1.ParentFailure.Unspecified } ? null : (ParentFailure)((int)after.OnFailure - 1);

    public static V1.ParentFailure ToParentFailure(ParentFailure? rule) => rule switch
    {
        null => V1.ParentFailure.Unspecified,
        ParentFailure.Wait => V1.ParentFailure.Wait,
        ParentFailure.Cancel => V1.ParentFailure.Cancel,
        ParentFailure.Run => V1.ParentFailure.Run,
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
