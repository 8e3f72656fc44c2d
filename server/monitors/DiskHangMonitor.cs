using Sched.Leader;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;

namespace Sched.Server.Monitors;

/// <summary>
/// Handles a hung disk: raises an alert and transfers leadership to a member with a responsive disk. If there is none,
/// this node remains leader and rejects writes until its disk responds.
/// </summary>
internal sealed class DiskHangMonitor(
    LocalNode node, NodeStatus status, LeaderRuntime runtime, PeerTable peers, LeadershipTransfer leadershipTransfer)
    : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    private PeriodicTask? _loop;

    public void Start()
    {
        _loop = new PeriodicTask(CheckInterval, CheckDiskAsync, node.Loggers.CreateLogger<DiskHangMonitor>());
        _loop.Start();
    }

    public async ValueTask DisposeAsync() => await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);

    /// <summary>Waits for work that uses the disk. Returns false if the disk hangs first.</summary>
    public async Task<bool> WaitUnlessHungAsync(Task work)
    {
        while (!work.IsCompleted && !status.Disk.IsHung)
        {
            await Task.WhenAny(work, Task.Delay(CheckInterval));
        }

        return work.IsCompleted;
    }

    /// <summary>Waits for startup to finish. Gives up if shutdown has been requested and the disk is hung.</summary>
    public async Task WaitForStartupAsync(Task starting, CancellationToken stopping)
    {
        var stopped = Task.Delay(Timeout.InfiniteTimeSpan, stopping);
        await Task.WhenAny(starting, stopped);
        if (!await WaitUnlessHungAsync(starting))
        {
            throw new OperationCanceledException(stopping);
        }

        await starting;
    }

    /// <summary>Checks the disk once.</summary>
    public async Task CheckDiskAsync(CancellationToken token)
    {
        status.Disk.CheckForHang();
        if (!status.Disk.IsHung)
        {
            status.Alerts.Resolve(NodeAlerts.DiskHung);
            return;
        }

        status.Alerts.RaiseOrResolve(
            NodeAlerts.DiskHung,
            $"A write to '{node.Settings.DataDirectory}' did not complete within a second. This node cannot lead until "
            + "the disk responds. Check the disk and its connection.");
        if (runtime.Term >= 0 && peers.PeerLinks.Count > 0 && !status.IsStopping)
        {
            await leadershipTransfer.StepDownUnhealthyAsync(() => status.Disk.IsHung, token);
        }
    }
}
