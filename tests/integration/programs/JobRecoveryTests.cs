using System.Text.Json.Nodes;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>"Recover deleted jobs" in the backup guide: every line has an outcome, and no job runs twice.</summary>
public sealed class JobRecoveryTests
{
    private const string Once = ",'delivery':'AT_MOST_ONCE'";
    private static readonly string LongId = new('x', 128);

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Each_listed_job_is_created_skipped_or_rejected_with_a_reason()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var (node, backup, lines) = (cluster[0], cluster.PathOf("backup"), cluster.PathOf("deleted.jsonl"));
        using var http = JsonApi.Connect(node);
        var api = new JsonApi(http, secret: null);
        await FillAsync(node, api);
        await RunAsync(node.Address, "backup", backup);
        await ChangeAsync(node, api);
        var address = $"127.0.0.1:{Ports.Hold()}";
        using var opened = new RunningProgram(Checkout.Schedd, ["restore", backup, "--dev", "--api", address]);
        await opened.WaitForOutputAsync(address);
        var listed = await RunAsync(address, "job", "list", "-o", "json");
        opened.Signal(UnixSignal.Terminate);
        await opened.EndAsync();
        await File.WriteAllTextAsync(lines, listed.Out, TestContext.Current.CancellationToken);

        var (code, outcomes) = await RecoverAsync(node, lines);

        string[] expected =
        [
            "b/member created LEFT_BATCH", "dead skipped HAD_FINISHED", "done skipped FINISHED_SINCE",
            "kept skipped STILL_EXISTS", "keyed created RECOVERED", "leased skipped MAY_HAVE_RUN",
            "plain created RECOVERED", "replaced skipped REPLACED", "single skipped MAY_HAVE_RUN",
            "started skipped MAY_HAVE_RUN", "taken skipped KEY_TAKEN", $"{LongId} created RECOVERED",
        ];
        Assert.Equal(expected, outcomes);
        Assert.Equal(0, code);
        var waiting = await Task.WhenAll(((string[])["again-keyed", "newer", "newest"]).Select(node.Api.GetAsync));
        Assert.All(waiting, static job => Assert.Equal(JobState.Ready, job.State));

        await node.Api.CancelAsync("again-plain");
        (code, outcomes) = await RecoverAsync(node, lines);

        Assert.Equal(1, code);
        Assert.Contains("plain rejected COPY_CANCELLED", outcomes);
        Assert.Equal(3, outcomes.Count(static it => it.EndsWith("ALREADY_RECOVERED", StringComparison.Ordinal)));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_dependent_waits_for_the_copy_of_its_dependency_and_a_suspended_job_starts_over()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var (node, lines) = (cluster[0], cluster.PathOf("deleted.jsonl"));
        using var http = JsonApi.Connect(node);
        var api = new JsonApi(http, secret: null);
        await node.Api.OpenBatchAsync(new OpenBatchRequest { Name = "b" });
        await SubmitAsync(api, "member", ",'batch':'b'");
        await RunAsync(node.Address, "batch", "close", "b");
        (string Id, string Fields)[] jobs =
        [
            ("render", ""), ("kept", ""), ("unlisted", ""), ("suspended", ""),
            ("both", After("'jobs':['render','kept']")), ("orphan", After("'jobs':['unlisted']")),
            ("of-batch", After("'batches':['b']")),
        ];
        foreach (var (id, fields) in jobs)
        {
            await SubmitAsync(api, id, fields);
        }

        await api.MustAsync(
            $"POST /v1/leases/{await LeaseAsync(api, "suspended")}/state", "{'number':1,'wait':{'jobs':['kept']}}");
        var listed = (await RunAsync(node.Address, "job", "list", "-o", "json")).Out.Split('\n');
        await File.WriteAllLinesAsync(
            lines,
            listed.Where(static line => !line.Contains("\"id\":\"unlisted\"", StringComparison.Ordinal)),
            TestContext.Current.CancellationToken);
        await node.Api.DeleteJobsAsync("both", "orphan", "of-batch", "render", "unlisted", "suspended", "b/member");

        var (code, outcomes) = await RecoverAsync(node, lines);

        string[] expected =
        [
            "b/member created LEFT_BATCH", "both created RECOVERED", "kept skipped STILL_EXISTS",
            "of-batch rejected DEPENDENCY_GONE", "orphan rejected DEPENDENCY_GONE", "render created RECOVERED",
            "suspended created RECOVERED",
        ];
        Assert.Equal(expected, outcomes);
        Assert.Equal(1, code);
        var both = await node.Api.GetAsync("again-both");
        Assert.Equal(["again-render", "kept"], both.WaitsFor.Select(static target => target.Job));
        Assert.Equal(V1.DependencyFailure.Run, both.Spec.After.OnFailure);
        Assert.Equal(JobState.Ready, (await node.Api.GetAsync("again-suspended")).State);

