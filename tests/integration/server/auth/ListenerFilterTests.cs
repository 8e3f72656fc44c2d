using System.Net;
using System.Net.Http.Headers;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Tests which browser, metrics and unauthenticated requests each listener accepts.</summary>
public sealed class ListenerFilterTests : IDisposable
{
    private readonly ScheddCluster _cluster = new(1);
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false });
    private readonly int _port = Ports.Hold();

    public void Dispose()
    {
        _http.Dispose();
        _cluster.Dispose();
    }

    [Theory]
    [InlineData("Host", "evil.example")]
    [InlineData("Origin", "https://evil.example")]
    [InlineData("Origin", "null")]
    [InlineData("Forwarded", "for=10.0.0.9")]
    [InlineData("X-Forwarded-For", "10.0.0.9")]
    public async Task A_cluster_without_auth_rejects_cross_origin_and_proxied_requests(string header, string value)
    {
        await StartAsync("127.0.0.1");

        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/metrics")).Status);
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/metrics", ("Origin", $"http://localhost:{_port}"))).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await GetAsync("/metrics", (header, value))).Status);

        // Health probes may use any host name, and reveal nothing.
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/health/live", (header, value))).Status);
    }

    [Theory]
    [InlineData("health", HttpStatusCode.NotFound)]
    [InlineData("metrics", HttpStatusCode.Unauthorized)]
    public async Task Non_loopback_plain_HTTP_serves_only_the_exposed_endpoints(
        string serves, HttpStatusCode metrics)
    {
        _cluster[0].RequireTokens();
        await StartAsync("0.0.0.0", "--http-expose", serves);

        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/health/live")).Status);
        Assert.Equal(metrics, (await GetAsync("/metrics")).Status);
        Assert.Equal(metrics, (await GetAsync("/METRICS/")).Status);
        Assert.Equal(metrics, (await GetAsync("/metrics/jobs")).Status);
        Assert.Empty((await GetAsync("/metrics", ("Content-Type", "application/grpc"))).Text);
        Assert.Equal(
            HttpStatusCode.NotFound,
            (await GetAsync("/sched.v1.ClusterService/GetCluster", ("Content-Type", "application/grpc"))).Status);
        var (status, text) = await GetAsync("/v1/jobs");
        Assert.Equal(HttpStatusCode.NotFound, status);
        MessageAssert.Has(text, $"https://{_cluster[0].Address}");
    }

    [Theory]
    [InlineData("127.0.0.1", "health", HttpStatusCode.OK)]
    [InlineData("127.0.0.1", "all", HttpStatusCode.Unauthorized)]
    [InlineData("0.0.0.0", "metrics", HttpStatusCode.Unauthorized)]
    [InlineData("0.0.0.0", "all", HttpStatusCode.Unauthorized)]
    public async Task Metrics_need_a_token_wherever_other_machines_can_reach_them(
        string host, string serves, HttpStatusCode withoutToken)
    {
        _cluster[0].RequireTokens();
        await StartAsync(host, "--http-expose", serves);
        var socket = Path.Combine(_cluster[0].Directory, "admin.sock");
        using var create = new RunningProgram(
            Checkout.Schedctl, ["--socket", socket, "token", "create", "prometheus", "--role", "read"]);
        var token = ("Authorization", $"Bearer {(await create.EndAsync()).Out.Trim()}");

        Assert.Equal(withoutToken, (await GetAsync("/metrics")).Status);
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/metrics", token)).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync("/metrics/jobs", token)).Status);
    }

    [Theory]
    [InlineData("/login?to=/%C3%A9", 303)]
    [InlineData("/logout", 303)]
    [InlineData("/jobs", 400)]
    public async Task A_malformed_form_causes_no_server_error(string path, int withEmptyId)
    {
        const string Form = "application/x-www-form-urlencoded";
        await StartAsync("127.0.0.1");
        (string? Type, string Body, int Status)[] cases =
        [
            (null, "", 415), ("application/json", "{}", 415), ("multipart/form-data; boundary=b", "--b", 415),
            ($"{Form}; charset=utf-7", "a=b", 400), (Form, "a=%00", 400), (Form, new string('a', 5_000), 400),
            (Form, "do=stop&id=", withEmptyId),
        ];

        foreach (var (type, body, status) in cases)
        {
            using var content = new StringContent(body);
            content.Headers.ContentType = type is null ? null : MediaTypeHeaderValue.Parse(type);
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{_port}{path}")
            {
                Headers = { { "Origin", $"http://127.0.0.1:{_port}" } },
                Content = content,
            };
            using var answer = await _http.SendAsync(request, TestContext.Current.CancellationToken);
            Assert.Equal((type, status), (type, (int)answer.StatusCode));
        }
    }

    [Fact]
    public async Task Only_well_formed_gRPC_requests_for_public_methods_are_served()
    {
        const string GetCluster = "/sched.v1.ClusterService/GetCluster";
        const string Grpc = "application/grpc";
        await StartAsync("127.0.0.1");

        Assert.Equal((200, "0"), await CallAsync(GetCluster, Grpc));
        Assert.Equal((200, "0"), await CallAsync(GetCluster, "Application/GRPC+proto"));
        Assert.Equal((415, "13"), await CallAsync(GetCluster, "application/grpc-web"));
        Assert.Equal((426, "13"), await CallAsync(GetCluster, Grpc, httpVersion: 1));
        Assert.Equal((404, null), await CallAsync(GetCluster, Grpc, method: "PUT"));
        Assert.Null((await CallAsync(GetCluster, "application/json")).GrpcStatus);
        string[] hidden =
        [
            GetCluster.ToUpperInvariant(), $"{GetCluster}/", "/sched.v1.PeerService/Identify",
            "/sched.v1.peerservice/Identify", "/metrics", "/health/live", "/v1/jobs",
        ];
        foreach (var path in hidden)
        {
            Assert.Equal((200, "12"), await CallAsync(path, Grpc));
        }
    }

    // Sends an empty gRPC message to the API listener.
    private async Task<(int Status, string? GrpcStatus)> CallAsync(
        string path, string contentType, string method = "POST", int httpVersion = 2)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{_cluster[0].Address}{path}")
        {
            Version = httpVersion == 2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(new byte[5]),
        };
        request.Content.Headers.TryAddWithoutValidation("Content-Type", contentType);
        using var answer = await _http.SendAsync(request, TestContext.Current.CancellationToken);
        var status = answer.Headers.Concat(answer.TrailingHeaders).Where(static header => header.Key == "grpc-status");
        return ((int)answer.StatusCode, status.SelectMany(static header => header.Value).SingleOrDefault());
    }

    private async Task StartAsync(string host, params string[] more)
    {
        _cluster[0].Start(["--bootstrap", "--http", $"{host}:{_port}", .. more]);
        await _cluster[0].Process.LogsAsync(LogEvent.Leading);
    }

    private async Task<(HttpStatusCode Status, string Text)> GetAsync(
        string path, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_port}{path}");
        foreach (var (name, value) in headers)
        {
            // Content-Type is accepted only as a content header.
            Assert.True(request.Headers.TryAddWithoutValidation(name, value)
                || (request.Content = new ByteArrayContent([])).Headers.TryAddWithoutValidation(name, value));
        }

        using var answer = await _http.SendAsync(request, TestContext.Current.CancellationToken);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }
}
