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
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = node.Loggers.CreateLogger<JoinRequester>();
    private PeriodicTask? _retryLoop;
    private string _lastFailureReason = "";

    // Stays true once set, so that a removed node does not ask to join again.
    private bool _isMember;

    public void Start()
    {
        if (node.Settings.JoinAddress is { } join && !IsMember())
        {
            Log.Requesting(_logger, join);
            _retryLoop = new PeriodicTask(
                RetryInterval, token => IsMember() ? Task.CompletedTask : TryJoinAsync(join, token), _logger);
            _retryLoop.Start();
        }
    }

    public async ValueTask DisposeAsync() => await (_retryLoop?.DisposeAsync() ?? ValueTask.CompletedTask);

    private bool IsMember() => _isMember |= raft.Members.Any(member => member.NodeId == node.NodeId);

    private async Task TryJoinAsync(string join, CancellationToken token)
    {
        var reason = await RequestJoinAsync(join, token);
        if (reason.Length > 0 && reason != _lastFailureReason)
        {
            _lastFailureReason = reason;
            Log.NotAddedYet(_logger, join, reason);
        }
    }

    // Returns why the cluster has not added this node yet; empty while the join is in progress.
    private async Task<string> RequestJoinAsync(string join, CancellationToken token)
    {
        if (await MemberAddress.ResolveEndPointAsync(join, Dns.GetHostAddressesAsync, node.Time, token)
            is not { } address)
        {
            return $"The host of {join} cannot be resolved.";
        }

        using var timeout = new CallTimeout(RequestTimeout, node.Time, token);
        var options = new CallOptions(cancellationToken: timeout.Token);
        try
        {
            using var seed = peers.OpenLink(new MemberAddress("", address, address));
            var cluster = await CreateClient(seed).ListMembersAsync(new GetClusterRequest(), options);
            if (cluster.Members.FirstOrDefault(static member => member.IsLeader) is not { } leader)
            {
                return "It has no leader.";
            }

            var own = node.Settings.LocalAddress;
            using var link = peers.OpenLink(new MemberAddress(
                leader.Name, IPEndPoint.Parse(leader.RaftAddress), IPEndPoint.Parse(leader.PeerAddress)));
            await CreateClient(link).JoinAsync(
                new AddMemberRequest
                {
                    Name = own.Name,
                    RaftAddress = $"{own.RaftEndPoint}",
                    PeerAddress = $"{own.PeerEndPoint}",
                },
                options);
            return "";
        }
        catch (RpcException e)
        {
            token.ThrowIfCancellationRequested();
            return e.Trailers.Count > 0 ? e.Status.Detail : $"No member is reachable at {join}.";
        }
    }

    private static PeerService.PeerServiceClient CreateClient(PeerLink link) => new(link.Invoker);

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
