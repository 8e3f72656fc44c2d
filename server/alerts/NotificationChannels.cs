using System.Security.Cryptography;
using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.V1;
using To = Sched.V1.NotificationChannel.ToOneofCase;

namespace Sched.Server.Alerts;

/// <summary>Stores the notification channels and the SMTP server settings.</summary>
internal sealed class NotificationChannels(Replica node)
{
    private const string ChannelSettingPrefix = EncryptedSettings.ChannelSettingPrefix;
    private const string SmtpSettingName = EncryptedSettings.SmtpSettingName;
    private const int SigningKeyBytes = 32;

    private readonly EncryptedSettings _encryptedSettings = new(node);

    /// <summary>All channels, including those that cannot be decrypted and must be configured again.</summary>
    public IReadOnlyList<NotificationChannel> AllChannels =>
    [
        .. _encryptedSettings.ListDecrypted(ChannelSettingPrefix).Select(static setting => setting.Value is { } value
            ? NotificationChannel.Parser.ParseFrom(value)
            : new NotificationChannel
            {
                Name = setting.Name[ChannelSettingPrefix.Length..],
                NeedsReconfiguration = true,
            }),
    ];

    /// <summary>The SMTP server settings; null if they are not set or cannot be decrypted.</summary>
    public SmtpServer? SmtpServer =>
        _encryptedSettings.FindDecrypted(SmtpSettingName) is { } value ? SmtpServer.Parser.ParseFrom(value) : null;

    /// <summary>
    /// Identifies a channel's current definition. Read it before authorizing a change, so that the change cannot apply
    /// to another caller's channel that is created in between.
    /// </summary>
    public ulong GetDefinitionHash(string name) => _encryptedSettings.GetValueHash($"{ChannelSettingPrefix}{name}");

    /// <summary>Whether a channel is subscribed to an alert.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="alert">The alert.</param>
    /// <param name="hasLabels">Whether the alert's subject has the channel's labels.</param>
    public static bool IsSubscribed(NotificationChannel channel, V1.Alert alert, bool hasLabels) =>
        channel is { NeedsReconfiguration: false, ToCase: not (To.None or To.Heartbeat) }
        && (channel.Labels.Count == 0 || hasLabels)
        && (channel.Namespaces.Count == 0 || channel.Namespaces.Contains(alert.Namespace))
        && (channel.Kinds.Count == 0 || channel.Kinds.Contains(alert.Kind));

    /// <summary>Returns a copy of the channel with its secrets redacted.</summary>
    public static NotificationChannel RedactSecrets(NotificationChannel channel)
    {
        var redacted = channel.Clone();
        redacted.SigningKey = "";
        switch (channel.ToCase)
        {
            case To.Slack:
                redacted.Slack = new Uri(channel.Slack).Host;
                break;
            case To.Webhook:
                redacted.Webhook = new Uri(channel.Webhook).Host;
                break;
            case To.Heartbeat:
                redacted.Heartbeat = new Uri(channel.Heartbeat).Host;
                break;
        }

        return redacted;
    }

    /// <summary>Adds or replaces a channel. Webhooks get a signing key. Call this on the leader's scheduler.</summary>
    public Task<ResultCode> PutAsync(string caller, NotificationChannel channel, ulong expectedHash)
    {
        if (channel.ToCase == To.Webhook)
        {
            // If the webhook URL is unchanged, keep its signing key, which the receiver already has.
            var former =
                AllChannels.FirstOrDefault(known => known.Name == channel.Name && known.Webhook == channel.Webhook);
            channel.SigningKey = former?.SigningKey
                ?? $"whsec_{Convert.ToBase64String(RandomNumberGenerator.GetBytes(SigningKeyBytes))}";
        }

        return _encryptedSettings.PutAsync(
            caller, $"{ChannelSettingPrefix}{channel.Name}", channel.ToByteArray(), expectedHash);
    }

    public Task<ResultCode> DeleteAsync(string caller, string name, ulong expectedHash) =>
        _encryptedSettings.PutAsync(caller, $"{ChannelSettingPrefix}{name}", value: null, expectedHash);

    public Task<ResultCode> PutAsync(string caller, SmtpServer server) =>
        _encryptedSettings.PutAsync(caller, SmtpSettingName, server.ToByteArray());
}
