using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Storage;

namespace Sched.Server.Monitors;

/// <summary>
/// Raises an alert when the cluster has too few members to tolerate a failure. A single node is deliberate unless its
/// settings list other members, it has had other members since it started, or it was restored from a larger cluster.
/// </summary>
/// <param name="directory">Null if the node has no data directory.</param>
internal sealed class RedundancyMonitor(Replica node, NodeAlerts alerts, PeerTable peers, DataDirectory? directory)
{
    private const int RedundantMembersMin = 3;

    // A cluster has two members for a while when it is formed by joining, and briefly when a member is replaced.
    // Followers track this time too, so that a leader change does not restart it.
    private static readonly TimeSpan GrowthPeriod = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ReplacementPeriod = TimeSpan.FromSeconds(20);

    private int _mostMembers = node.Settings.Members.Count;
    private int _oldMembers = directory?.OldMembers.Count ?? 0;
    private long? _reducedAt;
    private bool _wasRaised;

    public void Check()
    {
        var members = peers.Members.Count;
        _mostMembers = Math.Max(_mostMembers, members);
        if (members >= RedundantMembersMin || (_wasRaised && !alerts.IsRaised(NodeAlerts.RedundancyLow)))
        {
            ForgetOldMembers();
        }

        var expected = Math.Max(_mostMembers, _oldMembers);
        _reducedAt = expected > 1 && members < RedundantMembersMin ? _reducedAt ?? node.Time.GetTimestamp() : null;
        var grace = expected < RedundantMembersMin ? GrowthPeriod : ReplacementPeriod;
        alerts.Set(
            NodeAlerts.RedundancyLow,
            node.Runtime.IsLeading && _reducedAt is { } at && node.Time.GetElapsedTime(at) >= grace
                ? $"The cluster has only {members} of the {RedundantMembersMin} members that it needs to tolerate a "
                    + "node failure. Add a member: schedctl cluster add"
                : null);
        _wasRaised = alerts.IsRaised(NodeAlerts.RedundancyLow);
    }

    // The cluster has its redundancy back, or an operator has cleared the alert to keep a single node. A paused cluster
    // still needs the old members' addresses: see OldClusterDetector.
    private void ForgetOldMembers()
    {
        if (_oldMembers > 0 && node.Status.Disk is { IsHung: false, IsLow: false }
            && !node.Host.Read(static engine => engine.IsPaused))
        {
            directory!.RecordOldMembers([]);
            _oldMembers = 0;
        }
    }
}
