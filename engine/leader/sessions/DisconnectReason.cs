namespace Sched.Leader;

/// <summary>Reasons for closing a worker's connection.</summary>
public static class DisconnectReason
{
    /// <summary>The session has expired, along with all its leases.</summary>
    public const string SessionExpired = "SESSION_EXPIRED";

    /// <summary>The worker shut down gracefully and the session is closed.</summary>
    public const string WorkerShutdown = "GOODBYE";

    /// <summary>This node is no longer the leader. The session continues on the new leader.</summary>
    public const string NotLeader = "NOT_LEADER";

    /// <summary>The worker has resumed the session over a newer connection.</summary>
    public const string ConnectionReplaced = "REPLACED";
}
