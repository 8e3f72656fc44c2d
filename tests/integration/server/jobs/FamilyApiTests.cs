using Sched.V1;
using Xunit;
using static Sched.Tests.Integration.Server.FamilyNode;

namespace Sched.Tests.Integration.Server;

/// <summary>Who may run, see, cancel and requeue a family.</summary>
public sealed class FamilyApiTests
{
    private const string Success = "{'success': null}";
    private const string Failure = "{'fail': 'no'}";

    [Fact]
    public async Task Children_need_the_parents_queue_and_the_permission_to_submit()
    {
        await using var node = await StartAsync();
        var (lease, group) = (await node.StartJobAsync("p"), Group("g", Children(1)));
        var (foreign, worker) = (await node.ForeignTokenAsync(), await node.TokenAsync("worker", Role.Work));
        await node.RunAsync(lease, Group("empty"));
        var outcomes = $"GET /v1/leases/{lease}/children?name=empty";

        Assert.Equal("PERMISSION_DENIED", (await node.RejectAsync(lease, group, foreign)).Reason);
        Assert.Equal("PERMISSION_DENIED", await foreign.ReasonAsync(outcomes));
        Assert.Equal("PERMISSION_DENIED", (await node.RejectAsync(lease, group, worker)).Reason);
        Assert.Empty(await worker.ReasonAsync(outcomes));
        Assert.Empty(await node.ListFamilyAsync("p"));
    }

    [Fact]
    public async Task A_lease_cannot_be_used_with_the_session_of_another_namespace()
    {
        await using var node = await StartAsync();
        var (lease, foreign) = (await node.StartJobAsync("p"), await node.ForeignTokenAsync());
        await foreign.MustAsync("POST /v1/jobs", "{'type': 't'}");
        var own = (string)(await foreign.MustAsync("POST /v1/queues/default:poll"))["jobs"]![0]!["lease"]!;
        var forged = $"{own.Split('.')[0]}.{lease.Split('.', 2)[1]}";
        await node.RunAsync(lease, Group("empty"));

        Assert.Equal("LEASE_LOST", (await node.RejectAsync(forged, Group("empty"), foreign)).Reason);
        Assert.Equal("LEASE_LOST", await foreign.ReasonAsync($"GET /v1/leases/{forged}/children?name=empty"));
        await node.RunAsync(lease, Group("g", Children(1)));
        Assert.Equal("LEASE_LOST", (await node.RejectAsync(forged, Group("g", Children(1)), foreign)).Reason);
    }

