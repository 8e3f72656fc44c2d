using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Sched.Cli.Workers;
using Sched.Sdk;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>HTTP jobs: the request they send and how the response is interpreted.</summary>
public sealed class HttpJobResponseTests : IDisposable
{
    private const string Ok = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

    private readonly TcpListener _site = new(IPAddress.Loopback, 0);
    private readonly List<string> _heard = [];
    private readonly Dictionary<string, string> _jobHeaders = [];
    private (string Name, string Value)[] _headers = [];
    private bool _pausesWholeQueue;
    private string _method = "POST";
    private string _executionId = "ns/a";

    public HttpJobResponseTests()
    {
        _site.Start();
        Site = $"http://{_site.LocalEndpoint}/";
    }

    private static CancellationToken Never => TestContext.Current.CancellationToken;

    private string Site { get; }

    public void Dispose() => _site.Dispose();

    [Theory]
    [InlineData("303 See Other\r\nLocation: /done/17", "303|SITE/done/17")]
    [InlineData("302 Found\r\nLocation: http://other/", "302|http://other/")]
    [InlineData("304 Not Modified", "304")]
    [InlineData("303 Yes\r\nLocation: /a\r\nContent-Length: 9", "303|SITE/a")]
    [InlineData("200 OK\r\nContent-Length: 9", "200")]
    [InlineData("200 OK\r\nno header", "")]
    public async Task A_POST_that_got_a_response_is_not_sent_again(string head, string data)
    {
        var result = await CallAsync("", $"HTTP/1.1 {head}\r\n\r\n");

        Assert.Equal(JobResultKind.Fail, result.Kind);
        Golden.Check(result.Error.Replace(Site, "SITE/", StringComparison.Ordinal), data);
    }

    [Theory]
    [InlineData("429 Slow down\r\nRetry-After: 7200", false, JobResultKind.RateLimited, 7_200)]
    [InlineData("429 Slow down\r\nRetry-After: 30", true, JobResultKind.RateLimited, 30)]
    [InlineData("429 Slow down", true, JobResultKind.Retry, 0)]
    [InlineData("503 Busy\r\nRetry-After: 7200", true, JobResultKind.Snooze, 3_600)]
    public async Task Only_a_429_with_Retry_After_pauses_and_the_queue_only_on_request(
        string head, bool pausesWholeQueue, JobResultKind kind, int seconds)
    {
        _pausesWholeQueue = pausesWholeQueue;

        var result = await CallAsync("", $"HTTP/1.1 {head}\r\nContent-Length: 0\r\n\r\n");

        Assert.Equal((kind, TimeSpan.FromSeconds(seconds)), (result.Kind, result.Delay));
        Assert.Equal(pausesWholeQueue && kind == JobResultKind.RateLimited, result.PausesQueue);
    }

    [Theory]
    [InlineData("POST", 0)]
    [InlineData("POST", 1)]
    [InlineData("GET", 0)]
    [InlineData("GET", 1)]
    [InlineData("DELETE", 1)]
    public async Task A_connection_lost_before_the_response_uses_an_attempt_and_is_not_resent(
        string method, int earlierRequests)
    {
        _method = method;

        var result = await CallAsync("", [.. Enumerable.Repeat(Ok, earlierRequests), ""]);

        Assert.Equal(JobResultKind.Retry, result.Kind);
        Assert.Equal(earlierRequests + 1, _heard.Count);
    }

