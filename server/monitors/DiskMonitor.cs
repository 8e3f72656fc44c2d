using Sched.Leader;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;

namespace Sched.Server.Monitors;

/// <summary>
/// Maintains a reserve of free disk space, because a full disk kills the process mid-write. Below the reserve, this
/// node transfers leadership. Below a quarter of the reserve, it stops replicating and waits for space. The leader
/// rejects submissions unless a majority of members are above their reserve.
/// </summary>
internal sealed partial class DiskMonitor(
    LocalNode node, DiskState disk, NodeAlerts alerts, LeaderRuntime runtime, PeerTable peers, RaftNode raft,
    LeadershipTransfer leadershipTransfer)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly ILogger _logger = node.Loggers.CreateLogger<DiskMonitor>();
    private readonly long _reserve = node.Settings.DiskReserveBytes;
    private readonly DiskSpace _space = new(node.Settings.DiskReserveBytes, node.Time);

    // Completes when the node needs a restart. The result is true if it must first wait for free disk space.
    private readonly TaskCompletionSource<bool> _restart = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public PeriodicTask NewLoop() => new(Interval, CheckAsync, _logger);

    /// <summary>Waits until there is enough free space to open the log.</summary>
    public async Task WaitForSpaceAsync(CancellationToken token)
    {
        if (Free() >= _reserve / 4)
        {
            return;
        }

        disk.IsLow = disk.IsOutOfSpace = true;
        using var timer = new PeriodicTimer(Interval);
        while (Free() < _reserve)
        {
            UpdateAlert(Free());
            await timer.WaitForNextTickAsync(token);
        }

        disk.IsOutOfSpace = false;
        alerts.End(NodeAlerts.DiskLow);
    }

    /// <summary>Requests a restart that deletes state, to make room for a checkpoint or after a removal.</summary>
    public void RequestRestart() => _restart.TrySetResult(false);

    /// <summary>
    /// Completes when the node needs a restart: either one was requested, or its disk was almost full and has free
    /// space again. While waiting for space, the node stops Raft but still reports its status.
    /// </summary>
    public async Task WaitForRestartAsync(CancellationToken stopping)
    {
        var mustWait = await _restart.Task.WaitAsync(stopping);
        await leadershipTransfer.ResignAsync();
        await raft.StopAsync(CancellationToken.None);
        if (mustWait)
        {
            await WaitForSpaceAsync(stopping);
        }
    }

    private async Task CheckAsync(CancellationToken token)
    {
        if (disk.IsOutOfSpace)
        {
            return;
        }

        var free = Free();
        if (free < _reserve / 4)
        {
            Log.SuspendingReplication(_logger, free);
            disk.IsOutOfSpace = true;
            _restart.TrySetResult(true);
            return;
        }

        if (free < _reserve / 2)
        {
            await raft.AbortDownloadAsync();
        }

        alerts.Set(NodeAlerts.NoSpaceForCheckpoint, raft.FetchBlockedReason);
        disk.IsLow = _space.IsLow(free);
        if (disk.IsLow)
        {
            UpdateAlert(free);
        }
        else
        {
            alerts.End(NodeAlerts.DiskLow);
        }

        CheckMembers();
        if (disk.IsLow && runtime.IsLeading && peers.Others.Any(HasCapacity))
        {
            await leadershipTransfer.StepDownAsync(isNeeded: null, token);
        }
    }

    // Rejects submissions unless a majority of members is reachable and has disk space, because commits need a quorum.
    private void CheckMembers()
    {
        string[] low =
        [
            .. peers.Others.Where(static link => link.Report is { IsDiskLow: true }).Select(
                static link => link.Member.Name),
            .. disk.IsLow ? [node.Settings.Name] : Array.Empty<string>(),
        ];
        var withSpace = peers.Others.Count(HasCapacity) + (disk.IsLow ? 0 : 1);
        var rejection = runtime.IsLeading && low.Length > 0 && withSpace <= peers.Members.Count / 2
            ? ApiErrors.DiskFull(string.Join(", ", low))
            : null;
        alerts.Set(
            NodeAlerts.DiskFull,
            rejection is null
                ? null
                : $"{rejection.Message} Until then submissions are rejected and schedules start no runs.",
            rejection);
    }

    private static bool HasCapacity(PeerLink link) => link is { IsReachable: true, Report.IsDiskLow: false };

    private void UpdateAlert(long free)
    {
        const int BytesPerMb = 1 << 20;
        alerts.Set(
            NodeAlerts.DiskLow,
            $"{free / BytesPerMb} MB is free in '{node.Settings.DataDirectory}', below the reserve of "
            + $"{_reserve / BytesPerMb} MB. Free up disk space."
            + (disk.IsOutOfSpace ? " Until then the node does not participate in its cluster." : ""));
    }

    private long Free() => disk.FreeBytes ?? long.MaxValue;

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Critical,
            "Only {Free} bytes are free on the disk. This node is suspending replication until space is freed.")]
        public static partial void SuspendingReplication(ILogger logger, long free);
    }
}
