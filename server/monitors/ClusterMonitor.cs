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
    private Task _cut = Task.CompletedTask;
    private long _ledAt;
    private bool _isReady;

    public required RedundancyMonitor Redundancy { get; init; }

    public void Start()
    {
        _ledAt = node.Time.GetTimestamp();
        _loop = new PeriodicTask(
            Interval,
            _ =>
            {
                Look();
                return _levels.LookAsync();
            },
            _logger);
        _loop.Start();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _cut;
        _stopping.Dispose();
    }

    private void Look()
    {
        _checks.Run("log length", LookAtLog);
        _checks.Run("clocks", _clocks.Look);
        _checks.Run("leader", LookForLeader);
        _checks.Run("members", LookAtMembers);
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

    private void LookAtMembers()
    {
        var isLeading = node.Runtime.IsLeading;
        status.Alerts.Set(NodeAlerts.ClusterPaused, node.Runtime.IsPaused ? ApiErrors.ClusterPaused().Message : null);
        var unreachable = isLeading ? string.Join(", ", peers.Unreachable().Except(peers.Empty())) : "";
        status.Alerts.Set(NodeAlerts.MemberUnreachable, unreachable.Length == 0
            ? null
            : $"{unreachable} is unreachable.", about: unreachable);

        // Report one member at a time, because each needs its own replace command.
        var empty = isLeading ? peers.Empty().FirstOrDefault() : null;
        status.Alerts.Set(
            NodeAlerts.MemberDataLost,
            empty is null
                ? null
                : $"{empty} has an empty data directory, probably after losing its disk. It stays idle "
                + "until you replace it.",
            about: empty);

        var (lowest, member) = peers.Lowest();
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
    private bool IsLeaderless => node.Time.GetElapsedTime(_ledAt) >= LeaderlessMax;

    private void LookForLeader()
    {
        if (route.ServingLeader is not null || status.IsOutside)
        {
            _ledAt = node.Time.GetTimestamp();
        }

        status.Alerts.Set(
            NodeAlerts.NoLeader,
            IsLeaderless ? route.NoLeader().Message : null);
    }

    private void LookAtLog()
    {
        var max = node.Settings.LogBounds.EntriesMax;

        // Count only entries since the latest checkpoint. Truncating older entries takes another checkpoint, which
        // would never be triggered if submissions were rejected.
        var rejection = raft.LastIndex - raft.LatestCheckpointIndex >= max
            ? ApiErrors.LogFull(node.Settings.Name)
            : null;
        status.Alerts.Set(NodeAlerts.LogFull, rejection?.Message, rejection);
        if (raft.RetainedEntries >= max && _cut.IsCompleted)
        {
            // Force a checkpoint to truncate the log. While submissions are rejected, too few entries are appended to
            // trigger one.
            _cut = CutAsync();
        }
    }

    private async Task CutAsync()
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
            Log.CannotCut(_logger, e);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error,
            "Could not truncate the log because a checkpoint failed. Will retry.")]
        public static partial void CannotCut(ILogger logger, Exception error);
    }
}
