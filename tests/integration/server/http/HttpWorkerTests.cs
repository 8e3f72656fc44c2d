using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Http;

/// <summary>Workers that poll over plain HTTP, and misbehaving clients.</summary>
[Collection(nameof(HttpWorkerNode))]
public sealed class HttpWorkerTests(OneNode node) : IDisposable
{
    private readonly PlainHttp _http = new(node.Http);
    private readonly string _session = $"{Guid.NewGuid()}";

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_request_can_be_retried_after_a_lost_response()
    {
        var job = """{"id": "repeated", "type": "t", "queue": "repeated"}""";
        await _http.PostAsync("/v1/jobs", job);
        Assert.True((bool)(await _http.PostAsync("/v1/jobs", job)).Answer["duplicate"]!);

        var first = await TakeAsync("repeated");
        var again = await TakeAsync("repeated");
        Assert.Equal("repeated", (string)first!["id"]!);
        Assert.Equal($"{first}", $"{again}");

        var lease = $"/v1/leases/{first["lease"]}";
        string[] answers =
            ["""{"heartbeat": true}""", """{"heartbeat": true}""", """{"success": 5}""", """{"success": 5}"""];
        foreach (var answer in answers)
        {
            Assert.Equal(HttpStatusCode.OK, (await _http.PostAsync(lease, answer)).Status);
        }

        Assert.Equal((HttpStatusCode.Gone, "ALREADY_ACKED"), await ReasonAsync(lease, """{"retry": "no"}"""));
        Assert.Equal((HttpStatusCode.Gone, "LEASE_LOST"), await ReasonAsync(lease, """{"heartbeat": true}"""));
        Assert.Equal("SUCCEEDED", (string)(await _http.GetAsync("/v1/jobs/repeated"))["state"]!);
    }

    [Fact]
    public async Task A_heartbeat_reports_that_the_run_timeout_has_expired()
    {
        await _http.PostAsync("/v1/jobs", """{"type": "t", "queue": "long", "run_timeout": "1s"}""");
        var lease = $"/v1/leases/{(await TakeAsync("long"))!["lease"]}";

        await Raft.Eventually.HoldsAsync(
            async () => (bool?)(await _http.PostAsync(lease, """{"heartbeat": true}""")).Answer["cancelling"] == true,
            "its handler should stop");
        Assert.Equal(HttpStatusCode.OK, (await _http.PostAsync(lease, """{"retry": "too long"}""")).Status);
    }

    [Fact]
    public async Task A_lease_is_valid_only_for_its_session()
    {
        await _http.PostAsync("/v1/jobs", """{"id": "mine", "type": "t", "queue": "mine"}""");
        var lease = (string)(await TakeAsync("mine"))!["lease"]!;

        var stolen = $"{Guid.NewGuid():N}{lease[32..]}";

        Assert.Equal(
            (HttpStatusCode.Gone, "LEASE_LOST"), await ReasonAsync($"/v1/leases/{stolen}", """{"success": null}"""));
        Assert.Equal("LEASED", (string)(await _http.GetAsync("/v1/jobs/mine"))["state"]!);
    }

    [Fact]
    public async Task Polling_without_a_session_leaks_no_sessions()
    {
        for (var i = 0; i < 20; i++)
        {
            await _http.PostAsync("/v1/jobs", """{"type": "t", "queue": "forgetful"}""");
            var (_, answer) = await _http.PostAsync("/v1/queues/forgetful:poll", "");
            var lease = (string)answer["jobs"]![0]!["lease"]!;
            var (status, _) = await _http.PostAsync($"/v1/leases/{lease}", """{"success": null}""");
            Assert.Equal(HttpStatusCode.OK, status);
        }

        await Raft.Eventually.HoldsAsync(
            async () => ((JsonArray)(await _http.GetAsync("/v1/workers?queue=forgetful"))["workers"]!).Count == 0,
            "all sessions have ended");
        var queue = (await _http.GetAsync("/v1/queues?contains=forgetful"))["queues"]![0]!;
        Assert.Equal("20", (string)queue["succeeded"]!);
    }

