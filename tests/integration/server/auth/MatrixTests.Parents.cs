using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <content>Whose jobs and batches a caller may wait for.</content>
public sealed partial class MatrixTests
{
    [Fact]
    public async Task A_parent_must_belong_to_the_caller_unless_the_caller_is_an_operator()
    {
        string[] secrets =
        [
            await cluster.TokenAsync("parent-owner", Role.App),
            await cluster.TokenAsync("parent-reader", Role.App, Role.Read),
            await cluster.TokenAsync("parent-operator", Role.Operate),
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
}
