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
    private const int MinRedundantMembers = 3;

    // A cluster has two members for a while when it is formed by joining, and briefly when a member is replaced.
    // Followers track this time too, so that a leader change does not restart it.
    private static readonly TimeSpan FormationGracePeriod = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ReplacementGracePeriod = TimeSpan.FromSeconds(20);

    private int _peakMemberCount = node.Settings.Members.Count;
    private int _oldClusterMemberCount = directory?.PreviousClusterMembers.Count ?? 0;
    private long? _tooFewMembersSince;
    private bool _wasAlertRaised;

    public void CheckMemberCount()
    {
        var members = peers.Members.Count;
        _peakMemberCount = Math.Max(_peakMemberCount, members);
        if (members >= MinRedundantMembers || (_wasAlertRaised && !alerts.IsFiring(NodeAlerts.RedundancyLow)))
        {
            ClearOldClusterMembers();
        }

        var expected = Math.Max(_peakMemberCount, _oldClusterMemberCount);
        _tooFewMembersSince = expected > 1 && members < MinRedundantMembers
            ? _tooFewMembersSince ?? node.Time.GetTimestamp()
            : null;
        var grace = expected < MinRedundantMembers ? FormationGracePeriod : ReplacementGracePeriod;
        alerts.RaiseOrResolve(
            NodeAlerts.RedundancyLow,
            node.Runtime.IsLeading && _tooFewMembersSince is { } at && node.Time.GetElapsedTime(at) >= grace
                ? $"The cluster has only {members} of the {MinRedundantMembers} members that it needs to tolerate a "
                    + "node failure. Add a member: schedctl cluster add"
                : null);
        _wasAlertRaised = alerts.IsFiring(NodeAlerts.RedundancyLow);
    }

    // The cluster has its redundancy back, or an operator has cleared the alert to keep a single node. A paused cluster
    // still needs the old members' addresses: see OldClusterDetector.
    private void ClearOldClusterMembers()
    {
        if (_oldClusterMemberCount > 0 && node.Status.Disk is { IsHung: false, IsLowOnSpace: false }
            && !node.Host.Read(static engine => engine.IsPaused))
        {
            directory!.RecordPreviousClusterMembers([]);
            _oldClusterMemberCount = 0;
        }
    }
}