    [Fact]
    public async Task A_reader_sees_the_steps_but_not_their_values()
    {
        await using var node = await StartAsync();
        await node.App.MustAsync(
            $"POST /v1/leases/{await node.StartJobAsync("p")}/state",
            "{'number': 1, 'state': {'steps':[['upload','done','secret'],['rows','started','secret']]}}");

        var job = await (await node.TokenAsync("reader", Role.Read)).MustAsync("GET /v1/jobs/p");

        Assert.Equal(
            [("upload", "STEP_FINISHED"), ("rows", "STEP_STARTED")],
            job["steps"]!.AsArray().Select(static step => ((string?)step!["name"], (string?)step["state"])));
        Assert.DoesNotContain("secret", job.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_submitter_sees_only_the_counts_of_children_that_belong_to_another_token()
    {
        await using var node = await StartAsync();
        var submitter = await node.TokenAsync("submitter", Role.Submit);
        await submitter.MustAsync("POST /v1/jobs", "{'id': 'p', 'type': 't', 'queue': 'p'}");
        await node.RunAsync(await node.LeaseAsync("p"), Group("g", Children(2, queue: "hidden")));
        await node.WorkAsync("hidden", "{'fail': 'hidden'}");

        var job = await submitter.MustAsync("GET /v1/jobs/p");

        Assert.Equal(2, job["children"]![0]!["states"]!.AsArray().Count);
        Assert.DoesNotContain("hidden", job.ToJsonString(), StringComparison.Ordinal);
        Assert.Equal("hidden", Assert.Single((await node.GetAsync("p")).Children[0].Failures).Error);
    }

    [Fact]
    public async Task A_filter_selects_a_family_and_cancelling_its_root_cancels_all_levels()
    {
        await using var node = await StartAsync();
        await node.RunAsync(await node.StartJobAsync("other"), Group("a", Children(1, queue: "elsewhere")));
        await node.RunAsync(await node.StartJobAsync("p"), Group("a", Children(3)));
        await node.RunAsync(await node.LeaseAsync("c"), Group("b", Children(2, queue: "grand")));
        await node.WorkAsync("c", Success);
        var children = await node.ListFamilyAsync("p", onlyChildren: true);
        Assert.Equal([true, false, false], children.Select(static job => job.HasChildren));
        Assert.Null(children[0].DueAt);
        Assert.Equal(2, (await node.ListFamilyAsync(children[0].Spec.Id)).Length);
        var counts = (await node.Admin.MustAsync("GET /v1/jobs:count?parent=p&states=READY"))["states"]!;
        Assert.Equal("3", (string?)counts[0]!["count"]);

        await node.App.MustAsync("POST /v1/jobs:cancel", "{'ids': 'p'}");

        Assert.Equal(
            [JobState.Cancelled, JobState.Succeeded, JobState.Cancelled, JobState.Cancelled, JobState.Cancelled],
            (await node.ListFamilyAsync("p")).Select(static job => job.State));
        Assert.Equal(3, (await node.ListFamilyAsync("p", onlyChildren: true)).Length);
        Assert.True((await node.GetAsync("p")).HasChildren);
        Assert.Equal(JobState.Ready, Assert.Single(await node.ListFamilyAsync("other")).State);
    }

    [Fact]
    public async Task A_list_of_children_continues_after_their_parent_has_finished()
    {
        await using var node = await StartAsync();
        await node.RunAsync(await node.StartJobAsync("p"), Group("g", Children(3)));
        await node.WorkAsync("c", Success, Success, Success);
        const string List = "GET /v1/jobs?parent=p&direct_children=true&page_size=2";
        var first = await node.Admin.MustAsync(List);

        await node.WorkAsync("p", Success);
        var second = await node.Admin.MustAsync($"{List}&page_token={first["next_page_token"]}");

        Assert.Equal(
            ["p0", "p1", "p2"],
            first["jobs"]!.AsArray().Concat(second["jobs"]!.AsArray()).Select(static job => (string?)job!["payload"]));
        Assert.Null(second["next_page_token"]);
    }

    [Theory]
    [InlineData(false, false, JobState.Dead)]
    [InlineData(false, true, JobState.Ready)]
    [InlineData(true, false, JobState.Dead)]
    [InlineData(true, true, JobState.Ready)]
    public async Task Requeuing_a_parent_requeues_a_command_child_only_with_the_role(
        bool isBulk, bool hasRole, JobState state)
    {
        await using var node = await StartAsync();
        var worker = await node.TokenAsync("worker", Role.App, Role.Command);
        var operate = await node.TokenAsync("operator", Role.Operate, hasRole ? Role.Command : Role.Read);
        var group = Group("g", [.. Children(2), "{'type': 'command', 'queue': 'c'}"]);
        await node.RunAsync(await node.StartJobAsync("p"), group, worker);
        await node.WorkAsync("c", Success, Failure, Failure);
        var lease = await node.LeaseAsync("p");
        await node.RunAsync(lease, "{'name': 'g', 'count': 3, 'hash': 'h', 'uncaught': true}");
        await node.AckAsync(lease, Failure);
        Assert.True(Assert.Single((await node.GetAsync("p")).Children).Uncaught);

        await (isBulk
            ? operate.MustAsync("POST /v1/bulk-operations", "{'id': 'b', 'filter': {'queue': 'p'}, 'requeue': {}}")
            : operate.MustAsync("POST /v1/jobs:requeue", "{'ids': 'p'}"));

        Assert.Equal(
            [JobState.Succeeded, JobState.Ready, state], (await node.ListFamilyAsync("p")).Select(static j => j.State));
        Assert.True((await node.GetAsync("p")).Suspended);
    }

    [Fact]
    public async Task Outcomes_that_a_parent_has_moved_past_cannot_be_changed()
    {
        await using var node = await StartAsync();
        await node.RunAsync(await node.StartJobAsync("p"), Group("g", Children(2)));
        await node.WorkAsync("c", Success, Failure);
        await node.App.MustAsync($"POST /v1/leases/{await node.LeaseAsync("p")}/state", "{'number': 1, 'state': 'a'}");
        var ids = Array.ConvertAll(await node.ListFamilyAsync("p"), static job => $"{{'ids': '{job.Spec.Id}'}}");

        JsonReply[] replies =
        [
            await node.Admin.SendAsync("POST /v1/jobs:delete", ids[0]),
            await node.Admin.SendAsync("POST /v1/jobs:requeue", ids[1]),
        ];

        Assert.All(replies, static reply => Assert.Equal("INVALID_STATE", reply.Reason));
        Assert.All(replies, static reply => Assert.Contains("parent", reply.Text, StringComparison.Ordinal));
    }
}
