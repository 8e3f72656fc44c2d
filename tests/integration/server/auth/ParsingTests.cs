using System.Net;
using Grpc.Core;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>The role and the memory quota are checked before a request is parsed.</summary>
public sealed class ParsingTests(AuthCluster cluster) : IClassFixture<AuthCluster>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_token_without_the_role_is_denied_even_if_its_request_is_malformed()
    {
        var (viewer, submitter) =
            (await cluster.TokenAsync("viewer", Role.Read), await cluster.TokenAsync("submitter", Role.Submit));

        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(viewer, "/v1/jobs:submit", "{"));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(viewer, "/v1/jobs:submit?unknown=1", "{}"));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(viewer, "/v1/jobs:submit", FollowUpTrees()));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(submitter, "/v1/jobs:submit", "{"));
        Assert.Equal("PERMISSION_DENIED", await CallAsync(viewer, "JobService", "SubmitJobs", [0xFF]));
        Assert.NotEqual("PERMISSION_DENIED", await CallAsync(submitter, "JobService", "SubmitJobs", [0xFF]));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\uFEFF")]
    public async Task JSON_with_many_small_objects_exceeds_the_memory_quota(string start)
    {
        var token = await cluster.TokenAsync($"trees-{start.Length}", Role.Submit);

        using var http = new HttpClient { BaseAddress = cluster.Pages[0] };
        var reason = await new JsonApi(http, token).ReasonAsync("POST /v1/jobs:submit", start + FollowUpTrees());

        Assert.Equal("REQUEST_TOO_LARGE", reason);
    }

    [Fact]
    public async Task Objects_in_a_payload_are_not_counted_as_messages()
    {
        var token = await cluster.TokenAsync("payloads", Role.Submit);
        var job = $$"""{"type":"t","payload":[{{string.Join(',', Enumerable.Repeat("{}", 10_000))}}]}""";
        var body = $$"""{"jobs":[{{string.Join(',', Enumerable.Repeat(job, 40))}}]}""";

        Assert.Equal(HttpStatusCode.OK, await PostAsync(token, "/v1/jobs:submit", body));
    }

    [Fact]
    public async Task Groups_under_a_known_field_number_exceed_the_memory_quota()
    {
        var token = await cluster.TokenAsync("groups", Role.Submit);
        byte[] groups = [.. Enumerable.Range(0, 1_000_000).Select(static i => (byte)(0x0B + (i % 2)))];

        Assert.Equal("REQUEST_TOO_LARGE", await CallAsync(token, "JobService", "SubmitJob", groups));
    }

    [Fact]
    public async Task A_health_check_that_would_take_much_memory_requires_a_token()
    {
        byte[] groups = [.. Enumerable.Range(0, 16_000).Select(static i => (byte)(0x13 + (i % 2)))];
        var bytes = Marshallers.Create(static (byte[] sent) => sent, static read => read);
        var call = new Method<byte[], byte[]>(MethodType.Unary, "grpc.health.v1.Health", "Check", bytes, bytes);
        var options = new CallOptions(cancellationToken: Cancellation);
        await cluster.Nodes[0].Invoker.AsyncUnaryCall(call, null, options, groups[..2]);

        var rejection = await Rejection.OfAsync(
            () => cluster.Nodes[0].Invoker.AsyncUnaryCall(call, null, options, groups).ResponseAsync);

        Assert.Equal("TOKEN_REQUIRED", rejection.Reason);
    }

    // About 4 MB, with 215,000 jobs.
    private static string FollowUpTrees()
    {
        var tree = Enumerable.Range(0, 4).Aggregate(
            "\"a\"", static (inner, _) => $$"""{"on_dead":{{inner}},"on_success":{{inner}},"type":"a"}""");
        return $$"""{"jobs":[{{string.Join(',', Enumerable.Repeat(tree, ((4 << 20) - 20) / (tree.Length + 1)))}}]}""";
    }

    private async Task<HttpStatusCode> PostAsync(string token, string path, string json)
    {
        using var http = new HttpClient { BaseAddress = cluster.Pages[0] };
        return (HttpStatusCode)(await new JsonApi(http, token).SendAsync($"POST {path}", json)).Status;
    }

    private async Task<string> CallAsync(string token, string service, string method, byte[] request)
    {
        var bytes = Marshallers.Create(static (byte[] sent) => sent, static read => read);
        var call = new Method<byte[], byte[]>(MethodType.Unary, $"sched.v1.{service}", method, bytes, bytes);
        var options = new CallOptions([new("authorization", $"Bearer {token}")], cancellationToken: Cancellation);
        return (await Rejection.OfAsync(
            () => cluster.Nodes[0].Invoker.AsyncUnaryCall(call, null, options, request).ResponseAsync)).Reason;
    }
}
