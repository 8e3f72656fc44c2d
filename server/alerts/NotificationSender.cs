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

    public void Dispose() => _http.Dispose();

    /// <summary>Returns the delivery error, or null on success.</summary>
    public async Task<string?> SendAsync(
        NotificationChannel channel, string id, NotificationMessage message, CancellationToken token)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(channel.ToCase == To.Email ? MailTimeout : RequestTimeout);
        try
        {
            await (channel.ToCase switch
            {
                To.Email => SendEmailAsync(channel.Email, id, message, timeout.Token),
                To.Slack => SendAsync(channel.Slack, JsonSerializer.Serialize(
                    new Dictionary<string, string> { ["text"] = FormatSlackText(message) }), [],
                    timeout.Token),
                To.Webhook => SendAsync(channel.Webhook, message.Json, WebhookSignature.HeadersOf(
                    channel.SigningKey, id, time.GetUtcNow(), Encoding.UTF8.GetBytes(message.Json)), timeout.Token),
                To.Heartbeat => SendHeartbeatAsync(channel.Heartbeat, timeout.Token),
                To.Queue => client.InNamespace(channel.Namespaces[0]).SubmitAsync(
                    new JobRequest
                    {
                        Id = id,
                        Type = "alert",
                        Queue = channel.Queue,
                        Payload = Encoding.UTF8.GetBytes(message.Json),
                        ContentType = "application/json",
                    },
                    timeout.Token),
                _ => throw new InvalidOperationException(
                    "The channel's destination cannot be decrypted. For the remedy, run: schedctl status"),
            });
            return null;
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            return e is OperationCanceledException ? "The request timed out." : e.Message;
        }
    }

    /// <summary>
    /// Escapes the text: in Slack, <c>&lt;!channel&gt;</c> notifies everyone, and an error message could contain it.
    /// </summary>
    public static string FormatSlackText(NotificationMessage message) => $"{message.Title}\n{message.Text}"
        .Replace("&", "&amp;", StringComparison.Ordinal)
        .Replace("<", "&lt;", StringComparison.Ordinal)
        .Replace(">", "&gt;", StringComparison.Ordinal);

    private async Task SendAsync(string address, string json, (string, string)[] headers, CancellationToken token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(address))
        {
            Content = new StringContent(json, Encoding.UTF8, new MediaTypeHeaderValue("application/json")),
        };
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token);
        ThrowIfHttpError(response);
    }

    private async Task SendHeartbeatAsync(string address, CancellationToken token)
    {
        using var response = await _http.GetAsync(
            new Uri(address), HttpCompletionOption.ResponseHeadersRead, token);
        ThrowIfHttpError(response);
    }

    private static void ThrowIfHttpError(HttpResponseMessage response)
    {
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"The server returned HTTP {(int)response.StatusCode}.");
        }
    }

    private async Task SendEmailAsync(
        string address, string id, NotificationMessage notification, CancellationToken token)
    {
        var server = channels.SmtpServer
            ?? throw new InvalidOperationException("No SMTP server is configured. Run: schedctl notify smtp-server.");
        using var message = new MimeMessage
        {
            Subject = notification.Title,
            MessageId = $"{id}@sched",
            Body = new TextPart("plain") { Text = notification.Text },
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
