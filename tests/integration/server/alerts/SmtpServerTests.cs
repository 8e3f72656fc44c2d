using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Notifications;

/// <summary>SMTP encryption and authentication.</summary>
public sealed class SmtpServerTests(OneNode node) : IClassFixture<OneNode>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    // If no SMTP credentials are configured, any server certificate is accepted, because an impostor would have no
    // password to steal.
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    public async Task An_SMTP_server_can_use_a_self_signed_certificate(
        bool hasLogin, bool isAuthorityNamed, bool isSent)
    {
        using var key = RSA.Create(2_048);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        using var client = new SchedClient(new SchedClientOptions { Endpoints = [node.Endpoint] });
        using var mail = new FakeSmtpServer(certificate);
        mail.Start();
        var server = new V1.SmtpServer { Address = $"localhost:{mail.Port}", From = "sched@shop.example" };
        (server.User, server.Password) = hasLogin ? ("sched", "secret") : ("", "");
        server.Ca = isAuthorityNamed ? certificate.ExportCertificatePem() : "";
        await client.Alerts().PutSmtpServerAsync(new() { Server = server }, cancellationToken: Stop);
        var target = new V1.NotificationChannel { Name = "own", Email = "ops@shop.example" };
        await client.Alerts().PutNotificationChannelAsync(new() { Channel = target }, cancellationToken: Stop);

        var tried = await client.Alerts().TestNotificationChannelAsync(new() { Name = "own" }, cancellationToken: Stop);

        Assert.Equal(isSent, tried.Error.Length == 0);
        Assert.Equal(isSent ? 1 : 0, mail.Mails.Count);
    }
}
