using Sched.V1;
using Xunit;
using static Sched.Tests.Integration.Server.FamilyNode;

namespace Sched.Tests.Integration.Server;

/// <summary>RunChildren and ListChildOutcomes, as an HTTP worker calls them.</summary>
public sealed class ChildrenApiTests
{
    private const string Suspended = "CHILDREN_SUSPENDED";
    private const string Finished = "CHILDREN_FINISHED";
    private const string Success = "{'success': null}";

    [Fact]
    public async Task A_parent_waits_for_its_children_and_reads_their_outcomes_in_order()
    {
        await using var node = await StartAsync();
        var (lease, group) = (await node.StartJobAsync("p"), Group("g", Children(2)));
        var start = node.Node.Log.LastIndex;
        Assert.Equal("CHILDREN_NEW", await node.RunAsync(lease, "{'name': 'g', 'count': 2, 'hash': 'h'}"));
        Assert.Equal(start, node.Node.Log.LastIndex);

        Assert.Equal(Suspended, await node.RunAsync(lease, group));
        var waiting = await node.GetAsync("p");
        Assert.Equal((JobState.Scheduled, true, true), (waiting.State, waiting.Suspended, waiting.HasChildren));
        Assert.Equal((null, null), (waiting.DueAt, waiting.LastAttemptAt));
        Assert.DoesNotContain("reschedule", waiting.WaitReason, StringComparison.Ordinal);
        var ready = Assert.Single(Assert.Single(waiting.Children).States);
        Assert.Equal((JobState.Ready, 2), (ready.State, ready.Count));
        Assert.Contains("'c'", waiting.Children[0].WaitReason, StringComparison.Ordinal);
        Assert.Equal("INVALID_STATE", await node.Admin.ReasonAsync("POST /v1/jobs:reschedule", "{'ids': 'p'}"));

        var (first, second) = (await node.LeaseAsync("c"), await node.LeaseAsync("c"));
        await node.AckAsync(second, "{'fail': 'no'}");
        await node.AckAsync(first, "{'success': 'yes'}");
        var resumed = await node.PollAsync("p");
        (lease, start) = ((string)resumed["lease"]!, node.Node.Log.LastIndex);
        Assert.Equal((1, Finished), ((int)resumed["attempt"]!, await node.RunAsync(lease, group)));
        Assert.Equal(
            [("TARGET_SUCCEEDED", "yes", null), ("TARGET_FAILED", null, "no")],
            (await node.ListOutcomesAsync(lease, "g"))
            .Select(static each => ((string?)each!["status"], (string?)each["result"], (string?)each["error"])));
        Assert.Empty(await node.ListOutcomesAsync(lease, "g", first: 2));
        Assert.Equal(start, node.Node.Log.LastIndex);
        var failure = Assert.Single((await node.GetAsync("p")).Children[0].Failures);
        Assert.Equal((1, JobState.Dead, "no"), (failure.Index, failure.State, failure.Error));
    }

