using System.Net;
using System.Security.Authentication;
using Grpc.Core;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.V1;

namespace Sched.Server.Commands;

/// <summary>Checks that a cluster would accept this machine, before <c>schedd setup</c> writes anything.</summary>
internal static class JoinPreflight
{
    // The maximum number of attempts to contact the member, which may be too busy to respond to the first.
    private const int MaxAttempts = 3;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <param name="peer">The peer address of a cluster member.</param>
    /// <param name="name">The name for this machine's node.</param>
    /// <param name="secrets">The cluster's secrets.</param>
    /// <exception cref="InvalidDataException">The join would fail. The message includes the fix.</exception>
    public static async Task EnsureCanJoinAsync(IPEndPoint peer, string name, byte[][] secrets)
    {
        using var channel = PeerChannel.Open(
            peer, new PeerTls(PeerKeys.FromSecrets(secrets, nodeId: name), TimeProvider.System));
        var cluster = await FetchMembersAsync(new PeerService.PeerServiceClient(channel), peer);
        if (cluster.Members.FirstOrDefault(member => member.Name == name) is { } known)
        {
            throw new InvalidDataException(
                $"The cluster already has a node '{name}', at {known.PeerAddress}. Choose another name: --name NAME. "
                + $"If this machine replaces it, first run on a node: schedctl cluster remove {name}");
        }
    }

    private static async Task<V1.Cluster> FetchMembersAsync(PeerService.PeerServiceClient client, IPEndPoint peer)
    {
        for (var tries = 1; ; tries++)
        {
            using var timeout = new CallTimeout(RequestTimeout, TimeProvider.System, CancellationToken.None);
            try
            {
                return await client.ListMembersAsync(new GetClusterRequest(), cancellationToken: timeout.Token);
            }
            catch (RpcException e) when (tries == MaxAttempts || IsSecretMismatch(e))
            {
                throw new InvalidDataException(DescribeFailure(e, peer), e);
            }
            catch (RpcException)
            {
                await Task.Delay(RetryDelay);
            }
        }
    }

    private static bool IsSecretMismatch(RpcException error)
    {
        var cause = error.Status.DebugException;
        while (cause is not null and not AuthenticationException)
        {
            cause = cause.InnerException;
        }

        return cause is not null;
    }

    private static string DescribeFailure(RpcException error, IPEndPoint peer) =>
        IsSecretMismatch(error)
            ? $"The cluster at {peer.Address} has a different secret. It is in that node's --secret-file, usually "
                + $"/etc/sched/secret. If the secret is right, check that {peer.Port} is that node's peer port."
        : error.Trailers.Count > 0 ? error.Status.Detail
        : $"No node is reachable at {peer}. Check the address, and that 'schedd setup' has run there. Firewalls must "
            + "allow the API, Raft and peer ports, by default 7070 to 7072.";
}
