using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>
/// A request is authorized while its target is missing or belongs to the caller. Before it is applied, another caller's
/// object takes that name.
/// </summary>
public sealed class OvertakenAuthorizationTests : IAsyncDisposable
{
    private const string Plain = "{'type': 'plain'}";
    private const string PutChannel = "POST /v1/notification-channels";
    private const string Command = "{'type': 'command'}";

    private readonly SecuredNode _node = new();

    [Theory]
    [InlineData(Role.Submit, "cancel", "")]
    [InlineData(Role.Submit, "reschedule", "")]
    [InlineData(Role.Operate, "reschedule", "")]
    [InlineData(Role.Operate, "move", ", 'queue': 'other'")]
    public async Task A_job_that_is_submitted_after_the_check_is_not_changed(Role role, string action, string fields)
    {
        var (attacker, owner) = await CallersAsync(role);

        var reason = await _node.OvertakeAsync(
            () => owner.MustAsync("POST /v1/jobs", "{'id': 'j', 'type': 'command', 'queue': 'q', 'delay': '24h'}"),
            () => attacker.ReasonAsync($"POST /v1/jobs:{action}", $"{{'ids': ['j']{fields}}}"));

        var job = await owner.MustAsync("GET /v1/jobs/j");
        Assert.Equal(("JOB_NOT_FOUND", "SCHEDULED", "q"), (reason, (string?)job["state"], (string?)job["queue"]));
    }

    [Theory]
    [InlineData("POST /v1/schedules:delete", "{'names': ['s']}", "")]
    [InlineData("POST /v1/schedules:pause", "{'names': ['s']}", "SCHEDULE_NOT_FOUND")]
    [InlineData(
        "POST /v1/schedules", $"{{'schedules': {{'name': 's', 'manual': true, 'job': {Plain}}}}}",
        "SCHEDULE_NOT_FOUND")]
    public async Task An_application_does_not_change_a_schedule_that_is_created_after_the_check(
        string route, string json, string expected)
    {
        var (attacker, owner) = await CallersAsync(Role.App);

        var reason = await _node.OvertakeAsync(
            () => PutAsync(owner, Command), () => attacker.ReasonAsync(route, json));

        Assert.Equal(expected, reason);
        Assert.Single((await owner.MustAsync("GET /v1/schedules:changes?name=s"))["changes"]!.AsArray());
    }

    [Theory]
    [InlineData(Role.App, "POST /v1/schedules:resume", "{'names': ['s']}", "SCHEDULE_NOT_FOUND")]
    [InlineData(Role.App, "POST /v1/schedules/s:trigger", "{'operation_id': '1'}", "SCHEDULE_NOT_FOUND")]
    [InlineData(Role.Operate, "POST /v1/schedules:resume", "{'names': ['s']}", "PERMISSION_DENIED")]
    [InlineData(Role.Operate, "POST /v1/schedules/s:trigger", "{'operation_id': '1'}", "PERMISSION_DENIED")]
    public async Task A_schedule_that_is_taken_over_after_the_check_does_not_run(
        Role role, string route, string json, string expected)
    {
        var (attacker, owner) = await CallersAsync(role);
        await PutAsync(attacker, Plain);
        await attacker.MustAsync("POST /v1/schedules:pause", "{'names': ['s']}");

        var reason = await _node.OvertakeAsync(
            () => PutAsync(owner, Command), () => attacker.ReasonAsync(route, json));

        Assert.Equal(expected, reason);
        Assert.Equal("PAUSED", (string?)(await owner.MustAsync("GET /v1/schedules/s"))["state"]);
        Assert.Empty((await owner.MustAsync("GET /v1/jobs"))["jobs"]!.AsArray());
    }

    [Fact]
    public async Task Two_instances_of_an_application_may_put_one_schedule_concurrently()
    {
        var app = await _node.TokenAsync("app", Role.App);

        await _node.OvertakeAsync(() => PutAsync(app, "{'type': 'older'}"), () => PutAsync(app, Plain));

        Assert.Equal("plain", (string?)(await app.MustAsync("GET /v1/schedules/s"))["job"]!["type"]);
    }

