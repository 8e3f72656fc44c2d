using Grpc.Core;
using Sched.Raft;
using Sched.Server.Settings;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Peers;

/// <summary>
/// The members of the cluster and the connections to them. The members come from the node's settings until it has the
/// replicated member list.
/// </summary>
internal sealed class PeerTable : IPeerDirectory, IDisposable
{
    private readonly NodeSettings _settings;
    private readonly Func<MemberAddress, PeerLink> _createLink;
    private readonly WaitingNodes _waitingNodes;

    // Guards changes to the member list. Links to removed members are kept open in _retiredLinks, because RPCs may
    // still be using them.
    private readonly Lock _changeLock = new();
    private readonly List<PeerLink> _retiredLinks = [];
    private volatile IReadOnlyList<MemberAddress> _members = [];
    private volatile IReadOnlyList<PeerLink> _peerLinks = [];

    /// <param name="tls">Encrypts the connections; null for plain text on loopback.</param>
    /// <param name="connect">Creates the connection to a member; null to open a gRPC channel.</param>
    public PeerTable(
        NodeSettings settings, TimeProvider time, PeerTls? tls, Func<MemberAddress, CallInvoker>? connect = null)
    {
        (_settings, _waitingNodes) = (settings, new WaitingNodes(time));
        _createLink = member => new PeerLink(member, time, tls, connect?.Invoke(member), () => GetClusterId());
        ReplaceMembers(settings.Members);
    }

    /// <summary>Raised after the members have changed, on any thread.</summary>
    public event Action? Changed;

    /// <summary>The node that this node, as the leader, has admitted and is catching up; null if none.</summary>
    public MemberAddress? JoiningNode { get; set; }

    /// <summary>The members that other nodes have reported to this node while it is not a member.</summary>
    public IReadOnlyList<MemberAddress> ReportedMembers { get; set; } = [];

    /// <summary>All members, including this node if it is one.</summary>
    public IReadOnlyList<MemberAddress> Members => _members;

    public IReadOnlyList<PeerLink> PeerLinks => _peerLinks;

    /// <summary>This node's cluster ID; null if it has none yet.</summary>
    public Func<Guid?> GetClusterId { get; init; } = static () => null;

    Guid? IPeerDirectory.ClusterId => GetClusterId();

    long IPeerDirectory.LowestLogIndex => FindMostLaggingMember().Index;

    /// <summary>
    /// The last report that a member of a cluster sent while this node had no member list; null if there was none.
    /// </summary>
    public NodeReport? LastReportBeforeJoining { get; set; }

    /// <summary>The last node of another cluster that took this node for a member; null if there was none.</summary>
    public MemberAddress? LastForeignClusterCaller { get; set; }

    /// <summary>The nodes that are waiting to become members.</summary>
    public IEnumerable<WaitingNodes.Entry> NodesWaitingToJoin =>
        _waitingNodes.RecentEntries.Where(node => _members.All(member => member.NodeId != node.Address.NodeId));

    /// <summary>Records that a node is waiting to become a member.</summary>
    public void RecordWaitingNode(MemberAddress address, bool isAdmitted) =>
        _waitingNodes.RecordWaitingNode(address, isAdmitted);

    /// <summary>Replaces the list. Members that stay keep their connection and their last report.</summary>
    public void ReplaceMembers(IReadOnlyList<MemberAddress> members)
    {
        lock (_changeLock)
        {
            var old = _peerLinks;
            PeerLink[] others =
            [
                .. members.Where(member => member.Name != _settings.Name)
                    .Select(member => old.FirstOrDefault(link => link.Member == member) ?? _createLink(member)),
            ];
            _retiredLinks.AddRange(old.Except(others));
            (_members, _peerLinks) = (members, others);
        }

        Changed?.Invoke();
    }

    /// <summary>
    /// Whether a certificate names a member of the cluster that this node is about to join. If the settings name no
    /// other node, there is nothing to compare with, and the first cluster to admit this node gets it.
    /// </summary>
    public bool IsTrustedLeaderWhileJoining(PeerCertificate certificate) => ReportedMembers is { Count: > 0 } reported
        ? reported.Any(member => certificate.SubjectNames.Contains(member.Name))
        : IsCertificateOfConfiguredMember(certificate) || _settings is { Members.Count: 1, JoinAddress: null };

    /// <summary>Whether a certificate names a member in this node's settings.</summary>
    public bool IsCertificateOfConfiguredMember(PeerCertificate certificate) =>
        _settings.Members.Any(member => certificate.SubjectNames.Contains(member.Name));