        static string After(string dependencies) => $",'after':{{{dependencies},'on_failure':'RUN'}}";
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_parent_is_recovered_without_its_children()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var (node, lines) = (cluster[0], cluster.PathOf("deleted.jsonl"));
        using var http = JsonApi.Connect(node);
        var api = new JsonApi(http, secret: null);
        await SubmitAsync(api, "doc", "");
        await api.MustAsync(
            $"POST /v1/leases/{await LeaseAsync(api, "doc")}/children",
            "{'name':'ocr','count':1,'jobs':[{'type':'t'}]}");
        var listed = await RunAsync(node.Address, "job", "list", "-o", "json");
        await File.WriteAllTextAsync(lines, listed.Out, TestContext.Current.CancellationToken);
        var child = await RunAsync(node.Address, "job", "list", "--parent", "doc", "-o", "json");
        var id = (string)JsonNode.Parse(child.Out)!["id"]!;
        await node.Api.DeleteJobsAsync("doc");
        await RunAsync(node.Address, "job", "get", id, "--wait");

        var (code, outcomes) = await RecoverAsync(node, lines);

        Assert.Equal(0, code);
        Assert.Equivalent((string[])["doc created RECOVERED", $"{id} skipped IS_CHILD"], outcomes, strict: true);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_dependent_of_a_rejected_line_is_rejected_in_a_later_round()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var (node, lines) = (cluster[0], cluster.PathOf("jobs.jsonl"));
        await node.Api.SubmitManyAsync([new JobSpec { Id = "p", Type = "older" }, new() { Id = "d", Type = "older" }]);
        string[] jobs =
        [
            "{'id':'p','type':'t'}", .. Enumerable.Repeat("{'type':'t'}", 4_000),
            "{'id':'d','type':'t','after':{'jobs':['p']}}", "{'id':'e','type':'t','after':{'jobs':['d']}}",
        ];
        await File.WriteAllLinesAsync(
            lines, jobs.Select(static job => job.Replace('\'', '"')), TestContext.Current.CancellationToken);

        var result = await RunAsync(node.Address, "job", "submit", "--from", lines, "-o", "json");