    [Fact]
    public async Task Jobs_for_a_disconnected_worker_go_to_another_worker()
    {
        using (await SendAsync("POST /v1/queues/left:poll HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n"))
        {
            await Raft.Eventually.HoldsAsync(
                async () => ((JsonArray)(await _http.GetAsync("/v1/workers"))["workers"]!).Any(
                    static worker => (string)worker!["queues"]![0]! == "left"),
                "the worker waits");
        }

        await _http.PostAsync("/v1/jobs", """{"id": "left", "type": "t", "queue": "left"}""");

        Assert.Equal("left", (string)(await TakeAsync("left"))!["id"]!);
    }

    [Fact]
    public async Task Jobs_that_arrive_while_a_poll_is_abandoned_run_once()
    {
        const int Jobs = 60;
        var done = new List<string>();
        var worker = GiveUpOftenAsync();
        for (var i = 0; i < Jobs; i++)
        {
            await _http.PostAsync("/v1/jobs", $$"""{"id": "hasty-{{i}}", "type": "t", "queue": "hasty"}""");
        }

        await worker.WaitAsync(TimeSpan.FromMinutes(2), TestContext.Current.CancellationToken);
        Assert.Equal(Jobs, done.Distinct().Count());
        Assert.Equal(Jobs, done.Count);

        async Task GiveUpOftenAsync()
        {
            using var hasty = new HttpClient();
            var poll = new Uri($"http://{node.Http}/v1/queues/hasty:poll");

            // The timeout grows until a poll succeeds, so that polls are abandoned and answered at any machine speed.
            for (var timeoutMs = 1; done.Count < Jobs;)
            {
                try
                {
                    using var ask = new StringContent($$"""{"session": "{{_session}}", "worker": "test"}""");
                    using var timeout = new CancellationTokenSource(timeoutMs);
                    using var answer = await hasty.PostAsync(poll, ask, timeout.Token);
                    timeoutMs = 1;
                    var jobs = JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["jobs"]!.AsArray();

                    // The response may be empty if an abandoned poll reaches the node late and supersedes this one.
                    if (jobs is [{ } job]
                        && (await _http.PostAsync($"/v1/leases/{job["lease"]}", """{"success": null}""")).Status
                            == HttpStatusCode.OK)
                    {
                        done.Add((string)job["id"]!);
                    }
                }
                catch (Exception e) when (e is OperationCanceledException or HttpRequestException)
                {
                    // Poll again with the same session.
                    timeoutMs *= 2;
                }
            }
        }
    }

