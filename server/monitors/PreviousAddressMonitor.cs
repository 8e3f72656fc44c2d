using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;

namespace Sched.Server.Monitors;

/// <summary>
/// Detects whether this node's data directory was copied from a node that is still running, by probing the node's
/// previous address. Needed only in a single-node cluster, and only if the startup probe timed out. In a larger cluster
/// the other members detect duplicates (<see cref="PeerExchange"/>).
/// </summary>
internal sealed class PreviousAddressMonitor(
    LocalNode node, PeerTable peers, MemberDiscovery discovery, DuplicateNodeDetector duplicates, NodeExit exit)
    : IMonitor
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2);

    // This node exits only if it finds a duplicate within this time after startup. A duplicate that appears later is
    // probably a replaced machine with stale data, so an operator must decide which to stop.
    private static readonly TimeSpan ExitOnDuplicateWindow = TimeSpan.FromMinutes(1);

    private MemberAddress? _previousAddress;
    private long _startedAt;
    private PeriodicTask? _loop;

    public void Start()
    {
        (_previousAddress, _startedAt) = (duplicates.UnverifiedPreviousAddress, node.Time.GetTimestamp());
        if (_previousAddress is not null)
        {
            _loop = new PeriodicTask(
                ProbeInterval, ProbeForDuplicateAsync, node.Loggers.CreateLogger<PreviousAddressMonitor>());
            _loop.Start();
        }
    }

    public async ValueTask DisposeAsync() => await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);

    private async Task ProbeForDuplicateAsync(CancellationToken token)
    {
        if (_previousAddress is not { } address || peers.PeerLinks.Count > 0)
        {
            return;
        }

        var (other, isTimedOut) = await discovery.ProbeAddressAsync(address, token);
        if (other?.NodeId != node.NodeId || other.Process == node.ProcessId)
        {
            _previousAddress = isTimedOut ? address : null;
        }
        else if (!other.IsWaiting)
        {
            await ReportDuplicateAsync(address);
        }
    }

    private async Task ReportDuplicateAsync(MemberAddress address)
    {
        var message = $"Two processes are serving from copies of the data directory of '{address.Name}': one at "
            + $"{address.RaftEndPoint}, and this one at {node.Settings.RaftEndPoint}. "
            + "Stop one of them and empty its data directory.";
        duplicates.FireAlert(message);
        if (node.Time.GetElapsedTime(_startedAt) < ExitOnDuplicateWindow)
        {
            // Startup overwrote the stored address. Restore it, so that the next start also checks the old address for
            // a running copy of this node.
            await discovery.SaveAddressAsync(address);

            // When restarted, this node waits for the process at the previous address to stop.
            exit.FailStop(message);
        }
    }
}
