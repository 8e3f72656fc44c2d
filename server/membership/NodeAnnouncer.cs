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
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // Generous, because the other node may be starting. An unreachable node fails sooner, at the connect timeout.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = node.Loggers.CreateLogger<NodeAnnouncer>();

    // The open connections, by peer address. Only one round of announcements runs at a time.
    private readonly Dictionary<IPEndPoint, PeerLink> _links = [];
    private PeriodicTask? _loop;
    private string? _lastRejection;
    private bool _isMember;
    private volatile bool _hasFoundCluster;

    /// <summary>A node's report, or why the two nodes reject each other. Neither if it is unreachable.</summary>
    internal sealed record Response(MemberAddress Address, NodeReport? Report, string? Rejection);

    /// <summary>True if a member of a cluster responded to the latest announcement.</summary>
    public bool HasFoundCluster => _hasFoundCluster;

    /// <summary>The member list in a report; empty unless its sender belongs to a cluster and has the list.</summary>
    public static IReadOnlyList<ClusterMember> MembersIn(NodeReport? report) =>
        report is { ClusterId.Length: > 0 } ? ClusterMember.ReadList(report.MemberList.Span) : [];

    public void Start()
    {
        if (!IsMember())
        {
            _loop = new PeriodicTask(Interval, RunAsync, _logger);
            _loop.Start();
        }
    }

    /// <summary>Sends one announcement to each other member in the settings. Call this only before starting.</summary>
    public async Task<Response[]> AnnounceOnceAsync(CancellationToken token) =>
        await AnnounceAsync(await discovery.ResolveMembersAsync(), token);

    public async ValueTask DisposeAsync()
    {
        await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);
        CloseExcept([]);
    }

    // Stays true once set, so that a removed node does not offer itself again.
    private bool IsMember() => _isMember |= peers.ClusterId() is not null
        && (raft.IsRemoved(node.NodeId) || raft.Members.Any(member => member.NodeId == node.NodeId));

    private async Task RunAsync(CancellationToken token)
    {
        if (IsMember())
        {
            CloseExcept([]);
            return;
        }

        var responses = await AnnounceAsync((await FindTargetsAsync(token)).DistinctBy(static it => it.Peer), token);
        var members = MembersIn(responses.Select(static it => it.Report).MaxBy(static it => it?.MembersVersion));
        _hasFoundCluster = members.Count > 0;
        peers.Reported = _hasFoundCluster ? [.. members.Select(MemberAddress.Of)] : peers.Reported;
        var rejection = responses.Select(static it => it.Rejection).FirstOrDefault(static it => it is not null);
        if (rejection is not null && rejection != _lastRejection)
        {
            _lastRejection = rejection;
            Log.Rejected(_logger, rejection);
        }
    }

    // The settings may not name the leader, so this also uses the members that other nodes have reported.
    private async Task<IEnumerable<MemberAddress>> FindTargetsAsync(CancellationToken token)
    {
        List<MemberAddress> targets = [.. await discovery.ResolveMembersAsync(), .. peers.Reported];
        if (peers.LastCaller is { } caller)
        {
            targets.Add(MemberAddress.Of(caller));
        }

        if (node.Settings.Join is { } join
            && await MemberAddress.FindEndPointAsync(join, Dns.GetHostAddressesAsync, node.Time, token) is { } address)
        {
            targets.Add(new MemberAddress("", address, address));
        }

        return targets.Where(target => target.Name != node.Settings.Name);
    }

    private Task<Response[]> AnnounceAsync(IEnumerable<MemberAddress> targets, CancellationToken token)
    {
        var others = targets.Where(target => target.Name != node.Settings.Name).ToArray();
        CloseExcept(others.Select(static target => target.Peer));
        var own = reports.Build();
        return Task.WhenAll(others.Select(target => target.IsKnown
            ? SendAsync(target, LinkTo(target), own, token)
            : Task.FromResult(new Response(target, null, null))));
    }

    private async Task<Response> SendAsync(MemberAddress target, PeerLink link, NodeReport own, CancellationToken token)
    {
        using var limit = new CallTimeout(Timeout, node.Time, token);
        try
        {
            var report = await new PeerService.PeerServiceClient(link.Invoker).AnnounceAsync(
                own, cancellationToken: limit.Token);
            var mismatch = peers.Mismatch(report);
            return new Response(target, mismatch is null ? report : null, mismatch);
        }
        catch (RpcException e)
        {
            token.ThrowIfCancellationRequested();
            return new Response(target, null, e.StatusCode == StatusCode.FailedPrecondition ? e.Status.Detail : null);
        }
    }

    private PeerLink LinkTo(MemberAddress target) =>
        _links.TryGetValue(target.Peer, out var link) ? link : _links[target.Peer] = peers.Connect(target);

    private void CloseExcept(IEnumerable<IPEndPoint> kept)
    {
        foreach (var address in _links.Keys.Except(kept).ToArray())
        {
            _links[address].Dispose();
            _links.Remove(address);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "This node cannot announce itself to another node: {Why}")]
        public static partial void Rejected(ILogger logger, string why);
    }
}
