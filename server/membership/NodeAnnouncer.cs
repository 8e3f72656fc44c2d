using System.Net;
using Grpc.Core;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Sends this node's name and current address to the other nodes until it is a member, so that it can be added by name.
/// It continues while the node catches up, because the leader or the node's address may change in the meantime.
/// </summary>
internal sealed partial class NodeAnnouncer(
    LocalNode node, PeerTable peers, IClusterLog raft, NodeReportBuilder reports, MemberDiscovery discovery) : IMonitor
{
    private static readonly TimeSpan AnnounceInterval = TimeSpan.FromSeconds(1);

    // Generous, because the other node may be starting. An unreachable node fails sooner, at the connect timeout.
    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = node.Loggers.CreateLogger<NodeAnnouncer>();

    // The open connections, by peer address. Only one round of announcements runs at a time.
    private readonly Dictionary<IPEndPoint, PeerLink> _linksByAddress = [];
    private PeriodicTask? _announceLoop;
    private string? _lastLoggedRejection;
    private bool _isMember;
    private volatile bool _hasFoundCluster;

    /// <summary>A node's report, or why the two nodes reject each other. Neither if it is unreachable.</summary>
    internal sealed record Response(MemberAddress Address, NodeReport? Report, string? Rejection);

    /// <summary>True if a member of a cluster responded to the latest announcement.</summary>
    public bool HasFoundCluster => _hasFoundCluster;

    /// <summary>The member list in a report; empty unless its sender belongs to a cluster and has the list.</summary>
    public static IReadOnlyList<ClusterMember> GetReportedMembers(NodeReport? report) =>
        report is { ClusterId.Length: > 0 } ? ClusterMember.DecodeList(report.MemberList.Span) : [];

    public void Start()
    {
        if (!IsMember())
        {
            _announceLoop = new PeriodicTask(AnnounceInterval, RunAnnounceRoundAsync, _logger);
            _announceLoop.Start();
        }
    }

    /// <summary>Sends one announcement to each other member in the settings. Call this only before starting.</summary>
    public async Task<Response[]> AnnounceOnceAsync(CancellationToken token) =>
        await AnnounceAsync(await discovery.ResolveMembersAsync(), token);

    public async ValueTask DisposeAsync()
    {
        await (_announceLoop?.DisposeAsync() ?? ValueTask.CompletedTask);
        CloseLinksExcept([]);
    }

    // Stays true once set, so that a removed node does not offer itself again.
    private bool IsMember() => _isMember |= peers.GetClusterId() is not null
        && (raft.IsNodeRemoved(node.NodeId) || raft.Members.Any(member => member.NodeId == node.NodeId));

    private async Task RunAnnounceRoundAsync(CancellationToken token)
    {
        if (IsMember())
        {
            CloseLinksExcept([]);
            return;
        }

        var responses = await AnnounceAsync(
            (await FindTargetsAsync(token)).DistinctBy(static it => it.PeerEndPoint), token);
        var members = GetReportedMembers(
            responses.Select(static it => it.Report).MaxBy(static it => it?.MembersVersion));
        _hasFoundCluster = members.Count > 0;
        peers.ReportedMembers = _hasFoundCluster ? [.. members.Select(MemberAddress.From)] : peers.ReportedMembers;
        var rejection = responses.Select(static it => it.Rejection).FirstOrDefault(static it => it is not null);
        if (rejection is not null && rejection != _lastLoggedRejection)
        {
            _lastLoggedRejection = rejection;
            Log.Rejected(_logger, rejection);
        }
    }

    // The settings may not name the leader, so this also uses the members that other nodes have reported.
    private async Task<IEnumerable<MemberAddress>> FindTargetsAsync(CancellationToken token)
    {
        List<MemberAddress> targets = [.. await discovery.ResolveMembersAsync(), .. peers.ReportedMembers];
        if (peers.LastReportBeforeJoining is { } caller)
        {
            targets.Add(MemberAddress.From(caller));
        }

        if (node.Settings.JoinAddress is { } join
            && await MemberAddress.ResolveEndPointAsync(join, Dns.GetHostAddressesAsync, node.Time, token)
                is { } address)
        {
            targets.Add(new MemberAddress("", address, address));
        }

        return targets.Where(target => target.Name != node.Settings.Name);
    }

    private Task<Response[]> AnnounceAsync(IEnumerable<MemberAddress> targets, CancellationToken token)
    {
        var others = targets.Where(target => target.Name != node.Settings.Name).ToArray();
        CloseLinksExcept(others.Select(static target => target.PeerEndPoint));
        var ownReport = reports.Build();
        return Task.WhenAll(others.Select(target => target.IsResolved
            ? SendAnnouncementAsync(target, GetOrOpenLink(target), ownReport, token)
            : Task.FromResult(new Response(target, null, null))));
    }

    private async Task<Response> SendAnnouncementAsync(
        MemberAddress target, PeerLink link, NodeReport ownReport, CancellationToken token)
    {
        using var timeout = new CallTimeout(AnnounceTimeout, node.Time, token);
        try
        {
            var report = await new PeerService.PeerServiceClient(link.Invoker).AnnounceAsync(
                ownReport, cancellationToken: timeout.Token);
            var mismatch = peers.GetMismatchReason(report);
            return new Response(target, mismatch is null ? report : null, mismatch);
        }
        catch (RpcException e)
        {
            token.ThrowIfCancellationRequested();
            return new Response(target, null, e.StatusCode == StatusCode.FailedPrecondition ? e.Status.Detail : null);
        }
    }

    private PeerLink GetOrOpenLink(MemberAddress target) =>
        _linksByAddress.TryGetValue(target.PeerEndPoint, out var link)
            ? link
            : _linksByAddress[target.PeerEndPoint] = peers.OpenLink(target);

    private void CloseLinksExcept(IEnumerable<IPEndPoint> kept)
    {
        foreach (var address in _linksByAddress.Keys.Except(kept).ToArray())
        {
            _linksByAddress[address].Dispose();
            _linksByAddress.Remove(address);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "This node cannot announce itself to another node: {Why}")]
        public static partial void Rejected(ILogger logger, string why);
    }
}
