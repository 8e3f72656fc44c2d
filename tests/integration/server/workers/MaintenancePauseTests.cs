using System.Text.Json.Nodes;
using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Dashboard;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>What the guide says about <c>cluster pause</c>, through the HTTP API, the SDK and the dashboard.</summary>
public sealed class MaintenancePauseTests : IAsyncLifetime
{
    private const string Note = "ticket 17";
    private const string Poll = "POST /v1/queues/default:poll";
    private const string NoWait = "{'wait': '0s', 'max': 10}";

    private readonly SecuredNode _node = new();
    private JsonApi _admin = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _admin = await _node.TokenAsync("admin", Role.Admin);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_polling_worker_finishes_its_job_and_gets_no_other_until_the_resume()
    {
        await _admin.MustAsync("POST /v1/jobs", "{'id': 'running', 'type': 't'}");
        var lease = (await _admin.MustAsync(Poll, NoWait))["jobs"]![0]!["lease"];

        var paused = await PauseAsync();
        await _admin.MustAsync("POST /v1/jobs", "{'id': 'waiting', 'type': 't'}");
        await _admin.MustAsync($"POST /v1/leases/{lease}", "{'success': null}");

        Assert.Equal("1", $"{paused["maintenance_pause"]!["leased_jobs"]}");
        Assert.Empty(IdsOf(await _admin.MustAsync(Poll, NoWait)));
        Assert.Equal("SUCCEEDED", await StateOfAsync("running"));
        var resumed = await _admin.MustAsync("POST /v1/cluster:resume", "{}");
        Assert.Equal(Note, (string?)resumed["maintenance_pause"]!["note"]);
        Assert.Equal(["waiting"], IdsOf(await _admin.MustAsync(Poll, NoWait)));
    }

    [Theory]
    [InlineData("/v1/cluster")]
    [InlineData("/v1/jobs/waiting")]
    [InlineData("/v1/queues")]
    [InlineData("/v1/key-backlog")]
    [InlineData("/v1/schedules/tick/check")]
    public async Task The_note_is_shown_until_the_resume(string path)
    {
        await PutScheduleAsync("tick", "skip");
        await _admin.MustAsync("POST /v1/jobs", "{'id': 'waiting', 'type': 't', 'key': 'acme'}");

        await PauseAsync();
        Assert.Contains(Note, (await _admin.SendAsync($"GET {path}")).Text, StringComparison.Ordinal);

        await ResumeAsync();
        Assert.DoesNotContain(Note, $"{await _admin.MustAsync($"GET {path}")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_queues_own_pause_remains_and_becomes_its_wait_reason()
    {
        await _admin.MustAsync("POST /v1/jobs", "{'type': 't'}");
        await _admin.MustAsync("POST /v1/queues/default:pause", "{'note': 'incident'}");

        await PauseAsync();
        await ResumeAsync();

        var queue = (await _admin.MustAsync("GET /v1/queues"))["queues"]![0]!;
        Assert.Equal("incident", $"{queue["pauses"]![0]!["note"]}");
        MessageAssert.Has($"{queue["wait_reason"]}", "schedctl queue resume default");
    }

    [Fact]
    public async Task Start_deadlines_expire_and_occurrences_follow_their_overlap_policy()
    {
        await PauseAsync();
        await _admin.MustAsync("POST /v1/jobs", "{'id': 'urgent', 'type': 't', 'start_deadline': '90s'}");
        await PutScheduleAsync("skips", "skip");
        await PutScheduleAsync("buffers", "buffer-all");

        for (var minute = 0; minute < 3; minute++)
        {
            await _node.Node.WhenIdleAsync(clockMoves: false);
            _node.Node.MoveTo(_node.Node.Now + TimeSpan.FromMinutes(1));
        }

        await _node.Node.WhenIdleAsync(clockMoves: false);
        var skips = await _admin.MustAsync("GET /v1/schedules/skips");
        var buffers = await _admin.MustAsync("GET /v1/schedules/buffers");
        Assert.Equal("EXPIRED", await StateOfAsync("urgent"));
        var skipped = skips["totals"]!.AsArray().Single(static total => $"{total!["outcome"]}" == "SKIPPED_OVERLAP");
        Assert.Equal(("2", "2"), ($"{skipped!["count"]}", $"{buffers["waiting"]}"));
        await ResumeAsync();
        Assert.Equal(
            new[] { $"{skips["running"]![0]}", $"{buffers["running"]![0]}" }.Order(),
            IdsOf(await _admin.MustAsync(Poll, NoWait)).Order());
    }

    [Fact]
    public async Task Only_an_administrator_pauses_and_resumes_the_cluster()
    {
        var tenant = await _node.TokenAsync("tenant", Role.Operate);

        Assert.Equal("PERMISSION_DENIED", await tenant.ReasonAsync("POST /v1/cluster:pause", "{}"));
        Assert.Equal("PERMISSION_DENIED", await tenant.ReasonAsync("POST /v1/cluster:resume", "{'maintenance': true}"));
    }

    [Fact]
    public async Task The_dashboard_shows_a_pause_that_the_SDK_has_set()
    {
        await using var dashboard = await VirtualTimeDashboard.StartAsync();
        var admin = dashboard.Client.Admin;

        await admin.PauseClusterAsync(Note, Stop);
        Assert.Equal(Note, (await admin.GetClusterAsync(Stop)).MaintenanceNote);
        Assert.Contains(Note, await dashboard.ReadAsync("/workers"), StringComparison.Ordinal);

        await admin.ResumeClusterAsync(Stop);
        Assert.Null((await admin.GetClusterAsync(Stop)).MaintenanceNote);
        Assert.DoesNotContain(Note, await dashboard.ReadAsync("/workers"), StringComparison.Ordinal);
    }

    private static IEnumerable<string> IdsOf(JsonNode polled) =>
        polled["jobs"]?.AsArray().Select(static job => $"{job!["id"]}") ?? [];

    private Task<JsonNode> PauseAsync() => _admin.MustAsync("POST /v1/cluster:pause", $"{{'note': '{Note}'}}");

    private Task<JsonNode> ResumeAsync() => _admin.MustAsync("POST /v1/cluster:resume", "{'maintenance': true}");

    private async Task<string> StateOfAsync(string id) => $"{(await _admin.MustAsync($"GET /v1/jobs/{id}"))["state"]}";

    private Task<JsonNode> PutScheduleAsync(string name, string overlap) => _admin.MustAsync(
        "POST /v1/schedules",
        $"{{'schedules': {{'name': '{name}', 'cron': '* * * * *', 'overlap': '{overlap}', 'job': {{'type': 't'}}}}}}");
}
