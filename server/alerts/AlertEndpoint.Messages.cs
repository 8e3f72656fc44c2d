using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Server.Auth;
using Sched.Server.Jobs;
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
    private const int ChannelsMax = 50;
    private const int QueuesMax = 5;

    // How long to wait for a test notification. Clients retry after five seconds, so the response must be sent before
    // then.
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(4);

    private readonly NotificationChannels _targets = new(node);
    private readonly FairLimiter _puts = new(callsMax: 1);
    private readonly DashboardSettingsStore _page = new(node);

    /// <summary>Delivers alert notifications; null in the simulator.</summary>
    public NotificationSender? Sender { get; set; }

    public override Task<NotificationChannel> PutNotificationChannel(
        PutNotificationChannelRequest request, ServerCallContext context) =>
        PutOneAtATimeAsync(context, async () =>
        {
            var target = request.Channel ?? new NotificationChannel();
            ThrowIf(FieldValidator.Name("channel.name", target.Name) ?? ErrorOf(target));
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var replaces = _targets.HashOf(target.Name);
            ThrowIf(ErrorOf(Caller.Of(context), target) ?? (Find(target.Name) is { } former
                ? ErrorOf(Caller.Of(context), former)
                : null));
            var others = _targets.All.Where(other => other.Name != target.Name).ToArray();
            ThrowIf(others.Length >= ChannelsMax || (target.ToCase == To.Queue && others.Count(other =>
                    other.ToCase == To.Queue && other.Namespaces.SequenceEqual(target.Namespaces)) >= QueuesMax)
                ? InvalidField("channel", "there are too many channels. Remove one with: schedctl notify remove.")
                : null);
            ThrowIf(target.ToCase == To.Email && _targets.SmtpServer is null ? NoSmtpServer() : null);
            ThrowIf(ApiErrors.Of(await _targets.PutAsync(Caller.Of(context).Text, target, replaces), target.Name));

            // Redact the URL, which may contain a secret.
            var shown = NotificationChannels.Shown(target);
            shown.SigningKey = target.SigningKey;
            return shown;
        });

    public override Task<ListNotificationChannelsResponse> ListNotificationChannels(
        ListNotificationChannelsRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var caller = Caller.Of(context);
            var waiting = node.Host.Read(static engine => engine.Cluster.Notifications)
                .CountBy(static notification => notification.Target)
                .ToDictionary();
            return new ListNotificationChannelsResponse
            {
                Channels =
                {
                    _targets.All.Where(target => ErrorOf(caller, target) is null).Select(target =>
                    {
                        var shown = NotificationChannels.Shown(target);
                        shown.Waiting = waiting.GetValueOrDefault(target.Name);
                        return shown;
                    }),
                },
            };
        });

    public override Task<DeleteNotificationChannelResponse> DeleteNotificationChannel(
        DeleteNotificationChannelRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var replaces = _targets.HashOf(request.Name);
            if (Find(request.Name) is not { } target)
            {
                return new DeleteNotificationChannelResponse();
            }

            ThrowIf(ErrorOf(Caller.Of(context), target));
            ThrowIf(ApiErrors.Of(
                await _targets.DeleteAsync(Caller.Of(context).Text, request.Name, replaces), request.Name));
            return new DeleteNotificationChannelResponse { Existed = true };
        });

    public override Task<TestNotificationChannelResponse> TestNotificationChannel(
        TestNotificationChannelRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var target = FindTarget(request.Name);
            ThrowIf(ErrorOf(Caller.Of(context), target));
            var now = node.Time.GetUtcNow();
            var notice = new AlertNotification
            {
                Alert = new Alert
                {
                    Kind = "TEST",
                    Message = $"Test notification for channel '{target.Name}', sent by {Caller.Of(context).Text}.",
                    Unaffected = "No action is needed.",
                    Command = "schedctl status",
                    Since = now.ToTimestamp(),
                },
                At = now.ToTimestamp(),
            };
            var message = NotificationMessage.Of(node.Settings.Cluster, _page.Address, notice);
            var sender = Sender ?? throw new NotSupportedException("This node does not send notifications.");
            var sending = Task.Run(
                () => sender.SendAsync(target, $"test-{now.Ticks}", message, CancellationToken.None));
            var error = await Task.WhenAny(sending, Task.Delay(TestTimeout, node.Time)) == sending
                ? await sending
                : "No response yet. The notification may still be delivered.";
            return new TestNotificationChannelResponse { Error = error ?? "" };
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
                | (server.Ca.Length == 0 || HasCertificate(server.Ca)
                    ? null
                    : InvalidField("server.ca", "it contains no PEM certificate.")));
            ThrowIf(ApiErrors.Of(await _targets.PutAsync(Caller.Of(context).Text, server), "mail"));
            return new PutSmtpServerResponse();
        });

    // Concurrent puts would all pass the limits on the number of channels.
    private Task<NotificationChannel> PutOneAtATimeAsync(
        ServerCallContext context, Func<Task<NotificationChannel>> put) =>
        node.Scheduler.RunAsync(() => _puts.TakeAsync(context, put));

    private static bool HasCertificate(string text)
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

    private NotificationChannel? Find(string name) => _targets.All.FirstOrDefault(target => target.Name == name);

    private NotificationChannel FindTarget(string name) => Find(name) ?? throw new ApiError(
        StatusCode.NotFound, ErrorReason.ChannelNotFound,
        $"Notification channel '{name}' not found. List channels with: schedctl notify list", ("name", name))
            .ToException();

    // Checks that the caller may manage the channel. All channels except queue channels require an administrator,
    // because a channel URL could target the nodes' internal network.
    private static ApiError? ErrorOf(Caller caller, NotificationChannel target) =>
        caller.Principal.May(Role.Admin, "") ? null
        : target is { ToCase: To.Queue, Namespaces: [var space] } && caller.Principal.May(Role.Operate, space) ? null
        : AuthErrors.PermissionDenied(caller.Principal, Role.Admin, "");

    private static ApiError? ErrorOf(NotificationChannel target) => target.ToCase switch
    {
        To.Email => MimeKit.MailboxAddress.TryParse(target.Email, out _)
            ? null
            : InvalidField("channel.email", $"'{target.Email}' is not a valid email address."),
        To.Slack => ErrorOfAddress("channel.slack", target.Slack),
        To.Webhook => ErrorOfAddress("channel.webhook", target.Webhook),
        To.Heartbeat => ErrorOfAddress("channel.heartbeat", target.Heartbeat),
        To.Queue => FieldValidator.Name("channel.queue", target.Queue) ?? (target.Namespaces.Count == 1
            ? null
            : InvalidField(
                "channel.namespaces", "a queue channel requires exactly one namespace, whose alerts it receives.")),
        _ => InvalidField("channel", "it has no destination."),
    };

    private static ApiError? ErrorOfAddress(string field, string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var address)
            && (address.Scheme == Uri.UriSchemeHttps || address.Scheme == Uri.UriSchemeHttp)
            ? null
            : InvalidField(field, $"'{text}' is not a valid URL. Use https://HOST/PATH.");

    private static ApiError NoSmtpServer() => InvalidField(
        "channel.email", "no SMTP server is configured. Set one with: schedctl notify smtp-server HOST:PORT "
        + "--from ADDRESS.");
}
