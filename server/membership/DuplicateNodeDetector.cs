using System.Collections.Concurrent;
using System.Net;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Peers;
using Sched.Server.Settings;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Detects two processes with the same node ID, after a data directory, disk or VM was cloned. Both would vote as the
/// same member, which could elect two leaders. The process that the peers already know continues; the other must wait
/// until it is gone.
/// </summary>
internal sealed class DuplicateNodeDetector(
    LocalNode node, NodeAlerts alerts, PeerTable peers, MemberDiscovery discovery)
{
    // How long the alert keeps firing after the duplicate was last seen. A waiting duplicate retries every two seconds.
    private static readonly TimeSpan AlertResolveDelay = TimeSpan.FromSeconds(10);

    // One lock per node ID. Two processes may report concurrently, and only the first must be accepted.
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _nodeLocks = [];
    private long _duplicateSeenAt;

    /// <summary>This node's previous address if the startup duplicate check timed out there; otherwise null.</summary>
    public MemberAddress? UnverifiedPreviousAddress { get; private set; }

    /// <summary>
    /// Whether the known process has priority for the node ID, in which case the given process must wait. If both are
    /// waiting, the smaller process ID wins.
    /// </summary>
    public static bool HasKnownProcessPriority(NodeIdentity? known, string nodeId, string process) =>
        known?.NodeId == nodeId
        && known.Process != process
        && (!known.IsWaiting || string.CompareOrdinal(known.Process, process) < 0);

    /// <summary>
    /// Checks a member's status report. Returns a rejection reason if another process is running with the same node ID.
    /// </summary>
    /// <param name="report">The member's report.</param>
    /// <param name="from">
    /// The request's source address. The reported address is not enough, because a duplicate node may report the same
    /// address as the original.
    /// </param>
    public async Task<string?> CheckReportForDuplicateAsync(NodeReport report, IPAddress? from)
    {
        if (peers.FindLink(report.Name)?.IsReportFromMember(report) != true)
        {
            return null;
        }

        // Do not cancel the check if the caller gives up. Probing an unresponsive address takes several seconds, so the
        // check might otherwise never complete.
        var nodeLock = _nodeLocks.GetOrAdd(report.NodeId, static _ => new SemaphoreSlim(1, 1));
        await nodeLock.WaitAsync();
        try
        {
            var link = peers.FindLink(report.Name);
            if (link?.LastReport?.Process != report.Process
                && await FindConflictAsync(link!.Member, report, from) is { } error)
            {
                return error;
            }

            // Look up the link again, because it is replaced if the member has moved.
            peers.FindLink(report.Name)?.RecordReport(report);
            return null;
        }
        finally
        {
            nodeLock.Release();
        }
    }

    /// <summary>
    /// Returns an error message if another process with this node's ID responds at this node's previous or configured
    /// address; otherwise null.
    /// </summary>
    public async Task<string?> FindDuplicateOfSelfAsync(ClusterMember before, CancellationToken token)
    {
        var (previous, current) = (MemberAddress.From(before), node.Settings.LocalAddress);
        MemberAddress[] addresses =
            previous.PeerEndPoint.Equals(current.PeerEndPoint) ? [previous] : [previous, current];
        var probes = await Task.WhenAll(addresses.Select(address => discovery.ProbeAddressAsync(address, token)));
        UnverifiedPreviousAddress = probes[0].IsTimedOut ? previous : null;
        foreach (var (address, probe) in addresses.Zip(probes))
        {
            if (HasKnownProcessPriority(probe.Node, node.NodeId, node.ProcessId))
            {
                return ReportDuplicate(
                    current.Name,
                    address,
                    address.RaftEndPoint.Equals(current.RaftEndPoint) ? "here" : $"at {current.RaftEndPoint}");
            }
        }

        return null;
    }

    /// <summary>Fires the alert, or keeps it firing. <see cref="ResolveAlertIfStale"/> resolves it.</summary>
    public void FireAlert(string message)
    {
        Volatile.Write(ref _duplicateSeenAt, node.Time.GetTimestamp());
        alerts.RaiseOrResolve(NodeAlerts.DuplicateNodeId, message);
    }

    /// <summary>Resolves the alert once the duplicate has not been seen for a while.</summary>
    public void ResolveAlertIfStale()
    {
        if (node.Time.GetElapsedTime(Volatile.Read(ref _duplicateSeenAt)) > AlertResolveDelay)
        {
            alerts.RaiseOrResolve(NodeAlerts.DuplicateNodeId, null);
        }
    }

    private async Task<string?> FindConflictAsync(MemberAddress known, NodeReport report, IPAddress? from)
    {
        var reported = MemberAddress.From(report);
        if (HasKnownProcessPriority(
            (await discovery.ProbeAddressAsync(known, CancellationToken.None)).Node, report.NodeId, report.Process))
        {
            return ReportDuplicate(
                report.Name,
                known,
                reported.RaftEndPoint.Equals(known.RaftEndPoint) ? $"at {from}" : $"at {reported.RaftEndPoint}");
        }

        // The node has moved. Record that now instead of waiting for discovery.
        if (known.NodeId.Length > 0
            && known != reported
            && (await discovery.IdentifyNodeAsync(reported, CancellationToken.None))?.Process == report.Process)
        {
            await discovery.SaveAddressAsync(reported);
        }

        return null;
    }

    private string ReportDuplicate(string name, MemberAddress known, string other)
    {
        var text = $"Two processes are using copies of the data directory of '{name}': one at {known.RaftEndPoint}, "
            + $"one {other}. The second stays inactive until the first stops. Stop one, and empty its directory.";
        FireAlert(text);
        return text;
    }
}
