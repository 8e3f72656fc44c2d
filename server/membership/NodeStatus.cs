using Sched.Server.Health;
using Sched.Server.Platform;
using Sched.Server.Storage;

namespace Sched.Server.Membership;

/// <summary>This node's current condition. Each property has one writer, which its comment names.</summary>
internal sealed class NodeStatus(NodeAlerts alerts, DiskState disk)
{
    private long _lostLeaseCount;
    private volatile bool _isStopping;

    /// <summary>Raised when <see cref="IsStopping"/> has become true.</summary>
    public event Action? StopBegan;

    public NodeAlerts Alerts => alerts;

    public DiskState Disk => disk;

    /// <summary>The progress of a continuous backup.</summary>
    public ArchiveProgress Archive { get; } = new();

    /// <summary>The last measurement. Set by <c>MemoryMonitor</c>.</summary>
    public MemoryUsage Memory { get; set; } = MemoryUsage.Unknown;

    /// <summary>True while this node has no memory for new jobs. Set by <c>MemoryMonitor</c>.</summary>
    public bool IsMemoryFull { get; set; }

    /// <summary>The namespaces that are filling the cluster. Set by the leader's <c>MarginMonitor</c>.</summary>
    public IReadOnlyDictionary<string, NamespaceRejection> RejectedNamespaces { get; set; } =
        new Dictionary<string, NamespaceRejection>();

    /// <summary>True while there are API tokens, but none can be read. Set by <c>TokenLookup</c>.</summary>
    public bool AreTokensUnreadable { get; set; }

    /// <summary>True when this node does not belong to a cluster. Set by <see cref="Bootstrapper"/>.</summary>
    public bool IsWaitingToJoin { get; set; }

    /// <summary>True while this node offers to form a new cluster. Set by <see cref="Bootstrapper"/>.</summary>
    public bool IsFormingCluster { get; set; }

    /// <summary>True while another process uses a copy of the directory. Set by <see cref="Bootstrapper"/>.</summary>
    public bool IsBlockedByDuplicateNode { get; set; }

    /// <summary>
    /// The old node that keeps this restored node from starting, because it runs in another cluster; otherwise null.
    /// Set by <see cref="Bootstrapper"/>.
    /// </summary>
    public string? BlockingOldMemberName { get; set; }

    /// <summary>
    /// The error returned for new work while this node is stalled on a log entry that it cannot apply; otherwise null.
    /// Set by <c>FailedEntryMonitor</c>.
    /// </summary>
    public ApiError? FailedEntryError { get; set; }

    /// <summary>
    /// How far the members' clocks are ahead of cluster time, if the jump needs operator confirmation; otherwise zero.
    /// Set by the leader's <c>ClockMonitor</c>.
    /// </summary>
    public TimeSpan UntrustedClockJump { get; set; }

    /// <summary>True once <c>Node</c> has begun to shut down. Requests are then redirected to other nodes.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>The number of acks that <c>WorkerConnection</c> rejected because of a stale fencing token.</summary>
    public long LostLeaseCount => Interlocked.Read(ref _lostLeaseCount);

    /// <summary>The number of open long polls and watch streams. Set by <c>WaitInterceptor</c>.</summary>
    public int OpenWaitRequestCount { get; set; }

    public void BeginStop()
    {
        _isStopping = true;
        StopBegan?.Invoke();
    }

    public void AddLostLeases(int count) => Interlocked.Add(ref _lostLeaseCount, count);
}
