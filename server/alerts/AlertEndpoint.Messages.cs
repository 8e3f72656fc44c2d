using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Server.Auth;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;
using To = Sched.V1.NotificationChannel.ToOneofCase;
using Alert = Sched.V1.Alert;

namespace Sched.Server.Alerts;

/// <summary>The RPCs that manage notification channels.</summary>
internal sealed partial class AlertEndpoint
{
    // The maximum number of channels. It is limited because each alert writes one notification per channel to the Raft
    // log.
    private const int MaxChannels = 50;
    private const int MaxQueueChannelsPerNamespace = 5;

    // The number of channels up to which a namespace's operator can add one. The rest is left to administrators.
    private const int MaxChannelsForOperators = 40;

    // How long to wait for a test notification. Clients retry after five seconds, so the response must be sent before
    // then.
    private static readonly TimeSpan TestNotificationTimeout = TimeSpan.FromSeconds(4);

    private readonly NotificationChannels _channels = new(node);
    private readonly DashboardSettingsStore _dashboardSettings = new(node);
    private Task _lastChannelPut = Task.CompletedTask;

    /// <summary>Delivers alert notifications; null in the simulator.</summary>
    public NotificationSender? NotificationSender { get; set; }

    public override Task<NotificationChannel> PutNotificationChannel(
        PutNotificationChannelRequest request, ServerCallContext context) =>
        PutChannelExclusivelyAsync(async () =>
        {
            var channel = request.Channel ?? new NotificationChannel();
            ThrowIf(FieldValidator.ValidateName("channel.name", channel.Name) ?? CheckChannel(channel));
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var replaces = _channels.GetDefinitionHash(channel.Name);
            ThrowIf(CheckChannel(Caller.FromContext(context), channel) ?? (FindChannel(channel.Name) is { } former
                ? CheckChannel(Caller.FromContext(context), former)
                : null));
            ThrowIf(HasCapacityFor(Caller.FromContext(context), channel)
                ? null
                : InvalidField("channel", "there are too many channels. Remove one with: schedctl notify remove."));
            ThrowIf(channel.ToCase == To.Email && _channels.SmtpServer is null ? CreateNoSmtpServerError() : null);
            ThrowIf(ApiErrors.FromResultCode(
                await _channels.PutAsync(Caller.FromContext(context).DisplayName, channel, replaces), channel.Name));

            // Redact the URL, which may contain a secret.
            var redacted = NotificationChannels.RedactSecrets(channel);
            redacted.SigningKey = channel.SigningKey;
            return redacted;
        });

