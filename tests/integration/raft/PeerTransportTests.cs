using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sched.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>Which connections and messages the Raft port accepts when the cluster has a secret.</summary>
public sealed class PeerTransportTests
{
    private const byte Resign = 2;

    private readonly byte[] _secret = NewSecret();

    [Fact]
    public async Task Unknown_connections_are_rejected_and_the_cluster_continues()
    {
        await using var cluster = await StartAsync();
        var (node, member) = (cluster.Followers.First(), cluster.Followers.Last());
        var term = node.Node.Term;
        var vote = new FakeLeader(member.Self, node.Self).VoteRequest(term + 5, 1_000, term);

        using (var plain = await FakeConnection.OpenAsync(node.Self))
        {
            await plain.SendAsync(RandomNumberGenerator.GetBytes(500));
            Assert.Empty(await plain.ReceiveAsync());
        }

        using (var plain = await FakeConnection.OpenAsync(node.Self))
        {
            await plain.SendAsync(FakeConnection.FrameOf(vote));
            Assert.Empty(await plain.ReceiveAsync());
        }

        Assert.Empty(await AskAsync(node, TlsOf(NewSecret(), member.NodeId), Greeting(member)));

        Assert.Equal(term, node.Node.Term);
        await cluster.AppendAsync(5);
        await cluster.AgreeAsync();
    }

    [Fact]
    public async Task A_member_cannot_send_messages_as_another()
    {
        await using var cluster = await StartAsync();
        var (node, member) = (cluster.Followers.First(), cluster.Followers.Last());
        var term = node.Node.Term;

        // A member that claims to be the leader is rejected, because its certificate contains its own node ID and not
        // the leader's.
        var asLeader = await AskAsync(node, TlsOf(_secret, member.NodeId), Greeting(cluster.Leader));
        MessageAssert.Has(Text(asLeader), $"{member.NodeId}");

        // The hello has the correct name, but the message claims to be from another node.
        var forged = new FakeLeader(cluster.Leader.Self, node.Self).VoteRequest(term + 5, 1_000, term);
        Assert.Empty(await AskAsync(node, TlsOf(_secret, member.NodeId), Greeting(member), forged));
        Assert.Empty(await AskAsync(node, TlsOf(_secret, member.NodeId), Greeting(member), [Resign]));
        Assert.Equal(term, node.Node.Term);
        await cluster.AppendAsync(5);
    }

    [Fact]
    public async Task A_removed_node_is_rejected_with_a_reason()
    {
        await using var cluster = await StartAsync();
        var newcomer = await cluster.JoinAsync(node => node.Tls = TlsOf(_secret, node.NodeId));

        // Retry the removal, because the leader may not yet have applied the member list that added the newcomer.
        await Eventually.HoldsAsync(
            () => cluster.Leader.Node.RemoveMemberAsync(newcomer.Self, TestContext.Current.CancellationToken),
            "the newcomer is removed");
        await cluster.AppendAsync(5);
        var node = cluster.Followers.First();
        await Eventually.Holds(
            () => node.Node.IsNodeRemoved(newcomer.NodeId), "the follower knows that it was removed");

        var answer = await AskAsync(node, TlsOf(_secret, newcomer.NodeId), Greeting(newcomer));

        MessageAssert.Has(Text(answer), "schedctl cluster add");
        await newcomer.DisposeAsync();
    }

    [Fact]
    public async Task Incomplete_and_oversized_messages_are_rejected()
    {
        await using var cluster = await StartAsync();
        var (node, member) = (cluster.Followers.First(), cluster.Followers.Last());
        var term = node.Node.Term;
        var vote = FakeConnection.FrameOf(new FakeLeader(member.Self, node.Self).VoteRequest(term + 5, 1_000, term));
        foreach (var bytes in (byte[][])[vote[..^1], BitConverter.GetBytes(int.MaxValue).Concat(vote[4..]).ToArray()])
        {
            using var connection = await FakeConnection.OpenAsync(node.Self, TlsOf(_secret, member.NodeId));
            Assert.Equal(node.NodeId, PeerHello.Parse(await connection.AskAsync(Greeting(member).ToBytes())).NodeId);
            await connection.SendAsync(bytes);
            Assert.Empty(await connection.ReceiveAsync());
        }

        Assert.Equal(term, node.Node.Term);
        await cluster.AppendAsync(5);
    }

