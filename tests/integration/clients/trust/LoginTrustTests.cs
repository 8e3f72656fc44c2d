using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Sched.Tests.Nodes;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Integration.Trust;

/// <summary><c>schedctl login</c> trusts only the CA that it verified, and only for the login's endpoints.</summary>
/// <remarks>A login waits five seconds for a site, and these sites share their process with all other tests.</remarks>
[Collection(nameof(SerialCollection))]
public sealed class LoginTrustTests : IDisposable
{
    private const string Bearer = "Bearer secret";

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("login-");
    private readonly X509Certificate2 _real = TlsSite.NewAuthority();
    private readonly X509Certificate2 _fake = TlsSite.NewAuthority();

    // Stands in for the system's CAs.
    private readonly X509Certificate2 _public = TlsSite.NewAuthority();

    private string TrustFile => Path.Combine(_home.FullName, "sched", "ca.pem");

    public void Dispose()
    {
        _real.Dispose();
        _fake.Dispose();
        _public.Dispose();
        _home.Delete(recursive: true);
    }

    [Fact]
    public async Task An_interceptor_that_redirects_to_a_trusted_site_gets_no_trust_and_no_token()
    {
        await using var interceptor = await TlsSite.StartAsync(_fake);
        await using var site = await TlsSite.StartAsync(_public);
        site.Respond = Serve(_fake);
        interceptor.Respond = context =>
            interceptor.Requests.Count == 1 ? Serve(_real)(context) : site.RedirectHereAsync(context);

        await LogInAsync(interceptor);

        Assert.Equal(["", ""], interceptor.Requests);
        Assert.Empty(site.Requests);
        AssertOnlyTheRealCaIsStored(interceptor);
    }

    [Fact]
    public async Task The_fingerprint_is_checked_even_if_the_system_trusts_the_certificate()
    {
        await using var interceptor = await TlsSite.StartAsync(_public);
        interceptor.Respond = Serve(_real);

        await LogInAsync(interceptor);

        Assert.Equal(["", ""], interceptor.Requests);
        AssertOnlyTheRealCaIsStored(interceptor);
    }

    [Fact]
    public async Task Only_the_verified_CA_is_stored_and_it_vouches_for_no_other_cluster()
    {
        await using var node = await TlsSite.StartAsync(_real);
        await using var other = await TlsSite.StartAsync(_real);
        node.Respond = Serve(_real, _fake);

        await LogInAsync(node, endpoints: other.Url);
        await RunAsync(other.Url, "whoami");

        Assert.Contains(Bearer, node.Requests);
        AssertOnlyTheRealCaIsStored(node);
        Assert.Empty(other.Requests);

        await RunAsync("", "logout");
        Assert.False(File.Exists(TrustFile));
    }

    private static RequestDelegate Serve(params X509Certificate2[] authorities) => context =>
    {
        context.Response.StatusCode = context.Request.Path == NodeTrust.Path ? 200 : 403;
        return context.Response.WriteAsync(
            string.Join('\n', authorities.Select(static each => each.ExportCertificatePem())), context.RequestAborted);
    };

    private void AssertOnlyTheRealCaIsStored(TlsSite site) => Assert.Equal(
        $"# {new Uri(site.Url).Authority}\n{_real.ExportCertificatePem()}\n", File.ReadAllText(TrustFile));

    private Task LogInAsync(TlsSite site, string endpoints = "") =>
        RunAsync(endpoints, "login", site.Url, "--fingerprint", NodeTrust.FingerprintOf(_real));

    private async Task RunAsync(string endpoints, params string[] words)
    {
        var system = Path.Combine(_home.FullName, "system.pem");
        await File.WriteAllTextAsync(system, _public.ExportCertificatePem(), TestContext.Current.CancellationToken);
        using var program = new RunningProgram(
            Checkout.Schedctl, words, endpoints, null,
            ("XDG_CONFIG_HOME", _home.FullName), ("SCHED_TOKEN", "secret"), ("SSL_CERT_FILE", system));
        await program.EndAsync();
    }
}
