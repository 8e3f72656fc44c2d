using System.Text.Json.Nodes;
using Google.Protobuf;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>What a token with only the submit role can learn, and how much work it can cause.</summary>
public sealed class SubmitterTests : IAsyncDisposable
{
    private readonly SecuredNode _node = new();

    [Fact]
    public async Task Resubmitting_another_callers_job_does_not_confirm_its_payload()
    {
        var owner = await _node.TokenAsync("owner", Role.Submit);
        var other = await _node.TokenAsync("other", Role.Submit);
        var operate = await _node.TokenAsync("operator", Role.Operate);
        const string Job = "{'id': 'code', 'type': 't', 'payload': '4711'}";
        await owner.MustAsync("POST /v1/jobs", Job);

        var wrong = await other.SendAsync("POST /v1/jobs", "{'id': 'code', 'type': 't', 'payload': '0000'}");

        Assert.Equal("JOB_ID_REUSED", wrong.Reason);
        Assert.Equal(wrong, await other.SendAsync("POST /v1/jobs", Job));
        Assert.Equal("JOB_ID_REUSED", await other.ReasonAsync("POST /v1/jobs:submit", $"{{'jobs': [{Job}]}}"));
        Assert.True((bool?)(await owner.MustAsync("POST /v1/jobs", Job))["duplicate"]);
        Assert.Equal("JOB_ID_REUSED", await operate.ReasonAsync("POST /v1/jobs", Job));
    }

    [Fact]
    public async Task A_trigger_is_no_duplicate_of_the_run_of_another_owners_deleted_schedule()
    {
        const string Put = "{'schedules': [{'name': 's', 'cron': '0 0 1 1 *', 'job': {'type': 't'}}]}";
        const string Trigger = "POST /v1/schedules/s:trigger", Operation = "{'operation_id': 'o'}";
        var (first, second) = (await _node.TokenAsync("first", Role.App), await _node.TokenAsync("second", Role.App));
        await first.MustAsync("POST /v1/schedules", Put);
        await first.MustAsync(Trigger, Operation);
        Assert.True((bool?)(await first.MustAsync(Trigger, Operation))["duplicate"]);
        await first.MustAsync("POST /v1/schedules:delete", "{'names': ['s']}");
        await second.MustAsync("POST /v1/schedules", Put);

        Assert.Equal("INVALID_FIELD", await second.ReasonAsync(Trigger, Operation));
    }

    [Fact]
    public async Task A_multicall_with_a_namespace_of_its_own_is_rejected()
    {
        var caller = await _node.TokenAsync("caller", Role.Operate);

        Assert.Equal(
            "INVALID_FIELD",
            await caller.ReasonAsync("POST /v1/multicall?namespace=shop", "{'calls': [{'method': 'GET /v1/jobs'}]}"));
    }

    [Fact]
    public async Task Operators_can_retry_each_others_submissions()
    {
        var (one, other) = (await _node.TokenAsync("one", Role.Operate), await _node.TokenAsync("other", Role.Operate));
        await one.MustAsync("POST /v1/jobs", "{'id': 'a', 'type': 't'}");

        Assert.True((bool?)(await other.MustAsync("POST /v1/jobs", "{'id': 'a', 'type': 't'}"))["duplicate"]);
    }

    [Fact]
    public async Task A_superseded_version_does_not_confirm_another_callers_payload()
    {
        var owner = await _node.TokenAsync("owner", Role.Submit);
        var other = await _node.TokenAsync("other", Role.Submit);
        const string Job = "{'id': 'code', 'type': 't', 'payload': '4711', "
            + "'unique': {'key': 'k', 'on_conflict': 'LATEST', 'version': 1}}";
        await other.MustAsync("DELETE /v1/unique-keys/k?version=9");
        await owner.MustAsync("POST /v1/jobs", Job);

        var wrong = await other.MustAsync("POST /v1/jobs", Job.Replace("4711", "0000", StringComparison.Ordinal));
        var right = await other.MustAsync("POST /v1/jobs", Job);

        Assert.Equal((true, true), ((bool?)wrong["superseded"], (bool?)right["superseded"]));
    }

    [Fact]
    public async Task A_unique_key_finds_only_the_callers_unfinished_job()
    {
        var owner = await _node.TokenAsync("owner", Role.Submit);
        var other = await _node.TokenAsync("other", Role.Submit);
        await owner.MustAsync("PUT /v1/unique-keys/k", "{'id': 'a', 'type': 't'}");
        await owner.MustAsync("PUT /v1/unique-keys/k", "{'id': 'b', 'type': 't', 'payload': '4711'}");

        var job = await owner.MustAsync("GET /v1/unique-keys/k");
        Assert.Equal(("b", "4711"), ((string?)job["id"], (string?)job["payload"]));
        Assert.Equal("JOB_NOT_FOUND", await other.ReasonAsync("GET /v1/unique-keys/k"));

        await owner.MustAsync("DELETE /v1/unique-keys/k");
        Assert.Equal("JOB_NOT_FOUND", await owner.ReasonAsync("GET /v1/unique-keys/k"));
    }

