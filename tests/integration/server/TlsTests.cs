using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.Tests.Integration.Access;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>TLS on the client port.</summary>
public sealed class TlsTests
{
    private const int WrongSettings = 2;

    private static readonly Dictionary<string, string> Tokens = new() { ["SCHED_NO_AUTH"] = "" };

    [Fact]
    public async Task A_client_over_TLS_is_served_and_a_plain_one_fails()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        var (certificate, key, print) = WriteCertificate(cluster, "good");
        node.Start("--bootstrap", "--tls-cert", certificate, "--tls-key", key);
        await node.Process.LogsAsync(LogEvent.Leading);

        using var secure = Connect(node, found => found == print);
        var job = new JobSpec { Id = "j", Type = "t" };
        var submitted = await new Api(secure.CreateCallInvoker()).SubmitAsync(job);
        Assert.Equal("j", submitted.Id);

        var failure = await Assert.ThrowsAsync<RpcException>(() => node.Api.SubmitAsync(job));
        Assert.Contains(failure.StatusCode, (StatusCode[])[StatusCode.Unavailable, StatusCode.Internal]);

        // A client that does not trust the certificate cannot connect.
        using var strict = ScheddNode.Open($"https://{node.Address}", new SocketsHttpHandler());
        await Assert.ThrowsAsync<RpcException>(() => new Api(strict.CreateCallInvoker()).SubmitAsync(job));
        Assert.False(node.Process.HasExited);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_renewed_certificate_is_used_without_a_restart_or_a_failed_call()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        var (certificate, key, old) = WriteCertificate(cluster, "api");
        node.Start("--bootstrap", "--tls-cert", certificate, "--tls-key", key);
        await node.Process.LogsAsync(LogEvent.Leading);
        await node.Process.LogsAsync(LogEvent.AlertRaised, "API_CERT_EXPIRING", ExpiryDateOf(certificate));
        var shown = new ConcurrentDictionary<string, bool>();

        using var first = Connect();
        var api = new Api(first.CreateCallInvoker());
        await api.SubmitAsync(new JobSpec { Id = "before", Type = "t" });
        await File.WriteAllTextAsync(certificate, "half a file", TestContext.Current.CancellationToken);
        await node.Process.LogsAsync(LogEvent.ApiCertificateAlertEscalated, "--tls-cert", certificate);
        using (var second = Connect())
        {
            await new Api(second.CreateCallInvoker()).SubmitAsync(new JobSpec { Id = "meanwhile", Type = "t" });
        }

        Assert.Equal([old], shown.Keys);
        var (_, _, renewed) = WriteCertificate(cluster, "api", days: 90);
        await node.Process.LogsAsync(LogEvent.AlertResolved, "API_CERT_EXPIRING");
        await api.SubmitAsync(new JobSpec { Id = "after", Type = "t" });
        using var third = Connect();
        await new Api(third.CreateCallInvoker()).SubmitAsync(new JobSpec { Id = "new", Type = "t" });
        Assert.Equal(new[] { old, renewed }.Order(), shown.Keys.Order());

        GrpcChannel Connect() => TlsTests.Connect(node, found => shown.TryAdd(found, true) || true);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_client_certificate_can_replace_an_API_token()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        node.RequireTokens();
        var (certificate, key, print) = WriteCertificate(cluster, "api");
        node.Start("--bootstrap", "--tls-cert", certificate, "--tls-key", key, "--client-certificates");
        await node.Process.LogsAsync(LogEvent.Leading);
        var (own, ownKey, _) = WriteCertificate(cluster, "client");
        using var client = X509Certificate2.CreateFromPemFile(own, ownKey);
        using var known = Connect(node, found => found == print, client);
        using var outsider = Connect(node, found => found == print);
        var job = new JobSpec { Id = "j", Type = "t" };

