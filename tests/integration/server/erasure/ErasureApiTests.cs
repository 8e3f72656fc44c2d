extern alias server;

using System.Text.Json.Nodes;
using Sched.Engine;
using Sched.V1;
using Xunit;
using BulkSearch = server::Sched.Server.Jobs.BulkSearch;

namespace Sched.Tests.Integration.Server;

/// <summary>What an erasure finds, what it leaves, and what it reports.</summary>
public sealed class ErasureApiTests
{
    private const string OwnKey = "'key': 'a',";
    private const string Elsewhere = "{'type': 't', 'queue': 'next', 'key': 'mail', 'payload': 'secret'}";

    private int _erasureCount;

    [Fact]
    public async Task A_leader_that_has_shown_the_data_before_shows_none_of_it_afterwards()
    {
        await using var node = await FamilyNode.StartAsync();
        var tenant = new TenantData(() => node.Admin, "default", "a");
        await tenant.CreateAsync();
        await tenant.NoteJobsAsync();

        // An in-memory node stores no output.
        Assert.Equal(TenantData.Kinds.Except(["output"]), await tenant.FindKindsAsync());

        await EraseAsync(node);

        Assert.Empty(await tenant.FindKindsAsync());
    }

    [Fact]
    public async Task A_child_and_a_follow_up_with_another_key_are_found_after_their_origin_has_expired()
    {
        await using var node = await FamilyNode.StartAsync();
        var lease = await node.StartJobAsync("p", $"{OwnKey} 'on_success': {Elsewhere},");
        await node.RunAsync(lease, FamilyNode.Group("g", Elsewhere));
        await node.WorkAsync("next", "{'fail': 'secret'}");
        await node.WorkAsync("p", "{'success': true}");
        await node.GetAsync("p");
        await PassAsync(node, hours: 25);
        await node.Admin.MustAsync("POST /v1/jobs", "{'id': 'p', 'type': 't', 'key': 'b'}");

        Assert.Equal("2", $"{(await EraseAsync(node))["changed"]}");

        Assert.Equal(["p"], await ListIdsAsync(node));
    }

    [Fact]
    public async Task A_job_of_another_key_with_a_copied_header_of_a_follow_up_stays()
    {
        await using var node = await FamilyNode.StartAsync();
        await node.Admin.MustAsync("POST /v1/jobs", "{'id': 'p', 'type': 't', 'key': 'a'}");
        await node.Admin.MustAsync(
            "POST /v1/jobs", "{'id': 'other', 'type': 't', 'key': 'b', 'headers': {'sched-parent': 'p'}}");

        await EraseAsync(node);

        Assert.Equal(["other"], await ListIdsAsync(node));
    }

    [Fact]
    public async Task Follow_ups_with_the_key_in_the_work_of_another_key_are_reported_until_that_work_is_gone()
    {
        await using var node = await FamilyNode.StartAsync();
        const string Carrier = "'type': 't', 'key': 'b', 'on_success': {'type': 't', 'on_dead': "
            + "{'type': 't', 'key': 'a', 'payload': 'secret'}}";
        await node.Admin.MustAsync("POST /v1/jobs", "{'id': 'before', 'type': 't', 'key': 'a'}");
        await node.Admin.MustAsync("POST /v1/jobs", $"{{'id': 'carrier', {Carrier}}}");
        await node.Admin.MustAsync("POST /v1/jobs", "{'id': 'after', 'type': 't', 'key': 'a'}");
        await PutScheduleAsync(Carrier);

        var rejection = Assert.Single((await EraseAsync(node))["rejections"]!.AsArray())!;

        Assert.Equal(("FOLLOW_UP_OF_OTHER_KEY", "2"), ($"{rejection["reason"]}", $"{rejection["count"]}"));
        Assert.Equal(["carrier"], await ListIdsAsync(node));

        await node.Admin.MustAsync("POST /v1/jobs:delete", "{'ids': ['carrier']}");
        await PutScheduleAsync("'type': 't'");
        Assert.Empty((await EraseAsync(node))["rejections"]!.AsArray());
        var changes = await node.Admin.MustAsync("GET /v1/schedules:changes");
        Assert.DoesNotContain("secret", $"{changes}", StringComparison.Ordinal);

        Task PutScheduleAsync(string job) => node.Admin.MustAsync(
            "POST /v1/schedules", "{'schedules': {'name': 's', 'manual': true, 'job': {" + job + "}}}");
    }

