using Grpc.Core;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Settings;
using Sched.Wire.Api;

namespace Sched.Server.Membership;

/// <summary>
/// Routes requests to the leader. On a leader change, requests to the old leader are cancelled, because it may be hung.
/// </summary>
internal sealed class LeaderRouter : IDisposable
{
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LeaderWaitTimeout = TimeSpan.FromSeconds(1);

    private readonly Replica _node;
    private readonly NodeStatus _status;
    private readonly PeerTable _peers;
    private readonly IClusterView _raft;
    private readonly Lock _changeLock = new();
    private readonly ITimer _pollTimer;
    private MemberAddress? _leaderAddress;
    private CancellationTokenSource _routeChangeSignal = new();
    private int _activeForwardCount;
    private bool _isPolling;
    private Task? _leaderSearchTask;
    private long _searchRequestedAt;

    public LeaderRouter(Replica node, NodeStatus status, PeerTable peers, IClusterView raft)
    {
        (_node, _status, _peers, _raft) = (node, status, peers, raft);
        _pollTimer = node.Time.CreateTimer(
            _ => PollForLeaderChange(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>
    /// The leader's name, if known. While its disk is hung or full, this node cannot follow the log, so it uses peer
    /// reports instead.
    /// </summary>
    public string? LeaderName => _status.Disk switch
    {
        { IsOutOfSpace: true } => _peers.FindLeaderName(),
        { IsHung: true } => _peers.FindLeaderName() ?? _raft.LeaderName,
        _ => _raft.LeaderName,
    };

    /// <summary>
    /// The leader's name if it serves requests; otherwise null. A leader does not serve before it has applied the first
    /// command of its term, or while its disk is hung.
    /// </summary>
    public string? ServingLeaderName => LeaderName is { } name && IsLeaderServing(name) ? name : null;

    /// <summary>True when this node is leader, or about to be, and its disk is responsive.</summary>
    public bool IsLocalLeader => _node.Runtime.Term >= 0 && !_status.Disk.IsHung;

    /// <summary>
    /// Whether this node handles the RPC locally while it is stuck on a log entry that it cannot apply. SkipEntry is
    /// handled if this node is the Raft leader. Reads are handled if the whole cluster is stalled.
    /// </summary>
    public bool IsServedWhileStalled(V1.RpcOptions rpc) => rpc.Forwarding.ServedByStalledLeader
        ? _status.FailedEntryError is not null && _raft.LeaderTerm >= 0
        : _node.Runtime.IsHalted && rpc.IsReadOnly;

    /// <summary>The time since this node last had contact with a leader.</summary>
    public TimeSpan TimeWithoutLeader => _node.Runtime.TimeWithoutLeader;

    /// <summary>False until this node has read its log, for example while it waits for free disk space.</summary>
    public bool HasLoadedState => _node.Host.Read(static engine => engine.IsBootstrapped);

    /// <summary>
    /// The remote leader, and a cancellation token that fires when it loses leadership; null if there is none.
    /// </summary>
    public (PeerLink Leader, CancellationToken Left)? ResolveRemoteLeader()
    {
        var leader = _peers.FindLink(LeaderName);
        CancellationTokenSource? old = null;
        (PeerLink, CancellationToken)? route;
        lock (_changeLock)
        {
            if (leader?.Member != _leaderAddress)
            {
                _leaderAddress = leader?.Member;
                old = _routeChangeSignal;
                _routeChangeSignal = new CancellationTokenSource();
            }

            route = leader is null ? null : (leader, _routeChangeSignal.Token);
        }

        // Cancel outside the lock, because the cancelled requests continue synchronously.
        old?.Cancel();
        return route;
    }

    /// <summary>
    /// Registers a forwarded request; call this before forwarding it. This class polls for leader changes only while
    /// requests are in flight, because constant polling would account for a quarter of an idle node's CPU usage.
    /// </summary>
    public void BeginForward()
    {
        lock (_changeLock)
        {
            _activeForwardCount++;
            SchedulePoll();
        }
    }

    /// <summary>Unregisters a forwarded request. Call this when the request has completed.</summary>
    public void EndForward()
    {
        lock (_changeLock)
        {
            _activeForwardCount--;
        }
    }

    /// <summary>Waits briefly for an election to finish, which is faster than a client retry.</summary>
    public async Task<(PeerLink Leader, CancellationToken Left)?> WaitForLeaderAsync(CancellationToken token)
    {
        var route = ResolveRemoteLeader();
        if (CanStopWaitingForLeader(route))
        {
            return route;
        }

        await GetOrStartLeaderSearch().WaitAsync(LeaderWaitTimeout, _node.Time, token)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        return ResolveRemoteLeader();
    }

    /// <summary>
    /// Like <see cref="ServingLeaderName"/>, but gives a leader that was just elected up to a second to begin serving.
    /// </summary>
    public async Task<string?> FindServingLeaderAsync(CancellationToken token)
    {
        var start = _node.Time.GetTimestamp();
        while (LeaderName is { } name && !IsLeaderServing(name) && _node.Time.GetElapsedTime(start) < LeaderWaitTimeout)
        {
            await Task.Delay(LeaderPollInterval, _node.Time, token);
        }

        return ServingLeaderName;
    }

    /// <summary>
    /// After a leader returns NO_LEADER, as it does during a leadership transfer, waits briefly for the route to
    /// change. Otherwise the caller would use up its retries on the same node.
    /// </summary>
    /// <param name="routeChanged">
    /// The token from <see cref="ResolveRemoteLeader"/>, cancelled when the route changes.
    /// </param>
    public async Task WaitForLeaderChangeAsync(CancellationToken routeChanged) =>
        await Task.Delay(LeaderWaitTimeout, _node.Time, routeChanged)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Opens a separate connection to the leader. The caller disposes it.</summary>
    public PeerLink ConnectToLeader(PeerLink leader) => _peers.OpenLink(leader.Member);

    /// <summary>
    /// Copies the status and details of an error from the leader, dropping all other trailers. Returns null if the
    /// error has no details, which means that it is a transport failure.
    /// </summary>
    public static RpcException? CopyLeaderError(RpcException error) =>
        error.Trailers.GetValueBytes(ErrorTrailer.Name) is { } details
            ? new RpcException(error.Status, new Metadata { { ErrorTrailer.Name, details } })
            : null;

    /// <summary>The no-leader error, with the most specific known cause.</summary>
    public ApiError CreateNoLeaderError()
    {
        var (name, members, unreachable) = (_node.Settings.Name, _peers.Members.Count, _peers.GetUnreachableNames());
        string[] outOfSpace =
        [
            .. _peers.PeerLinks.Where(static link => link is { IsReachable: true, LastReport.IsOutOfSpace: true })
                .Select(static link => link.Member.Name),
            .. _status.Disk.IsOutOfSpace ? [name] : Array.Empty<string>(),
        ];
        return _status switch
        {
            { IsWaitingToJoin: true } => ApiErrors.WaitingToJoin(name),
            { BlockingOldMemberName: { } old } => ApiErrors.OldClusterStillRunning(name, old),
            { FailedEntryError: { } error } => error,
            { Disk.IsHung: true } => ApiErrors.DiskHung(name),
            _ when outOfSpace.Length > 0 && members - unreachable.Count - outOfSpace.Length <= members / 2 =>
                ApiErrors.NoLeaderDiskFull(string.Join(", ", outOfSpace.Order(StringComparer.Ordinal))),
            _ => ApiErrors.NoLeader(members, unreachable),
        };
    }

    /// <summary>The error that redirects a worker to the leader, or the no-leader error if there is none.</summary>
    public ApiError CreateNotLeaderError() =>
        _peers.GetApiAddress(LeaderName) is { } leader ? ApiErrors.NotLeader(leader) : CreateNoLeaderError();

    public void Dispose()
    {
        _pollTimer.Dispose();
        _routeChangeSignal.Dispose();
    }

    private bool IsLeaderServing(string leader)
    {
        if (leader == _node.Settings.Name)
        {
            return _node.IsLeading;
        }

        // Reports arrive only every two seconds. A command that the leader has committed since its last report proves
        // that it has begun to serve.
        var (report, term) = (_peers.FindLink(leader)?.LastReport, _raft.Term);
        return (report is { IsLeader: true } && report.Term >= term)
            || (_node.Host.AppliedTerm == term && _node.Host.AppliedIndex > (report?.AppliedIndex ?? 0));
    }

    private bool CanStopWaitingForLeader((PeerLink, CancellationToken)? route) =>
        route is not null || IsLocalLeader || _status.IsStopping;

    // Returns a task, shared by all callers, that polls for a leader. It is shared because thousands of workers may be
    // waiting when the leader is lost.
    private Task GetOrStartLeaderSearch()
    {
        lock (_changeLock)
        {
            _searchRequestedAt = _node.Time.GetTimestamp();
            return _leaderSearchTask ??= SearchForLeaderAsync();
        }
    }

    // Runs until there is a leader or all callers have given up.
    private async Task SearchForLeaderAsync()
    {
        while (true)
        {
            await Task.Delay(LeaderPollInterval, _node.Time);
            var isResolved = CanStopWaitingForLeader(ResolveRemoteLeader());
            lock (_changeLock)
            {
                if (isResolved || _node.Time.GetElapsedTime(_searchRequestedAt) > LeaderWaitTimeout)
                {
                    _leaderSearchTask = null;
                    return;
                }
            }
        }
    }

    private void PollForLeaderChange()
    {
        ResolveRemoteLeader();
        lock (_changeLock)
        {
            _isPolling = false;
            SchedulePoll();
        }
    }

    // Arms the leader-change timer while requests are in flight. The timer is left to expire after the last request,
    // because starting and stopping it per request would keep waking the timer thread.
    private void SchedulePoll()
    {
        if (_activeForwardCount > 0 && !_isPolling)
        {
            _isPolling = true;
            _pollTimer.Change(LeaderPollInterval * 5, Timeout.InfiniteTimeSpan);
        }
    }
}
