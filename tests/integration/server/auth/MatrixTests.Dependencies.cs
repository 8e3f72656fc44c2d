using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <content>Whose jobs and batches a caller may wait for.</content>
public sealed partial class MatrixTests
{
    [Fact]
    public async Task A_dependency_must_belong_to_the_caller_unless_the_caller_is_an_operator()
    {
        string[] secrets =
        [
            await cluster.TokenAsync("dependency-owner", Role.App),
            await cluster.TokenAsync("dependency-reader", Role.App, Role.Read),
            await cluster.TokenAsync("dependency-operator", Role.Operate),
        ];
        await cluster.SettledAsync();
        using var http = JsonApi.Connect(await FollowerAsync());
        var (owner, reader, admin) =
            (new JsonApi(http, secrets[0]), new JsonApi(http, secrets[1]), new JsonApi(http, secrets[2]));
        const string AfterJob = "{'type': 't', 'after': {'jobs': 'owned'}}";
        const string AfterBatch = "{'type': 't', 'after': {'batches': 'owned-batch', 'on_failure': 'CANCEL'}}";
        await owner.MustAsync("POST /v1/jobs", "{'id': 'owned', 'type': 't', 'delay': '1h'}");
        await owner.MustAsync("POST /v1/batches", "{'name': 'owned-batch'}");
        await owner.MustAsync("POST /v1/batches/owned-batch:close", "{}");

        Assert.Equal("JOB_NOT_FOUND", await reader.ReasonAsync("POST /v1/jobs", AfterJob));
        Assert.Equal("BATCH_NOT_FOUND", await reader.ReasonAsync("POST /v1/jobs", AfterBatch));
        await admin.MustAsync("POST /v1/jobs", AfterJob);
        await owner.MustAsync("POST /v1/jobs", AfterJob);
        await owner.MustAsync("POST /v1/jobs", AfterBatch);

        Assert.Single((await owner.MustAsync("GET /v1/jobs/owned"))["awaited_by"]!.AsArray());
        Assert.Equal(2, (await reader.MustAsync("GET /v1/jobs/owned"))["awaited_by"]!.AsArray().Count);
    }

    [Fact]
    public async Task A_follower_forwards_children_with_their_callers_roles()
    {
        string[] secrets =
            [await cluster.TokenAsync("family-app", Role.App), await cluster.TokenAsync("family-worker", Role.Work)];
        await cluster.SettledAsync();
        using var http = JsonApi.Connect(await FollowerAsync());
        var (app, worker) = (new JsonApi(http, secrets[0]), new JsonApi(http, secrets[1]));
        async Task<string?> LeaseAsync() => (string?)(await worker.MustAsync(
            "POST /v1/queues/family:poll", "{'capabilities': ['saved_state']}"))["jobs"]![0]!["lease"];
        const string Group = "{'name': 'g', 'count': 1, 'jobs': {'type': 't'}}";
        await app.MustAsync("POST /v1/jobs", "{'type': 't', 'queue': 'family'}");
        var run = $"POST /v1/leases/{await LeaseAsync()}/children";

        Assert.Equal("PERMISSION_DENIED", await worker.ReasonAsync(run, Group));
        await app.MustAsync(run, Group);
        await worker.MustAsync($"POST /v1/leases/{await LeaseAsync()}", "{'success': {'n': 3}}");

        var page = await worker.MustAsync($"GET /v1/leases/{await LeaseAsync()}/children?name=g");
        Assert.Equal(3, (int)page["outcomes"]![0]!["result"]!["n"]!);
    }
}
