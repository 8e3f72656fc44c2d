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
    private const string Start = EncryptedSettings.ChannelPrefix;
    private const string Mail = EncryptedSettings.SmtpServer;
    private const int KeyBytes = 32;

    private readonly EncryptedSettings _settings = new(node);

    /// <summary>All channels, including those that cannot be decrypted and must be configured again.</summary>
    public IReadOnlyList<NotificationChannel> All =>
    [
        .. _settings.List(Start).Select(static setting => setting.Value is { } value
            ? NotificationChannel.Parser.ParseFrom(value)
            : new NotificationChannel { Name = setting.Name[Start.Length..], NeedsReconfiguration = true }),
    ];

    /// <summary>The SMTP server settings; null if they are not set or cannot be decrypted.</summary>
    public SmtpServer? SmtpServer => _settings.Find(Mail) is { } value ? SmtpServer.Parser.ParseFrom(value) : null;

    /// <summary>
    /// Identifies a channel's current definition. Read it before authorizing a change, so that the change cannot apply
    /// to another caller's channel that is created in between.
    /// </summary>
    public ulong HashOf(string name) => _settings.HashOf($"{Start}{name}");

    /// <summary>Whether a channel is subscribed to an alert.</summary>
    /// <param name="target">The channel.</param>
    /// <param name="alert">The alert.</param>
    /// <param name="hasLabels">Whether the alert's subject has the channel's labels.</param>
    public static bool Wants(NotificationChannel target, V1.Alert alert, bool hasLabels) =>
        target is { NeedsReconfiguration: false, ToCase: not (To.None or To.Heartbeat) }
        && (target.Labels.Count == 0 || hasLabels)
        && (target.Namespaces.Count == 0 || target.Namespaces.Contains(alert.Namespace))
        && (target.Kinds.Count == 0 || target.Kinds.Contains(alert.Kind));

    /// <summary>Returns a copy of the channel with its secrets redacted.</summary>
    public static NotificationChannel Shown(NotificationChannel target)
    {
        var shown = target.Clone();
        shown.SigningKey = "";
        switch (target.ToCase)
        {
            case To.Slack:
                shown.Slack = new Uri(target.Slack).Host;
                break;
            case To.Webhook:
                shown.Webhook = new Uri(target.Webhook).Host;
                break;
            case To.Heartbeat:
                shown.Heartbeat = new Uri(target.Heartbeat).Host;
                break;
        }

        return shown;
    }

    /// <summary>Adds or replaces a channel. Webhooks get a signing key. Call this on the leader's scheduler.</summary>
    public Task<ResultCode> PutAsync(string caller, NotificationChannel target, ulong replaces)
    {
        if (target.ToCase == To.Webhook)
        {
            // If the webhook URL is unchanged, keep its signing key, which the receiver already has.
            var former = All.FirstOrDefault(known => known.Name == target.Name && known.Webhook == target.Webhook);
            target.SigningKey = former?.SigningKey
                ?? $"whsec_{Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes))}";
        }

        return _settings.PutAsync(caller, $"{Start}{target.Name}", target.ToByteArray(), replaces);
    }

    public Task<ResultCode> DeleteAsync(string caller, string name, ulong replaces) =>
        _settings.PutAsync(caller, $"{Start}{name}", value: null, replaces);

    public Task<ResultCode> PutAsync(string caller, SmtpServer server) =>
        _settings.PutAsync(caller, Mail, server.ToByteArray());
}
