namespace Sched.Wire.Api;

/// <summary>The gRPC headers with which clients and nodes find a route to the leader.</summary>
public static class NodeHeaders
{
    /// <summary>In the response to a forwarded request: the leader's HOST:PORT, for the next request.</summary>
    public const string Leader = "sched-leader";

    /// <summary>
    /// On a worker's stream: a leader's HOST:PORT that the worker cannot connect to. While that node is the leader, a
    /// follower relays the stream instead of redirecting the worker.
    /// </summary>
    public const string UnreachableLeader = "sched-unreachable-leader";
}
