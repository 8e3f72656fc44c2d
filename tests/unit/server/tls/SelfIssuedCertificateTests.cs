using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Time.Testing;
using Sched.Server.Settings;
using Sched.Server.Tls;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The certificate that a node issues itself for client connections.</summary>
public sealed class SelfIssuedCertificateTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-own-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_second_secret_adds_its_CA_before_any_node_uses_it()
    {
        var secrets = Path.Combine(_directory, "secret");
        var own = NewIssuer();
        own.Issue();
        Assert.Single(ReadAuthorities());

        Write(secrets, $"{new string('1', 64)}\n{new string('2', 64)}");
        using (var present = CertificateFiles.ForSelfIssued(_directory).Load())
        {
            own.RenewIfNeeded(present);
        }

        Assert.Equal(2, ReadAuthorities().Count);
    }

    [Fact]
    public void A_renewal_for_a_new_secret_is_repeated_after_a_failed_write()
    {
        var own = NewIssuer();
        own.Issue();
        using var present = CertificateFiles.ForSelfIssued(_directory).Load();
        Write(Path.Combine(_directory, "secret"), $"{new string('1', 64)}\n{new string('2', 64)}");
        var obstacle = Directory.CreateDirectory(SelfIssuedCertificate.GetCaCertificatePath(_directory) + ".tmp");
        Assert.Throws<UnauthorizedAccessException>(() => own.RenewIfNeeded(present));

        obstacle.Delete();
        own.RenewIfNeeded(present);

        Assert.Equal(2, ReadAuthorities().Count);
    }

    [Fact]
    public void The_certificate_has_the_additional_names()
    {
        NewIssuer("sched.shop.svc", "*.example.org", "192.0.2.9").Issue();

        using var certificate = CertificateFiles.ForSelfIssued(_directory).Load();
        Assert.All(
            ["10.0.0.1", "localhost", "sched.shop.svc", "jobs.example.org", "192.0.2.9"],
            name => Assert.True(certificate.MatchesHostname(name)));
        Assert.False(certificate.MatchesHostname("sched.bank.svc"));
    }

    private SelfIssuedCertificate NewIssuer(params string[] names)
    {
        var secrets = Path.Combine(_directory, "secret");
        Write(secrets, new string('1', 64));
        var at = IPEndPoint.Parse("10.0.0.1:7070");
        var settings = new NodeSettings
        {
            Name = "n1",
            RequiresApiTokens = true,
            ClusterName = "c",
            DataDirectory = _directory,
            ApiEndPoint = at,
            AdvertisedAddress = $"{at}",
            RaftEndPoint = at,
            PeerEndPoint = at,
            Members = [new MemberAddress("n1", at, at)],
            NodeKeys = new NodeKeyFiles { SecretPath = secrets },
            ExtraCertificateNames = names,
        };
        return new SelfIssuedCertificate(_directory, settings, new FakeTimeProvider());
    }

    private static void Write(string path, string text)
    {
        File.WriteAllText(path, text);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    private X509Certificate2Collection ReadAuthorities()
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(SelfIssuedCertificate.GetCaCertificatePath(_directory));
        return authorities;
    }
}
