using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>What the certificates of an external CA may do on the peer port.</summary>
public sealed class PeerAccessTests : IDisposable
{
    private const string Denied = nameof(StatusCode.PermissionDenied);

    // The results of empty requests to the RPCs that are open to non-members. Every other RPC must be denied.
    private static readonly Dictionary<string, string> Open = new()
    {
        ["Identify"] = "",
        ["FindMember"] = "",
        ["ListMembers"] = "",
        ["Announce"] = nameof(StatusCode.FailedPrecondition),
        ["Exchange"] = nameof(StatusCode.FailedPrecondition),
        ["Join"] = "CANNOT_JOIN",
    };

    private static readonly Metadata AsAdministrator = new() { { "sched-caller", "n1" }, { "sched-token", "0" } };

    private readonly ScheddCluster _cluster = new(2);
    private readonly X509Certificate2 _authority =
        SecretAuthority.ForPeers(RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _cluster.Dispose();
        _authority.Dispose();
    }

    [Fact]
    public async Task A_non_member_can_call_only_what_joining_needs()
    {
        var node = await StartFirstAsync();
        using var laptop = Connect(node, "laptop");
        var peer = new PeerService.PeerServiceClient(laptop);

        await AssertOnlyJoiningAsync(laptop);

        // The certificate's name is no substitute for another node's name, not even as a node ID.
        var forged = await Assert.ThrowsAsync<RpcException>(() => peer.AnnounceAsync(
            new NodeReport { Name = "n2", NodeId = "laptop" }, cancellationToken: Cancellation).ResponseAsync);
        Assert.Equal(StatusCode.FailedPrecondition, forged.StatusCode);
        Assert.Equal("CANNOT_JOIN", (await Rejection.OfAsync(JoinAsync(peer, _cluster[1]))).Reason);

        var report = await peer.AnnounceAsync(new NodeReport { Name = "laptop" }, cancellationToken: Cancellation);
        Assert.Equal(("n1", 0, 0), (report.Name, report.LastIndex, report.Alerts.Count));

        // A newer member list is not adopted from a non-member.
        (report.Name, report.NodeId, report.MembersVersion) = ("laptop", "laptop", 1_000);
        var newer = await Assert.ThrowsAsync<RpcException>(
            () => peer.ExchangeAsync(report, cancellationToken: Cancellation).ResponseAsync);
        Assert.Equal(StatusCode.PermissionDenied, newer.StatusCode);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_member_forwards_under_its_own_name_and_loses_access_when_it_is_removed()
    {
        var (node, other) = (await StartFirstAsync(), _cluster[1]);
        other.Start([.. KeysOf(other.Name), "--join", $"{node.Peer}"]);
        await Eventually.HoldsAsync(async () => (await node.Api.GetClusterAsync()).Members.Count == 2, "n2 has joined");
        await _cluster.LeadAsync(node.Name);
        using var member = Connect(node, other.Name);
        var (peer, cluster) =
            (new PeerService.PeerServiceClient(member), new ClusterService.ClusterServiceClient(member));

        await new QueueService.QueueServiceClient(member).PutNamespaceAsync(
            new PutNamespaceRequest { Name = "shop" }, AsAdministrator, cancellationToken: Cancellation);
        var audit = await cluster.ListAuditAsync(
            new ListAuditRequest(), AsAdministrator, cancellationToken: Cancellation);
        Assert.Equal("n1 (via n2)", Assert.Single(audit.Events, static each => each.Namespace == "shop").By);
        using var stream = peer.ForwardSubmits(cancellationToken: Cancellation);
        await stream.RequestStream.WriteAsync(
            new ForwardedSubmits { Submits = { new ForwardedSubmit { Request = new SubmitJobRequest() } } },
            Cancellation);
        Assert.True(await stream.ResponseStream.MoveNext(Cancellation));

        await node.Api.RemoveAsync(other.Name);

        await Assert.ThrowsAsync<RpcException>(
            () => stream.ResponseStream.MoveNext(Cancellation).WaitAsync(TimeSpan.FromSeconds(30), Cancellation));
        await AssertOnlyJoiningAsync(member);
        Assert.Equal("CANNOT_JOIN", (await Rejection.OfAsync(JoinAsync(peer, other))).Reason);
    }

    private static async Task AssertOnlyJoiningAsync(GrpcChannel channel)
    {
        foreach (var method in PeerService.Descriptor.Methods.Concat(PublicCalls.All))
        {
            var expected = method.Service == PeerService.Descriptor ? Open.GetValueOrDefault(method.Name) : null;
            Assert.Equal((method.Name, expected ?? Denied), (method.Name, await ResultAsync(channel, method)));
        }
    }

    // Every kind of RPC looks like a server-streaming call on the wire if it sends a single message.
    private static async Task<string> ResultAsync(GrpcChannel channel, MethodDescriptor method)
    {
        var bytes = Marshallers.Create(static (byte[] sent) => sent, static read => read);
        using var call = channel.CreateCallInvoker().AsyncServerStreamingCall(
            new Method<byte[], byte[]>(MethodType.ServerStreaming, method.Service.FullName, method.Name, bytes, bytes),
            host: null, new CallOptions(AsAdministrator, cancellationToken: Cancellation), []);
        try
        {
            await call.ResponseStream.MoveNext(Cancellation);
            return "";
        }
        catch (RpcException e)
        {
            return e.Trailers.Any(static each => each.IsBinary) ? Rejection.Of(e).Reason : $"{e.StatusCode}";
        }
    }

    private static Task<MemberChange> JoinAsync(PeerService.PeerServiceClient peer, ScheddNode node) => peer.JoinAsync(
        new AddMemberRequest { Name = node.Name }, cancellationToken: Cancellation).ResponseAsync;

    private async Task<ScheddNode> StartFirstAsync()
    {
        _cluster[0].Start([.. KeysOf("n1"), "--bootstrap"]);
        return await _cluster.LeaderAsync();
    }

    private string[] KeysOf(string name)
    {
        var (ca, certificate, key) =
            (_cluster.PathOf("ca.pem"), _cluster.PathOf($"{name}.pem"), _cluster.PathOf($"{name}.key"));
        if (!File.Exists(ca))
        {
            File.WriteAllText(ca, _authority.ExportCertificatePem());
        }

        if (!File.Exists(certificate))
        {
            SecretTests.WriteCertificate(_authority, name, certificate, key);
        }

        return ["--node-ca", ca, "--node-cert", certificate, "--node-key", key, "--election-timeout-ms", "1500-3000"];
    }

    private GrpcChannel Connect(ScheddNode node, string name)
    {
        var files = KeysOf(name);
        return ScheddNode.Open($"https://{node.Peer}", new SocketsHttpHandler
        {
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, found, _, _) => found?.Issuer == _authority.Subject,
                ClientCertificateContext = SslStreamCertificateContext.Create(
                    X509Certificate2.CreateFromPemFile(files[3], files[5]), additionalCertificates: null),
            },
        });
    }
}
