extern alias server;

using System.Text.Json.Nodes;
using Sched.V1;
using server::Sched.Server.Membership;
using server::Sched.Server.Requests;
using Xunit;
using static Sched.Tests.Integration.Server.FamilyNode;

namespace Sched.Tests.Integration.Server;

/// <summary>Steps, signals and large values, as an HTTP worker and its application use them.</summary>
public sealed class StepApiTests
{
    private const string Wait = "'step': {'name': 'ok', 'state': 'STEP_WAITING'}, 'signal': {'timeout': '1h'}";

    private static readonly string Largest = new('x', 256 * 1024);

    private int _number;

    [Fact]
    public async Task A_signal_wakes_its_job_despite_many_others_and_only_its_own_value_can_be_repeated()
    {
        await using var node = await StartAsync();
        Assert.True((bool)(await SaveAsync(node, await node.StartJobAsync("p"), Wait))["suspended"]!);
        var waiting = await node.GetAsync("p");
        Assert.Equal(("ok", node.Node.Now.AddHours(1)), (waiting.WaitsForSignal, waiting.DueAt.ToDateTimeOffset()));

        foreach (var name in Enumerable.Range(0, 16))
        {
            await node.App.MustAsync("POST /v1/jobs/p:signal", $"{{'name': '{name}', 'value': '{Largest[2..]}'}}");
        }

        Assert.Equal("", await SignalAsync(node.App, "{'by':1}"));

        var resumed = await node.PollAsync("p");
        var answer = await SaveAsync(node, (string)resumed["lease"]!, Wait);
        Assert.Equal((1, """{"by":1}"""), ((int)resumed["attempt"]!, (string?)answer["step"]!["value"]));
        Assert.Equal(("", "SIGNAL_TOO_LATE"), (await SignalAsync(node.App, "{'by':1}"), await SignalAsync(node.App)));
    }

    [Theory]
    [InlineData("'42'", "\"42\"")]
    [InlineData("''", "\"\"")]
    [InlineData("false", "false")]
    [InlineData("null", null)]
    public async Task A_value_stays_the_JSON_that_was_sent_and_null_is_rejected(string sent, string? stored)
    {
        await using var node = await StartAsync();
        await node.StartJobAsync("p");

        Assert.Equal(stored is null ? "INVALID_FIELD" : "", await SignalAsync(node.App, sent));

        Assert.Equal(stored, (await node.GetAsync("p")).Signals.SingleOrDefault()?.Value.ToStringUtf8());
    }

    [Fact]
    public async Task Only_a_caller_who_may_cancel_the_job_may_signal_it()
    {
        await using var node = await StartAsync();
        await node.StartJobAsync("p");

        Assert.Equal("PERMISSION_DENIED", await SignalAsync(await node.TokenAsync("reader", Role.Read)));
        Assert.Equal("JOB_NOT_FOUND", await SignalAsync(await node.TokenAsync("other", Role.Submit)));
        Assert.Empty((await node.GetAsync("p")).Signals);
        Assert.Equal("", await SignalAsync(await node.TokenAsync("operator", Role.Operate)));
    }

    [Theory]
    [InlineData("cancel", "SIGNAL_TOO_LATE")]
    [InlineData("delete", "SIGNAL_TOO_LATE")]
    public async Task A_job_that_has_ended_takes_no_signal(string change, string reason)
    {
        await using var node = await StartAsync();
        await SaveAsync(node, await node.StartJobAsync("p"), Wait);

        await node.Admin.MustAsync($"POST /v1/jobs:{change}", "{'ids': 'p'}");

        Assert.Equal(reason, await SignalAsync(node.Admin));
    }

    [Fact]
    public async Task A_signal_does_not_keep_a_job_from_being_replaced()
    {
        const string Fields = "'type': 't', 'unique': {'key': 'k', 'on_conflict': 'REPLACE'}";
        await using var node = await StartAsync();
        await node.App.MustAsync("POST /v1/jobs", $"{{'id': 'p', {Fields}}}");
        Assert.Equal("", await SignalAsync(node.App));

        await node.App.MustAsync("POST /v1/jobs", $"{{'id': 'next', {Fields}}}");

        Assert.Equal("next", (await node.GetAsync("p")).ReplacedBy);
        Assert.Empty((await node.GetAsync("next")).Signals);
    }

    [Fact]
    public async Task The_largest_values_come_back_whole_in_pages_until_the_job_has_4_MiB()
    {
        await using var node = await StartAsync();
        var lease = await node.StartJobAsync("p", $"'payload': '{Largest}',");
        foreach (var name in Enumerable.Range(0, 16))
        {
            await SaveAsync(node, lease, Finished($"{name}", Largest));
        }

        Assert.Equal("STEPS_TOO_LARGE", await RejectAsync(node, lease, Finished("more", "1")));
        var (values, pages) = (new List<string?>(), 0);
        for (var next = 0; pages == 0 || next > 0; pages++)
        {
            var page = await node.App.MustAsync($"GET /v1/leases/{lease}/steps?first_index={next}");
            values.AddRange(page["steps"]!.AsArray().Select(static step => (string?)step!["value"]));
            next = (int?)page["next_index"] ?? 0;
        }

        Assert.Equal((16, 8), (values.Count(value => value == Largest), pages));
    }