    [Fact]
    public async Task A_fragmented_message_is_reassembled()
    {
        await using var cluster = await StartAsync();
        var (node, member) = (cluster.Followers.First(), cluster.Followers.Last());
        using var connection = await FakeConnection.OpenAsync(node.Self, TlsOf(_secret, member.NodeId));
        await connection.AskAsync(Greeting(member).ToBytes());
        var old = FakeConnection.FrameOf(new FakeLeader(member.Self, node.Self).VoteRequest(0, 0, 0));
        foreach (var piece in old)
        {
            await connection.SendAsync(new[] { piece });
        }

        // The node denies a vote request from an older term and responds with its own term.
        Assert.Equal(node.Node.Term, BitConverter.ToInt64(await connection.ReceiveAsync()));
    }

    [Fact]
    public async Task A_thousand_idle_connections_do_not_block_members()
    {
        await using var cluster = await StartAsync();
        var unreachable = cluster.Followers.First();
        await unreachable.StopAsync();
        var silent = new List<FakeConnection>();
        foreach (var node in cluster.Nodes.Where(node => node.IsUp))
        {
            for (var i = 0; i < 500; i++)
            {
                silent.Add(await FakeConnection.OpenAsync(node.Self));
            }
        }

        await unreachable.StartAsync();
        await cluster.AppendAsync(5);
        await cluster.AgreeAsync();
        silent.ForEach(static connection => connection.Dispose());
    }

    [Fact]
    public async Task A_handshake_may_take_longer_than_a_request()
    {
        await using var cluster = TestCluster.Create(
            new ClusterSettings { RequestTimeout = TimeSpan.FromMilliseconds(300) });
        foreach (var node in cluster.Nodes)
        {
            node.Tls = TlsOf(_secret, node.NodeId);
        }

        // At 2,000 bytes per second, a TLS handshake (over 1 KB) takes about five times as long as a small
        // AppendEntries request.
        var far = cluster.Nodes[0];
        far.ListenAt = new IPEndPoint(IPAddress.Loopback, Ports.Hold());
        using var relay = new Relay(far.Self.RaftEndPoint, far.ListenAt) { BytesPerSecond = 2_000 };
        await Task.WhenAll(cluster.Nodes[1..].Select(static node => node.StartAsync()));
        await cluster.AppendAsync(1);
        await far.StartAsync();

        await Eventually.Holds(() => far.History.AppliedIndex > 0, "the far node follows");
    }

    [Fact]
    public async Task A_secret_is_rotated_node_by_node_without_an_election()
    {
        await using var cluster = await StartAsync();
        var (term, next) = (cluster.Leader.Node.Term, NewSecret());
        var isDone = false;
        var load = LoadAsync();
        foreach (var secrets in (byte[][][])[[_secret, next], [next, _secret], [next]])
        {
            foreach (var node in cluster.Nodes)
            {
                node.Tls!.Keys = PeerKeys.FromSecrets(secrets, node.NodeId);
                var applied = node.History.AppliedIndex;
                await Eventually.Holds(() => node.History.AppliedIndex > applied + 50, "the node goes on");
            }
        }

        isDone = true;
        await load;
        await cluster.AgreeAsync();
        Assert.Equal(term, cluster.Leader.Node.Term);
        var (target, member) = (cluster.Followers.First(), cluster.Followers.Last());
        Assert.Empty(await AskAsync(target, TlsOf(_secret, member.NodeId), Greeting(member)));

        async Task LoadAsync()
        {
            while (!isDone)
            {
                await cluster.AppendAsync(20);
            }
        }
    }

