using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;
using Sched.Sdk;
using Sched.Wire.Api;
using SmtpServer = Sched.V1.SmtpServer;
using NotificationChannel = Sched.V1.NotificationChannel;
using To = Sched.V1.NotificationChannel.ToOneofCase;

namespace Sched.Server.Alerts;

/// <summary>
/// Delivers alert notifications to their channels. A notification keeps its ID across retries, so receivers can
/// deduplicate.
/// </summary>
/// <param name="channels">Provides the SMTP server.</param>
/// <param name="client">Submits a notification as a job when the channel's destination is a queue.</param>
/// <param name="time">The clock.</param>
internal sealed class NotificationSender(NotificationChannels channels, SchedClient client, TimeProvider time)
    : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MailTimeout = TimeSpan.FromSeconds(30);

    // Redirects are disabled so that requests only go to the URL that an administrator configured.
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false })
    {
        Timeout = RequestTimeout,
    };

    public ChannelFailures Failures { get; } = new(time);

    public void Dispose() => _http.Dispose();

    public async Task<Delivery> SendAsync(
        NotificationChannel channel, string id, NotificationMessage message, CancellationToken token)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(channel.ToCase == To.Email ? MailTimeout : RequestTimeout);
        Delivery delivery;
        try
        {
            delivery = await (channel.ToCase switch
            {
                To.Email => SendEmailAsync(channel.Email, id, message, timeout.Token),
                To.Slack => RequestAsync(channel.Slack, JsonSerializer.Serialize(
                    new Dictionary<string, string> { ["text"] = FormatSlackText(message) }), [],
                    timeout.Token),
                To.Webhook => RequestAsync(channel.Webhook, message.Json, WebhookSignature.HeadersOf(
                    channel.SigningKey, id, time.GetUtcNow(), Encoding.UTF8.GetBytes(message.Json)), timeout.Token),
                To.Heartbeat => RequestAsync(channel.Heartbeat, json: null, [], timeout.Token),
                To.Queue => SubmitAsync(channel, id, message, timeout.Token),
                _ => throw new InvalidOperationException(
                    "The channel's destination cannot be decrypted. For the remedy, run: schedctl status"),
            });
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            delivery = Delivery.FromException(e);
        }

        delivery = delivery.WithoutEcho(message.Text);
        Failures.Record(channel, delivery);
        return delivery;
    }

    /// <summary>
    /// Keeps a job's error from mentioning everyone or disguising a link. Slack needs three characters escaped.
    /// Mattermost renders Markdown and mentions everywhere but in code, and a backtick could end the code block.
    /// </summary>
    public static string FormatSlackText(NotificationMessage message) =>
        $"```\n{$"{message.Title}\n{message.Text}".Replace('`', '\u02CB')}\n```\n{message.Link}".TrimEnd()
            .Replace("&", "&amp;", StringComparison.Ordinal)
            .Replace("<", "&lt;", StringComparison.Ordinal)
            .Replace(">", "&gt;", StringComparison.Ordinal);

    // Posts the JSON, or sends a GET if there is none.
    private async Task<Delivery> RequestAsync(
        string address, string? json, (string, string)[] headers, CancellationToken token)
    {
        var url = new Uri(address);
        using var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, url)
        {
            Content = json is null
                ? null
                : new StringContent(json, Encoding.UTF8, new MediaTypeHeaderValue("application/json")),
        };
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token);
        if (response.IsSuccessStatusCode)
        {
            return Delivery.Delivered;
        }

        var body = new byte[Delivery.MaxBodyBytes];
        await using var content = await response.Content.ReadAsStreamAsync(token);
        var length = await content.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, token);
        return Delivery.FromResponse(response, Encoding.UTF8.GetString(body, 0, length), url, time.GetUtcNow());
    }

    private async Task<Delivery> SubmitAsync(
        NotificationChannel channel, string id, NotificationMessage message, CancellationToken token)
    {
        var job = new JobRequest
        {
            Id = id,
            Type = "alert",
            Queue = channel.Queue,
            Payload = Encoding.UTF8.GetBytes(message.Json),
            ContentType = "application/json",
        };
        await client.InNamespace(channel.Namespaces[0]).SubmitAsync(job, token);
        return Delivery.Delivered;
    }

    private async Task<Delivery> SendEmailAsync(
        string address, string id, NotificationMessage notification, CancellationToken token)
    {
        var server = channels.SmtpServer
            ?? throw new InvalidOperationException("No SMTP server is configured. Run: schedctl notify smtp-server.");
        using var message = new MimeMessage
        {
            Subject = notification.Title,
            MessageId = $"{id}@sched",
            Body = new TextPart("plain") { Text = $"{notification.Text}\n{notification.Link}".TrimEnd() },
        };
        message.From.Add(MailboxAddress.Parse(server.From));
        message.To.Add(MailboxAddress.Parse(address));
        using var smtp = new SmtpClient
        {
            Timeout = (int)RequestTimeout.TotalMilliseconds,
            CheckCertificateRevocation = false,
            ServerCertificateValidationCallback = (_, presented, presentedChain, errors) =>
                IsSmtpCertificateTrusted(server, presented, presentedChain, errors),
        };
        var at = new Uri($"smtp://{server.Address}");
        await smtp.ConnectAsync(at.Host, at.Port, SecureSocketOptions.Auto, token);
        if (server.User.Length > 0)
        {
            if (!smtp.IsSecure)
            {
                throw new InvalidOperationException("The SMTP server does not use TLS, so the password was not sent.");
            }

            await smtp.AuthenticateAsync(server.User, server.Password, token);
        }

        await smtp.SendAsync(message, token);
        await smtp.DisconnectAsync(quit: true, token);
        return Delivery.Delivered;
    }

    // Verifies the SMTP server's certificate only if a password will be sent. Without one, any certificate is accepted,
    // as is usual between mail servers.
    private static bool IsSmtpCertificateTrusted(
        SmtpServer server, X509Certificate? presented, X509Chain? presentedChain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None || server.User.Length == 0)
        {
            return true;
        }

        if (errors != SslPolicyErrors.RemoteCertificateChainErrors || presented is not X509Certificate2 certificate)
        {
            return false;
        }

        using var chain = new X509Chain
        {
            ChainPolicy =
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        chain.ChainPolicy.CustomTrustStore.ImportFromPem(server.Ca);

        // The server may also send intermediate certificates.
        chain.ChainPolicy.ExtraStore.AddRange(presentedChain?.ChainPolicy.ExtraStore ?? []);
        return chain.Build(certificate);
    }
}
