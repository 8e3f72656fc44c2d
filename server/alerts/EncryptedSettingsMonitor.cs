using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Auth;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Tls;

namespace Sched.Server.Alerts;

/// <summary>
/// Re-encrypts the <see cref="EncryptedSettings"/> with the current cluster secret, and raises an alert for settings
/// that it cannot decrypt. Runs only on the leader, also while a restored cluster is paused.
/// </summary>
internal sealed class EncryptedSettingsMonitor(Replica node, PeerTable peers)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    public PeriodicTask CreatePeriodicTask(ILoggerFactory loggers) =>
        new(CheckInterval, ReencryptSettingsAsync, loggers.CreateLogger<EncryptedSettingsMonitor>());

    private async Task ReencryptSettingsAsync(CancellationToken token)
    {
        var encryptor = node.Encryptor;
        var canEncrypt = IsCurrentKeyKnownToMajority(encryptor);
        var unreadable = new List<KeyValuePair<string, ReadOnlyMemory<byte>>>();
        var puts = new List<PutSetting>();
        foreach (var setting in node.IsLeading ? node.Host.Read(EncryptedSettings.ListEncrypted) : [])
        {
            if (encryptor.UsesCurrentKey(setting.Value.Span))
            {
                continue;
            }

            if (encryptor.Decrypt(setting.Value) is not { } value)
            {
                unreadable.Add(setting);
            }
            else if (canEncrypt)
            {
                // The hash keeps this from overwriting a change that a user makes in the meantime.
                var hash = PutSetting.HashOf(setting.Value);
                puts.Add(new PutSetting(setting.Key, encryptor.Encrypt(value)) { Replaces = hash });
            }
        }

        // A setting that was stored without a secret can be too large to encrypt.
        puts.RemoveAll(static put => put.Value.Length > Limits.MaxSettingBytes);
        try
        {
            if (puts.Count > 0)
            {
                await node.Scheduler.RunAsync(() => ProposeSettingsAsync(puts)).WaitAsync(token);
            }
        }
        catch (Exception e) when (e is NotLeaderException or CommitUnknownException)
        {
            // The next leader continues.
            return;
        }

        // The alert resolves only now, when the earlier secret can be removed again.
        node.Status.Alerts.RaiseOrResolve(
            NodeAlerts.SettingUnreadable,
            RequiredSecrets.DescribeSecretsInUse(unreadable) is { } text
                ? $"Some settings cannot be decrypted. {text}"
                : null);
    }

    // A wrong secret file on the leader must not make the settings unreadable for all other members.
    private bool IsCurrentKeyKnownToMajority(SecretEncryptor encryptor) => encryptor.Keys is not [var key, ..]
        || peers.PeerLinks.Count(link => link.LastReport?.SecretFingerprints.Contains(key.Fingerprint) == true)
            >= peers.Members.Count / 2;

    private async Task ProposeSettingsAsync(List<PutSetting> puts)
    {
        foreach (var put in puts)
        {
            await node.Runtime.ProposeAsync(EntryHeader.LeaderCallerName, put);
        }
    }
}
