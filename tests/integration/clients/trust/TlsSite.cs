using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Sched.Tests.Integration.Trust;

/// <summary>An HTTPS server with a certificate for 127.0.0.1. It stands in for a node or an interceptor.</summary>
internal sealed class TlsSite(WebApplication application, X509Certificate2 certificate) : IAsyncDisposable
{
    public string Url => application.Urls.Single();

    /// <summary>The Authorization header of each request; empty if it had none.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    public RequestDelegate Respond { get; set; } = static _ => Task.CompletedTask;

    public static X509Certificate2 NewAuthority() =>
        SecretAuthority.ForApi(RandomNumberGenerator.GetBytes(SecretAuthority.SecretBytes));

    public static async Task<TlsSite> StartAsync(X509Certificate2 authority)
    {
        var certificate = Issue(authority);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener => listener.UseHttps(certificate)));
        var application = builder.Build();
        var site = new TlsSite(application, certificate);
        application.Run(context =>
        {
            site.Requests.Enqueue($"{context.Request.Headers.Authorization}");
            return site.Respond(context);
        });
        await application.StartAsync(TestContext.Current.CancellationToken);
        return site;
    }

    public Task RedirectHereAsync(HttpContext context)
    {
        context.Response.Redirect(Url, permanent: false, preserveMethod: true);
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await application.DisposeAsync();
        certificate.Dispose();
    }

    private static X509Certificate2 Issue(X509Certificate2 authority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=site", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, false));
        var now = TimeProvider.System.GetUtcNow();
        using var issued = request.Create(authority, now.AddDays(-1), now.AddDays(1), [1]);
        return issued.CopyWithPrivateKey(key);
    }
}
