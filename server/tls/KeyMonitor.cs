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
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly NodeKeyFiles _files;
    private readonly string _nodeId;
    private readonly TimeProvider _time;
    private readonly NodeAlerts _alerts;
    private readonly ILogger _logger;
    private readonly PeriodicTask _loop;
    private readonly FileChangeDetector _changes;
    private readonly CertificateAlert _end;

    public KeyMonitor(LocalNode node, NodeAlerts alerts)
    {
        var (files, nodeId, time) = (node.Settings.NodeKeys, node.NodeId, node.Time);
        var logger = node.Loggers.CreateLogger<KeyMonitor>();
        (_files, _nodeId, _time, _alerts, _logger) = (files, nodeId, time, alerts, logger);
        _changes = files.Watch();
        _end = new CertificateAlert(
            NodeAlerts.NodeCertExpiring,
            "This node's peer certificate",
            "the other nodes reject it",
            time,
            alerts,
            logger);
        Tls = files.AreNamed ? new PeerTls(files.Load(nodeId), time) : null;
        Keyring = new Keyring(new AuxiliaryFile(
            node.Settings.DataDirectory, AuxiliaryFile.Keyring, node.Loggers.CreateLogger<AuxiliaryFile>()));
        Keyring.Update(Tls?.Keys.SettingsKeys ?? []);
        _loop = new PeriodicTask(Interval, LookAsync, logger);
    }

    public Keyring Keyring { get; }

    /// <summary>
    /// The TLS configuration for peer connections; null if no key files are configured, in which case nodes use
    /// plaintext on loopback.
    /// </summary>
    public PeerTls? Tls { get; }

    /// <summary>True when the node's certificate or its CA certificate has expired.</summary>
    public bool HaveEnded => Tls?.Keys.End is { } end && end.At <= _time.GetUtcNow();

    /// <summary>
    /// Called repeatedly once the certificate has expired, which prevents other nodes from connecting.
    /// </summary>
    public Func<CancellationToken, Task> WhenEnded { get; set; } = static _ => Task.CompletedTask;

    public void Start()
    {
        if (Tls is not null)
        {
            _loop.Start();
        }
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task LookAsync(CancellationToken token)
    {
        Keyring.Save();
        if (_changes.AreNew())
        {
            Take();
        }

        if (Tls!.Keys.End is { } end)
        {
            _end.Update(end.From, end.At, end.IsAuthority ? _files.Authority! : _files.Certificate!);
        }

        if (HaveEnded)
        {
            await WhenEnded(token);
        }
    }

    private void Take()
    {
        try
        {
            Tls!.Keys = _files.Load(_nodeId);
            Keyring.Update(Tls.Keys.SettingsKeys);
            _alerts.End(NodeAlerts.CredentialReloadFailed);
            Log.Changed(_logger);
        }
        catch (Exception e) when (e is InvalidDataException or CryptographicException or IOException)
        {
            _alerts.Set(NodeAlerts.CredentialReloadFailed, $"{e.Message} This node will keep using its old keys.");
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "This node's key files have changed. Reloaded the keys.")]
        public static partial void Changed(ILogger logger);
    }
}
