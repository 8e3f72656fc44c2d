using System.Net;
using System.Net.Sockets;
using System.Text;
using Sched.Tests.Nodes;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Integration.Http;

/// <summary>Jobs that call a URL.</summary>
[Collection(nameof(HttpWorkerNode))]
public sealed class CallTests(OneNode node) : IDisposable
{
    private const string Key = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz";

    private readonly HttpListener _site = new();
    private readonly int _port = Ports.Hold();
    private readonly List<(string Id, string At, string Signature, string Body)> _heard = [];

    private string Site => $"http://127.0.0.1:{_port}/";

    public void Dispose() => ((IDisposable)_site).Dispose();

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_HTTP_response_determines_the_job_outcome()
    {
        _site.Prefixes.Add(Site);
        _site.Start();
        var serving = ServeAsync();
        var key = Path.Combine(node.Dir, "key");
        await File.WriteAllTextAsync(key, Key, TestContext.Current.CancellationToken);
        using var worker = node.Start(
            "worker", "http", "--allow", $"{Site}jobs", "--signing-key-file", key, "--queue", "calls", "--queue",
            "other");
        await Raft.Eventually.HoldsAsync(
            async () => (await node.RunAsync("worker", "list", "--queue", "calls", "-o", "json")).Out.Length > 0,
            "the worker is connected");

        var done = await RunAsync("jobs/200", "{\"day\": 1}");
        var gone = await RunAsync("jobs/410", "");
        var moved = await RunAsync("jobs/302", "");
        var busy = await RunAsync("jobs/503", "");
        var elsewhere = await RunAsync("jobs-of-others", "");
        _site.Stop();
        await serving;

        Assert.Contains("\"state\":\"SUCCEEDED\"", done, StringComparison.Ordinal);
        Assert.Contains("\"result\":\"200\"", done, StringComparison.Ordinal);
        Assert.Contains("\"state\":\"DEAD\"", gone, StringComparison.Ordinal);
        Assert.Contains("\"state\":\"DEAD\"", moved, StringComparison.Ordinal);
        MessageAssert.Has(moved, "http://example.org/");
        Assert.Contains("\"outcome\":\"SNOOZED\"", busy, StringComparison.Ordinal);
        MessageAssert.Has(elsewhere, "127.0.0.1", "schedctl worker http --allow");
        Assert.DoesNotContain(_heard, static request => request.Body == "others");
        Assert.All(_heard, static request => Assert.Contains(
            ("webhook-signature", request.Signature),
            WebhookSignature.HeadersOf(
                Key, request.Id, DateTimeOffset.FromUnixTimeSeconds(long.Parse(request.At, null)),
                Encoding.UTF8.GetBytes(request.Body))));
    }

    [Fact]
    public async Task A_proxied_URL_receives_the_form_and_the_workers_secret()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var headers = Path.Combine(node.Dir, "headers");
        await File.WriteAllTextAsync(
            headers, "Authorization: Bearer secret\n", TestContext.Current.CancellationToken);
        using var worker = new RunningProgram(
            Checkout.Schedctl,
            ["worker", "http", "--queue", "proxied", "--allow", "http://shop.internal/", "--headers", headers],
            node.Endpoint, directory: null, ("http_proxy", $"http://{proxy.LocalEndpoint}"), ("no_proxy", "127.0.0.1"));
        await node.RunAsync(
            "schedule", "put", "proxied", "--cron", "0 3 1 1 *", "--url", "http://shop.internal/report",
            "--queue", "proxied", "--payload", "day=1&shop=2");
        await node.RunAsync("schedule", "trigger", "proxied");

        using var call = await proxy.AcceptSocketAsync(TestContext.Current.CancellationToken);
        var bytes = new byte[65_536];
        var request = Encoding.UTF8.GetString(
            bytes, 0, await call.ReceiveAsync(bytes, TestContext.Current.CancellationToken));

        Assert.StartsWith("POST http://shop.internal/report HTTP/1.1\r\n", request, StringComparison.Ordinal);
        Assert.Contains("\r\nAuthorization: Bearer secret\r\n", request, StringComparison.Ordinal);
        Assert.Contains("\r\nContent-Type: application/x-www-form-urlencoded;", request, StringComparison.Ordinal);
    }

    /// <summary>Triggers a new schedule and returns its job once the first attempt has finished.</summary>
    private async Task<string> RunAsync(string path, string body)
    {
        var name = path.Replace('/', '-');
        var put = await node.RunAsync(
            "schedule", "put", name, "--cron", "0 3 1 1 *", "--url", Site + path, "--payload", body,
            "--max-attempts", "5");
        Assert.True(put.ExitCode == 0, put.Error);
        var run = (await node.RunAsync("schedule", "trigger", name, "-o", "json")).Out.Split('"')[3];
        var job = "";
        await Raft.Eventually.HoldsAsync(
            async () => (job = (await node.RunAsync("job", "get", run, "-o", "json")).Out)
                .Contains("\"finished_at\"", StringComparison.Ordinal)
                || job.Contains("SUCCEEDED", StringComparison.Ordinal)
                || job.Contains("\"state\":\"DEAD\"", StringComparison.Ordinal),
            "an attempt has ended");
        return job;
    }

    private async Task ServeAsync()
    {
        while (_site.IsListening)
        {
            HttpListenerContext call;
            try
            {
                call = await _site.GetContextAsync();
            }
            catch (Exception error) when (error is HttpListenerException or ObjectDisposedException)
            {
                return;
            }

            using var body = new StreamReader(call.Request.InputStream);
            _heard.Add((
                call.Request.Headers["webhook-id"]!, call.Request.Headers["webhook-timestamp"]!,
                call.Request.Headers["webhook-signature"]!, await body.ReadToEndAsync()));
            var status = call.Request.Url!.Segments[^1];
            call.Response.StatusCode = int.Parse(status, null);
            call.Response.Headers["Location"] = "http://example.org/";
            call.Response.Headers["Retry-After"] = "60";
            call.Response.Close(Encoding.UTF8.GetBytes(status), willBlock: false);
        }
    }
}