    // Certificate dates are ignored so that a node with a wrong clock can still connect. An expired certificate
    // simulates a clock that is far ahead.
    [Fact]
    public async Task Nodes_with_a_shared_secret_ignore_the_dates_of_certificates()
    {
        await using var cluster = await StartAsync();
        var (node, member) = (cluster.Followers.First(), cluster.Followers.Last());
        using var authority = SecretAuthority.ForPeers(_secret);
        using var old = CertificateOf(authority, member.NodeId, 1970, 2021);
        var keys = TlsOf(old, authority);

        var answer = await AskAsync(node, keys, Greeting(member));

        Assert.Equal(node.NodeId, PeerHello.Parse(answer).NodeId);
    }

    [Fact]
    public async Task Nodes_can_use_certificates_from_an_external_CA()
    {
        using var authority = SecretAuthority.ForPeers(NewSecret());
        await using var cluster = TestCluster.Create();
        foreach (var node in cluster.Nodes)
        {
            var own = CertificateOf(authority, Path.GetFileName(node.Directory), 2020, 2090);
            node.Tls = TlsOf(own, authority);
        }

        await Task.WhenAll(cluster.Nodes.Select(static node => node.StartAsync()));
        await cluster.AppendAsync(20);
        await cluster.AgreeAsync();

        // An expired certificate is rejected if the operator supplied it. This check does not apply with a shared
        // secret.
        var (target, member) = (cluster.Followers.First(), cluster.Followers.Last());
        using var old = CertificateOf(authority, Path.GetFileName(member.Directory), 2020, 2021);
        var keys = TlsOf(old, authority);
        Assert.Empty(await AskAsync(target, keys, Greeting(member)));

        // A valid certificate that names no member is rejected, even if the greeting has a member's node ID.
        using var laptop = CertificateOf(authority, "laptop", 2020, 2090);
        foreach (var (nodeId, name) in new[] { ("1", "laptop"), (member.NodeId, "laptop"), ("laptop", "n9") })
        {
            var answer = await AskAsync(target, TlsOf(laptop, authority), new PeerHello(Guid.Empty, nodeId, name));
            Assert.StartsWith("rejected", Text(answer), StringComparison.Ordinal);
        }
    }

    private static byte[] NewSecret() => RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes);

    private static PeerTls TlsOf(byte[] secret, string nodeId) =>
        new(PeerKeys.FromSecrets([secret], nodeId), TimeProvider.System);

    private static PeerTls TlsOf(X509Certificate2 own, X509Certificate2 authority) =>
        new(PeerKeys.FromCertificates(own, [], [authority]), TimeProvider.System);

    private static PeerHello Greeting(TestNode node) =>
        new(Guid.Empty, node.NodeId, node.Self.Name);

    private static string Text(byte[] bytes) => System.Text.Encoding.UTF8.GetString(bytes);

    private static X509Certificate2 CertificateOf(X509Certificate2 authority, string name, int from, int until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256).Create(
            authority, Year(from), Year(until), RandomNumberGenerator.GetBytes(8));
        return certificate.CopyWithPrivateKey(key);

        static DateTimeOffset Year(int year) => new(year, 1, 1, 0, 0, 0, TimeSpan.Zero);
    }

    private async Task<TestCluster> StartAsync()
    {
        var cluster = TestCluster.Create();
        foreach (var node in cluster.Nodes)
        {
            node.Tls = TlsOf(_secret, node.NodeId);
        }

        await Task.WhenAll(cluster.Nodes.Select(static node => node.StartAsync()));
        await cluster.AppendAsync(5);
        return cluster;
    }

    // Returns the response to the last message; empty if the node closed the connection.
    private static async Task<byte[]> AskAsync(
        TestNode node, PeerTls tls, PeerHello greeting, byte[]? message = null)
    {
        using var connection = await FakeConnection.OpenAsync(node.Self, tls);
        var answer = await connection.AskAsync(greeting.ToBytes());
        return message is null ? answer : await connection.AskAsync(message);
    }
}
