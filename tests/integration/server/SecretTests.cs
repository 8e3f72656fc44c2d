using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Real nodes that authenticate each other with a secret or with certificates.</summary>
public sealed class SecretTests
{
    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_node_with_a_different_secret_is_rejected_with_a_reason()
    {
        using var cluster = new ScheddCluster(3);
        var secret = cluster.MakeSecret("secret");
        await StartAsync(cluster, _ => ["--secret-file", secret]);
        var leader = await cluster.LeaderAsync();
        var other = cluster.Nodes.First(node => node != leader);
        other.Process.Kill();

        other.Start([.. cluster.Members, "--secret-file", cluster.MakeSecret("another")]);

        await leader.Process.LogsAsync(LogEvent.PeerConnectionRejected, "--secret-file");
        await other.Process.LogsAsync(LogEvent.PeerConnectionRejected, "--secret-file");
        Assert.Null(await leader.SubmitAsync("without it"));
        other.Process.Kill();
        other.Start([.. cluster.Members, "--secret-file", secret]);
        await Eventually.HoldsAsync(() => HasAsync(other, "without it"), "the node is back with the right secret");
        Assert.All(cluster.Nodes, node => Assert.False(node.Process.HasPrinted(File.ReadAllText(secret).Trim())));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_running_node_reloads_its_secret_and_keeps_the_old_one_if_the_file_is_invalid()
    {
        using var cluster = new ScheddCluster(3);
        var (first, second) = (ScheddCluster.NewSecret(), ScheddCluster.NewSecret());
        Write(first);
        await StartAsync(cluster, node => ["--secret-file", FileOf(node)]);
        var leader = await cluster.LeaderAsync();
        var term = (await leader.Api.GetClusterAsync()).Term;
        var step = 0;
        foreach (var lines in (string[][])[[first, second], [second, first], [second]])
        {
            Write(lines);
            step++;
            await Eventually.Holds(
                () => cluster.Nodes.All(node => LogEvent.KeysReloaded.MessagesIn(node.Process.Text).Length >= step),
                "all nodes have taken the file");
            Assert.Null(await cluster[step - 1].SubmitAsync($"step {step}"));
        }

        Write("no secret");
        foreach (var node in cluster.Nodes)
        {
            await node.Process.LogsAsync(LogEvent.AlertRaised, "CREDENTIAL_RELOAD_FAILED", "--secret-file");
            Assert.Null(await node.SubmitAsync($"bad file at {node.Name}"));
        }

        Write(second);
        await leader.Process.LogsAsync(LogEvent.AlertResolved, "CREDENTIAL_RELOAD_FAILED");
        Assert.Equal(term, (await leader.Api.GetClusterAsync()).Term);

        string FileOf(ScheddNode node) => cluster.PathOf($"{node.Name}.secret");

        void Write(params string[] lines) =>
            Array.ForEach(cluster.Nodes, node => ScheddCluster.WritePrivate(FileOf(node), lines));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_node_removed_while_it_was_down_does_not_start()
    {
        using var cluster = new ScheddCluster(3);
        string[] secret = ["--secret-file", cluster.MakeSecret("secret")];
        await StartAsync(cluster, _ => secret);
        var leader = await cluster.LeaderAsync();
        var gone = cluster.Nodes.First(node => node != leader);
        gone.Process.Kill();
        await leader.Api.RemoveAsync(gone.Name);

        gone.Start([.. cluster.Members, .. secret]);

        var end = await gone.Process.EndAsync();
        Assert.Equal(71, end.ExitCode);
        MessageAssert.HasLine(end.Error, "schedctl cluster add");
        Assert.Null(await leader.SubmitAsync("without it"));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Idle_connections_to_the_peer_port_do_not_block_other_nodes()
    {
        using var cluster = new ScheddCluster(3);
        string[] secret = ["--secret-file", cluster.MakeSecret("secret")];
        await StartAsync(cluster, _ => secret);
        var leader = await cluster.LeaderAsync();
        var other = cluster.Nodes.First(node => node != leader);
        other.Process.Kill();
        var outsiders = new List<TcpClient>();
        for (var i = 0; i < 1_000; i++)
        {
            outsiders.Add(new TcpClient());
            await outsiders[i].ConnectAsync(leader.Peer, TestContext.Current.CancellationToken);
        }

        other.Start([.. cluster.Members, .. secret]);

        await other.Process.LogsAsync(LogEvent.PeerReached, leader.Name, $"{leader.Peer}");
        outsiders.ForEach(static outsider => outsider.Dispose());
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Custom_certificates_can_replace_the_secret()
    {
        using var cluster = new ScheddCluster(3);
        using var authority = SecretAuthority.ForPeers(RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes));
        var ca = cluster.PathOf("ca.pem");
        await File.WriteAllTextAsync(ca, authority.ExportCertificatePem(), TestContext.Current.CancellationToken);

        await StartAsync(cluster, node =>
        {
            WriteCertificate(authority, node.Name, CertificateOf(node), KeyOf(node));
            return KeysOf(node);
        });

        Assert.All(cluster.Nodes, node => Assert.False(
            node.Process.HasLogged(LogEvent.RejectedByPeer)
            || cluster.Nodes.Any(peer => node.Process.HasLogged(LogEvent.PeerConnectionRejected, peer.Name)),
            node.Process.Text));
        Assert.Null(await cluster[0].SubmitAsync("j"));
        await cluster[0].Process.LogsAsync(LogEvent.AlertRaised, "NODE_CERT_EXPIRING", ExpiryOf(cluster[0]));

        // A node that restarts with an expired certificate logs the expiry date, and so does the peer that rejects it.
        var late = cluster[2];
        late.Process.Kill();
        WriteCertificate(authority, late.Name, CertificateOf(late), KeyOf(late), days: -1);
        late.Start(KeysOf(late));
        await late.Process.LogsAsync(LogEvent.AlertRaised, "NODE_CERT_EXPIRING", ExpiryOf(late));
        await cluster[0].Process.LogsAsync(LogEvent.PeerConnectionRejected, ExpiryOf(late));

        string ExpiryOf(ScheddNode node) => TlsTests.ExpiryDateOf(CertificateOf(node));

        string CertificateOf(ScheddNode node) => cluster.PathOf($"{node.Name}.pem");

        string KeyOf(ScheddNode node) => cluster.PathOf($"{node.Name}.key");

        string[] KeysOf(ScheddNode node) =>
            ["--node-ca", ca, "--node-cert", CertificateOf(node), "--node-key", KeyOf(node)];
    }

    private static async Task StartAsync(ScheddCluster cluster, Func<ScheddNode, string[]> keysOf)
    {
        foreach (var node in cluster.Nodes)
        {
            node.Start([.. cluster.Members, "--bootstrap", .. keysOf(node)]);
        }

        await cluster.LeaderAsync();
    }

    private static async Task<bool> HasAsync(ScheddNode node, string id)
    {
        try
        {
            return await node.HasAsync(id);
        }
        catch (Grpc.Core.RpcException)
        {
            return false;
        }
    }

    internal static void WriteCertificate(
        X509Certificate2 authority, string name, string certificateFile, string keyFile, int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=somewhere", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.Create(
            authority, now.AddDays(-30), now.AddDays(days), RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(certificateFile, certificate.ExportCertificatePem());
        ScheddCluster.WritePrivate(keyFile, key.ExportPkcs8PrivateKeyPem());
    }
}
