using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Transfers leadership away from this node while its data is corrupt, because jobs are read and checkpoints are
/// downloaded from the leader. If no healthy member can take over, this node keeps serving.
/// </summary>
internal sealed class CorruptionMonitor(
    Replica node, NodeStatus status, PeerTable peers, LeadershipTransfer leadershipTransfer, ILoggerFactory loggers)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private bool _wasFileCorrupt;

    /// <summary>Called when a corrupt file is found. Both checkpoints may share it, but new ones need not.</summary>
    public Action? ReplaceCheckpoints { get; init; }

    public PeriodicTask CreatePeriodicTask() =>
        new(CheckInterval, CheckAsync, loggers.CreateLogger<CorruptionMonitor>());

    private Task CheckAsync(CancellationToken token)
    {
        var isFileCorrupt = status.Alerts.IsFiring(NodeAlerts.FileCorrupt);
        if (isFileCorrupt && !_wasFileCorrupt)
        {
            ReplaceCheckpoints?.Invoke();
        }

        _wasFileCorrupt = isFileCorrupt;
        return StepDownIfCorruptAsync(token);
    }

    private Task StepDownIfCorruptAsync(CancellationToken token) =>
        status.Alerts.HasCorruption && node.Runtime.IsLeading && !status.IsStopping
        && peers.PeerLinks.Any(link => link.IsReachable && leadershipTransfer.CanLead(link.LastReport))
            ? leadershipTransfer.StepDownUnhealthyAsync(isNeeded: null, token)
            : Task.CompletedTask;
}
