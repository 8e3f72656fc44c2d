using Sched.Raft;
using Sched.Server.Settings;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Decides whether this node is ready, for <c>/health/ready</c>, the gRPC health service and systemd. A ready node is a
/// member that has caught up with a serving leader, so a rolling restart can stop the next node.
/// </summary>
internal sealed class ReadinessCheck(
    LocalNode self, Replica node, NodeStatus status, LeaderRouter route, IClusterLog raft)
{
    private readonly CatchUpTracker _catchUpTracker = new(node.Time);

    /// <summary>Returns null if the node is ready. Call this every few seconds, because it samples the lag.</summary>
    public string? GetNotReadyReason() => status switch
    {
        { IsStopping: true } => "this node is shutting down",
        { Disk.IsHung: true } => "this node's disk is not responding",
        { AreTokensUnreadable: true } => "this node cannot read any API token",
        { BlockingOldMemberName: { } name } =>
            $"this node was restored, but {name} is still running in another cluster",
        _ when node.IsLeading => GetLaggingReason(raft.AppliedIndex),
        _ when route.ServingLeaderName is not null
            && route.ResolveRemoteLeader() is { Leader: { IsReachable: true, LastReport: { } report } } =>
                GetFollowerNotReadyReason(report),
        _ => route.CreateNoLeaderError().Message,
    };

    // Until a new leader reports that it is serving, its commit index may be too low to compare with.
    private string? GetFollowerNotReadyReason(NodeReport leader) =>
        raft.Members.All(member => member.NodeId != self.NodeId)
            ? "this node is not a member yet"
            : GetLaggingReason(leader.IsLeader ? leader.CommitIndex : null);

    private string? GetLaggingReason(long? commitIndex)
    {
        var isFetching = !node.IsLeading && raft.CheckpointFetchProgress.TotalBytes > 0;
        var applied = raft.AppliedIndex;
        return _catchUpTracker.IsCaughtUp(applied, commitIndex, isFetching) ? null
            : isFetching ? "this node is downloading a checkpoint"
            : $"this node is catching up with the leader, and has applied entry {applied}";
    }
}
