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

    // A cluster has two members for a while when it is formed by joining, and briefly when a member is replaced.
    // Followers track this time too, so that a leader change does not restart it.
    private static readonly TimeSpan GrowthPeriod = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ReplacementPeriod = TimeSpan.FromSeconds(20);

    private int _mostMembers = node.Settings.Members.Count;
    private long? _reducedAt;

    public void Check()
    {
        var members = peers.Members.Count;
        _mostMembers = Math.Max(_mostMembers, members);
        _reducedAt = _mostMembers > 1 && members < RedundantMembersMin ? _reducedAt ?? node.Time.GetTimestamp() : null;
        var grace = _mostMembers < RedundantMembersMin ? GrowthPeriod : ReplacementPeriod;
        alerts.Set(
            NodeAlerts.RedundancyLow,
            node.Runtime.IsLeading && _reducedAt is { } at && node.Time.GetElapsedTime(at) >= grace
                ? $"The cluster has only {members} of the {RedundantMembersMin} members that it needs to tolerate a "
                    + "node failure. Add a member: schedctl cluster add"
                : null);
    }
}
