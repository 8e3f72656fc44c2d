using System.Text.Json.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>The undo of a bulk cancel through the JSON API, and the mark of a dropped payload.</summary>
public sealed class UndoApiTests : IAsyncLifetime
{
    private const string Unfinished = "['SCHEDULED', 'READY', 'LEASED']";

    private static readonly string Payload = new('x', 2_000);

    private FamilyNode _node = null!;
    private int _undoCount;

    private JsonApi Admin => _node.Admin;

    public async ValueTask InitializeAsync() => _node = await FamilyNode.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Single_jobs_and_blocks_return_as_they_were_and_no_longer_count_as_cancelled()
    {
        var block = Enumerable.Range(0, 300).Select(static i => $"{{'type': 't', 'delay': '720h', 'payload': '{i}'}}");
        await Admin.MustAsync("POST /v1/jobs:submit", $"{{'jobs': [{string.Join(", ", block)}]}}");
        await SubmitAsync("large");
        await Admin.MustAsync("POST /v1/jobs:reschedule", "{'ids': ['large'], 'delay': '1000h'}");
        var before = await ListAsync();

        var cancel = await CancelAsync();
        var cancelled = await Admin.MustAsync("GET /v1/jobs/large");
        var undo = await UndoAsync(Admin);

        Assert.Equal(("301", "301"), ($"{cancel["undoable"]}", $"{undo["changed"]}"));
        Assert.Equal(_node.Node.Now.AddDays(1), (DateTimeOffset)cancel["undo_until"]!, TimeSpan.FromSeconds(1));
        Assert.Contains(Describe(cancelled), before);
        Assert.Equal(before, await ListAsync());
        Assert.DoesNotContain("CANCELLED", $"{await Admin.MustAsync("GET /v1/jobs:count")}", StringComparison.Ordinal);
        var audit = $"{await Admin.MustAsync("GET /v1/audit")}";
        Assert.Matches(@"(?s)undo-1.*""undo"".*""oops""", audit);
    }

    [Fact]
    public async Task Skipped_jobs_are_reported_by_the_cancel_and_the_undo()
    {
        var parent = await _node.StartJobAsync("parent");
        await _node.App.MustAsync(
            $"POST /v1/leases/{parent}/children", FamilyNode.Group("g", FamilyNode.Children(1)));
        await _node.StartJobAsync("running");

        var (cancel, undo) = (await CancelAsync(), await UndoAsync(Admin));

        Assert.Equal(["IN_FAMILY 2", "WAS_LEASED 1"], ReasonsOf(undo["rejections"]!));
        Assert.Equal(ReasonsOf(undo["rejections"]!), ReasonsOf(cancel["undo_skips"]!));
    }

    [Fact]
    public async Task An_undo_requires_the_operate_role_and_for_a_command_job_the_command_role()
    {
        await SubmitAsync("first");
        await Admin.MustAsync(
            "POST /v1/jobs", $"{{'type': 'command', 'delay': '800h', 'content_type': '{JobContentTypes.Command}'}}");
        await CancelAsync(type: "");

        Assert.Equal("PERMISSION_DENIED", await _node.App.ReasonAsync("POST /v1/bulk-operations", NextUndo()));
        var undo = await UndoAsync(await _node.TokenAsync("operator", Role.Operate));

        Assert.Equal("1", $"{undo["changed"]}");
        Assert.Equal(["PERMISSION_DENIED 1"], ReasonsOf(undo["rejections"]!));
        Assert.Equal("1", $"{(await UndoAsync(Admin))["changed"]}");
    }

    [Theory]
    [InlineData("'undo': {'operation': 'typo'}", "BULK_OPERATION_NOT_FOUND")]
    [InlineData("'undo': {'operation': 'oops'}, 'namespace': 'other'", "BULK_OPERATION_NOT_FOUND")]
    [InlineData("'undo': {'operation': 'delete'}", "INVALID_STATE")]
    [InlineData("'undo': {'operation': 'oops'}, 'filter': {'type': 't'}", "INVALID_FIELD")]
    [InlineData("'undo': {}", "INVALID_FIELD")]
    public async Task Only_a_whole_cancel_of_the_same_namespace_can_be_undone(string fields, string reason)
    {
        await Admin.MustAsync("PUT /v1/namespaces/other", "{}");
        await CancelAsync();
        await RunAsync(Admin, "{'id': 'delete', 'filter': {'type': 't'}, 'delete': {}}");

        Assert.Equal(reason, await Admin.ReasonAsync("POST /v1/bulk-operations", $"{{'id': 'u', {fields}}}"));
    }

