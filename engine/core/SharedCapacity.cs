namespace Sched.Engine;

/// <summary>
/// Shares a cluster-wide limit between namespaces: a namespace may add an item only while it holds fewer items than are
/// still free. A lone namespace gets half, the next a quarter, and so on, so a few namespaces cannot lock out another.
/// </summary>
/// <remarks>This is the dynamic threshold that Choudhury and Hahne described for switch buffers in 1998.</remarks>
public static class SharedCapacity
{
    private const int ReserveDivisor = 10;

    /// <summary>Whether a namespace may add this many items, as if it added them one by one.</summary>
    /// <param name="limit">The cluster's limit.</param>
    /// <param name="inCluster">The items of all namespaces.</param>
    /// <param name="inNamespace">The namespace's own items.</param>
    /// <param name="added">The number of new items. Adding none is always allowed.</param>
    public static bool Allows(long limit, long inCluster, long inNamespace, long added = 1) =>
        added == 0 || inNamespace + added - 1 < CountFreeBeforeLast(limit, inCluster, added);

    /// <summary>Like the other overload, for a limit that older rules did not share.</summary>
    internal static bool Allows(Rules rules, long limit, long inCluster, long inNamespace) =>
        Allows(limit, inCluster, rules.SharesLimitsFairly ? inNamespace : 0);

    /// <summary>
    /// Like <see cref="Allows(long, long, long, long)"/>, but shares only the last tenth of the limit, so that a lone
    /// namespace gets the rest.
    /// </summary>
    internal static bool AllowsWithReserve(Rules rules, long limit, long inCluster, long inNamespace, long added = 1) =>
        CountFreeBeforeLast(limit, inCluster, added)
            > (rules.SharesLimitsFairly ? Math.Min(inNamespace + added - 1, limit / ReserveDivisor) : 0);

    private static long CountFreeBeforeLast(long limit, long inCluster, long added) => limit - inCluster - (added - 1);
}
