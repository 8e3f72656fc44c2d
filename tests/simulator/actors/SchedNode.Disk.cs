using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Tests.Simulator.Clock;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator.Actors;

/// <content>Disk health checks, for simulations that inject disk hangs.</content>
internal sealed partial class SchedNode
{
    private const long DiskLook = 200 * Timeline.Millisecond;

    private readonly DiskState _diskState;

    private void WatchDisk(LocalNode self, LeadershipTransfer leadershipTransfer)
    {
        if (_world.HasFault(FaultKind.HangDisk))
        {
            AskDisk();
            LookAtDisk(new DiskHangMonitor(self, _status, Runtime, _peers, leadershipTransfer));
        }
    }

    private void AskDisk()
    {
        _diskState.BeginProbe();
        Log.WhenDiskResponds(() =>
        {
            _diskState.CompleteProbe(hasWritten: true);
            Process.After(Timeline.Second, AskDisk);
        });
    }

    private void LookAtDisk(DiskHangMonitor monitor) =>
        Process.After(DiskLook, () => Process.Scheduler.Post(() => _ = LookAtDiskAsync(monitor)));

    private async Task LookAtDiskAsync(DiskHangMonitor monitor)
    {
        try
        {
            await monitor.CheckDiskAsync(CancellationToken.None);
            LookAtDisk(monitor);
        }
        catch (Exception error)
        {
            _world.Fail(error);
        }
    }
}
