using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Sched.Sdk;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Each call of a multicall is authorized, redacted, audited and forwarded as if it were alone.</summary>
public sealed class MulticallTests(AuthCluster cluster) : IClassFixture<AuthCluster>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_call_has_its_own_namespace_role_and_redaction(bool isOnLeader)
    {
        var (node, name) = (await FindNodeAsync(isOnLeader), $"reader-{isOnLeader}");
        var secret = await cluster.TokenAsync(name, Role.Read, Role.Submit);
        using var own = cluster.Connect(secret);
        await own.SubmitAsync(Job($"own-{name}"), Stop);
        await cluster.Admin.SubmitAsync(Job($"other-{name}"), Stop);
        await cluster.Admin.InNamespace(AuthCluster.Bank).SubmitAsync(Job($"bank-{name}"), Stop);

        var (results, headers) = await CallAsync(
            node, secret, Call($"GET /v1/jobs/own-{name}"), Call($"GET /v1/jobs/other-{name}"),
            Call($"GET /v1/jobs/bank-{name}?namespace=bank"), Call("GET /v1/tokens"),
            Call("POST /v1/jobs:cancel", $"{{'ids': 'other-{name}'}}"), Call($"GET /v1/jobs/own-{name}"));

        Assert.Equal(
            ["secret", "", "NAMESPACE_NOT_FOUND", "PERMISSION_DENIED", "JOB_NOT_FOUND", "secret"],
            results.Select(static it => (string?)(it["error"]?["reason"] ?? it["response"]!["payload"]) ?? ""));
        Assert.Equal(!isOnLeader, headers.Contains("sched-leader"));
    }

    [Fact]
    public async Task A_follower_names_the_leader_even_if_the_first_result_was_not_forwarded()
    {
        var (_, headers) = await CallAsync(
            await FindNodeAsync(isLeader: false), await cluster.TokenAsync("denied", Role.Read),
            Call("GET /v1/tokens"));

        Assert.True(headers.Contains("sched-leader"));
    }

    [Fact]
    public async Task A_call_that_cannot_be_served_fails_alone()
    {
        var (results, _) = await CallAsync(
            await FindNodeAsync(isLeader: true), await cluster.TokenAsync("mistaken", Role.Operate),
            Call("GET /v1/nothing"), Call("nonsense"), Call("PUT /v1/jobs"), Call("POST /v1/jobs", "{'typo': 't'}"),
            Call("POST /v1/jobs", "{'type': ''}"), Call("GET /v1/jobs/a?wait=30s"), Call("GET /v1/jobs/a:watch"),
            Call("POST /v1/queues/q:poll"), Call("POST /v1/multicall", "{'calls': [{'method': 'GET /v1/queues'}]}"),
            Call($"GET /v1/jobs/a?{new string('b', 8_192)}"), Call("GET /v1/queues"));

        Assert.Equal(
            [
                "UNKNOWN_METHOD ", "UNKNOWN_METHOD ", "UNKNOWN_METHOD ", "UNKNOWN_FIELD typo", "INVALID_FIELD type",
                .. Enumerable.Repeat("INVALID_FIELD method", 5), " ",
            ],
            results.Select(static it => $"{it["error"]?["reason"]} {it["error"]?["fields"]?[0]?["path"]}"));
    }

    [Fact]
    public async Task Each_call_has_its_own_number_and_audit_event()
    {
        var (node, secret) = (await FindNodeAsync(isLeader: true), await cluster.TokenAsync("audited", Role.Operate));
        var submit = (int number) => Call("POST /v1/jobs", "{'type': 't', 'delay': '1d'}", number);
        await CallAsync(node, secret, submit(71));

        var (results, _) = await CallAsync(
            node, secret, submit(71), submit(72), Call("PUT /v1/queues/audited-1", "{}"),
            Call("PUT /v1/queues/audited-2", "{}"));

        Assert.Equal(
            ["request-71 true", "request-72 "],
            results.Take(2).Select(static it => $"{it["response"]!["id"]} {it["response"]!["duplicate"]}"));
        var audit = await cluster.Admin.Cluster().ListAuditAsync(new() { PageSize = 1_000 }, cancellationToken: Stop);
        Assert.Equal(
            2, audit.Events.Count(static it => it.By.StartsWith("audited (app, ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Over_gRPC_a_call_cannot_reach_the_peer_service_or_pass_a_malformed_request()
    {
        var secret = await cluster.TokenAsync("binary", Role.Read);
        MulticallItem[] calls =
        [
            new() { Method = "/sched.v1.PeerService/FindToken" },
            new() { Method = "/sched.v1.jobservice/getjob" },
            new() { Method = "/sched.v1.JobService/GetJob", Request = ByteString.CopyFrom(0xff) },
            new() { Method = "/sched.v1.JobService/GetJob", Request = ByteString.CopyFrom(0xf8, 0x07, 1) },
            new() { Method = "/sched.v1.JobService/SubmitJob" },
            new() { Method = "/sched.v1.QueueService/ListQueues" },
        ];

        using var stream = new MulticallService.MulticallServiceClient((await FindNodeAsync(false)).Invoker).Multicall(
            new() { Calls = { calls } }, new Metadata { { "authorization", $"Bearer {secret}" } }, null, Stop);

        var results = await stream.ResponseStream.ReadAllAsync(Stop).SelectMany(static it => it.Results)
            .ToListAsync(Stop);
        Assert.Equal(
            ["NOT_SUPPORTED", "NOT_SUPPORTED", "INVALID_FIELD", "UNKNOWN_FIELD", "PERMISSION_DENIED", null],
            results.OrderBy(static it => it.Index).Select(static it => it.Error?.Reason));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(257)]
    public async Task A_multicall_with_too_few_or_too_many_calls_is_rejected(int count)
    {
        using var http = JsonApi.Connect(cluster.Nodes[0]);
        var calls = string.Join(',', Enumerable.Repeat(Call("GET /v1/queues"), count));

        var reply = await new JsonApi(http, cluster.Nodes[0].Token)
            .SendAsync("POST /v1/multicall", $"{{'calls': [{calls}]}}");

        Assert.Equal((400, "INVALID_FIELD"), (reply.Status, reply.Reason));
    }

    [Fact]
    public async Task Concurrent_callers_of_the_SDK_read_their_own_writes_with_large_payloads()
    {
        using var client = cluster.Connect(
            await cluster.TokenAsync("busy", Role.App), node: await FindNodeAsync(isLeader: false));

        await Task.WhenAll(Enumerable.Range(0, 100).Select(async number =>
        {
            var payload = new byte[number % 10 == 0 ? 200_000 : number];
            var id = (await client.SubmitAsync(Job($"busy-{number}") with { Payload = payload }, Stop)).Id;
            var before = await client.GetAsync(id, Stop);
            await client.CancelAsync(id, force: false, Stop);
            var after = await client.GetAsync(id, Stop);
            Assert.Equal(
                (id, payload.Length, Sdk.JobState.Scheduled, Sdk.JobState.Cancelled),
                (before.Id, before.Payload.Length, before.State, after.State));
        }));

        using var http = JsonApi.Connect(await FindNodeAsync(isLeader: true));
        var metrics = await new JsonApi(http, cluster.Nodes[0].Token).SendAsync("GET /metrics");
        Assert.Contains("MulticallService/Multicall", metrics.Text, StringComparison.Ordinal);
    }

    private static JobRequest Job(string id) =>
        new() { Id = id, Type = "t", Payload = "secret"u8.ToArray(), Delay = TimeSpan.FromDays(1) };

    private static string Call(string method, string request = "null", int number = 0) =>
        $"{{'method': '{method}', 'request': {request}, 'number': {number}}}";

    // Returns the results in the order of the calls.
    private static async Task<(JsonNode[] Results, System.Net.Http.Headers.HttpResponseHeaders Headers)> CallAsync(
        ScheddNode node, string secret, params string[] calls)
    {
        using var http = JsonApi.Connect(node);
        http.DefaultRequestHeaders.Authorization = new("Bearer", secret);
        http.DefaultRequestHeaders.Add("sched-client", "app");
        using var body = new StringContent($"{{'calls': [{string.Join(',', calls)}]}}".Replace('\'', '"'));
        using var response = await http.PostAsync(new Uri("/v1/multicall", UriKind.Relative), body, Stop);
        var events = (await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Stop))
            .Split("\n\n", StringSplitOptions.RemoveEmptyEntries);
        var results = events.SelectMany(static data => JsonNode.Parse(data["data: ".Length..])!["results"]!.AsArray());
        return ([.. results.OfType<JsonNode>().OrderBy(static it => (int?)it["index"] ?? 0)], response.Headers);
    }

    private async Task<ScheddNode> FindNodeAsync(bool isLeader)
    {
        var leader = await cluster.Nodes.LeaderAsync();
        return cluster.Nodes.Nodes.First(node => node == leader == isLeader);
    }
}
