using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s;

namespace Sched.Cli.Workers;

/// <summary>
/// Sends requests with the TLS settings and credentials of a client configuration. It replaces the official client's
/// <see cref="Kubernetes"/> instance, whose constructor would compile all API models into the native schedctl.
/// </summary>
[SuppressMessage("Reliability", "CA2000", Justification = "The base class disposes the inner handler.")]
internal sealed class KubernetesHttpHandler(KubernetesClientConfiguration configuration)
    : DelegatingHandler(NewSocketsHandler(configuration))
{
    // A followed log can be silent for hours, so only a ping detects its broken connection.
    private static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(30);

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            if (Kubernetes.CreateCredentials(configuration) is { } credentials)
            {
                await credentials.ProcessHttpRequestAsync(request, cancellationToken);
            }
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            // Credential plugins and token files fail with exceptions of many types.
            throw new KubernetesApiException(
                HttpStatusCode.Unauthorized, $"the credentials are unavailable: {error.Message.Split('\n')[0]}");
        }

        if (configuration.TlsServerName is { Length: > 0 } name)
        {
            request.Headers.Host = name;
        }

        return await base.SendAsync(request, cancellationToken);
    }

    [SuppressMessage("Security", "CA5359", Justification = "The kubeconfig file has insecure-skip-tls-verify.")]
    private static SocketsHttpHandler NewSocketsHandler(KubernetesClientConfiguration configuration)
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            KeepAlivePingDelay = PingDelay,
            EnableMultipleHttp2Connections = true,
        };
        var tls = handler.SslOptions;
        if (configuration.SkipTlsVerify)
        {
            tls.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        }
        else if (configuration.SslCaCerts is { } authorities)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(authorities);
        }

        if (ReadPem(configuration.ClientCertificateData, configuration.ClientCertificateFilePath) is { } pem)
        {
            // Windows cannot use a key that was loaded from PEM for TLS.
            using var loaded = X509Certificate2.CreateFromPem(
                pem, ReadPem(configuration.ClientCertificateKeyData, configuration.ClientKeyFilePath));
            var certificate = X509CertificateLoader.LoadPkcs12(loaded.Export(X509ContentType.Pkcs12), null);
            tls.LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate;
        }

        return handler;
    }

    private static string? ReadPem(string? base64, string? path) =>
        base64 is { Length: > 0 } ? Encoding.UTF8.GetString(Convert.FromBase64String(base64))
        : path is { Length: > 0 } ? File.ReadAllText(path)
        : null;
}
