using System.Text.Json.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Saved state, dependents and suspensions, over gRPC and JSON.</summary>
[Collection(nameof(OneNode))]
public sealed class ResumeApiTests(OneNode fixture) : IDisposable
{
    private const string AnyLease = "11111111111111111111111111111111.1.1";

    private readonly Api _api = fixture.Node.Api;
    private readonly HttpClient _http = JsonApi.Connect(fixture.Node);

    private JsonApi Json => new(_http, secret: null);

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_dependent_in_the_same_request_waits_and_then_reads_its_dependencys_result()
    {
        var response = await _api.SubmitManyAsync(
            JobOf("dep-early", "dep-a"), JobOf("dep-a"), JobOf("dep-b", "dep-a"), JobOf("dep-c", "dep-a", "dep-b"));

        var unknown = response.Results[0].Error;
        Assert.Equal(("JOB_NOT_FOUND", "dep-a"), (unknown.Reason, unknown.Metadata["id"]));
        Assert.Equal(["dep-b", "dep-c"], (await _api.GetAsync("dep-a")).AwaitedBy);
        var held = await _api.GetAsync("dep-c");
        Assert.Equal((JobState.Scheduled, DependencyFailure.Wait), (held.State, held.Spec.After.OnFailure));
        Assert.Equal(["dep-a", "dep-b"], held.WaitsFor.Select(static target => target.Job));

        await Json.MustAsync($"POST /v1/leases/{(await PollAsync("dep-a"))["lease"]}", "{'success': {'n': 3}}");
        var awaited = await Json.MustAsync($"GET /v1/leases/{(await PollAsync("dep-b"))["lease"]}/awaited");
        Assert.Equal(3, (int)awaited["dependencies"]![0]!["result"]!["n"]!);
        Assert.True((await _api.SubmitAsync(JobOf("dep-b", "dep-a"))).Duplicate);
    }

    [Fact]
    public async Task A_suspended_job_starts_again_with_its_state_and_its_targets_outcome()
    {
        await _api.SubmitAsync(JobOf("fan"));
        var lease = (string)(await PollAsync("fan"))["lease"]!;
        var target = await _api.SubmitAsync(JobOf("fan-c"));
        var save = $"POST /v1/leases/{lease}/state";
        Assert.Equal("DEPENDENCY_CYCLE", await Json.ReasonAsync(save, "{'number': 1, 'wait': {'jobs': 'fan'}}"));

        var suspend = $$$"""{'number': 1, 'state': {'row': 7}, 'step': 'sum', 'wait': {'jobs': '{{{target.Id}}}'}}""";
        await Json.MustAsync(save, suspend);
        Assert.True((bool)(await Json.MustAsync(save, suspend))["duplicate"]!);
        Assert.Equal("LEASE_LOST", await Json.ReasonAsync(save, "{'number': 2}"));
        var job = await _api.GetAsync("fan");
        Assert.Equal((true, "sum", target.Id), (job.Suspended, job.Step, Assert.Single(job.WaitsFor).Job));
        Assert.Equal(AttemptOutcome.Suspended, job.History[0].Outcome);

        await Json.MustAsync($"POST /v1/leases/{(await PollAsync("fan-c"))["lease"]}", "{'fail': 'no'}");
        using var worker = await TestWorker.OpenAsync(
            fixture.Node, new Hello { Queues = { "fan" }, Capabilities = { "saved_state" }, ReadsColumns = true });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        var leases = await worker.LeasesAsync();
        var resumed = Assert.Single(leases.Leases);
        Assert.Equal((1, """{"row": 7}"""), (resumed.Attempt, resumed.SavedState.ToStringUtf8()));
        var awaited = await Json.MustAsync(
            $"GET /v1/leases/{worker.Session}.{TestWorker.TokenOf(leases, 0)}.{resumed.JobSeq}/awaited");
        Assert.Equal("no", (string?)awaited["targets"]![0]!["error"]);
    }

    [Theory]
    [InlineData("reused", "other", "JOB_ID_REUSED")]
    [InlineData("invalid", "", "INVALID_FIELD")]
    public async Task An_older_job_does_not_replace_a_rejected_dependency(string name, string type, string reason)
    {
        var (a, b, c, old) = ($"{name}-a", $"{name}-b", $"{name}-c", $"{name}-old");
        await _api.SubmitManyAsync(JobOf(a), JobOf(old, a));

        var response = await _api.SubmitManyAsync(
            new JobSpec(JobOf(a)) { Type = type }, JobOf(b, old, a), JobOf(c, b), JobOf(old, a));

        Assert.Equal(
            [reason, "JOB_NOT_FOUND", "JOB_NOT_FOUND", ""],
            response.Results.Select(static each => each.Error?.Reason ?? ""));
        Assert.Equal(a, response.Results[1].Error.Metadata["id"]);
        Assert.True(response.Results[3].Submitted.Duplicate);
    }

