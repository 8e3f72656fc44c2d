using System.Text.Json.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Sends HTTP requests with one API token, which also serves as the dashboard's login.</summary>
/// <param name="http">The connection. The caller disposes it.</param>
/// <param name="secret">The token's secret; null to send none.</param>
internal sealed class JsonApi(HttpClient http, string? secret)
{
    public string Secret => secret ?? "";

    /// <summary>The name of the dashboard's login cookie; null to send none.</summary>
    public string? Cookie { get; init; }

    public static string CookieOf(ScheddNode node) => $"sched-{node.ReadClusterId()[..8]}";

    /// <summary>Connects to a node without following redirects or storing cookies.</summary>
    public static HttpClient Connect(ScheddNode node) =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false })
        {
            BaseAddress = new Uri($"http://{node.Address}"),
        };

    /// <summary>Sends a request. Of an event stream, reads only the first line.</summary>
    /// <param name="route">The method and the path, such as <c>GET /v1/jobs</c>.</param>
    /// <param name="json">The body. Single quotes stand for double quotes.</param>
    public async Task<JsonReply> SendAsync(string route, string? json = null)
    {
        var stop = TestContext.Current.CancellationToken;
        var parts = route.Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), new Uri(parts[1], UriKind.Relative));
        request.Content = json is null ? null : new StringContent(json.Replace('\'', '"'));
        request.Headers.Authorization = secret is null ? null : new("Bearer", secret);
        if (Cookie is not null && secret is not null)
        {
            request.Headers.Add("Cookie", $"{Cookie}={secret}");
        }

        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync(stop));
        var text = response.Content.Headers.ContentType?.MediaType == "text/event-stream"
            ? await body.ReadLineAsync(stop)
            : await body.ReadToEndAsync(stop);
        return new JsonReply((int)response.StatusCode, text ?? "");
    }

    /// <summary>Sends a request that must succeed, and returns the response.</summary>
    public async Task<JsonNode> MustAsync(string route, string? json = null)
    {
        var reply = await SendAsync(route, json);
        Assert.True(reply.Status == 200, $"{route}: {reply}");
        return JsonNode.Parse(reply.Text)!;
    }

    /// <summary>Sends a request, and returns the reason of its error; empty if it succeeds.</summary>
    public async Task<string> ReasonAsync(string route, string? json = null) => (await SendAsync(route, json)).Reason;
}

internal sealed record JsonReply(int Status, string Text)
{
    /// <summary>The reason of an API error; empty for a success.</summary>
    public string Reason => Status == 200 ? "" : (string?)JsonNode.Parse(Text)!["reason"] ?? $"{Status}";

    public override string ToString() => $"{Status} {Text}";
}
