using Sched.Server.Membership;

namespace Sched.Server.Http;

/// <summary>Decides whether this node is ready, for <c>/health/ready</c> and the gRPC health service.</summary>
internal sealed class ReadinessCheck(Replica node, NodeStatus status, LeaderRoute route)
{
    /// <summary>Returns null if the node is ready.</summary>
    public string? WhyNotReady() => status switch
    {
        { IsStopping: true } => "this node is shutting down",
        { Disk.IsHung: true } => "this node's disk is not responding",
        _ when node.IsLeading || route.Look() is { Leader.IsReachable: true } => null,
        _ => route.NoLeader().Message,
    };
}