    [Fact]
    public async Task The_result_of_a_deleted_dependency_is_marked_as_deleted()
    {
        await _api.SubmitManyAsync(JobOf("gone-a"), JobOf("gone-b", "gone-a"));
        await Json.MustAsync($"POST /v1/leases/{(await PollAsync("gone-a"))["lease"]}", "{'success': 'r'}");
        var awaited = $"GET /v1/leases/{(await PollAsync("gone-b"))["lease"]}/awaited";
        Assert.Null((await Json.MustAsync(awaited))["dependencies"]![0]!["result_deleted"]);

        await _api.DeleteJobsAsync("gone-a");

        var deleted = (await Json.MustAsync(awaited))["dependencies"]![0]!;
        Assert.Equal("TARGET_SUCCEEDED", (string?)deleted["status"]);
        Assert.True((bool?)deleted["result_deleted"]);
        Assert.Null(deleted["result"]);
    }

    [Fact]
    public async Task A_redelivered_lease_has_its_save_number_and_a_lower_number_is_rejected()
    {
        await _api.SubmitAsync(JobOf("redelivered"));
        var poll = $"{{'session': '{Guid.NewGuid()}', 'capabilities': ['saved_state']}}";
        var lease = (string?)(await PollAsync("redelivered", poll))["lease"];
        var save = $"POST /v1/leases/{lease}/state";
        await Json.MustAsync(save, "{'number': 2, 'state': 'kept'}");

        var again = await PollAsync("redelivered", poll);

        Assert.Equal((lease, "2"), ((string?)again["lease"], (string?)again["save_number"]));
        Assert.Equal("INVALID_FIELD", await Json.ReasonAsync(save, "{'number': 1, 'state': 'dropped'}"));
        Assert.True((bool?)(await Json.MustAsync(save, "{'number': 2, 'state': 'kept'}"))["duplicate"]);
        await Json.MustAsync($"POST /v1/leases/{lease}", "{'release': true}");
        var next = await PollAsync("redelivered", poll);
        Assert.Equal("kept", (string?)next["saved_state"]);
        Assert.Null(next["save_number"]);
    }

    [Theory]
    [InlineData("requeue-keep", false, false)]
    [InlineData("requeue-over", false, true)]
    [InlineData("requeue-bulk-keep", true, false)]
    [InlineData("requeue-bulk-over", true, true)]
    public async Task Only_starting_over_discards_the_state_and_the_childrens_IDs(
        string id, bool isBulk, bool startsOver)
    {
        const string Capable = "{'capabilities': ['saved_state']}";
        async Task<string?> RunChildAsync(JsonNode parent) => (string?)(await Json.MustAsync(
            $"POST /v1/leases/{parent["lease"]}/children",
            $"{{'name': 'g', 'count': 1, 'jobs': {{'type': 't', 'queue': '{id}-c'}}}}"))["state"];
        await _api.SubmitAsync(JobOf(id));
        await RunChildAsync(await PollAsync(id));
        var child = await PollAsync($"{id}-c");
        await Json.MustAsync($"POST /v1/leases/{child["lease"]}", "{'success': null}");
        var first = await PollAsync(id, Capable);
        await Json.MustAsync($"POST /v1/leases/{first["lease"]}/state", "{'number': 1, 'state': 'a', 'step': 's'}");
        await Json.MustAsync($"POST /v1/leases/{first["lease"]}", "{'fail': 'no'}");

        if (isBulk)
        {
            var started = await _api.ChangeAsync(
                new() { Id = id, Filter = new() { Queue = id }, Requeue = new() { StartOver = startsOver } });
            Assert.Equal(startsOver, started.Requeue.StartOver);
        }
        else
        {
            await Json.MustAsync(
                "POST /v1/jobs:requeue", $"{{'ids': ['{id}'], 'start_over': {(startsOver ? "true" : "false")}}}");
        }

        var second = await PollAsync(id, Capable);
        Assert.Equal(startsOver ? null : "a", (string?)second["saved_state"]);
        Assert.Equal(startsOver ? null : "s", (string?)second["step"]);
        Assert.Equal(startsOver ? "CHILDREN_SUSPENDED" : "CHILDREN_FINISHED", await RunChildAsync(second));
        if (startsOver)
        {
            Assert.NotEqual((string?)child["id"], (string?)(await PollAsync($"{id}-c"))["id"]);
        }
    }