    /// <summary>Adopts the replicated member list, unless this node has none yet.</summary>
    public void AdoptRaftMembers(IReadOnlyList<ClusterMember> members)
    {
        if (members.Count > 0)
        {
            ReplaceMembers([.. members.Select(MemberAddress.From)]);
        }
    }

    /// <summary>Connects to a node that is not a member yet. The caller closes the connection.</summary>
    public PeerLink OpenLink(MemberAddress node) => _createLink(node);

    /// <summary>Finds another member; null for this node and for unknown names.</summary>
    public PeerLink? FindLink(string? name) => PeerLinks.FirstOrDefault(link => link.Member.Name == name);

    /// <summary>
    /// The member with the lowest log index, and that index. Uses an unreachable member's last report, or 0 if it never
    /// reported.
    /// </summary>
    public (long Index, string Member) FindMostLaggingMember()
    {
        var lowest = (Index: long.MaxValue, Member: _settings.Name);
        foreach (var link in PeerLinks)
        {
            var index = link.LastReport?.LogIndex ?? 0;
            if (index < lowest.Index)
            {
                lowest = (index, link.Member.Name);
            }
        }

        return lowest;
    }

    /// <summary>
    /// True if a majority of members, not counting this node, has checkpointed all log entries up to this index.
    /// </summary>
    public bool IsPersistedByOtherMajority(long index) => _members.Count / 2 < PeerLinks.Count(
        link => link is { IsReachable: true, LastReport: { } report }
            && Math.Min(report.CommitIndex, report.LastIndex - report.RetainedEntries) >= index);

    /// <summary>The member that reports itself as leader, if any.</summary>
    public string? FindLeaderName() => PeerLinks
        .Where(static link => link is { IsReachable: true, LastReport.IsLeader: true })
        .MaxBy(static link => link.LastReport!.Term)?.Member.Name;

    /// <summary>The names of the unreachable members.</summary>
    public IReadOnlyCollection<string> GetUnreachableNames() =>
        [.. PeerLinks.Where(link => !link.IsReachable).Select(link => link.Member.Name)];

    /// <summary>Members that have lost their disk and are running with an empty data directory.</summary>
    public IEnumerable<string> GetMembersWithDataLoss() =>
        GetUnreachableNames().Intersect(NodesWaitingToJoin.Select(static node => node.Address.Name));

    /// <summary>The address at which clients reach another member; null when it is unknown.</summary>
    public string? GetApiAddress(string? name) =>
        FindLink(name)?.LastReport is { ApiAddress.Length: > 0 } report ? report.ApiAddress : null;

    /// <summary>Why this node rejects another node; null when it accepts it.</summary>
    public string? GetRejectionReason(NodeReport report) => GetMismatchReason(report) ?? (FindLink(report.Name) is null
        ? $"Node '{report.Name}' is not a member of the cluster of '{_settings.Name}'."
        : null);

    /// <summary>Whether a node runs a release from which there is no rolling upgrade: 0.1 or 1.0.0-rc.1.</summary>
    public static bool IsTooOld(NodeReport report) =>
        report.Version.Split('+')[0] is "1.0.0-rc.1" or ['0', '.', ..];

    /// <summary>Why another node cannot be in the same cluster as this node; null if it can.</summary>
    public string? GetMismatchReason(NodeReport report)
    {
        if (report.Format != FormatVersion.Current)
        {
            return $"Node '{report.Name}' has version {report.Version} and uses format {report.Format}, but "
                + $"'{_settings.Name}' uses format {FormatVersion.Current}. Run the same version of schedd on all "
                + "nodes.";
        }

        if (IsTooOld(report))
        {
            return $"Node '{report.Name}' runs Sched {report.Version}, which cannot share a cluster with this version. "
                + "Stop all nodes, install the new version on each, and start them again.";
        }

        if (report.Cluster != _settings.ClusterName)
        {
            return $"Node '{report.Name}' belongs to cluster '{report.Cluster}', not to '{_settings.ClusterName}'.";
        }

        return IsOtherCluster(report.ClusterId)
            ? $"Node '{report.Name}' belongs to cluster {report.ClusterId}, and '{_settings.Name}' to "
                + $"{GetClusterId()}: one of their data directories is left over from another cluster."
            : null;
    }

    /// <summary>True if both this node and the holder of the ID belong to a cluster, and not to the same.</summary>
    public bool IsOtherCluster(string clusterId) =>
        clusterId.Length > 0 && GetClusterId() is { } own && clusterId != own.ToString();

    public void Dispose()
    {
        foreach (var link in PeerLinks.Concat(_retiredLinks))
        {
            link.Dispose();
        }
    }
}
