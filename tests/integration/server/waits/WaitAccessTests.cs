using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Sched.Sdk;
using Sched.Tests.Integration.Access;
using Xunit;
using Role = Sched.V1.Role;

namespace Sched.Tests.Integration.Waits;

/// <summary>Long polls and server-sent events over HTTP, with API tokens, on the leader and on a follower.</summary>
[Collection(nameof(AuthNamespace))]
public sealed class WaitAccessTests(AuthCluster cluster, AuthNamespace space)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_owner_and_a_continuation_get_the_result_and_a_reader_does_not(bool isLeader)
    {
        var id = $"result-{isLeader}";
        using var owner = await ConnectAsync($"owner-{isLeader}", Role.Submit, isLeader);
        using var reader = await ConnectAsync($"reader-{isLeader}", Role.Read, isLeader);
        using var worker = await ConnectAsync($"worker-{isLeader}", Role.Work, isLeader);
        var polled = GetAsync(owner, $"/v1/jobs/{id}?wait=1m&wait_for_submit=true");
        await PostAsync(
            owner, "/v1/jobs", $$"""{"id": "{{id}}", "type": "t", "queue": "{{id}}", "on_success": "next"}""");
        await using var ownEvents = await WatchAsync(owner, id);
        await using var readEvents = await WatchAsync(reader, id);

        var poll = $"/v1/queues/{id}:poll";
        var lease = (await PostAsync(worker, poll, "{}"))["jobs"]![0]!["lease"];
        await PostAsync(worker, $"/v1/leases/{lease}", "{\"success\": {\n\"price\": 42}}");

        var (status, job) = await polled;
        Assert.Equal((HttpStatusCode.OK, 42), (status, (int)job["result"]!["price"]!));
        Assert.Equal(42, (int)(await LastAsync(ownEvents)).Data["result"]!["price"]!);
        var redacted = (await LastAsync(readEvents)).Data;
        Assert.Equal(("SUCCEEDED", null), ((string?)redacted["state"], redacted["result"]));
        var next = (await PostAsync(worker, poll, "{}"))["jobs"]![0]!;
        Assert.Equal(42, (int)next["parent_result"]!["price"]!);
        var headers = (await GetAsync(reader, $"/v1/jobs/{next["id"]}")).Body["headers"]!;
        Assert.Equal((id, null), ((string?)headers["sched-parent"], headers["sched-parent-result"]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Another_owners_job_looks_like_a_missing_job(bool isLeader)
    {
        var id = $"foreign-{isLeader}";
        using var shop = cluster.Admin.InNamespace(space.Name);
        await shop.SubmitAsync(new JobRequest { Id = id, Type = "t" }, Stop);
        using var other = await ConnectAsync($"other-{isLeader}", Role.Submit, isLeader);

        foreach (var suffix in (string[])["?wait=1m", ":watch", "?wait=200ms&wait_for_submit=true"])
        {
            var (status, error) = await GetAsync(other, $"/v1/jobs/{id}{suffix}");
            Assert.Equal((HttpStatusCode.NotFound, ErrorReasons.JobNotFound), (status, (string?)error["reason"]));
        }

        Assert.Equal(HttpStatusCode.BadRequest, (await GetAsync(other, $"/v1/jobs/{id}?wait=61s")).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Revoking_the_token_ends_its_stream_with_an_error_event(bool isLeader)
    {
        var name = $"revoked-{isLeader}";
        using var owner = await ConnectAsync(name, Role.Submit, isLeader);
        await PostAsync(owner, "/v1/jobs", $$"""{"id": "{{name}}", "type": "t"}""");
        Assert.Equal("READY", (string?)(await GetAsync(owner, $"/v1/jobs/{name}?wait=200ms")).Body["state"]);
        await using var events = await WatchAsync(owner, name);

        await cluster.Admin.RevokeTokensAsync(name);

        var last = await LastAsync(events);
        Assert.Equal(("error", ErrorReasons.TokenInvalid), (last.EventType, (string?)last.Data["reason"]));
    }

    private async Task<HttpClient> ConnectAsync(string name, Role role, bool isLeader)
    {
        var secret = await space.TokenAsync(name, role);
        await cluster.SettledAsync();
        var leader = await cluster.Nodes.LeaderAsync();
        var http = new HttpClient
        {
            BaseAddress = cluster.Pages[Array.FindIndex(cluster.Nodes.Nodes, node => (node == leader) == isLeader)],
        };
        http.DefaultRequestHeaders.Authorization = new("Bearer", secret);
        return http;
    }

    private static async Task<(HttpStatusCode Status, JsonNode Body)> GetAsync(HttpClient http, string path)
    {
        using var response = await http.GetAsync(new Uri(path, UriKind.Relative), Stop);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync(Stop))!);
    }

    private static async Task<JsonNode> PostAsync(HttpClient http, string path, string json)
    {
        using var content = new StringContent(json);
        using var response = await http.PostAsync(new Uri(path, UriKind.Relative), content, Stop);
        var body = await response.Content.ReadAsStringAsync(Stop);
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonNode.Parse(body)!;
    }

    // Returns once the stream has started, which it does with its first event.
    private static Task<Stream> WatchAsync(HttpClient http, string id) =>
        http.GetStreamAsync(new Uri($"/v1/jobs/{id}:watch", UriKind.Relative), Stop);

    private static async Task<SseItem<JsonNode>> LastAsync(Stream events)
    {
        var parser = SseParser.Create(events, static (_, data) => JsonNode.Parse(data)!);
        return (await Updates.CollectAsync(parser.EnumerateAsync(Stop)).WaitAsync(TimeSpan.FromMinutes(1), Stop))[^1];
    }
}
