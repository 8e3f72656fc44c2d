using Grpc.Core;
using Sched.Server.Health;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Detects whether the cluster that a restored node came from is still running, in which case both clusters would run
/// the same jobs. An unreachable node counts as stopped, because a restore usually follows the loss of the other nodes.
/// </summary>
internal sealed class OldClusterDetector(
    LocalNode node, DataDirectory directory, PeerTable peers, NodeReportBuilder reports, MemberDiscovery discovery)
{
    // Generous for a busy node, but below the 5 s client timeout. An unreachable node fails at the connect timeout.
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    public static string FormatAlertMessage(MemberAddress old) =>
        $"'{old.Name}' at {old.PeerEndPoint} runs in the old cluster, so jobs could run in both. Stop all old nodes "
        + "and empty their directories.";

    /// <summary>
    /// Returns a node that runs in another cluster, or null. Asks the old cluster's members, the configured members,
    /// and any node that has taken this node for a member, because it may have joined after the backup.
    /// </summary>
    public async Task<MemberAddress?> FindRunningNodeAsync(CancellationToken token) =>
        await FindRunningNodeAsync(await discovery.ResolveMembersAsync(), peers.IsOtherCluster, token);

    /// <summary>
    /// Raises an alert while a node of the previous cluster runs. A node of any other cluster does not count, because
    /// that cluster could be this one's successor.
    /// </summary>
    public PeriodicTask CreateAlertLoop(NodeAlerts alerts) => new(
        CheckInterval,
        async token => alerts.RaiseOrResolve(
            NodeAlerts.OldClusterRunning,
            directory.PreviousClusterId is { } previous
            && await FindRunningNodeAsync([], id => id == previous.ToString(), token) is { } old
                ? FormatAlertMessage(old)
                : null),
        node.Loggers.CreateLogger<OldClusterDetector>());

    private async Task<MemberAddress?> FindRunningNodeAsync(
        IEnumerable<MemberAddress> configured, Func<string, bool> isOld, CancellationToken token)
    {
        MemberAddress?[] candidates =
            [.. directory.PreviousClusterMembers, .. configured, peers.LastForeignClusterCaller];
        var found = await Task.WhenAll(candidates.OfType<MemberAddress>()
            .Where(member => member.IsResolved && !member.PeerEndPoint.Equals(node.Settings.LocalAddress.PeerEndPoint))
            .DistinctBy(static member => member.PeerEndPoint)
            .Select(async member => isOld(await QueryClusterIdAsync(member, token)) ? member : null));
        return Array.Find(found, static member => member is not null);
    }

    // Empty if the node is unreachable or has no cluster.
    private async Task<string> QueryClusterIdAsync(MemberAddress member, CancellationToken token)
    {
        using var link = peers.OpenLink(member);
        using var timeout = new CallTimeout(ProbeTimeout, node.Time, token);
        try
        {
            var report = await new PeerService.PeerServiceClient(link.Invoker).AnnounceAsync(
                reports.Build(), cancellationToken: timeout.Token);
            return report.ClusterId;
        }
        catch (RpcException)
        {
            token.ThrowIfCancellationRequested();
            return "";
        }
    }
}