        var (knownApi, unauthenticatedApi) =
            (new Api(known.CreateCallInvoker()), new Api(outsider.CreateCallInvoker()));
        Assert.Equal("TOKEN_INVALID", (await Rejection.OfAsync(knownApi.SubmitAsync(job))).Reason);
        var token = new CreateTokenRequest
        {
            Name = "web",
            Grants = { new RoleBinding { Role = Role.Submit } },
            Hash = ByteString.CopyFrom(SHA256.HashData(client.RawData)),
            IsCertificate = true,
        };
        await AuthCluster.AtSocket(node).Tokens().CreateTokenAsync(
            token, cancellationToken: TestContext.Current.CancellationToken);

        Assert.Equal("j", (await knownApi.SubmitAsync(job)).Id);
        Assert.Equal("TOKEN_REQUIRED", (await Rejection.OfAsync(unauthenticatedApi.SubmitAsync(job))).Reason);

        var (other, otherKey, _) = WriteCertificate(cluster, "other");
        using var foreign = X509Certificate2.CreateFromPemFile(other, otherKey);
        using var unknown = Connect(node, found => found == print, foreign);
        foreach (var method in PublicCalls.All.Where(static method => method.Name != "Logout"))
        {
            var needs = method.GetOptions().GetExtension(AccessExtensions.Access);
            var isAllowed = needs.RequiredRole is Role.Unspecified or Role.Submit || needs.OwnerRole == Role.Submit;
            var reason = await AnyCall.ReasonAsync(known.CreateCallInvoker(), method, "default", secret: null);
            Assert.True(AnyCall.Rejections.Contains(reason) != isAllowed, $"{method.Name} answers '{reason}'");
            Assert.Equal(
                "TOKEN_INVALID",
                await AnyCall.ReasonAsync(unknown.CreateCallInvoker(), method, "default", secret: null));
        }
    }

    [Fact]
    public async Task Unusable_files_are_reported_as_configuration_errors()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        var (certificate, key, _) = WriteCertificate(cluster, "one");
        var (_, foreign, _) = WriteCertificate(cluster, "other");
        var garbage = cluster.PathOf("garbage.pem");
        await File.WriteAllTextAsync(garbage, "what is this?", TestContext.Current.CancellationToken);
        var locked = cluster.PathOf("locked.pem");
        await File.WriteAllTextAsync(locked, EncryptedKey(), TestContext.Current.CancellationToken);

        var notFound = Assert.Throws<FileNotFoundException>(static () => File.OpenRead("/nowhere.pem")).Message;
        await AssertRejectedAsync(certificate, null, "--tls-cert", "--tls-key");
        await AssertRejectedAsync("/nowhere.pem", key, "--tls-cert", notFound);
        await AssertRejectedAsync(certificate, "/nowhere.pem", "--tls-key", notFound);
        await AssertRejectedAsync(garbage, key, "--tls-cert", garbage, "BEGIN CERTIFICATE");
        await AssertRejectedAsync(certificate, garbage, "--tls-key", garbage, "BEGIN PRIVATE KEY");
        await AssertRejectedAsync(certificate, locked, "--tls-key", locked, "encrypted");
        await AssertRejectedAsync(certificate, foreign, "--tls-key", foreign, certificate);

        async Task AssertRejectedAsync(string certificate, string? key, params string[] values)
        {
            var (code, text) = await ScheddProcess.RunAsync(
                [.. node.Identity, "--tls-cert", certificate, .. key is null ? [] : (string[])["--tls-key", key]]);
            MessageAssert.HasLine(text, values);
            Assert.Equal(WrongSettings, code);
        }
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Beyond_loopback_the_API_requires_TLS_or_a_flag_and_peer_ports_require_a_secret()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        var port = node.Address[node.Address.LastIndexOf(':')..];
        var (certificate, key, _) = WriteCertificate(cluster, "good");
        string[] beyond = [.. node.Identity, "--api", $"0.0.0.0{port}", "--bootstrap"];

        var (code, text) = await ScheddProcess.RunAsync(
            [.. node.Identity, "--peer", "0.0.0.0:17072", "--insecure-listen-beyond-loopback"]);
        Assert.Equal(WrongSettings, code);
        MessageAssert.HasLine(text, "--peer", "0.0.0.0:17072", "schedctl cluster secret");

        using var secure = ScheddProcess.Start(Tokens, [.. beyond, "--tls-cert", certificate, "--tls-key", key]);
        await secure.LogsAsync(LogEvent.Leading);
        secure.Kill();
        using var open = ScheddProcess.Start(Tokens, [.. beyond, "--insecure-listen-beyond-loopback"]);
        await open.LogsAsync(LogEvent.Leading);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task After_the_fingerprint_is_confirmed_once_schedctl_trusts_the_nodes()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        var port = node.Address[(node.Address.LastIndexOf(':') + 1)..];
        var (home, socket) = (cluster.PathOf("home"), Path.Combine(node.Directory, "admin.sock"));
        var (address, secret) = ($"https://127.0.0.1:{port}", "");
        using var schedd = ScheddProcess.Start(
            Tokens, [.. node.Identity, "--api", $"0.0.0.0:{port}", "--bootstrap", "--tls-san", "127.0.0.8"]);
        await schedd.LogsAsync(LogEvent.Leading);
        await RunAsync("--socket", socket, "token", "create", "anna", "--role", "admin");
        var authority = await RunAsync("--socket", socket, "cluster", "ca");

        var unknown = await RunAsync("login", address);
        MessageAssert.Has(unknown.Error, "cluster ca", "--fingerprint");
        var other = await RunAsync("login", address, "--fingerprint", "0123");
        var print = authority.Error.Trim().Split(' ')[^1];
        MessageAssert.Has(other.Error, "--fingerprint", print);
        Assert.Equal("", (await RunAsync("login", address, "--fingerprint", print)).Error);

        Assert.Contains("anna", (await RunAsync("whoami")).Out, StringComparison.Ordinal);
        var stored = Path.Combine(home, "sched", "ca.pem");
        Assert.Equal(
            $"# 127.0.0.1:{port}\n{authority.Out}",
            await File.ReadAllTextAsync(stored, TestContext.Current.CancellationToken));

        // The dashboard link has the address that the user connects to, as with a load balancer or a forwarded port.
        var (added, missing) = ($"https://127.0.0.8:{port}", $"https://127.0.0.9:{port}");
        Assert.Equal("", (await RunAsync("login", added, missing, "--fingerprint", print)).Error);
        Assert.StartsWith($"{added}/login?", (await RunAsync("dashboard", "-e", added)).Out, StringComparison.Ordinal);
        MessageAssert.Has((await RunAsync("whoami", "-e", missing)).Error, "127.0.0.8", "--tls-san");

        async Task<ProcessResult> RunAsync(params string[] words)
        {
            using var program = new RunningProgram(
                Checkout.Schedctl, words, environment: [("XDG_CONFIG_HOME", home), ("SCHED_TOKEN", secret)]);
            var end = await program.EndAsync();
            secret = words.Contains("create") ? end.Out.Trim() : secret;
            return end;
        }
    }

    /// <summary>Returns the expiry date of a certificate file in the format that alerts use.</summary>
    internal static string ExpiryDateOf(string path)
    {
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(path);
        return certificate.NotAfter.ToUniversalTime().ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
    }

    private static GrpcChannel Connect(
        ScheddNode node, Func<string, bool> trusts, X509Certificate2? client = null) => ScheddNode.Open(
        $"https://{node.Address}",
        new SocketsHttpHandler
        {
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, found, _, _) => trusts(found!.GetCertHashString()),
                ClientCertificates = client is null ? null : [client],
            },
        });

    private static (string Certificate, string Key, string Print) WriteCertificate(
        ScheddCluster cluster, string name, int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-30), now.AddDays(days));
        var (certificateFile, keyFile) = (cluster.PathOf($"{name}.pem"), cluster.PathOf($"{name}.key"));
        File.WriteAllText(certificateFile, certificate.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportPkcs8PrivateKeyPem());
        return (certificateFile, keyFile, certificate.GetCertHashString());
    }

    private static string EncryptedKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportEncryptedPkcs8PrivateKeyPem(
            "secret", new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1_000));
    }
}
