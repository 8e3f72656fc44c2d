using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Keeps the cluster below its memory limits. Replicas hold the same state, so the kernel would kill them together. The
/// leader rejects submissions unless it and a majority of members have free memory. It does so before proposing them,
/// so all nodes still apply the same entries.
/// </summary>
/// <param name="transfer">Transfers leadership to the named member.</param>
internal sealed class MemoryMonitor(
    Replica node, NodeStatus status, PeerTable peers, MemoryPressure pressure,
    Func<string, CancellationToken, Task> transfer)
{
    // A leader needs more memory than a follower. A transferee above this usage would soon transfer leadership back.
    private const int MaxTransfereeUsagePercent = 75;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    // Near the limit, the garbage of a busy node could fill the remaining memory within the normal interval.
    private static readonly TimeSpan PressureCheckInterval = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan MinLeaderTransferInterval = TimeSpan.FromSeconds(30);

    private long? _lastLeaderTransferAt;
    private Task _leaderTransferTask = Task.CompletedTask;

    public PeriodicTask CreatePeriodicTask(ILogger logger) => new(CheckInterval, CheckWhileUnderPressureAsync, logger);

    public void CheckMemory(CancellationToken token)
    {
        const int BytesPerMb = 1 << 20;
        var usage = pressure.MeasureAndUpdateLevel();
        status.Memory = usage;
        status.IsMemoryFull = pressure.Level == MemoryLevel.Full;
        status.Alerts.RaiseOrResolve(NodeAlerts.MemoryLow, pressure.Level == MemoryLevel.Normal ? null
            : $"{usage.UsedBytes / BytesPerMb} MB of memory is in use, {usage.UsedPercent}% of the limit of "
                + $"{usage.LimitBytes / BytesPerMb} MB. Submissions are rejected from "
                + $"{MemoryPressure.FullMemoryThresholdPercent}%. Add memory. Otherwise shorten the queues' "
                + "retention, let the jobs finish and expire, and restart the node.");

        string[] full =
        [
            .. status.IsMemoryFull ? [node.Settings.Name] : Array.Empty<string>(),
            .. peers.PeerLinks.Where(static link => link.LastReport is { IsMemoryFull: true })
                .Select(static link => link.Member.Name),
        ];
        var hasQuorum =
            peers.PeerLinks.Count(PeerHasFreeMemory) + (status.IsMemoryFull ? 0 : 1) > peers.Members.Count / 2;
        var rejection = node.Runtime.IsLeading && full.Length > 0 && (status.IsMemoryFull || !hasQuorum)
            ? ApiErrors.MemoryFull(string.Join(", ", full), MemoryPressure.FullMemoryThresholdPercent)
            : null;
        status.Alerts.RaiseOrResolve(NodeAlerts.MemoryFull, rejection?.Message, rejection);

        // Do not wait for the transfer, because memory must be checked most often while it is full.
        if (rejection is not null && hasQuorum && _leaderTransferTask.IsCompleted)
        {
            _leaderTransferTask = TransferLeadershipAsync(token);
        }
    }

    private async Task CheckWhileUnderPressureAsync(CancellationToken token)
    {
        CheckMemory(token);
        while (pressure.Level != MemoryLevel.Normal)
        {
            await Task.Delay(PressureCheckInterval, node.Time, token);
            CheckMemory(token);
        }
    }

    private static bool PeerHasFreeMemory(PeerLink link) =>
        link is { IsReachable: true, LastReport.IsMemoryFull: false };

    private static long GetPeerUsagePercent(PeerLink link) =>
        new MemoryUsage(link.LastReport!.MemoryBytes, link.LastReport.MemoryLimitBytes).UsedPercent;

    private Task TransferLeadershipAsync(CancellationToken token)
    {
        var transferee = peers.PeerLinks
            .Where(static link => link is { IsReachable: true, LastReport.IsDiskLow: false }
                && GetPeerUsagePercent(link) <= MaxTransfereeUsagePercent)
            .MinBy(GetPeerUsagePercent);
        if (transferee is null
            || (_lastLeaderTransferAt is { } at && node.Time.GetElapsedTime(at) < MinLeaderTransferInterval))
        {
            return Task.CompletedTask;
        }

        _lastLeaderTransferAt = node.Time.GetTimestamp();
        return transfer(transferee.Member.Name, token);
    }
}
