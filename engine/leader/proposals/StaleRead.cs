namespace Sched.Leader;

/// <summary>
/// Marks requests that accept a node's possibly stale local state, so that the node can respond while the cluster has
/// no leader.
/// </summary>
public static class StaleRead
{
    private static readonly AsyncLocal<bool> AllowedInContext = new();

    /// <summary>Whether stale state is acceptable in the current async context.</summary>
    public static bool IsAllowed
    {
        get => AllowedInContext.Value;
        set => AllowedInContext.Value = value;
    }
}
