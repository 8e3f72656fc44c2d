using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>Monitors slowly developing problems: unreachable or lagging members, and an oversized log.</summary>
internal sealed partial class ClusterMonitor(
    Replica node, NodeStatus status, PeerTable peers, IClusterView raft, LeaderRoute route, MemberChanges memberChanges,
    ReadinessCheck readiness, ILoggerFactory loggers) : IMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // How long this node may be without a leader before it raises an alert. This is longer than any normal election.
    private static readonly TimeSpan LeaderlessMax = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = loggers.CreateLogger<ClusterMonitor>();
    private readonly AlertChecks _checks = new(status.Alerts, loggers.CreateLogger<AlertChecks>());
    private readonly ClockMonitor _clocks = new(node, status, peers);
    private readonly FeatureLevelMonitor _levels = new(node, peers, memberChanges);
    private readonly CancellationTokenSource _stopping = new();
    private PeriodicTask? _loop;
    private Task _truncation = Task.CompletedTask;
    private long _leaderSeenAt;
    private bool _isReady;

    public required RedundancyMonitor Redundancy { get; init; }

    public void Start()
    {
        _leaderSeenAt = node.Time.GetTimestamp();
        _loop = new PeriodicTask(
            Interval,
            _ =>
            {
                Check();
                return _levels.CheckAsync();
            },
            _logger);
        _loop.Start();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _truncation;
        _stopping.Dispose();
    }

    private void Check()
    {
        _checks.Run("log length", CheckLog);
        _checks.Run("clocks", _clocks.Check);
        _checks.Run("leader", CheckLeader);
        _checks.Run("members", CheckMembers);
        _checks.Run("redundancy", Redundancy.Check);
        _checks.EndRound();
        status.Alerts.InternalErrors.ResolveIfQuiet();

        // Check readiness in every round, so that the result does not depend on how often probes arrive.
        if ((readiness.WhyNotReady() is null || IsLeaderless) && !_isReady)
        {
            _isReady = true;
            ServiceManager.NotifyReady();
        }
    }

    private void CheckMembers()
    {
        var isLeading = node.Runtime.IsLeading;
        status.Alerts.Set(NodeAlerts.ClusterPaused, node.Runtime.IsPaused ? ApiErrors.ClusterPaused().Message : null);
        var unreachable = isLeading ? string.Join(", ", peers.Unreachable().Except(peers.WithDataLoss())) : "";
        status.Alerts.Set(NodeAlerts.MemberUnreachable, unreachable.Length == 0
            ? null
            : $"{unreachable} is unreachable.", about: unreachable);

        // Report one member at a time, because each needs its own replace command.
        var empty = isLeading ? peers.WithDataLoss().FirstOrDefault() : null;
        status.Alerts.Set(
            NodeAlerts.MemberDataLost,
            empty is null
                ? null
                : $"{empty} has an empty data directory, probably after losing its disk. It stays idle "
                + "until you replace it.",
            about: empty);

        var (lowest, member) = peers.MostLagging();
        var behind = raft.LastIndex - lowest;
        status.Alerts.Set(
            NodeAlerts.MemberLagging,
            isLeading && behind >= node.Settings.LogBounds.EntriesAlarm
                ? $"{member} is {behind} entries behind. It will download a checkpoint instead of reading the log."
                : null,
            about: member);
    }

    // Whether there has been no leader for a while. The node then notifies systemd anyway. Otherwise, after a full
    // cluster stop, a script would wait for the first node and never start the others.
    private bool IsLeaderless => node.Time.GetElapsedTime(_leaderSeenAt) >= LeaderlessMax;

    private void CheckLeader()
    {
        if (route.ServingLeader is not null || status.IsWaitingToJoin)
        {
            _leaderSeenAt = node.Time.GetTimestamp();
        }

        status.Alerts.Set(
            NodeAlerts.NoLeader,
            IsLeaderless ? route.NoLeader().Message : null);
    }

    private void CheckLog()
    {
        var max = node.Settings.LogBounds.EntriesMax;

        // Count only entries since the latest checkpoint. Truncating older entries takes another checkpoint, which
        // would never be triggered if submissions were rejected.
        var rejection = raft.LastIndex - raft.LatestCheckpointIndex >= max
            ? ApiErrors.LogFull(node.Settings.Name)
            : null;
        status.Alerts.Set(NodeAlerts.LogFull, rejection?.Message, rejection);
        if (raft.RetainedEntries >= max && _truncation.IsCompleted)
        {
            // Force a checkpoint to truncate the log. While submissions are rejected, too few entries are appended to
            // trigger one.
            _truncation = TruncateLogAsync();
        }
    }

    private async Task TruncateLogAsync()
    {
        try
        {
            await raft.CheckpointAsync(_stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // The node is shutting down.
        }
        catch (Exception e)
        {
            Log.CannotTruncate(_logger, e);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error,
            "Could not truncate the log because a checkpoint failed. Will retry.")]
        public static partial void CannotTruncate(ILogger logger, Exception error);
    }
}