    public override Task<ListNotificationChannelsResponse> ListNotificationChannels(
        ListNotificationChannelsRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var caller = Caller.FromContext(context);
            var waiting = node.Host.Read(static engine => engine.Cluster.PendingNotifications)
                .CountBy(static notification => notification.ChannelName)
                .ToDictionary();
            return new ListNotificationChannelsResponse
            {
                Channels =
                {
                    _channels.AllChannels.Where(channel => CheckChannel(caller, channel) is null).Select(channel =>
                    {
                        var redacted = NotificationChannels.RedactSecrets(channel);
                        redacted.Waiting = waiting.GetValueOrDefault(channel.Name);
                        redacted.LastError = NotificationSender?.Failures.GetLastError(channel) ?? "";
                        return redacted;
                    }),
                },
            };
        });

    public override Task<DeleteNotificationChannelResponse> DeleteNotificationChannel(
        DeleteNotificationChannelRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var replaces = _channels.GetDefinitionHash(request.Name);
            if (FindChannel(request.Name) is not { } channel)
            {
                return new DeleteNotificationChannelResponse();
            }

            ThrowIf(CheckChannel(Caller.FromContext(context), channel));
            ThrowIf(ApiErrors.FromResultCode(
                await _channels.DeleteAsync(Caller.FromContext(context).DisplayName, request.Name, replaces),
                request.Name));
            return new DeleteNotificationChannelResponse { Existed = true };
        });

    public override Task<TestNotificationChannelResponse> TestNotificationChannel(
        TestNotificationChannelRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var channel = GetChannelOrThrow(request.Name);
            ThrowIf(CheckChannel(Caller.FromContext(context), channel));
            var now = node.Time.GetUtcNow();
            var testNotification = new AlertNotification
            {
                Alert = new Alert
                {
                    Kind = "TEST",
                    Message = $"Test notification for channel '{channel.Name}', "
                        + $"sent by {Caller.FromContext(context).DisplayName}.",
                    Unaffected = "No action is needed.",
                    Command = "schedctl status",
                    Since = now.ToTimestamp(),
                },
                At = now.ToTimestamp(),
            };
            var message = NotificationMessage.Create(
                node.Settings.ClusterName, _dashboardSettings.DashboardUrl, testNotification);
            var sender = NotificationSender
                ?? throw new NotSupportedException("This node does not send notifications.");
            var sending = Task.Run(
                () => sender.SendAsync(channel, $"test-{now.Ticks}", message, CancellationToken.None));
            var error = await Task.WhenAny(sending, Task.Delay(TestNotificationTimeout, node.Time)) == sending
                ? (await sending).Error
                : "No response yet. The notification may still be delivered.";
            return new TestNotificationChannelResponse { Error = error };
        });

    public override Task<PutSmtpServerResponse> PutSmtpServer(
        PutSmtpServerRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            var server = request.Server ?? new SmtpServer();
            ThrowIf((Uri.TryCreate($"smtp://{server.Address}", UriKind.Absolute, out var at) && at.Port > 0
                    ? null
                    : InvalidField("server.address", $"'{server.Address}' is not a valid HOST:PORT."))
                | (MimeKit.MailboxAddress.TryParse(server.From, out _)
                    ? null
                    : InvalidField("server.from", $"'{server.From}' is not a valid email address."))
                | (server.Ca.Length == 0 || ContainsPemCertificate(server.Ca)
                    ? null
                    : InvalidField("server.ca", "it contains no PEM certificate.")));
            ThrowIf(ApiErrors.FromResultCode(
                await _channels.PutAsync(Caller.FromContext(context).DisplayName, server), "mail"));
            return new PutSmtpServerResponse();
        });

    // Concurrent puts would all pass the limits on the number of channels.
    private Task<NotificationChannel> PutChannelExclusivelyAsync(Func<Task<NotificationChannel>> put) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (previous, done) = (_lastChannelPut, new TaskCompletionSource());
            _lastChannelPut = done.Task;
            try
            {
                await previous;
                return await put();
            }
            finally
            {
                done.SetResult();
            }
        });

    private static bool ContainsPemCertificate(string text)
    {
        try
        {
            var found = new X509Certificate2Collection();
            found.ImportFromPem(text);
            return found.Count > 0;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private bool HasCapacityFor(Caller caller, NotificationChannel channel)
    {
        var others = _channels.AllChannels.Where(other => other.Name != channel.Name).ToArray();
        var inNamespace = others.Count(
            other => other.ToCase == To.Queue && other.Namespaces.SequenceEqual(channel.Namespaces));
        return others.Length < MaxChannels
            && (channel.ToCase != To.Queue || inNamespace < MaxQueueChannelsPerNamespace)
            && (caller.Principal.HasRole(Role.Admin, "") || FindChannel(channel.Name) is not null
                || Engine.SharedCapacity.Allows(MaxChannelsForOperators, others.Length, inNamespace));
    }

    private NotificationChannel? FindChannel(string name) =>
        _channels.AllChannels.FirstOrDefault(channel => channel.Name == name);

    private NotificationChannel GetChannelOrThrow(string name) => FindChannel(name) ?? throw new ApiError(
        StatusCode.NotFound, ErrorReason.ChannelNotFound,
        $"Notification channel '{name}' not found. List channels with: schedctl notify list", ("name", name))
            .ToException();

    // Checks that the caller may manage the channel. All channels except queue channels require an administrator,
    // because a channel URL could target the nodes' internal network.
    private static ApiError? CheckChannel(Caller caller, NotificationChannel channel) =>
        caller.Principal.HasRole(Role.Admin, "") ? null
        : channel is { ToCase: To.Queue, Namespaces: [var ns] } && caller.Principal.HasRole(Role.Operate, ns) ? null
        : AuthErrors.PermissionDenied(caller.Principal, Role.Admin, "");

    private static ApiError? CheckChannel(NotificationChannel channel) => channel.ToCase switch
    {
        To.Email => MimeKit.MailboxAddress.TryParse(channel.Email, out _)
            ? null
            : InvalidField("channel.email", $"'{channel.Email}' is not a valid email address."),
        To.Slack => ValidateUrl("channel.slack", channel.Slack),
        To.Webhook => ValidateUrl("channel.webhook", channel.Webhook),
        To.Heartbeat => ValidateUrl("channel.heartbeat", channel.Heartbeat),
        To.Queue => FieldValidator.ValidateName("channel.queue", channel.Queue) ?? (channel.Namespaces.Count == 1
            ? null
            : InvalidField(
                "channel.namespaces", "a queue channel requires exactly one namespace, whose alerts it receives.")),
        _ => InvalidField("channel", "it has no destination."),
    };

    // The error leaves out the URL, which is the channel's secret.
    private static ApiError? ValidateUrl(string field, string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var address)
            && (address.Scheme == Uri.UriSchemeHttps || address.Scheme == Uri.UriSchemeHttp)
            ? null
            : InvalidField(field, "it is not a valid URL. Use https://HOST/PATH.");

    private static ApiError CreateNoSmtpServerError() => InvalidField(
        "channel.email", "no SMTP server is configured. Set one with: schedctl notify smtp-server HOST:PORT "
        + "--from ADDRESS.");
}
