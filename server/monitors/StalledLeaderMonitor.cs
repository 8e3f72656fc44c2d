using Sched.Raft;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Makes an elected leader step down if it does not serve. Its heartbeats would otherwise prevent every election, and
/// the cluster would be unavailable until the node is restarted.
/// </summary>
internal sealed partial class StalledLeaderMonitor(
    Replica node, PeerTable peers, IClusterLog raft, LeadershipTransfer leadershipTransfer, ILoggerFactory loggers)
{
    // Counts checks instead of time, so that a process that was suspended does not step down when it wakes.
    private const int MaxStalledChecks = 5;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly ILogger _logger = loggers.CreateLogger<StalledLeaderMonitor>();
    private (long Term, long AppliedIndex) _lastTermAndAppliedIndex;
    private int _stalledCheckCount;

    // A hung disk and an entry that cannot be applied have their own monitors, which may need this node as leader.
    private bool IsExpectedToServeAsLeader => raft is { LeaderTerm: >= 0, FailedEntry: null }
        && node.Status is { IsStopping: false, Disk: { IsHung: false, IsOutOfSpace: false } };

    public PeriodicTask CreatePeriodicTask() => new(CheckInterval, StepDownIfStalledAsync, _logger);

    /// <summary>Steps down after five checks in which this leader has neither served nor applied an entry.</summary>
    public async Task StepDownIfStalledAsync(CancellationToken token)
    {
        var position = (raft.LeaderTerm, raft.AppliedIndex);
        _stalledCheckCount = IsExpectedToServeAsLeader && !node.IsLeading && position == _lastTermAndAppliedIndex
            ? _stalledCheckCount + 1
            : 0;
        _lastTermAndAppliedIndex = position;
        if (_stalledCheckCount < MaxStalledChecks)
        {
            return;
        }

        _stalledCheckCount = 0;
        Log.SteppingDown(_logger, position.LeaderTerm, MaxStalledChecks * CheckInterval.TotalSeconds);
        if (peers.PeerLinks.Count == 0 || await leadershipTransfer.TransferAsync(null, token) is null)
        {
            // Even if this node wins the next election too, it begins again in a new term.
            await raft.SuspendCandidacyAsync(token);
            await raft.ResumeCandidacyAsync(token);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error,
            "This node was elected in term {Term}, but has not served for {Seconds} s, so it steps down. Check that "
            + "it can reach the peer ports of the other members.")]
        public static partial void SteppingDown(ILogger logger, long term, double seconds);
    }
}
