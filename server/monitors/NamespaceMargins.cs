using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Each namespace must leave a margin free that is in proportion to its account, so the largest is rejected first.
/// </summary>
internal static class NamespaceMargins
{
    /// <summary>What a live job writes until it has finished.</summary>
    public const int DiskBytesToFinishJob = 250;

    /// <param name="accounts">All namespaces.</param>
    /// <param name="freeBytes">The free space beyond the reserve.</param>
    /// <param name="reserveBytes">The disk reserve.</param>
    public static IEnumerable<(string Namespace, NamespaceRejection Rejection)> CheckDisk(
        NamespaceAccount[] accounts, long freeBytes, long reserveBytes)
    {
        var marginPerByte = GetMarginPerByte(accounts.Select(static each => each.DiskBytes), reserveBytes);
        return
            from account in accounts
            let margin = (account.DiskBytes * marginPerByte) + (DiskBytesToFinishJob * account.LiveJobCount)
            where margin > 0 && freeBytes < margin
            let error = ApiErrors.NamespaceFillsDisk(account.Name, account.DiskBytes)
            select (account.Name, new NamespaceRejection(error, StopsDerivedWork: freeBytes < margin / 2)
            {
                StopsLeases = freeBytes < margin / 2 && account.LargeResultBytes > margin / 4,
            });
    }

    /// <summary>
    /// Call this while memory is low. Usage includes garbage, so only its level is reliable, and half the largest
    /// possible margin counts as free.
    /// </summary>
    public static IEnumerable<(string Namespace, NamespaceRejection Rejection)> CheckLowMemory(
        NamespaceAccount[] accounts, long limitBytes)
    {
        const int Percent = MemoryPressure.FullMemoryThresholdPercent - MemoryPressure.LowMemoryThresholdPercent;
        var maxMargin = limitBytes * Percent / 100;
        var marginPerByte = GetMarginPerByte(accounts.Select(static each => each.MemoryBytes), maxMargin);
        return
            from account in accounts
            where account.MemoryBytes * marginPerByte > maxMargin / 2.0
            let error = ApiErrors.NamespaceFillsMemory(account.Name, account.MemoryBytes)
            select (account.Name, new NamespaceRejection(error, StopsDerivedWork: false));
    }

    // The largest account's margin is half of it, but at most the maximum.
    private static double GetMarginPerByte(IEnumerable<long> accounts, long maxMargin) =>
        Math.Min(0.5, (double)maxMargin / Math.Max(1, accounts.DefaultIfEmpty().Max()));
}