    [Fact]
    public async Task Jobs_from_before_the_upgrade_are_found_through_their_ancestors()
    {
        await using var node = await FamilyNode.StartAsync(FeatureLevels.Version1);
        var child = $"{{'type': 't', 'queue': 'c', 'key': 'mail', 'on_dead': {Elsewhere}}}";
        await node.RunAsync(await node.StartJobAsync("p", OwnKey), FamilyNode.Group("g", child));
        await node.WorkAsync("c", "{'fail': 'secret'}");
        await node.GetAsync("p");
        Assert.Equal("FEATURE_NOT_ENABLED", await node.Admin.ReasonAsync("POST /v1/bulk-operations", NextErasure()));
        var replica = node.Node.Replica;
        await replica.Scheduler.RunAsync(
            () => replica.Runtime.ProposeFeatureLevelAsync("test", FeatureLevels.Version1Rc3));

        Assert.Equal("3", $"{(await EraseAsync(node))["changed"]}");

        Assert.Empty(await ListIdsAsync(node));
    }

    [Fact]
    public async Task A_parent_with_another_key_loses_the_errors_of_its_children_but_keeps_their_results()
    {
        await using var node = await FamilyNode.StartAsync();
        const string Child = "{'type': 't', 'queue': 'c', 'key': 'a'}";
        await node.RunAsync(await node.StartJobAsync("p"), FamilyNode.Group("g", Child, Child));
        await node.WorkAsync("c", "{'success': 'needed'}", "{'fail': 'secret'}");
        var lease = await node.LeaseAsync("p");

        var erasure = await EraseAsync(node);

        Assert.Equal(("1", "INVALID_STATE 1"), ($"{erasure["changed"]}", DescribeRejections(erasure)));
        var outcomes = await node.ListOutcomesAsync(lease, "g");
        Assert.Equal("needed", (string?)outcomes[0]!["result"]);
        Assert.DoesNotContain("secret", $"{outcomes}", StringComparison.Ordinal);
        await node.AckAsync(lease, "{'success': true}");
        Assert.Equal("", DescribeRejections(await EraseAsync(node)));
        Assert.Equal(["p"], await ListIdsAsync(node));
    }

