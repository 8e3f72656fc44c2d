using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;

namespace Sched.Server.Monitors;

/// <summary>
/// Raises an alert when the cluster has too few members to tolerate a failure. A single node is deliberate unless its
/// settings list other members, or it has had other members since it started.
/// </summary>
internal sealed class RedundancyMonitor(Replica node, NodeAlerts alerts, PeerTable peers)
{
    private const int RedundantMembersMin = 3;

    // A cluster has two members for a while when it is formed by joining and when a member is replaced. Followers track
    // this time too, so that a leader change does not restart it.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(10);

    private bool _hasHadPeers = node.Settings.Members.Count > 1;
    private long? _reducedAt;

    public void Check()
    {
        var members = peers.Members.Count;
        _hasHadPeers |= members > 1;
        _reducedAt = _hasHadPeers && members < RedundantMembersMin ? _reducedAt ?? node.Time.GetTimestamp() : null;
        alerts.Set(
            NodeAlerts.RedundancyLow,
            node.Runtime.IsLeading && _reducedAt is { } at && node.Time.GetElapsedTime(at) >= GracePeriod
                ? $"The cluster has only {members} of the {RedundantMembersMin} members that it needs to tolerate a "
                    + "node failure. Add a member: schedctl cluster add"
                : null);
    }
}
