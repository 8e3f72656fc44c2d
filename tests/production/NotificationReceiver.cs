using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Wire.Api;

namespace Sched.Tests.Production;

/// <summary>The receiver of a webhook channel. Like a real one, it ignores requests with a wrong signature.</summary>
internal sealed class NotificationReceiver : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly ConcurrentQueue<string> _fired = [];
    private volatile string? _signingKey;

    public NotificationReceiver()
    {
        _listener.Prefixes.Add(Url);
        _listener.Start();
        _ = ReceiveAsync();
    }

    public string Url { get; } = $"http://127.0.0.1:{Ports.Hold()}/";

    /// <summary>Creates the channel that posts to this receiver.</summary>
    /// <param name="kinds">The alerts to send. Default: all.</param>
    public async Task SubscribeAsync(SchedClient admin, string channel, params string[] kinds) =>
        _signingKey = (await admin.Alerts().PutNotificationChannelAsync(
            new() { Channel = new() { Name = channel, Webhook = Url, Kinds = { kinds } } })).SigningKey;

    /// <summary>How many notifications have reported that an alert of this kind fires.</summary>
    public int CountOf(string kind) => _fired.Count(each => each == kind);

    public void Dispose() => _listener.Close();

    private async Task ReceiveAsync()
    {
        while (_listener.IsListening)
        {
            try
            {
                // The request of a sender that was killed may never end, or fail in any way. It must not block others.
                var context = await _listener.GetContextAsync();
                _ = Task.Run(() => RespondAsync(context));
            }
            catch (Exception e) when (e is HttpListenerException or IOException or ObjectDisposedException)
            {
                // The listener was closed.
            }
        }
    }

    private async Task RespondAsync(HttpListenerContext context)
    {
        using var body = new MemoryStream();
        await context.Request.InputStream.CopyToAsync(body);
        Record(context.Request, body.ToArray());

        // The listener drops idle connections, which would fail a notification that is sent at that moment.
        context.Response.KeepAlive = false;
        context.Response.Close();
    }

    private void Record(HttpListenerRequest request, byte[] body)
    {
        if (_signingKey is not { } key || request.Headers["webhook-timestamp"] is not { } seconds)
        {
            return;
        }

        var sent = DateTimeOffset.FromUnixTimeSeconds(long.Parse(seconds, CultureInfo.InvariantCulture));
        if (WebhookSignature.HeadersOf(key, request.Headers["webhook-id"]!, sent, body)
                .All(header => request.Headers[header.Name] == header.Value)
            && JsonNode.Parse(body) is { } notification && notification["is_resolved"] is null)
        {
            _fired.Enqueue((string)notification["alert"]!["kind"]!);
        }
    }
}
