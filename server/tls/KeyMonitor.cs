using System.Security.Cryptography;
using Sched.Raft;
using Sched.Server.Health;
using Sched.Server.Platform;
using Sched.Server.Settings;

namespace Sched.Server.Tls;

/// <summary>
/// Reloads this node's keys when their files change, so a secret can be rotated without a restart. If the new files are
/// unusable, the old keys are kept and an alert fires. Another alert fires when a certificate is about to expire.
/// </summary>
internal sealed partial class KeyMonitor : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly NodeKeyFiles _keyFiles;
    private readonly string _nodeId;
    private readonly TimeProvider _time;
    private readonly NodeAlerts _alerts;
    private readonly ILogger _logger;
    private readonly PeriodicTask _loop;
    private readonly FileChangeDetector _fileChangeDetector;
    private readonly CertificateExpiryAlert _expiryAlert;

    public KeyMonitor(LocalNode node, NodeAlerts alerts)
    {
        var (files, nodeId, time) = (node.Settings.NodeKeys, node.NodeId, node.Time);
        var logger = node.Loggers.CreateLogger<KeyMonitor>();
        (_keyFiles, _nodeId, _time, _alerts, _logger) = (files, nodeId, time, alerts, logger);
        _fileChangeDetector = files.CreateChangeDetector();
        _expiryAlert = new CertificateExpiryAlert(
            NodeAlerts.NodeCertExpiring,
            "This node's peer certificate",
            "the other nodes reject it",
            time,
            alerts,
            logger);
        PeerTls = files.IsConfigured ? new PeerTls(files.LoadPeerKeys(nodeId), time) : null;
        Keyring = new Keyring(new AuxiliaryFile(
            node.Settings.DataDirectory, AuxiliaryFile.KeyringFileName, node.Loggers.CreateLogger<AuxiliaryFile>()));
        Keyring.SetCurrentKeys(PeerTls?.Keys.SettingsEncryptionKeys ?? []);
        _loop = new PeriodicTask(CheckInterval, CheckKeysAsync, logger);
    }

    public Keyring Keyring { get; }

    /// <summary>
    /// The TLS configuration for peer connections; null if no key files are configured, in which case nodes use
    /// plaintext on loopback.
    /// </summary>
    public PeerTls? PeerTls { get; }

    /// <summary>True when the node's certificate or its CA certificate has expired.</summary>
    public bool IsCertificateExpired => PeerTls?.Keys.Expiry is { } end && end.ExpiresAt <= _time.GetUtcNow();

    /// <summary>
    /// Called repeatedly once the certificate has expired, which prevents other nodes from connecting.
    /// </summary>
    public Func<CancellationToken, Task> OnCertificateExpired { get; set; } = static _ => Task.CompletedTask;

    public void Start()
    {
        if (PeerTls is not null)
        {
            _loop.Start();
        }
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task CheckKeysAsync(CancellationToken token)
    {
        Keyring.SaveIfDirty();
        if (_fileChangeDetector.HasChanged())
        {
            ReloadKeys();
        }

        if (PeerTls!.Keys.Expiry is { } end)
        {
            _expiryAlert.Update(
                end.ValidFrom, end.ExpiresAt, end.IsCaCertificate ? _keyFiles.CaPath! : _keyFiles.CertificatePath!);
        }

        if (IsCertificateExpired)
        {
            await OnCertificateExpired(token);
        }
    }

    private void ReloadKeys()
    {
        try
        {
            PeerTls!.Keys = _keyFiles.LoadPeerKeys(_nodeId);
            Keyring.SetCurrentKeys(PeerTls.Keys.SettingsEncryptionKeys);
            _alerts.Resolve(NodeAlerts.CredentialReloadFailed);
            Log.Changed(_logger);
        }
        catch (Exception e) when (e is InvalidDataException or CryptographicException or IOException)
        {
            _alerts.RaiseOrResolve(NodeAlerts.CredentialReloadFailed, e.Message);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "This node's key files have changed. Reloaded the keys.")]
        public static partial void Changed(ILogger logger);
    }
}