    [Fact]
    public async Task An_empty_group_finishes_at_once_and_cannot_grow()
    {
        await using var node = await StartAsync();
        var lease = await node.StartJobAsync("p");

        Assert.Equal(Finished, await node.RunAsync(lease, Group("g")));

        Assert.Empty(await node.ListOutcomesAsync(lease, "g"));
        Assert.Equal("INVALID_FIELD", await node.App.ReasonAsync($"GET /v1/leases/{lease}/children?name=other"));
        Assert.Equal(Suspended, await node.RunAsync(lease, Group("g", Children(1))));
        await node.App.MustAsync($"POST /v1/leases/{lease}/caught-interruption", "{}");
        var parent = await node.GetAsync("p");
        Assert.Equal((JobState.Scheduled, 0, false), (parent.State, parent.Attempts, parent.HasChildren));
        Assert.Contains("CHILDREN_CHANGED", parent.WaitReason, StringComparison.Ordinal);
        Assert.Contains("went on", parent.History[0].Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_in_several_requests_creates_each_child_once_if_responses_are_lost()
    {
        await using var node = await StartAsync();
        var (lease, children) = (await node.StartJobAsync("p"), Children(300));
        var bytes = 0L;
        string Part(Range range, string more) => $"{{'name': 'g', 'count': 300, 'hash': 'h', {more}, "
            + $"'first_index': {range.Start}, 'jobs': [{string.Join(", ", children[range])}]}}";
        foreach (var range in (Range[])[0..100, 100..300])
        {
            var response = await node.App.MustAsync(
                $"POST /v1/leases/{lease}/children", Part(range, "'validate_only': true"));
            bytes += long.Parse((string)response["quota_bytes"]!, provider: null);
        }

        var quota = $"'quota_bytes': '{bytes}'";
        Assert.InRange(bytes, 300 * Engine.Limits.MaxInlineResultBytes, 600 * Engine.Limits.MaxInlineResultBytes);
        Assert.False((await node.GetAsync("p")).HasChildren);
        Assert.Equal("CHILDREN_INCOMPLETE", await node.RunAsync(lease, Part(..100, quota)));
        Assert.Equal("CHILDREN_INCOMPLETE", await node.RunAsync(lease, Part(..100, quota)));
        Assert.Equal("INVALID_FIELD", (await node.RejectAsync(lease, Part(101.., quota))).Reason);
        await node.AckAsync(lease, "{'release': true}");
        var (lost, next) = (lease, await node.LeaseAsync("p"));
        Assert.Equal("LEASE_LOST", (await node.RejectAsync(lost, Part(100.., quota))).Reason);
        var probe = await node.App.MustAsync($"POST /v1/leases/{next}/children", Part(..0, quota));
        Assert.Equal(("CHILDREN_INCOMPLETE", 100), ((string?)probe["state"], (int)probe["next_index"]!));
        Assert.Equal(Suspended, await node.RunAsync(next, Part(50.., quota)));
        Assert.Equal(Suspended, await node.RunAsync(next, Part(50.., quota)));

        Assert.Equal(
            Enumerable.Range(0, 300).Select(static i => (i, $"p{i}")),
            (await node.ListFamilyAsync("p", onlyChildren: true))
            .Select(static job => (job.ChildOf.Index, job.Spec.Payload.ToStringUtf8())));
        await node.Admin.MustAsync("POST /v1/bulk-operations", "{'id': 'b', 'filter': {'parent': 'p'}, 'cancel': {}}");
        var resumed = await node.LeaseAsync("p");
        Assert.Equal(256, (await node.ListOutcomesAsync(resumed, "g")).Count);
        Assert.Equal(44, (await node.ListOutcomesAsync(resumed, "g", first: 256)).Count);
    }

    [Fact]
    public async Task A_child_inherits_what_it_does_not_set_and_its_follow_up_is_no_child()
    {
        await using var node = await StartAsync();
        var lease = await node.StartJobAsync(
            "p", "'key': 'k', 'priority': 1, 'headers': {'a': '1', 'b': '1', 'sched-parent': 'x'},");
        const string Own = "{'type': 't', 'queue': 'c', 'key': 'own', 'priority': 0, 'headers': {'b': '2'}, "
            + "'on_success': 'next'}";

        await node.RunAsync(lease, Group("g", "{'type': 't'}", Own));
        await node.WorkAsync("c", Success);

        var children = await node.ListFamilyAsync("p");
        Assert.Equal(
            [("p", "k", 1, "a=1 b=1"), ("c", "own", 0, "a=1 b=2")],
            children.Select(static job => job.Spec).Select(static spec => (
                spec.Queue, spec.Key, spec.Priority,
                string.Join(' ', spec.Headers.Select(static header => $"{header.Key}={header.Value}")))));
        Assert.Equal(new ChildOrigin { Parent = "p", Group = "g", Index = 1 }, children[1].ChildOf);
        Assert.Null((await node.GetAsync((await node.GetAsync(children[1].Spec.Id)).FollowedBy)).ChildOf);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_worker_with_fingerprints_can_change_its_payloads_and_need_not_report_failures(int level)
    {
        await using var node = await StartAsync(featureLevel: level);
        static string GroupOf(char build) => $"{{'name': 'g', 'count': 1, 'hash': '{new string(build, 32)}', "
            + $"'fingerprint_base64': 'AQ==', 'jobs': [{Children(1)[0]}]}}";
        await node.RunAsync(await node.StartJobAsync("p"), GroupOf('1'));
        await node.WorkAsync("c", "{'fail': 'no'}");
        var lease = await node.LeaseAsync("p");

        var response = await node.App.MustAsync($"POST /v1/leases/{lease}/children", GroupOf('2'));
        await node.AckAsync(lease, "{'fail': 'its own error'}");
        await node.Admin.MustAsync("POST /v1/jobs:requeue", "{'ids': 'p'}");

        Assert.Equal((Finished, true), ((string?)response["state"], (bool?)response["payloads_changed"]));
        Assert.Equal(JobState.Ready, Assert.Single(await node.ListFamilyAsync("p")).State);
    }

    [Fact]
    public async Task Children_and_follow_ups_inherit_the_labels_that_fit_beside_their_own()
    {
        await using var node = await StartAsync();
        var lease = await node.StartJobAsync("p", "'labels': {'a': '1', 'b': '1'},");
        var many = string.Join(", ", Enumerable.Range(0, 31).Select(static i => $"'own{i}': 'x'"));
        const string First = "{'type': 't', 'queue': 'c', 'labels': {'b': '2'}, "
            + "'on_success': {'type': 'next', 'labels': {'c': '3'}}}";

        await node.RunAsync(lease, Group("g", First, $"{{'type': 't', 'labels': {{{many}}}}}"));
        await node.WorkAsync("c", Success);

        var children = await node.ListFamilyAsync("p");
        var followUp = await node.GetAsync((await node.GetAsync(children[0].Spec.Id)).FollowedBy);
        Assert.Equal(["a=1", "b=2"], children[0].Spec.Labels.Select(static each => $"{each.Key}={each.Value}"));
        Assert.Equal(["a=1", "b=2", "c=3"], followUp.Spec.Labels.Select(static each => $"{each.Key}={each.Value}"));
        Assert.Equal((32, "1"), (children[1].Spec.Labels.Count, children[1].Spec.Labels["a"]));
    }

    [Theory]
    [InlineData(true, AttemptOutcome.Suspended)]
    [InlineData(false, AttemptOutcome.Released)]
    public async Task A_caught_interruption_is_recorded_in_its_attempt(bool suspends, AttemptOutcome outcome)
    {
        await using var node = await StartAsync();
        var lease = await node.StartJobAsync("p");
        await (suspends ? node.RunAsync(lease, Group("g", Children(1))) : Task.CompletedTask);

        await node.App.MustAsync($"POST /v1/leases/{lease}/caught-interruption", "{}");

        var attempt = Assert.Single((await node.GetAsync("p")).History);
        Assert.Equal(outcome, attempt.Outcome);
        Assert.Contains("went on", attempt.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_attempt_keeps_its_error_if_it_is_reported_as_interrupted()
    {
        await using var node = await StartAsync();
        var lease = await node.StartJobAsync("p");
        await node.AckAsync(lease, "{'retry': 'no'}");

        Assert.Equal("LEASE_LOST", await node.App.ReasonAsync($"POST /v1/leases/{lease}/caught-interruption", "{}"));
        Assert.Equal("no", Assert.Single((await node.GetAsync("p")).History).Error);
    }

    [Theory]
    [InlineData("{'type': ''}", "INVALID_FIELD")]
    [InlineData("{'type': 't', 'id': 'mine'}", "INVALID_FIELD")]
    [InlineData("{'type': 't', 'batch': 'b'}", "INVALID_FIELD")]
    [InlineData("{'type': 't', 'unique': {'key': 'u', 'on_conflict': 'RETURN_EXISTING'}}", "INVALID_FIELD")]
    [InlineData("{'type': 't', 'unique': {'key': 'u', 'on_conflict': 'LATEST', 'version': 1}}", "INVALID_FIELD")]
    [InlineData("{'type': 'command'}", "PERMISSION_DENIED")]
    [InlineData("{'type': 't', 'on_dead': 'command'}", "PERMISSION_DENIED")]
    public async Task An_invalid_child_is_named_and_none_of_its_siblings_is_created(string child, string reason)
    {
        await using var node = await StartAsync();

        var error = await node.RejectAsync(await node.StartJobAsync("p"), Group("g", "{'type': 't'}", child));

        Assert.Equal((reason, "1"), (error.Reason, error.Index));
        Assert.Empty(await node.ListFamilyAsync("p"));
    }

    [Fact]
    public async Task Inherited_headers_count_toward_a_childs_limit()
    {
        await using var node = await StartAsync();
        var value = new string('x', 3_000);
        var lease = await node.StartJobAsync("p", $"'headers': {{'a': '{value}'}},");
        string Child(string header) => $"{{'type': 't', 'headers': {{'{header}': '{value}'}}}}";

        var error = await node.RejectAsync(lease, Group("g", Child("a"), Child("b")));

        Assert.Equal(("INVALID_FIELD", "1"), (error.Reason, error.Index));
        Assert.Contains("inherits", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_child_waits_for_its_dependency()
    {
        await using var node = await StartAsync();
        var (dependency, lease) = (await node.StartJobAsync("d"), await node.StartJobAsync("p"));

        await node.RunAsync(lease, Group("g", "{'type': 't', 'after': {'jobs': 'd'}}"));

        Assert.Equal(JobState.Scheduled, (await node.GetAsync("p")).Children[0].States[0].State);
        await node.AckAsync(dependency, Success);
        Assert.Equal("g", (await node.GetAsync((string)(await node.PollAsync("p"))["id"]!)).ChildOf.Group);
    }

    [Fact]
    public async Task The_next_attempt_continues_with_a_child_that_was_rejected()
    {
        await using var node = await StartAsync();
        var holder = await node.StartJobAsync("holder", "'unique': 'u',");
        var lease = await node.StartJobAsync("p");
        var group = Group("g", Children(1)[0], "{'type': 't', 'unique': {'key': 'u', 'on_conflict': 'REJECT'}}");

        var error = await node.RejectAsync(lease, group);
        Assert.Equal(("UNIQUE_CONFLICT", "1"), (error.Reason, error.Index));
        Assert.Single(await node.ListFamilyAsync("p"));
        await node.AckAsync(holder, Success);

        Assert.Equal(Suspended, await node.RunAsync(lease, group));
        Assert.Equal(2, (await node.ListFamilyAsync("p")).Length);
    }

    [Fact]
    public async Task A_child_with_an_inherited_key_cannot_wait_behind_its_parent()
    {
        await using var node = await StartAsync();
        await node.Admin.MustAsync("PUT /v1/queues/p", "{'ordering': 'BLOCK'}");
        var lease = await node.StartJobAsync("p", "'key': 'tenant',");

        var error = await node.RejectAsync(lease, Group("g", "{'type': 't', 'key': 'other'}", "{'type': 't'}"));

        Assert.Equal(("DEPENDENCY_CYCLE", "1"), (error.Reason, error.Index));
        Assert.Contains("inherited", error.Message, StringComparison.Ordinal);
        Assert.Empty(await node.ListFamilyAsync("p"));
    }

    [Theory]
    [InlineData("p", "DEPENDENCY_CYCLE")]
    [InlineData("after-p", "DEPENDENCY_CYCLE")]
    [InlineData("missing", "JOB_NOT_FOUND")]
    public async Task A_child_cannot_depend_on_a_job_that_would_never_finish(string dependency, string reason)
    {
        await using var node = await StartAsync();
        var lease = await node.StartJobAsync("p");
        await node.App.MustAsync("POST /v1/jobs", "{'id': 'after-p', 'type': 't', 'after': {'jobs': 'p'}}");

        var error = await node.RejectAsync(lease, Group("g", $"{{'type': 't', 'after': {{'jobs': '{dependency}'}}}}"));

        Assert.Equal((reason, "0"), (error.Reason, error.Index));
        Assert.Equal(JobState.Leased, (await node.GetAsync("p")).State);
    }

    [Fact]
    public async Task Two_families_cannot_wait_for_each_others_ordered_keys()
    {
        await using var node = await StartAsync();
        await node.Admin.MustAsync("PUT /v1/queues/a", "{'ordering': 'BLOCK'}");
        await node.Admin.MustAsync("PUT /v1/queues/b", "{'ordering': 'BLOCK'}");
        var (a, b) = (await node.StartJobAsync("a", "'key': 'k',"), await node.StartJobAsync("b", "'key': 'k',"));
        Assert.Equal(Suspended, await node.RunAsync(a, Group("g", Children(1, queue: "b"))));

        Assert.Equal("DEPENDENCY_CYCLE", (await node.RejectAsync(b, Group("g", Children(1, queue: "a")))).Reason);
    }

    [Fact]
    public async Task A_child_cannot_suspend_for_its_parent()
    {
        await using var node = await StartAsync();
        await node.RunAsync(await node.StartJobAsync("p"), Group("g", Children(1)));

        var save = $"POST /v1/leases/{await node.LeaseAsync("c")}/state";

        Assert.Equal("DEPENDENCY_CYCLE", await node.App.ReasonAsync(save, "{'number': 1, 'wait': {'jobs': 'p'}}"));
    }

    [Fact]
    public async Task A_job_with_one_attempt_cannot_have_children()
    {
        await using var node = await StartAsync();
        var lease = await node.StartJobAsync("p", "'delivery': 'AT_MOST_ONCE',");

        Assert.Equal("INVALID_STATE", (await node.RejectAsync(lease, Group("g", Children(1)))).Reason);
    }

    [Fact]
    public async Task In_a_full_namespace_one_family_runs_and_the_next_waits_for_the_quota()
    {
        await using var node = await StartAsync();
        await node.Admin.MustAsync("PUT /v1/namespaces/default", "{'limits': {'jobs': 4}}");
        var (a, b, c) = (await node.StartJobAsync("a"), await node.StartJobAsync("b"), await node.StartJobAsync("d"));
        await node.StartJobAsync("e");
        var group = Group("g", Children(3));

        Assert.Equal("FAMILY_TOO_LARGE", (await node.RejectAsync(c, Group("g", Children(5)))).Reason);
        Assert.Equal(Suspended, await node.RunAsync(a, group));
        Assert.Equal(Suspended, await node.RunAsync(b, group));

        var waiting = await node.GetAsync("b");
        Assert.Equal((true, null), (waiting.Suspended, waiting.DueAt));
        Assert.Contains("--max-jobs", waiting.WaitReason, StringComparison.Ordinal);
        Assert.Empty(await node.ListFamilyAsync("b"));
        await node.WorkAsync("c", Success, Success, Success);
        await node.WorkAsync("a", Success);
        Assert.Equal(Suspended, await node.RunAsync(await node.LeaseAsync("b"), group));
        Assert.Equal(3, (await node.ListFamilyAsync("b")).Length);
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 3)]
    public async Task A_save_counts_as_progress_unless_it_says_otherwise(bool withoutProgress, int attempt)
    {
        await using var node = await StartAsync();
        await node.AckAsync(await node.StartJobAsync("p", "'retry': {'delays': '1ms'},"), "{'retry': 'first'}");
        node.Node.MoveTo(node.Node.Now.AddSeconds(1));
        var lease = await node.LeaseAsync("p");

        await node.App.MustAsync(
            $"POST /v1/leases/{lease}/state",
            $"{{'number': 1, 'state': 'a', 'without_progress': {(withoutProgress ? "true" : "false")}}}");
        await node.AckAsync(lease, "{'retry': 'second'}");

        node.Node.MoveTo(node.Node.Now.AddSeconds(1));
        Assert.Equal(attempt, (int)(await node.PollAsync("p"))["attempt"]!);
    }
}