    [Fact]
    public async Task A_result_that_a_dependent_keeps_past_its_retention_is_erased()
    {
        await using var node = await FamilyNode.StartAsync();
        var lease = await node.StartJobAsync("p", OwnKey);
        await node.App.MustAsync("POST /v1/jobs", "{'id': 'd', 'type': 't', 'queue': 'd', 'after': {'jobs': ['p']}}");
        await node.AckAsync(lease, "{'success': 'secret'}");
        await PassAsync(node, hours: 25);
        var awaited = $"GET /v1/leases/{await node.LeaseAsync("d")}/awaited";
        Assert.Contains("secret", $"{await node.App.MustAsync(awaited)}", StringComparison.Ordinal);

        await EraseAsync(node);

        Assert.DoesNotContain("secret", $"{await node.App.MustAsync(awaited)}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData(", 'key': 'a'", 0)]
    [InlineData(", 'key': 'report'", 1)]
    public async Task A_shared_batch_follow_up_runs_unless_it_names_the_key_and_inherits_nothing(string key, int count)
    {
        await using var node = await FamilyNode.StartAsync();
        await node.App.MustAsync("POST /v1/batches", $"{{'name': 'b', 'on_finish': {{'type': 'end'{key}}}}}");
        await node.App.MustAsync(
            "POST /v1/jobs", $"{{{OwnKey} 'id': '1', 'batch': 'b', 'type': 't', 'labels': {{'to': 'secret'}}}}");
        await node.App.MustAsync("POST /v1/jobs", "{'id': '2', 'batch': 'b', 'type': 't', 'queue': 'q', 'key': 'b'}");
        await node.App.MustAsync("POST /v1/batches/b:close");

        await EraseAsync(node);
        await node.WorkAsync("q", "{'success': true}");

        Assert.Equal(JobState.Succeeded, (await node.GetAsync("b/2")).State);
        Assert.Equal(1 + count, (await ListIdsAsync(node)).Length);
        Assert.DoesNotContain("secret", $"{await node.Admin.MustAsync("GET /v1/jobs")}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "a", false)]
    [InlineData("", "b", true)]
    [InlineData(", 'key': 'report'", "b", true)]
    public async Task A_shared_batch_follow_up_that_has_inherited_data_is_erased_only_after_it_has_run(
        string key, string secondKey, bool isShared)
    {
        await using var node = await FamilyNode.StartAsync();
        await node.App.MustAsync(
            "POST /v1/batches", $"{{'name': 'b', 'on_finish': {{'type': 't', 'queue': 'end'{key}}}}}");
        foreach (var (id, jobKey) in new[] { ("1", "a"), ("2", secondKey) })
        {
            await node.App.MustAsync(
                "POST /v1/jobs",
                $"{{'id': '{id}', 'batch': 'b', 'type': 't', 'queue': 'q', 'key': '{jobKey}', "
                    + $"'labels': {{'to': 'secret-{jobKey}'}}}}");
            await node.WorkAsync("q", "{'success': true}");
        }

        await node.App.MustAsync("POST /v1/batches/b:close");
        await node.GetAsync("b/1");

        var report = $"{await EraseAsync(node)}";

        Assert.Equal(isShared, report.Contains("FOLLOW_UP_OF_OTHER_KEY", StringComparison.Ordinal));
        if (isShared)
        {
            await node.WorkAsync("end", "{'success': true}");
            await EraseAsync(node);
        }

        Assert.DoesNotContain("secret-a", $"{await node.Admin.MustAsync("GET /v1/jobs")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_newer_jobs_the_search_selects_only_those_that_erased_work_has_created()
    {
        await using var node = await FamilyNode.StartAsync();
        await node.Admin.MustAsync(
            "POST /v1/schedules",
            "{'schedules': [{'name': 's', 'cron': '0 0 1 1 *', 'paused': true, 'job': {'type': 't', 'key': 'a'}}]}");
        var lease = await node.StartJobAsync("old", OwnKey);
        var replica = node.Node.Replica;
        var lastSeq = replica.Host.Read(static engine => engine.Runs.LastSeq);
        await node.RunAsync(lease, FamilyNode.Group("g", Elsewhere));
        await node.Admin.MustAsync("POST /v1/schedules/s:trigger", "{'operation_id': '1'}");
        await node.RunAsync(await node.StartJobAsync("new", OwnKey), FamilyNode.Group("g", Elsewhere));
        var start = new StartBulkOperation(
            "default", "e", new BulkAction(BulkKind.Erase) { Key = "a" }, new("", 0, false), default);
        var afterSweep = new BulkView(1, start) { LastRunSeqAtStart = lastSeq, SearchCursor = BulkStep.ToCursor(1) };

        var step = await replica.Scheduler.RunAsync(() => new BulkSearch(replica).NextAsync(afterSweep));

        Assert.Equal([lastSeq + 1, lastSeq + 2], step.Runs);
    }

    [Fact]
    public async Task An_erasure_needs_the_operate_role_reports_command_jobs_and_is_audited()
    {
        await using var node = await FamilyNode.StartAsync();
        await node.Admin.MustAsync("POST /v1/jobs", $"{{{OwnKey} 'type': 't'}}");
        await node.Admin.MustAsync(
            "POST /v1/jobs", $"{{{OwnKey} 'type': 'command', 'content_type': '{JobContentTypes.Command}'}}");
        Assert.Equal("PERMISSION_DENIED", await node.App.ReasonAsync("POST /v1/bulk-operations", NextErasure()));

        var erasure = await EraseAsync(node, await node.TokenAsync("operator", Role.Operate));

        Assert.Equal(("1", "PERMISSION_DENIED 1"), ($"{erasure["changed"]}", DescribeRejections(erasure)));
        var audit = (await node.Admin.MustAsync("GET /v1/audit"))["events"]![0]!;
        Assert.Equal(("erase", "a"), ((string?)audit["after"]!["change"], (string?)audit["after"]!["key"]));
        Assert.Equal("1", $"{(await EraseAsync(node))["changed"]}");
    }

    [Fact]
    public async Task A_firing_alert_no_longer_quotes_an_error()
    {
        await using var node = await FamilyNode.StartAsync();
        await node.StartJobAsync("p", OwnKey);
        var alert = new Engine.Alert(new AlertKey("default", "QUEUE_FAILING", "p"), 0, 1) { Cause = "secret" };
        await node.Node.ProposeAsync(new ChangeAlerts([alert], []));
        Assert.Contains("secret", $"{await node.Admin.MustAsync("GET /v1/alerts")}", StringComparison.Ordinal);

        await EraseAsync(node);

        var alerts = $"{await node.Admin.MustAsync("GET /v1/alerts")}";
        Assert.Contains("QUEUE_FAILING", alerts, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", alerts, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_erasure_reports_that_retained_jobs_may_be_unlisted()
    {
        await using var node = await FamilyNode.StartAsync();
        var jobs = string.Join(", ", Enumerable.Repeat($"{{{OwnKey} 'type': 't'}}", OutcomePage.OutcomesPerPage));
        await node.Admin.MustAsync("POST /v1/jobs:submit", $"{{'jobs': [{jobs}]}}");
        Assert.Null((await EraseAsync(node))["unlisted_until"]);

        await node.Node.WhenAsync(static engine => (engine.State.History.LastUnlistedOutcome = 1) > 0);

        Assert.NotNull((await EraseAsync(node))["unlisted_until"]);
    }

    [Theory]
    [InlineData("'erase': {}", "INVALID_FIELD")]
    [InlineData("'erase': {'key': 'a'}, 'filter': {'queue': 'q'}", "INVALID_FIELD")]
    [InlineData("'erase': {'key': 'a'}, 'namespace': 'typo'", "NAMESPACE_NOT_FOUND")]
    [InlineData("'erase': {'key': 'b'}", "JOB_ID_REUSED")]
    [InlineData("'erase': {'key': 'a'}", "")]
    public async Task Only_a_whole_key_can_be_erased_and_only_the_same_request_repeated(string fields, string reason)
    {
        await using var node = await FamilyNode.StartAsync();
        await EraseAsync(node);

        Assert.Equal(reason, await node.Admin.ReasonAsync("POST /v1/bulk-operations", $"{{'id': 'e1', {fields}}}"));
    }

    private static string DescribeRejections(JsonNode erasure) => string.Join(
        ", ", erasure["rejections"]?.AsArray().Select(static each => $"{each!["reason"]} {each["count"]}") ?? []);

    private static async Task<string[]> ListIdsAsync(FamilyNode node) =>
    [
        .. (await node.Admin.MustAsync("GET /v1/jobs"))["jobs"]?.AsArray().Select(static job => $"{job!["id"]}") ?? [],
    ];

    private static Task PassAsync(FamilyNode node, int hours)
    {
        var untilMs = node.Node.Replica.Host.Read(static engine => engine.Clock.SteadyMs) + (hours * 3_600_000L);
        node.Node.MoveTo(node.Node.Now.AddHours(hours).AddMinutes(1));
        return node.Node.WhenAsync(engine => engine.Clock.SteadyMs >= untilMs);
    }

    private string NextErasure() => $"{{'id': 'e{++_erasureCount}', 'erase': {{'key': 'a'}}}}";

    private async Task<JsonNode> EraseAsync(FamilyNode node, JsonApi? caller = null)
    {
        await (caller ?? node.Admin).MustAsync("POST /v1/bulk-operations", NextErasure());
        await node.Node.WhenAsync(static engine => engine.BulkOperations.ListRunning().Count == 0);
        return await node.Admin.MustAsync($"GET /v1/bulk-operations/e{_erasureCount}");
    }
}