    [Fact]
    public async Task A_single_rejected_schedule_returns_an_error_status()
    {
        const string Schedule = """
            {"name": "lost", "cron": "30 2 * * *", "time_zone": "Europe/Berln", "job": {"type": "t"}}
            """;

        var (status, body) = await _http.PostAsync("/v1/schedules", $$"""{"schedules": [{{Schedule}}]}""");

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("Europe/Berln", (string)body["message"]!, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_idempotency_key_becomes_the_job_ID()
    {
        var (_, first) = await _http.PostAsync("/v1/jobs", """{"type": "t"}""", ("Idempotency-Key", "order-17"));
        var (_, second) = await _http.PostAsync("/v1/jobs", """{"type": "t"}""", ("Idempotency-Key", "order-17"));

        Assert.Equal(("order-17", true), ((string)first["id"]!, (bool)second["duplicate"]!));
    }

    [Fact]
    public async Task The_idempotency_key_names_the_jobs_of_a_list_that_have_no_ID()
    {
        const string Jobs = """
            {"jobs": [{"type": "t", "queue": "keyed", "id": "keyed-own"}, {"type": "t", "queue": "keyed"}]}
            """;

        await _http.PostAsync("/v1/jobs:submit", Jobs, ("Idempotency-Key", "keyed"));
        var (_, second) = await _http.PostAsync("/v1/jobs:submit", Jobs, ("Idempotency-Key", "keyed"));

        var (own, derived) = (second["results"]![0]!["submitted"]!, second["results"]![1]!["submitted"]!);
        Assert.Equal(("keyed-own", "keyed.1"), ((string)own["id"]!, (string)derived["id"]!));
        Assert.True((bool)derived["duplicate"]!);
    }

    [Fact]
    public async Task An_idempotency_key_is_accepted_for_a_cancel_by_unique_key_with_a_version()
    {
        const string Body = """{"cancellations": [{"unique_key": "versioned", "version": 1}]}""";

        var (status, _) = await _http.PostAsync("/v1/unique-keys:cancel", Body, ("Idempotency-Key", "key"));

        Assert.Equal(HttpStatusCode.OK, status);
    }

    [Theory]
    [InlineData("/v1/jobs:requeue", """{"ids": ["no-such-job"]}""", "key")]
    [InlineData("/v1/unique-keys:cancel", """{"cancellations": [{"unique_key": "a"}]}""", "key")]
    [InlineData(
        "/v1/unique-keys:cancel",
        """{"cancellations": [{"unique_key": "a", "version": 1}, {"unique_key": "b"}]}""",
        "key")]
    [InlineData("/v1/jobs", """{"type": "t", "queue": "keyed"}""", "\"\"")]
    public async Task An_idempotency_key_that_cannot_be_honored_is_rejected(string path, string body, string key)
    {
        var (status, answer) = await _http.PostAsync(path, body, ("Idempotency-Key", key));

        Assert.Equal((HttpStatusCode.BadRequest, "INVALID_FIELD"), (status, (string?)answer["reason"]));
    }

    [Theory]
    [InlineData("POST /v1/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{\"type\":",
        "10 s")]
    [InlineData("POST /v1/jobs HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n{\r\n",
        "10 s")]
    [InlineData("GET /v1/jobs HTTP/1.1\r\nHost: example.org\r\n\r\n", "example.org")]
    [InlineData("DELETE /v1/jobs HTTP/1.1\r\nHost: localhost\r\n\r\n", "\"allow\":\"GET, POST\"")]
    [InlineData("PUT /v1/queues/img:poll HTTP/1.1\r\nHost: localhost\r\n\r\n", "\"allow\":\"POST\"")]
    [InlineData("POST /v1/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n", "body: it is missing")]
    public async Task Incomplete_and_foreign_requests_are_rejected_with_a_reason(string request, string reason)
    {
        using var client = await SendAsync(request);
        var answer = new byte[4_096];
        var length = await client.GetStream().ReadAtLeastAsync(
            answer, 200, throwOnEndOfStream: false, TestContext.Current.CancellationToken);

        MessageAssert.Has(Encoding.UTF8.GetString(answer, 0, length), reason);
    }

    [Fact]
    public async Task A_body_of_more_than_4_MB_is_rejected()
    {
        var payload = new string('a', 4 << 20);

        Assert.Equal(
            (HttpStatusCode.RequestEntityTooLarge, "MESSAGE_TOO_LARGE"),
            await ReasonAsync("/v1/jobs", $$"""{"type": "t", "payload": "{{payload}}"}"""));
    }

    private async Task<TcpClient> SendAsync(string request)
    {
        var client = new TcpClient();
        var address = IPEndPoint.Parse(node.Http);
        await client.ConnectAsync(address, TestContext.Current.CancellationToken);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), TestContext.Current.CancellationToken);
        return client;
    }

    private async Task<JsonNode?> TakeAsync(string queue)
    {
        var (_, answer) = await _http.PostAsync(
            $"/v1/queues/{queue}:poll", $$"""{"session": "{{_session}}", "worker": "test"}""");
        return answer["jobs"]![0];
    }

    private async Task<(HttpStatusCode Status, string Reason)> ReasonAsync(string path, string json)
    {
        var (status, answer) = await _http.PostAsync(path, json);
        return (status, (string)answer["reason"]!);
    }
}