    [Fact]
    public async Task An_Expect_header_of_the_worker_does_not_cause_a_resend()
    {
        _headers = [("Expect", "100-continue")];

        await CallAsync("", "");

        Assert.DoesNotContain("Expect", Assert.Single(_heard), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\"a\": 1}", "application/json; charset=utf-8")]
    [InlineData("day=1&shop=a%20b&mail=", "application/x-www-form-urlencoded; charset=utf-8")]
    [InlineData("a = b", "text/plain; charset=utf-8")]
    public async Task A_body_is_sent_as_JSON_a_form_or_text(string body, string type)
    {
        await CallAsync(body, Ok);

        Assert.Contains($"\r\nContent-Type: {type}\r\n", _heard[0], StringComparison.Ordinal);
        Assert.EndsWith($"\r\n\r\n{body}", _heard[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_has_the_trace_context_of_its_job_without_injected_headers()
    {
        const string TraceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        (_jobHeaders["traceparent"], _jobHeaders["tracestate"]) = (TraceParent, "a=1\r\nInjected: yes");

        await CallAsync("", Ok);

        Assert.Contains($"\r\ntraceparent: {TraceParent}\r\n", _heard[0], StringComparison.Ordinal);
        Assert.DoesNotContain("Injected", _heard[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ns/report/7/2031-07-01T06:00:00Z", "ns/report/7/2031-07-01T06:00:00Z")]
    [InlineData("ns/m\u00FCller \U0001F600", "ns/m%C3%BCller%20%F0%9F%98%80")]
    [InlineData("ns/m%C3%BCller", "ns/m%25C3%25BCller")]
    [InlineData("ns/anna@shop.example", "ns/anna@shop%2Eexample")]
    public async Task The_webhook_ID_is_percent_encoded_and_has_no_fencing_token(string executionId, string encoded)
    {
        _executionId = executionId;

        await CallAsync("", Ok);

        Assert.Contains($"\r\nwebhook-id: {encoded}/0\r\n", Assert.Single(_heard), StringComparison.Ordinal);
        Assert.Contains("\r\nsched-fencing-token: 1\r\n", _heard[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_has_the_secret_headers_of_its_worker()
    {
        _headers = [("Authorization", "Bearer secret"), ("Content-Type", "text/xml")];

        await CallAsync("<a/>", Ok);

        Assert.Contains("\r\nAuthorization: Bearer secret\r\n", _heard[0], StringComparison.Ordinal);
        Assert.Contains("\r\nContent-Type: text/xml\r\n", _heard[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_response_truncated_inside_a_character_stays_valid_text()
    {
        // Each of these characters is three bytes.
        var text = string.Concat(Enumerable.Repeat("\u5B8C", JobResult.MaxResultBytes));
        var rest = $"Content-Length: {3 * text.Length}\r\n\r\n{text}";

        var failed = await CallAsync("", $"HTTP/1.1 500 Oops\r\n{rest}");

        Assert.Matches(@"\b500 Oops\W+\u5B8C", failed.Error);
        Assert.DoesNotContain('\uFFFD', failed.Error);
    }

    /// <summary>
    /// Runs one HTTP job for each canned response, reusing the connection if it stays open. Returns the last job's
    /// result.
    /// </summary>
    private async Task<JobResult> CallAsync(string body, params string[] answers)
    {
        var serving = ServeAsync(new Queue<string>(answers));
        using var handler = new HttpJobHandler(
            new UrlAllowList([Site]), TimeSpan.FromSeconds(30), signingKey: null, TimeProvider.System)
        {
            Headers = _headers,
            PausesWholeQueue = _pausesWholeQueue,
        };
        var payload = new HttpJob(new Uri($"{Site}report"), _method, body).ToPayload();
        var lease = new Lease { Id = "a", ContentType = HttpJob.ContentType, Payload = ByteString.CopyFrom(payload) };
        lease.ExecutionId = _executionId;
        lease.Headers.Add(_jobHeaders);
        var result = JobResult.Success();
        foreach (var _ in answers)
        {
            result = await handler.HandleAsync(new JobContext(lease, 1, "ns", "calls"), Never);
        }

        _site.Stop();
        await serving;
        return result;
    }

    // Serves the canned responses in order. Once they are used up, closes each connection as soon as a request arrives.
    private async Task ServeAsync(Queue<string> answers)
    {
        try
        {
            while (true)
            {
                using var connection = await _site.AcceptSocketAsync(Never);
                var bytes = new byte[65_536];
                for (int length; (length = await connection.ReceiveAsync(bytes, Never)) > 0;)
                {
                    _heard.Add(Encoding.UTF8.GetString(bytes, 0, length));
                    var answer = answers.Count > 0 ? answers.Dequeue() : "";
                    await connection.SendAsync(Encoding.UTF8.GetBytes(answer), Never);
                    if (answers.Count == 0)
                    {
                        break;
                    }
                }
            }
        }
        catch (Exception error) when (error is SocketException or InvalidOperationException)
        {
            // The test has ended.
        }
    }
}
