using System.Net;
using Grpc.Core;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>
/// Asks the <c>--join</c> cluster to add this node, retrying until it is a member. The node's certificate authorizes
/// the request. The leader applies the same checks as for <c>schedctl cluster add</c>: a node that has lost its disk is
/// rejected.
/// </summary>
internal sealed partial class JoinRequester(LocalNode node, PeerTable peers, IClusterLog raft) : IMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = node.Loggers.CreateLogger<JoinRequester>();
    private PeriodicTask? _loop;
    private string _lastReason = "";

    // Stays true once set, so that a removed node does not ask to join again.
    private bool _isMember;

    public void Start()
    {
        if (node.Settings.Join is { } join && !IsMember())
        {
            Log.Requesting(_logger, join);
            _loop = new PeriodicTask(
                Interval, token => IsMember() ? Task.CompletedTask : TryJoinAsync(join, token), _logger);
            _loop.Start();
        }
    }

    public async ValueTask DisposeAsync() => await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);

    private bool IsMember() => _isMember |= raft.Members.Any(member => member.NodeId == node.NodeId);

    private async Task TryJoinAsync(string join, CancellationToken token)
    {
        var reason = await RequestJoinAsync(join, token);
        if (reason.Length > 0 && reason != _lastReason)
        {
            _lastReason = reason;
            Log.NotAddedYet(_logger, join, reason);
        }
    }

    // Returns why the cluster has not added this node yet; empty while the join is in progress.
    private async Task<string> RequestJoinAsync(string join, CancellationToken token)
    {
        if (await MemberAddress.FindEndPointAsync(join, Dns.GetHostAddressesAsync, node.Time, token) is not { } address)
        {
            return $"The host of {join} cannot be resolved.";
        }

        using var limit = new CallTimeout(Timeout, node.Time, token);
        var options = new CallOptions(cancellationToken: limit.Token);
        try
        {
            using var seed = peers.Connect(new MemberAddress("", address, address));
            var cluster = await ClientOf(seed).ListMembersAsync(new GetClusterRequest(), options);
            if (cluster.Members.FirstOrDefault(static member => member.IsLeader) is not { } leader)
            {
                return "It has no leader.";
            }

            var own = node.Settings.Own;
            using var link = peers.Connect(new MemberAddress(
                leader.Name, IPEndPoint.Parse(leader.RaftAddress), IPEndPoint.Parse(leader.PeerAddress)));
            await ClientOf(link).JoinAsync(
                new AddMemberRequest { Name = own.Name, RaftAddress = $"{own.Raft}", PeerAddress = $"{own.Peer}" },
                options);
            return "";
        }
        catch (RpcException e)
        {
            token.ThrowIfCancellationRequested();
            return e.Trailers.Count > 0 ? e.Status.Detail : $"No member is reachable at {join}.";
        }
    }

    private static PeerService.PeerServiceClient ClientOf(PeerLink link) => new(link.Invoker);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "Requesting to join the cluster at {Join}.")]
        public static partial void Requesting(ILogger logger, string join);

        [LoggerMessage(2, LogLevel.Warning,
            "The cluster at {Join} has not added this node yet. {Why} To ask another member, change --join, or run: "
            + "schedd setup --join ADDRESS")]
        public static partial void NotAddedYet(ILogger logger, string join, string why);
    }
}
