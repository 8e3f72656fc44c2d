using System.Net;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>A node without authentication, and an HTTP client for its dashboard.</summary>
public sealed partial class DashboardNode : IAsyncLifetime
{
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.GZip,
    });
    private readonly OneNode _node = new();

    public SchedClient Client { get; private set; } = null!;

    public string Endpoint => _node.Endpoint;

    public string Directory => _node.Dir;

    public Uri Address => new($"http://{_node.Http}");

    internal RunningProgram Process => _node.Node.Process;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _node.InitializeAsync();
        Client = new SchedClient(new SchedClientOptions { Endpoints = [Endpoint] });
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        _http.Dispose();
        await _node.DisposeAsync();
    }

    /// <summary>Gets a page and asserts status 200.</summary>
    public async Task<string> ReadAsync(string path)
    {
        var (status, _, html) = await AskAsync(HttpMethod.Get, path);
        Assert.True(status == HttpStatusCode.OK, $"{path}: {status}\n{TextOf(html)}");
        return html;
    }

    /// <summary>Sends a request with headers, and a form if it is a POST.</summary>
    public async Task<(HttpStatusCode Status, string Tag, string Html)> AskAsync(
        HttpMethod method,
        string path,
        (string Name, string Value)[]? headers = null,
        params (string Name, string Value)[] form)
    {
        using var request = NewRequest(method, path, headers ?? [], form);
        using var answer = await _http.SendAsync(request, Stop);
        return (answer.StatusCode, $"{answer.Headers.ETag}", await answer.Content.ReadAsStringAsync(Stop));
    }

    /// <summary>Submits a form, as a dashboard button does.</summary>
    /// <returns>The redirect URL.</returns>
    public async Task<string> PressAsync(string path, params (string Name, string Value)[] form)
    {
        using var request = NewRequest(
            HttpMethod.Post, path, [("Origin", Address.GetLeftPart(UriPartial.Authority))], form);
        using var answer = await _http.SendAsync(request, Stop);
        var html = await answer.Content.ReadAsStringAsync(Stop);
        Assert.True(answer.StatusCode == HttpStatusCode.SeeOther, $"{answer.StatusCode}: {TextOf(html)}");
        return $"{answer.Headers.Location}";
    }

    private HttpRequestMessage NewRequest(
        HttpMethod method, string path, (string Name, string Value)[] headers, (string Name, string Value)[] form)
    {
        var request = new HttpRequestMessage(method, new Uri(Address, path));
        foreach (var (name, value) in headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        if (method == HttpMethod.Post)
        {
            request.Content = new FormUrlEncodedContent(
                form.Select(static field => KeyValuePair.Create<string?, string?>(field.Name, field.Value)));
        }

        return request;
    }

    /// <summary>All URLs on a page that a browser would follow or load.</summary>
    public static string[] LinksOf(string html) =>
        [.. Link().Matches(html).Select(static link => WebUtility.HtmlDecode(link.Groups["to"].Value))];

    /// <summary>The visible text, with whitespace collapsed.</summary>
    public static string TextOf(string html) =>
        Space().Replace(WebUtility.HtmlDecode(Element().Replace(Body().Match(html).Value, " ")), " ");

    [GeneratedRegex("""(?:href|src|action)="(?<to>[^"]*)""")]
    private static partial Regex Link();

    [GeneratedRegex("<main.*</main>", RegexOptions.Singleline)]
    private static partial Regex Body();

    [GeneratedRegex("<[^>]*>")]
    private static partial Regex Element();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Space();
}
