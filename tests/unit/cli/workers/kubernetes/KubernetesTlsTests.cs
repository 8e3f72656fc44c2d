using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Sched.Cli.Workers;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Which API server certificates the worker trusts.</summary>
public sealed class KubernetesTlsTests
{
    [Theory]
    [InlineData("127.0.0.1", true, true)]
    [InlineData("127.0.0.2", true, false)]
    [InlineData("127.0.0.1", false, false)]
    [SuppressMessage("Reliability", "CA2025", Justification = "The test awaits the task before it returns.")]
    public async Task The_certificate_must_match_the_address_and_any_CA_of_the_bundle(
        string address, bool isInBundle, bool isTrusted)
    {
        using var certificate = NewCertificate("server", address);
        using var other = NewCertificate("other", address);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var bundle = $"{other.ExportCertificatePem()}\n{(isInBundle ? certificate.ExportCertificatePem() : "")}";
        using var api = await ConnectAsync(listener.LocalEndpoint, bundle);

        var serving = ServeAsync(listener, certificate);
        var error = await Record.ExceptionAsync(() => api.FindJobAsync("a", "b", Never));
        Assert.Equal(isTrusted, await serving);
        Assert.Equal(isTrusted ? null : typeof(KubernetesApiException), error?.GetType());
    }

    private static CancellationToken Never => TestContext.Current.CancellationToken;

    private static async Task<KubernetesApi> ConnectAsync(EndPoint server, string bundle)
    {
        var path = Path.GetTempFileName();
        try
        {
            var data = Convert.ToBase64String(Encoding.UTF8.GetBytes(bundle));
            await File.WriteAllTextAsync(path, $$"""
                current-context: c
                contexts: [{name: c, context: {cluster: c} }]
                clusters: [{name: c, cluster: {server: "https://{{server}}", certificate-authority-data: {{data}} } }]
                """, Never);
            return new KubernetesApi(KubeconfigFile.Read(path));
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static X509Certificate2 NewCertificate(string name, string address)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(address));
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        return request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
    }

    // Returns whether a request arrived.
    private static async Task<bool> ServeAsync(TcpListener listener, X509Certificate2 certificate)
    {
        using var client = await listener.AcceptTcpClientAsync(Never);
        await using var tls = new SslStream(client.GetStream());
        try
        {
            await tls.AuthenticateAsServerAsync(certificate);
            if (await tls.ReadAsync(new byte[4_096], Never) == 0)
            {
                return false;
            }

            await tls.WriteAsync(
                "HTTP/1.1 404 Not Found\r\nContent-Length: 17\r\n\r\n{\"kind\":\"Status\"}"u8.ToArray(), Never);
            return true;
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            return false;
        }
    }
}
