using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;

namespace Sched.Raft;

/// <summary>
/// Adapts election timeouts to an overloaded machine, where responses can take longer than the election timeout and no
/// leader would ever be elected. After three failed elections this node's timeouts double, and they double again after
/// each further failure. They halve whenever leadership has been stable for five seconds.
/// </summary>
internal sealed partial class AdaptiveElectionTimeout : IDisposable
{
    private const int FailedElectionsBeforeBackoff = 3;

    /// <summary>The longest timeout, in milliseconds.</summary>
    public const int MaxTimeoutMs = 5_000;

    private static readonly TimeSpan StableLeaderPeriod = TimeSpan.FromSeconds(5);

    // Guards the factor, the failure count and the timer's due time.
    private readonly Lock _lock = new();
    private readonly Func<bool> _hasLeader;
    private readonly Func<bool> _hasQuorum;
    private readonly Action<int> _onFactorChanged;
    private readonly TimeSpan _electionRoundDuration;
    private readonly int _maxFactor;
    private readonly ITimer _adjustTimer;
    private int _timeoutFactor = 1;
    private int _failedElectionCount;

    /// <param name="options">The base timeouts, before scaling.</param>
    /// <param name="hasLeader">True when this node knows a leader.</param>
    /// <param name="hasQuorum">
    /// True when a quorum is reachable. Without a quorum, longer timeouts do not help.
    /// </param>
    /// <param name="onChanged">Called with the multiplier for the configured timeouts whenever it changes.</param>
    public AdaptiveElectionTimeout(
        RaftOptions options, Func<bool> hasLeader, Func<bool> hasQuorum, Action<int> onChanged)
    {
        (_hasLeader, _hasQuorum, _onFactorChanged) = (hasLeader, hasQuorum, onChanged);

        // The length of one election round: a follower waits for one timeout before it campaigns, and the election
        // itself may take a second timeout.
        _electionRoundDuration =
            TimeSpan.FromMilliseconds(options.ElectionTimeoutLowerMs + options.ElectionTimeoutUpperMs);
        _maxFactor = Math.Max(1, MaxTimeoutMs / 2 / options.ElectionTimeoutLowerMs);
        _adjustTimer =
            options.TimeProvider.CreateTimer(
                _ => AdjustFactor(), null, _electionRoundDuration, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Creates an instance and attaches it to a cluster that has not started yet.</summary>
    public static AdaptiveElectionTimeout AttachToCluster(
        RaftCluster cluster, RaftOptions options, DotNextTimeouts timeouts, ILogger logger)
    {
        cluster.MemberAdded += (_, added) => timeouts.SetRequestTimeout(added.Member);
        var adaptive = new AdaptiveElectionTimeout(
            options,
            () => cluster.Leader is not null,
            () => !options.Host.IsDiskHung
                && cluster.Members.Count(static it => it.Status == ClusterMemberStatus.Available)
                    > cluster.Members.Count / 2,
            factor =>
            {
                timeouts.ScaleTimeouts(factor);
                Log.Changed(logger, factor);
                _ = timeouts.RestartElectionTimerAsync();
            });
        cluster.LeaderChanged += (_, _) => adaptive.OnLeaderChanged();
        return adaptive;
    }

    /// <summary>Call this when a leader was found or lost.</summary>
    public void OnLeaderChanged()
    {
        lock (_lock)
        {
            _failedElectionCount = 0;
            ScheduleAdjustment();
        }
    }

    /// <summary>
    /// Restores the configured election timeouts, so that a leadership transfer completes quickly. The timeouts grow
    /// again if elections fail.
    /// </summary>
    public void ResetTimeouts()
    {
        lock (_lock)
        {
            _failedElectionCount = 0;
            SetFactor(1);
        }
    }

    public void Dispose() => _adjustTimer.Dispose();

    private void AdjustFactor()
    {
        lock (_lock)
        {
            if (_hasLeader())
            {
                SetFactor(Math.Max(1, _timeoutFactor / 2));
            }
            else if (_hasQuorum() && ++_failedElectionCount >= FailedElectionsBeforeBackoff)
            {
                SetFactor(Math.Min(_timeoutFactor * 2, _maxFactor));
            }

            ScheduleAdjustment();
        }
    }

    private void SetFactor(int factor)
    {
        if (factor != _timeoutFactor)
        {
            _timeoutFactor = factor;
            _onFactorChanged(factor);
        }
    }

    private void ScheduleAdjustment() => _adjustTimer.Change(
        !_hasLeader()
            ? _electionRoundDuration * _timeoutFactor
            : _timeoutFactor > 1 ? StableLeaderPeriod : Timeout.InfiniteTimeSpan,
        Timeout.InfiniteTimeSpan);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information,
            "Election timeouts are now {Factor} times the configured value. They grow while no leader is elected.")]
        public static partial void Changed(ILogger logger, int factor);
    }
}