    // The head of an ordered key waits for something that needs the job 'behind', which has the same key.
    [Theory]
    [InlineData("batch")]
    [InlineData("dependent")]
    [InlineData("other-key")]
    [InlineData("harmless")]
    public async Task A_job_cannot_wait_indirectly_for_its_own_ordered_key(string path)
    {
        var name = $"cycle-{path}";
        await Json.MustAsync($"PUT /v1/queues/{name}", "{'ordering': 'BLOCK'}");
        await _api.SubmitAsync(Keyed("head", "a"));
        var head = await PollAsync(name);
        await Json.MustAsync("POST /v1/batches", $"{{'name': '{name}'}}");
        await _api.SubmitAsync(Keyed("behind", "a"));
        if (path == "other-key")
        {
            await _api.SubmitAsync(Keyed("other-head", "b"));
            await Json.MustAsync(
                $"POST /v1/leases/{(await PollAsync(name))["lease"]}/state",
                $"{{'number': 1, 'wait': {{'jobs': '{name}-behind'}}}}");
        }

        var member = Keyed("member", path == "batch" ? "a" : "b");
        (member.Batch, member.After) = (name, path == "dependent" ? new() { Jobs = { $"{name}-behind" } } : null);
        await _api.SubmitAsync(member);
        await Json.MustAsync($"POST /v1/batches/{name}:close", "{}");

        var suspension = $"{{'number': 1, 'wait': {{'batches': '{name}'}}}}";
        var save = $"POST /v1/leases/{head["lease"]}/state";
        if (path != "harmless")
        {
            Assert.Equal("DEPENDENCY_CYCLE", await Json.ReasonAsync(save, suspension));
            return;
        }

        // A job that joins the batch later must not close the cycle either.
        await Json.MustAsync(save, suspension);
        JobSpec[] late = [Keyed("late-a", "a"), Keyed("late-c", "c")];
        Array.ForEach(late, job => job.Batch = name);
        Assert.Equal(
            ["DEPENDENCY_CYCLE", ""],
            (await _api.SubmitManyAsync(late)).Results.Select(static each => each.Error?.Reason ?? ""));

        JobSpec Keyed(string id, string key) => new() { Id = $"{name}-{id}", Type = "t", Queue = name, Key = key };
    }

    [Fact]
    public async Task A_quota_rejects_a_dependent_like_its_dependency()
    {
        const string Space = "resume-quota";
        await _api.PutAsync(new PutNamespaceRequest { Name = Space, CreateQueues = true, Limits = new() { Jobs = 1 } });

        var response = await _api.SubmitManyAsync(Space, JobOf("a"), JobOf("b"), JobOf("c", "b"));

        Assert.Equal(
            ["", "QUOTA_EXCEEDED", "QUOTA_EXCEEDED"], response.Results.Select(static each => each.Error?.Reason ?? ""));
    }

    [Theory]
    [InlineData("/v1/jobs", "{'type': 't', 'after': {}}")]
    [InlineData($"/v1/leases/{AnyLease}/children", "{'count': 1}")]
    [InlineData($"/v1/leases/{AnyLease}/children", "{'name': 'g', 'count': 10001}")]
    [InlineData($"/v1/leases/{AnyLease}/children", "{'name': 'g', 'count': 0, 'jobs': {'type': 't'}}")]
    [InlineData($"/v1/leases/{AnyLease}/children", "{'name': 'g', 'count': 1, 'quota_bytes': '-1'}")]
    [InlineData("/v1/batches", "{'name': 'b', 'on_success': {'type': 't', 'after': {'jobs': 'a'}}}")]
    [InlineData($"/v1/leases/{AnyLease}/state", "{'state': 'a'}")]
    [InlineData($"/v1/leases/{AnyLease}/state", "{'number': 1, 'wait': {'jobs': 'a', 'timeout': '31d'}}")]
    public async Task An_invalid_request_is_rejected(string path, string json) =>
        Assert.Equal("INVALID_FIELD", await Json.ReasonAsync($"POST {path}", json));

    // Each job has its own queue, which is named after it.
    private static JobSpec JobOf(string id, params string[] after) =>
        new() { Id = id, Type = "t", Queue = id, After = after.Length == 0 ? null : new() { Jobs = { after } } };

    private async Task<JsonNode> PollAsync(string queue, string json = "{}") =>
        (await Json.MustAsync($"POST /v1/queues/{queue}:poll", json))["jobs"]![0]!;
}