    [Fact]
    public async Task A_large_payload_is_marked_as_dropped_once_its_job_cannot_run_again()
    {
        await SubmitAsync("by-id");
        await SubmitAsync("by-filter");
        await Admin.MustAsync("POST /v1/jobs", "{'id': 'empty', 'type': 't'}");
        await Admin.MustAsync("POST /v1/jobs:cancel", "{'ids': ['by-id', 'empty']}");
        await CancelAsync();
        Assert.Equal(["by-id"], await ListDroppedAsync());

        _node.Node.MoveTo(_node.Node.Now.AddHours(25));
        await _node.Node.WhenAsync(static engine => !engine.History.MustKeepJobRecord(2));

        Assert.Equal(["by-filter", "by-id"], await ListDroppedAsync());
        var job = await Admin.MustAsync("GET /v1/jobs/by-filter");
        Assert.Equal((true, null, null), ((bool)job["payload_dropped"]!, job["payload"], job["headers"]));
    }

    [Fact]
    public async Task Past_its_retention_an_undoable_job_is_shown_in_full_until_a_discard_releases_it()
    {
        await Admin.MustAsync("PUT /v1/queues/default", "{'retention': {'failed': '1h'}}");
        await SubmitAsync("large");
        await CancelAsync();
        var steadyMs = 0L;
        await _node.Node.WhenAsync(engine => (steadyMs = engine.Clock.SteadyMs) >= 0);
        _node.Node.MoveTo(_node.Node.Now.AddHours(2));
        await _node.Node.WhenAsync(engine => engine.Clock.SteadyMs > steadyMs + 3_600_000);

        var job = await Admin.MustAsync("GET /v1/jobs/large");
        var discard = await RunAsync(Admin, "{'id': 'd', 'discard': {'operation': 'oops'}}");
        _node.Node.MoveTo(_node.Node.Now.AddSeconds(1));
        await _node.Node.WhenAsync(static engine => !engine.History.MustKeepJobRecord(1));

        Assert.Equal(("true", "default", Payload), ($"{job["undoable"]}", $"{job["queue"]}", $"{job["payload"]}"));
        Assert.Equal("1", $"{discard["changed"]}");
        Assert.Equal("INVALID_STATE", await Admin.ReasonAsync("POST /v1/bulk-operations", NextUndo()));
    }

    [Theory]
    [InlineData("?force=true", "kept")]
    [InlineData("?force=true&validate_only=true", "kept removed")]
    [InlineData("", "kept removed")]
    public async Task A_forced_delete_of_an_already_deleted_queue_ends_the_undo_of_its_jobs(string query, string ids)
    {
        await SubmitAsync("kept");
        await Admin.MustAsync("POST /v1/jobs", "{'id': 'removed', 'type': 't', 'queue': 'q', 'delay': '720h'}");
        await CancelAsync();
        await Admin.MustAsync("DELETE /v1/queues/q");

        await Admin.MustAsync($"DELETE /v1/queues/q{query}");
        await UndoAsync(Admin);

        var restored = (await Admin.MustAsync("GET /v1/jobs"))["jobs"]!.AsArray()
            .Where(static job => (string?)job!["state"] == "SCHEDULED").Select(static job => $"{job!["id"]}");
        Assert.Equal(ids.Split(' '), restored.Order(StringComparer.Ordinal));
    }

    private static string[] ReasonsOf(JsonNode rejections) =>
        [.. rejections.AsArray().Select(static each => $"{each!["reason"]} {each["count"]}")];

    private static string Describe(JsonNode? job) => $"{job!["id"]} {job["due_at"]} {job["payload"]}";

    private Task<JsonNode> SubmitAsync(string id) =>
        Admin.MustAsync("POST /v1/jobs", $"{{'id': '{id}', 'type': 't', 'delay': '720h', 'payload': '{Payload}'}}");

    private async Task<string[]> ListAsync()
    {
        var (jobs, token) = (new List<string>(), (string?)"");
        while (token is not null)
        {
            var page = await Admin.MustAsync($"GET /v1/jobs?page_token={token}");
            jobs.AddRange(page["jobs"]?.AsArray().Select(Describe) ?? []);
            token = (string?)page["next_page_token"];
        }

        return [.. jobs];
    }

    private async Task<string[]> ListDroppedAsync() =>
    [
        .. (await Admin.MustAsync("GET /v1/jobs"))["jobs"]!.AsArray()
            .Where(static job => job!["payload_dropped"] is not null).Select(static job => $"{job!["id"]}"),
    ];

    private Task<JsonNode> CancelAsync(string type = "t") => RunAsync(
        Admin, $"{{'id': 'oops', 'filter': {{'type': '{type}', 'states': {Unfinished}}}, 'cancel': {{}}}}");

    private string NextUndo() => $"{{'id': 'undo-{++_undoCount}', 'undo': {{'operation': 'oops'}}}}";

    private Task<JsonNode> UndoAsync(JsonApi caller) => RunAsync(caller, NextUndo());

    private async Task<JsonNode> RunAsync(JsonApi caller, string request)
    {
        var started = await caller.MustAsync("POST /v1/bulk-operations", request);
        await _node.Node.WhenAsync(static engine => engine.BulkOperations.ListRunning().Count == 0);
        return await Admin.MustAsync($"GET /v1/bulk-operations/{started["id"]}");
    }
}