    [Theory]
    [InlineData(4_097, 4_097)]
    [InlineData(262_144, 262_144)]
    [InlineData(262_145, 4_096)]
    public async Task A_result_reaches_its_reader_and_its_parent_whole_or_marked(int bytes, int expected)
    {
        await using var node = await StartAsync();
        await node.RunAsync(await node.StartJobAsync("p"), Group("g", Children(1)));

        await node.WorkAsync("c", $"{{'success': '{new string('x', bytes)}'}}");

        var outcome = Assert.Single(await node.ListOutcomesAsync(await node.LeaseAsync("p"), "g"))!;
        var listed = Assert.Single(await node.ListFamilyAsync("p"));
        var child = await node.GetAsync(listed.Spec.Id);
        var isCut = expected < bytes;
        Assert.Equal((expected, isCut), (child.Result.Length, child.ResultTruncated));
        Assert.Equal((expected, isCut), (((string)outcome["result"]!).Length, outcome["result_truncated"] is not null));
        Assert.Equal((4_096, true), (listed.Result.Length, listed.ResultTruncated));
    }

    [Fact]
    public async Task Steps_from_before_the_upgrade_share_4_KiB_and_continue_after_it()
    {
        await using var node = await StartAsync(featureLevel: 2);
        var raw = await node.StartJobAsync("raw");
        await node.App.MustAsync($"POST /v1/leases/{raw}/state", Numbered("'state': 'page-17'"));
        await SaveAsync(node, raw, "");
        Assert.Equal("page-17", (await node.GetAsync("raw")).SavedState.ToStringUtf8());
        var (lease, large) = (await node.StartJobAsync("p"), Finished("b", new string('1', 5_000)));
        await SaveAsync(node, lease, Finished("a", "7"));
        Assert.Equal("""{"steps":[["a","done",7]]}""", (await node.GetAsync("p")).SavedState.ToStringUtf8());
        Assert.Equal("STEPS_TOO_LARGE", await RejectAsync(node, lease, large));
        Assert.Equal("FEATURE_NOT_ENABLED", await RejectAsync(node, lease, Wait));
        Assert.Equal("FEATURE_NOT_ENABLED", await SignalAsync(node.App));

        var replica = node.Node.Replica;
        await replica.Scheduler.RunAsync(() => replica.Runtime.ProposeFeatureLevelAsync("test", 3));
        await SaveAsync(node, lease, large);

        Assert.Equal(
            [("a", 1), ("b", 5_000)],
            (await node.GetAsync("p")).Steps.Select(static step => (step.Name, step.ValueBytes)));
    }

    [Fact]
    public async Task While_space_is_short_a_started_step_is_saved_and_only_eight_begun_jobs_go_on()
    {
        await using var node = await StartAsync();
        var (fresh, begun) = (await node.StartJobAsync("fresh"), new List<string>());
        for (var i = 0; i < 9; i++)
        {
            begun.Add(await node.StartJobAsync($"j{i}"));
            await SaveAsync(node, begun[i], "");
        }

        var full = new NamespaceRejection(ApiErrors.Internal("Full."), StopsDerivedWork: true);
        node.Node.Replica.Status.RejectedNamespaces = new Dictionary<string, NamespaceRejection> { ["default"] = full };

        Assert.NotNull((await SaveAsync(node, fresh, ""))["suspended"]);
        foreach (var (index, lease) in begun.Index())
        {
            Assert.NotNull((await SaveAsync(node, lease, Finished("a", Largest)))["short_of_space"]);
            Assert.Equal(index == 8, (await SaveAsync(node, lease, ""))["suspended"] is not null);
        }

        var deferred = await node.GetAsync("j8");
        Assert.Equal((JobState.Scheduled, 0, 1), (deferred.State, deferred.Attempts, deferred.Steps.Count));
    }

    private static string Finished(string name, string value) =>
        $"'step': {{'name': '{name}', 'state': 'STEP_FINISHED', 'value': '{value}'}}";

    private static Task<string> SignalAsync(JsonApi caller, string value = "true") =>
        caller.ReasonAsync("POST /v1/jobs/p:signal", $"{{'name': 'ok', 'value': {value}}}");

    private Task<JsonNode> SaveAsync(FamilyNode node, string lease, string fields) =>
        node.App.MustAsync($"POST /v1/leases/{lease}/steps", Numbered(fields));

    private Task<string> RejectAsync(FamilyNode node, string lease, string fields) =>
        node.App.ReasonAsync($"POST /v1/leases/{lease}/steps", Numbered(fields));

    private string Numbered(string fields) => $"{{'number': {++_number}{(fields is "" ? "" : ", ")}{fields}}}";
}