    [Fact]
    public async Task A_block_is_a_duplicate_only_for_its_owner()
    {
        var owner = await _node.TokenAsync("owner", Role.Submit);
        var other = await _node.TokenAsync("other", Role.Submit);
        const string Job = "{'id': '00000000-0000-75b1-8000-000000000000', 'type': 't'}";
        await owner.MustAsync("POST /v1/jobs:submit", $"{{'block': {{'common': {Job}, 'lengths': [0, 0]}}}}");

        Assert.True((bool?)(await owner.MustAsync("POST /v1/jobs", Job))["duplicate"]);
        Assert.Equal("JOB_ID_REUSED", await other.ReasonAsync("POST /v1/jobs", Job));
    }

    [Fact]
    public async Task Validation_stops_at_the_first_invalid_follow_up()
    {
        var caller = await _node.TokenAsync("caller", Role.Submit);

        var reply = await caller.SendAsync(
            "POST /v1/jobs",
            "{'type': 't', 'on_dead': {'type': 't', 'priority': 99, 'on_dead': {'type': 't', 'priority': 99}}}");

        Assert.Equal("INVALID_FIELD", reply.Reason);
        Assert.Single(JsonNode.Parse(reply.Text)!["fields"]!.AsArray());
    }

    [Fact]
    public async Task A_request_with_many_follow_ups_has_a_result_for_each_job()
    {
        var caller = await _node.TokenAsync("caller", Role.Submit);
        var jobs = Enumerable.Range(0, 30).Select(
            static i => $"{{'id': 'j{i}', 'type': '{(i == 17 ? "" : "t")}'{FollowUps(100)}}}");

        var response = await caller.MustAsync("POST /v1/jobs:submit", $"{{'jobs': [{string.Join(',', jobs)}]}}");

        Assert.Equal(
            Enumerable.Range(0, 30).Select(static i => i == 17 ? null : $"j{i}"),
            response["results"]!.AsArray().Select(static result => (string?)result!["submitted"]?["id"]));
    }

    [Fact]
    public async Task A_wait_with_unknown_fields_is_rejected()
    {
        var caller = await _node.TokenAsync("caller", Role.Submit);
        await caller.MustAsync("POST /v1/jobs", "{'id': 'a', 'type': 't'}");
        var plain = new GetJobRequest { Id = "a", Wait = new() };
        var padded = GetJobRequest.Parser.ParseFrom(
            [.. plain.ToByteArray(), 0x7A, 0x80, 0x80, 0x40, .. new byte[1 << 20]]);
        var jobs = new JobService.JobServiceClient(_node.Node.ConnectAsAdministrator());
        var stop = TestContext.Current.CancellationToken;

        Assert.Equal("a", (await jobs.GetJobAsync(plain, cancellationToken: stop)).Spec.Id);
        var rejection = await Rejection.OfAsync(() => jobs.GetJobAsync(padded, cancellationToken: stop).ResponseAsync);
        Assert.Equal("UNKNOWN_FIELD", rejection.Reason);
    }

    [Theory]
    [InlineData(101, "")]
    [InlineData(102, "INVALID_FIELD")]
    public async Task The_number_of_follow_ups_is_limited_in_jobs_blocks_and_batches(int count, string expected)
    {
        var caller = await _node.TokenAsync("caller", Role.Submit);
        var (id, fields) = ("00000000-0000-75b1-8000-000000000000", FollowUps(count));
        var block = $"{{'block': {{'common': {{'id': '{id}', 'type': 't'{fields}}}, 'lengths': [0, 0]}}}}";

        Assert.Equal(expected, await caller.ReasonAsync("POST /v1/jobs", $"{{'type': 't'{fields}}}"));
        Assert.Equal(expected, await caller.ReasonAsync("POST /v1/jobs:submit", block));
        Assert.Equal(expected, await caller.ReasonAsync(
            "POST /v1/batches", $"{{'name': 'b', 'on_success': {{'type': 't'{FollowUps(count - 1)}}}}}"));
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    // The fields of a job with a balanced tree of this many follow-ups.
    private static string FollowUps(int count) =>
        Field("on_success", count - (count / 2)) + Field("on_dead", count / 2);

    private static string Field(string name, int count) =>
        count == 0 ? "" : $", '{name}': {{'type': 't'{FollowUps(count - 1)}}}";
}