        var errors = result.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => JsonNode.Parse(line)!).Where(static row => row["reason"] is not null);
        Assert.Equal(
            ["p JOB_ID_REUSED", "d JOB_NOT_FOUND", "e JOB_NOT_FOUND"],
            errors.Select(static row => $"{row["id"]} {row["reason"]}"));
    }

    [Fact]
    public async Task A_superseded_line_does_not_count_as_submitted()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var lines = cluster.PathOf("jobs.jsonl");
        await File.WriteAllLinesAsync(
            lines,
            ((int[])[2, 1]).Select(static version => $"{{'type':'t'{Key("k", version)}}}".Replace('\'', '"')),
            TestContext.Current.CancellationToken);

        var result = await RunAsync(cluster[0].Address, "job", "submit", "--from", lines, "-o", "json");

        var summary = JsonNode.Parse(result.Error)!;
        Assert.Equal((1, 1), ((int)summary["submitted"]!, (int)summary["skipped"]!));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_job_that_was_listed_without_its_payload_is_never_submitted()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var (node, lines) = (cluster[0], cluster.PathOf("cancelled.jsonl"));
        using var http = JsonApi.Connect(node);
        await SubmitAsync(new JsonApi(http, secret: null), "large", $",'payload':'{new string('x', 2_000)}'");
        await node.Api.CancelAsync("large");
        var listed = (await RunAsync(node.Address, "job", "list", "-o", "json")).Out;
        await File.WriteAllTextAsync(
            lines, listed.Replace("CANCELLED", "SCHEDULED", StringComparison.Ordinal),
            TestContext.Current.CancellationToken);

        var (code, outcomes) = await RecoverAsync(node, lines);
        var plain = await RunAsync(node.Address, "job", "submit", "--from", lines, "-o", "json");

        Assert.Equal((1, "large rejected PAYLOAD_DROPPED"), (code, Assert.Single(outcomes)));
        Assert.Equal((1, "PAYLOAD_DROPPED"), (plain.ExitCode, (string?)JsonNode.Parse(plain.Out)!["reason"]));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_job_is_recovered_only_with_the_settings_that_its_queue_had()
    {
        const string Ordered = "{'retry':{'max_attempts':3,'backoff':'1500ms'},'ordering':'BLOCK'}";
        using var cluster = await ScheddCluster.StartAsync(1);
        var (node, lines) = (cluster[0], cluster.PathOf("deleted.jsonl"));
        using var http = JsonApi.Connect(node);
        var api = new JsonApi(http, secret: null);
        await api.MustAsync("PUT /v1/queues/single", "{'retry':{'max_attempts':1}}");
        await api.MustAsync("PUT /v1/queues/ordered", Ordered);
        await SubmitAsync(api, "single", "");
        await SubmitAsync(api, "ordered", ",'key':'k'");
        var listed = await RunAsync(node.Address, "job", "list", "-o", "json");
        await File.WriteAllTextAsync(lines, listed.Out, TestContext.Current.CancellationToken);
        await LeaseAsync(api, "single");
        await RunAsync(node.Address, "job", "cancel", "single", "ordered", "--force");
        await api.MustAsync("PUT /v1/queues/single", "{}");
        await RunAsync(node.Address, "queue", "delete", "ordered", "--force", "--yes");

        await ExpectAsync("ordered rejected QUEUE_GONE");
        await api.MustAsync("PUT /v1/queues/ordered", "{}");
        await ExpectAsync("ordered rejected QUEUE_CHANGED");
        await api.MustAsync("PUT /v1/queues/ordered", Ordered);
        await ExpectAsync("ordered created RECOVERED");

        async Task ExpectAsync(string outcome)
        {
            string[] expected = [outcome, "single skipped MAY_HAVE_RUN"];
            Assert.Equal(expected, (await RecoverAsync(node, lines)).Outcomes);
        }
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_follow_up_is_not_submitted_without_its_predecessor_result()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var (node, lines) = (cluster[0], cluster.PathOf("deleted.jsonl"));
        using var http = JsonApi.Connect(node);
        var api = new JsonApi(http, secret: null);
        await SubmitAsync(api, "price", ",'on_success':{'type':'t','queue':'ship'}");
        await api.MustAsync($"POST /v1/leases/{await LeaseAsync(api, "price")}", "{'success':{'price':42}}");
        await LeaseAsync(api, "ship");
        var listed = (await RunAsync(node.Address, "job", "list", "--queue", "ship", "-o", "json")).Out;
        await File.WriteAllTextAsync(lines, listed, TestContext.Current.CancellationToken);
        var id = (string)JsonNode.Parse(listed)!["id"]!;
        await RunAsync(node.Address, "job", "cancel", id, "--force");

        var (code, outcomes) = await RecoverAsync(node, lines);
        var plain = await RunAsync(node.Address, "job", "submit", "--from", lines, "-o", "json");

        Assert.Equal((1, $"{id} rejected NEEDS_PREDECESSOR_RESULT"), (code, Assert.Single(outcomes)));
        Assert.Equal((1, "NEEDS_PREDECESSOR_RESULT"), (plain.ExitCode, (string?)JsonNode.Parse(plain.Out)!["reason"]));
    }

    private static async Task FillAsync(ScheddNode node, JsonApi api)
    {
        await node.Api.OpenBatchAsync(new OpenBatchRequest { Name = "b" });
        (string Id, string Fields)[] jobs =
        [
            ("plain", ""), (LongId, ""), ("kept", ""), ("done", ""), ("member", ",'batch':'b'"),
            ("dead", Once), ("leased", Once), ("started", Once), ("single", ",'retry':{'max_attempts':1}"),
            ("keyed", Key("keyed", 5)), ("replaced", Key("replaced", 5)), ("taken", Key("taken", 5)),
        ];
        foreach (var (id, fields) in jobs)
        {
            await SubmitAsync(api, id, fields);
        }

        await api.MustAsync($"POST /v1/leases/{await LeaseAsync(api, "dead")}", "{'fail':'charged, then crashed'}");
        await LeaseAsync(api, "leased");
    }

    // What happens between the backup and the recovery.
    private static async Task ChangeAsync(ScheddNode node, JsonApi api)
    {
        await api.MustAsync($"POST /v1/leases/{await LeaseAsync(api, "done")}", "{'success':''}");
        await LeaseAsync(api, "started");
        await LeaseAsync(api, "single");
        await RunAsync(node.Address, "job", "cancel", "leased", "started", "single", "--force");
        await node.Api.DeleteJobsAsync("plain", LongId, "b/member", "dead", "keyed", "taken");
        await SubmitAsync(api, "newer", Key("replaced", 6));
        await SubmitAsync(api, "newest", Key("taken", 6));
    }

    private static string Key(string key, int version) =>
        $",'unique':{{'key':'{key}','on_conflict':'LATEST','version':{version}}}";

    private static Task<JsonNode> SubmitAsync(JsonApi api, string id, string fields) =>
        api.MustAsync("POST /v1/jobs", $"{{'id':'{id}','type':'t','queue':'{id}'{fields}}}");

    private static async Task<string> LeaseAsync(JsonApi api, string queue) => (string)(await api.MustAsync(
        $"POST /v1/queues/{queue}:poll",
        $"{{'session':'{Guid.NewGuid()}','wait':'20s','capabilities':['saved_state']}}"))["jobs"]![0]!["lease"]!;

    private static async Task<(int Code, string[] Outcomes)> RecoverAsync(ScheddNode node, string lines)
    {
        var result = await RunAsync(node.Address, "job", "submit", "--from", lines, "--new-ids", "-o", "json");
        var rows = result.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => JsonNode.Parse(line)!).ToArray();
        Assert.Equal(Enumerable.Range(1, rows.Length), rows.Select(static row => (int)row["line"]!));
        var outcomes = rows.Select(static row => $"{row["id"]} {row["outcome"]} {row["reason"]}");
        return (result.ExitCode, [.. outcomes.Order(StringComparer.Ordinal)]);
    }

    private static async Task<ProcessResult> RunAsync(string address, params string[] words)
    {
        using var program = new RunningProgram(Checkout.Schedctl, words, $"http://{address}");
        return await program.EndAsync();
    }
}