    [Fact]
    public async Task No_job_joins_a_batch_that_is_opened_after_the_check()
    {
        var (attacker, owner) = await CallersAsync(Role.Submit);

        var reason = await _node.OvertakeAsync(
            () => owner.MustAsync("POST /v1/batches", $"{{'name': 'b', 'on_finish': {Command}}}"),
            () => attacker.ReasonAsync("POST /v1/jobs", "{'id': '1', 'type': 't', 'batch': 'b'}"));

        Assert.Equal("BATCH_NOT_FOUND", reason);
        Assert.Empty((await owner.MustAsync("GET /v1/jobs"))["jobs"]!.AsArray());
    }

    [Fact]
    public async Task No_job_joins_the_batch_that_another_callers_run_opens_after_the_check()
    {
        var (attacker, owner) = await CallersAsync(Role.Submit);
        await PutAsync(owner, Plain);
        await owner.MustAsync("POST /v1/schedules/s:trigger", "{'operation_id': '1'}");

        var reason = await _node.OvertakeAsync(
            () => owner.MustAsync("POST /v1/jobs", "{'id': '1', 'type': 't', 'batch': 's/trigger-1'}"),
            () => attacker.ReasonAsync("POST /v1/jobs", "{'id': '2', 'type': 't', 'batch': 's/trigger-1'}"));

        Assert.Equal("BATCH_NOT_FOUND", reason);
    }

    [Fact]
    public async Task An_operator_does_not_delete_a_channel_that_is_taken_over_after_the_check()
    {
        var (attacker, admin) = await CallersAsync(Role.Operate);
        await attacker.MustAsync(PutChannel, "{'name': 'c', 'queue': 'q', 'namespaces': ['default']}");

        var reason = await _node.OvertakeAsync(
            () => admin.MustAsync(PutChannel, "{'name': 'c', 'webhook': 'https://pager.example'}"),
            () => attacker.ReasonAsync("DELETE /v1/notification-channels/c"));

        Assert.Equal("OVERLOADED", reason);
        var channel = (await admin.MustAsync("GET /v1/notification-channels"))["channels"]![0]!;
        Assert.Equal("pager.example", (string?)channel["webhook"]);
    }

    [Fact]
    public async Task Concurrent_puts_do_not_exceed_the_limit_on_channels()
    {
        var attacker = await _node.TokenAsync("attacker", Role.Operate);

        var reasons = await Task.WhenAll(Enumerable.Range(0, 50).Select(
            i => attacker.ReasonAsync(PutChannel, $"{{'name': 'c{i}', 'queue': 'q', 'namespaces': ['default']}}")));

        Assert.Equal(5, reasons.Count(static reason => reason.Length == 0));
    }

    [Fact]
    public async Task A_token_that_is_revoked_after_the_check_creates_no_token()
    {
        var (attacker, admin) = await CallersAsync(Role.Admin);

        var (reason, _) = await _node.OvertakeAsync(
            () => admin.MustAsync("DELETE /v1/tokens/attacker"),
            () => _node.IssueAsync(attacker, "tokens", "'name': 'spare', 'grants': {'role': 'admin'},"));

        Assert.Equal("TOKEN_INVALID", reason);
        Assert.Single((await admin.MustAsync("GET /v1/tokens"))["tokens"]!.AsArray());
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    private static Task<System.Text.Json.Nodes.JsonNode> PutAsync(JsonApi caller, string job) =>
        caller.MustAsync("POST /v1/schedules", $"{{'schedules': {{'name': 's', 'manual': true, 'job': {job}}}}}");

    private async Task<(JsonApi Attacker, JsonApi Owner)> CallersAsync(Role role) =>
        (await _node.TokenAsync("attacker", role), await _node.TokenAsync("owner", Role.Admin));
}
