using Sched.Leader;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Storage;

namespace Sched.Server.Monitors;

/// <summary>The state of this node's disk, combined with what the peers report about their disks.</summary>
internal sealed class ClusterDiskStatus(NodeStatus status, StoreCompactor trimmer, PeerTable peers) : IDiskStatus
{
    public bool IsHung => status.Disk.IsHung;

    public bool IsFull => status.Alerts.SubmitRejectionError is not null;

    public IReadOnlyCollection<string> FillingNamespaces =>
        [.. from each in status.RejectedNamespaces where each.Value.StopsDerivedWork select each.Key];

    public bool NeedsCheckpoint => trimmer.NeedsCheckpoint
        || peers.PeerLinks.Any(static link => link is { IsReachable: true, LastReport.NeedsCheckpoint: true });

    public bool StopsLeases(string ns) => status.RejectedNamespaces.GetValueOrDefault(ns) is { StopsLeases: true };
}
