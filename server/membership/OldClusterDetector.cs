using Grpc.Core;
using Sched.Server.Peers;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Detects whether the cluster that a restored node came from is still running, in which case both clusters would run
/// the same jobs. An unreachable node counts as stopped, because a restore usually follows the loss of the other nodes.
/// </summary>
internal sealed class OldClusterDetector(
    LocalNode node, DataDirectory directory, PeerTable peers, NodeReportBuilder reports, MemberDiscovery search)
{
    // Generous for a busy node, but below the 5 s client timeout. An unreachable node fails at the connect timeout.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Returns a node that runs in another cluster, or null. Asks the old cluster's members, the configured members,
    /// and any node that has taken this node for a member, because it may have joined after the backup.
    /// </summary>
    public async Task<MemberAddress?> FindAsync(CancellationToken token)
    {
        MemberAddress?[] candidates = [.. directory.OldMembers, .. await search.LookUpAsync(), peers.ForeignCaller];
        var found = await Task.WhenAll(candidates.OfType<MemberAddress>()
            .Where(member => member.IsKnown && !member.Peer.Equals(node.Settings.Own.Peer))
            .DistinctBy(static member => member.Peer)
            .Select(async member => await IsInOtherClusterAsync(member, token) ? member : null));
        return Array.Find(found, static member => member is not null);
    }

    private async Task<bool> IsInOtherClusterAsync(MemberAddress member, CancellationToken token)
    {
        using var link = peers.Connect(member);
        using var limit = new CallTimeout(Timeout, node.Time, token);
        try
        {
            var report = await new PeerService.PeerServiceClient(link.Invoker).AnnounceAsync(
                reports.Make(), cancellationToken: limit.Token);
            return peers.IsOtherCluster(report.ClusterId);
        }
        catch (RpcException)
        {
            token.ThrowIfCancellationRequested();
            return false;
        }
    }
}
