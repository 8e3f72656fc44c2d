using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Sched.Tests.Integration.Notifications;

/// <summary>A web server that records all POSTs and can simulate an outage.</summary>
internal sealed class FakeWebhook : IAsyncDisposable
{
    private readonly WebApplication _application;

    public FakeWebhook()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _application = builder.Build();
        _application.MapPost("/{**path}", KeepAsync);
    }

    public string Address => _application.Urls.Single();

    public volatile bool IsUnreachable;

    /// <summary>If set, every request gets this status, with a body that repeats its path.</summary>
    public int? Status { get; set; }

    public List<(string Id, string At, string Signature, string Body)> Posts { get; } = [];

    public Task StartAsync() => _application.StartAsync();

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task<IResult> KeepAsync(HttpRequest request)
    {
        if (IsUnreachable)
        {
            return Results.StatusCode((int)HttpStatusCode.BadGateway);
        }

        if (Status is { } status)
        {
            return Results.Text($"no_service at {request.Path}", statusCode: status);
        }

        using var reader = new StreamReader(request.Body);
        var (headers, body) = (request.Headers, await reader.ReadToEndAsync());
        lock (Posts)
        {
            Posts.Add((Of("webhook-id"), Of("webhook-timestamp"), Of("webhook-signature"), body));
        }

        return Results.Ok();

        string Of(string name) => headers[name].ToString();
    }
}
