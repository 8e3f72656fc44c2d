using Sched.Engine;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Makes a filling cluster reject the namespaces that fill it, before it must reject all. See
/// <see cref="NamespaceMargins"/>.
/// </summary>
internal sealed class MarginMonitor(Replica node, PeerTable peers)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    public PeriodicTask CreatePeriodicTask(ILogger logger) => new(CheckInterval, _ =>
    {
        node.Status.RejectedNamespaces = (node.Runtime.IsLeading ? CheckDisk().Concat(CheckMemory()) : [])
            .DistinctBy(static each => each.Namespace).ToDictionary();
        return Task.CompletedTask;
    }, logger);

    private IEnumerable<(string Namespace, NamespaceRejection)> CheckDisk()
    {
        var (reserve, liveJobs) = (node.Settings.DiskReserveBytes, node.Host.LiveRunCount);
        var free = GetOfMajority(
            node.Status.Disk.FreeBytes ?? long.MaxValue,
            static report => report.DiskFreeBytes > 0 ? report.DiskFreeBytes : long.MaxValue) - reserve;
        return free >= reserve + (NamespaceMargins.DiskBytesToFinishJob * liveJobs)
            ? []
            : NamespaceMargins.CheckDisk(Array.ConvertAll(ListAccounts(), WithRecentWrites), free, reserve);

        NamespaceAccount WithRecentWrites(NamespaceAccount account) =>
            account with { DiskBytes = account.DiskBytes + node.Runtime.CountRecentBytes(account.Name) };
    }

    private IEnumerable<(string Namespace, NamespaceRejection)> CheckMemory() =>
        !node.Status.Alerts.IsFiring(NodeAlerts.MemoryLow)
        && GetOfMajority(true, static report => report.Alerts.All(static alert => alert.Kind != NodeAlerts.MemoryLow))
            ? []
            : NamespaceMargins.CheckLowMemory(ListAccounts(), node.Status.Memory.LimitBytes);

    private NamespaceAccount[] ListAccounts() => node.Host.Read(static engine => engine.Namespaces.ListAccounts());

    // The highest value that a majority of the members reach, because a commit needs no more.
    private T GetOfMajority<T>(T own, Func<V1.NodeReport, T> read) => peers.PeerLinks
        .Where(static link => link is { IsReachable: true, LastReport: not null })
        .Select(link => read(link.LastReport!)).Append(own)
        .OrderDescending().Take((peers.Members.Count / 2) + 1).Last();
}
