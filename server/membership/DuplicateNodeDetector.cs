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
    private static readonly TimeSpan AlertDuration = TimeSpan.FromSeconds(10);

    // One lock per node ID. Two processes may report concurrently, and only the first must be accepted.
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _nodeLocks = [];
    private long _seenAt;

    /// <summary>This node's previous address if the startup duplicate check timed out there; otherwise null.</summary>
    public MemberAddress? UnverifiedAddress { get; private set; }

    /// <summary>
    /// Whether the known process has priority for the node ID, in which case the given process must wait. If both are
    /// waiting, the smaller process ID wins.
    /// </summary>
    public static bool HasPriority(NodeIdentity? known, string nodeId, string process) =>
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
    public async Task<string?> CheckReportAsync(NodeReport report, IPAddress? from)
    {
        if (peers.Find(report.Name)?.IsFrom(report) != true)
        {
            return null;
        }

        // Do not cancel the check if the caller gives up. Probing an unresponsive address takes several seconds, so the
        // check might otherwise never complete.
        var nodeLock = _nodeLocks.GetOrAdd(report.NodeId, static _ => new SemaphoreSlim(1, 1));
        await nodeLock.WaitAsync();
        try
        {
            var link = peers.Find(report.Name);
            if (link?.Report?.Process != report.Process
                && await FindConflictAsync(link!.Member, report, from) is { } error)
            {
                return error;
            }

            // Look up the link again, because it is replaced if the member has moved.
            peers.Find(report.Name)?.Receive(report);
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
    public async Task<string?> CheckSelfAsync(ClusterMember before, CancellationToken token)
    {
        var (previous, now) = (MemberAddress.Of(before), node.Settings.Own);
        MemberAddress[] addresses = previous.Peer.Equals(now.Peer) ? [previous] : [previous, now];
        var probes = await Task.WhenAll(addresses.Select(address => discovery.ProbeAsync(address, token)));
        UnverifiedAddress = probes[0].IsTimedOut ? previous : null;
        foreach (var (address, probe) in addresses.Zip(probes))
        {
            if (HasPriority(probe.Node, node.NodeId, node.ProcessId))
            {
                return Raise(now.Name, address, address.Raft.Equals(now.Raft) ? "here" : $"at {now.Raft}");
            }
        }

        return null;
    }

    /// <summary>Fires the alert, or keeps it firing. <see cref="ResolveIfQuiet"/> resolves it.</summary>
    public void Alert(string message)
    {
        Volatile.Write(ref _seenAt, node.Time.GetTimestamp());
        alerts.Set(NodeAlerts.DuplicateNodeId, message);
    }

    /// <summary>Resolves the alert once the duplicate has not been seen for a while.</summary>
    public void ResolveIfQuiet()
    {
        if (node.Time.GetElapsedTime(Volatile.Read(ref _seenAt)) > AlertDuration)
        {
            alerts.Set(NodeAlerts.DuplicateNodeId, null);
        }
    }

    private async Task<string?> FindConflictAsync(MemberAddress known, NodeReport report, IPAddress? from)
    {
        var reported = MemberAddress.Of(report);
        if (HasPriority(
            (await discovery.ProbeAsync(known, CancellationToken.None)).Node, report.NodeId, report.Process))
        {
            return Raise(report.Name, known, reported.Raft.Equals(known.Raft) ? $"at {from}" : $"at {reported.Raft}");
        }

        // The node has moved. Record that now instead of waiting for discovery.
        if (known.NodeId.Length > 0
            && known != reported
            && (await discovery.IdentifyAsync(reported, CancellationToken.None))?.Process == report.Process)
        {
            await discovery.SaveAddressAsync(reported);
        }

        return null;
    }

    private string Raise(string name, MemberAddress known, string other)
    {
        var text = $"Two processes are using copies of the data directory of '{name}': one at {known.Raft}, one "
            + $"{other}. The second stays inactive until the first stops. Stop one, and empty its "
            + "directory.";
        Alert(text);
        return text;
    }
}
