using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Sched.Server.Health;
using Sched.Server.Platform;
using Sched.Server.Settings;

namespace Sched.Server.Tls;

/// <summary>
/// The API certificate. It is reloaded when its files change, so it can be renewed without a restart. An alert fires
/// when it is about to expire or the new files are unusable.
/// </summary>
internal sealed partial class CertificateMonitor : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly CertificateFiles _certificateFiles;
    private readonly CertificateExpiryAlert _expiryAlert;
    private readonly ILogger _logger;
    private readonly PeriodicTask _loop;
    private readonly FileChangeDetector _fileChangeDetector;
    private string? _reloadError;
    private volatile SslStreamCertificateContext _certificate;

    public CertificateMonitor(CertificateFiles files, TimeProvider time, NodeAlerts alerts, ILogger logger)
    {
        (_certificateFiles, _logger) = (files, logger);
        _expiryAlert = new CertificateExpiryAlert(
            NodeAlerts.ApiCertExpiring,
            "The API certificate",
            "clients reject it",
            time,
            alerts,
            logger);
        _fileChangeDetector = files.CreateChangeDetector();
        _certificate = LoadCertificate();
        _loop = new PeriodicTask(CheckInterval, CheckCertificateAsync, logger);
    }

    /// <summary>Loads the API certificate, after issuing it if necessary. Null if the API is unencrypted.</summary>
    public static CertificateMonitor? CreateIfTlsEnabled(LocalNode node, string directory, NodeAlerts alerts)
    {
        if (node.Settings.ApiCertificate is not { } files)
        {
            return null;
        }

        var selfIssued = node.Settings.IssuesOwnCertificate
            ? new SelfIssuedCertificate(directory, node.Settings, node.Time)
            : null;
        try
        {
            selfIssued?.Issue();
        }
        catch (IOException) when (files.FindError() is null)
        {
            // The disk is too full to write a new certificate, so start with the existing one.
        }

        return new CertificateMonitor(files, node.Time, alerts, node.Loggers.CreateLogger<CertificateMonitor>())
        {
            RenewCallback = selfIssued is null ? null : selfIssued.RenewIfNeeded,
        };
    }

    /// <summary>Serves the current certificate on each new connection.</summary>
    /// <param name="requestClientCertificate">
    /// Whether to request a client certificate. Any certificate passes here; it is later matched against the API
    /// tokens.
    /// </param>
    [SuppressMessage("Security", "CA5359", Justification = "The certificate's hash must be that of a token.")]
    public TlsHandshakeCallbackOptions CreateHandshakeOptions(bool requestClientCertificate) => new()
    {
        OnConnection = _ => ValueTask.FromResult(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = _certificate,
            ClientCertificateRequired = requestClientCertificate,
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        }),
    };

    /// <summary>Reissues the certificate when needed; null if it is managed externally.</summary>
    public Action<X509Certificate2>? RenewCallback { get; init; }

    public void Start() => _loop.Start();

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private Task CheckCertificateAsync(CancellationToken token)
    {
        RenewCallback?.Invoke(_certificate.TargetCertificate);
        if (_fileChangeDetector.HasChanged())
        {
            ReloadCertificate();
        }

        var certificate = _certificate.TargetCertificate;
        _expiryAlert.Update(
            certificate.NotBefore, certificate.NotAfter, _certificateFiles.CertificatePath, _reloadError);
        return Task.CompletedTask;
    }

    private void ReloadCertificate()
    {
        if (_certificateFiles.FindError() is { } error)
        {
            _reloadError = $"{error} The node will keep using its old certificate.";
            return;
        }

        _reloadError = null;
        _certificate = LoadCertificate();
        Log.Changed(_logger, _certificate.TargetCertificate.NotAfter);
    }

    [SuppressMessage("Reliability", "CA2000", Justification = "Open connections use the certificate.")]
    private SslStreamCertificateContext LoadCertificate() =>
        SslStreamCertificateContext.Create(_certificateFiles.Load(), _certificateFiles.LoadChain(), offline: true);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information,
            "Reloaded the API certificate. The new certificate expires on {End:u}.")]
        public static partial void Changed(ILogger logger, DateTime end);
    }
}
