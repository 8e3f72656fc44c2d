using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;

namespace Sched.Raft;

/// <summary>
/// Starts an election as soon as the leader's process exits. The leader's OS then closes its connections and refuses
/// new ones, so followers usually notice within a millisecond instead of waiting for a heartbeat timeout. A false
/// detection is harmless: if the leader is still alive, its next message cancels the election.
/// </summary>
internal sealed partial class LeaderLossDetector
{
    private const int FirstCampaignDelayMs = 25;
    private const int CampaignsPerMember = 2;

    // How long the shortened election timeouts stay in effect.
    private static readonly TimeSpan FastElectionPeriod = TimeSpan.FromMilliseconds(300);

    private readonly RaftCluster _cluster;
    private readonly RaftOptions _options;
    private readonly DotNextTimeouts _timeouts;
    private readonly ShortElectionPeriod _shortElections;
    private readonly ILogger _logger;

    // The shortened election timeout, in milliseconds. Each member waits a different multiple of it before campaigning,
    // to avoid split votes.
    private readonly int _fastTimeoutMs;
    private volatile string? _exitedLeaderId;

    public LeaderLossDetector(
        RaftCluster cluster, RaftOptions options, DotNextTimeouts timeouts, ShortElectionPeriod shortElections,
        ILogger logger)
    {
        (_cluster, _options, _timeouts, _logger) = (cluster, options, timeouts, logger);
        _shortElections = shortElections;
        _fastTimeoutMs = Math.Max(1, options.ShortElectionTimeoutLowerMs / 3);
        cluster.LeaderChanged += (_, leader) =>
        {
            if (leader is not null)
            {
                EndFastElection();
            }
        };
    }

    /// <summary>True if this leader's process has exited, but the Raft library has not noticed yet.</summary>
    public bool HasExited(ClusterMember leader) => leader.NodeId == _exitedLeaderId && _timeouts.IsFastElection;

    /// <summary>
    /// Starts an early election if the given node is the leader and its process has exited. Call this when the last
    /// connection from a node closes.
    /// </summary>
    /// <param name="peer">The node, with its current address. The library's copy has its first address.</param>
    public async Task ElectIfLeaderExitedAsync(ClusterMember peer, CancellationToken token)
    {
        var nodeId = peer.NodeId;
        if (_cluster.Leader is not { IsRemote: true, EndPoint: ClusterMember leader } || leader.NodeId != nodeId
            || !await PortProbe.IsClosedAsync(peer.RaftEndPoint, token).ConfigureAwait(false)
            || _cluster.Leader?.EndPoint is not ClusterMember current || current.NodeId != nodeId)
        {
            return;
        }

        var rank = _cluster.Members.Select(static it => ((ClusterMember)it.EndPoint).NodeId).Where(id => id != nodeId)
            .Order(StringComparer.Ordinal).ToList().IndexOf(_options.Self.NodeId);

        // Stagger the members' campaigns by node ID. The timeout is changed again below because the library uses one
        // value for three purposes: the election timer (started now), the leaderless time required before granting a
        // vote, and the campaign timeout.
        if (!_timeouts.TryBeginFastElection(FirstCampaignDelayMs + (rank * CampaignsPerMember * _fastTimeoutMs)))
        {
            return;
        }

        _exitedLeaderId = nodeId;
        Log.LeaderExited(_logger, leader.Name);
        _shortElections.Begin();
        await _timeouts.RestartElectionTimerAsync().ConfigureAwait(false);
        _timeouts.SetFastElectionTimeout(rank == 0 ? _fastTimeoutMs : DotNextTimeouts.ImmediateMs);
        await Task.Delay(FirstCampaignDelayMs + _fastTimeoutMs, CancellationToken.None).ConfigureAwait(false);
        _timeouts.SetFastElectionTimeout(_fastTimeoutMs);
        await Task.Delay(FastElectionPeriod, _options.TimeProvider, CancellationToken.None).ConfigureAwait(false);
        EndFastElection();
    }

    private void EndFastElection()
    {
        if (_timeouts.TryEndFastElection())
        {
            // Run on another thread, because the library holds its lock while it calls this method.
            _ = Task.Run(_timeouts.RestartElectionTimerAsync);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "The process of leader '{Name}' has exited.")]
        public static partial void LeaderExited(ILogger logger, string name);
    }
}
