using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <content>What the app role may do with keys.</content>
public sealed partial class MatrixTests
{
    [Fact]
    public async Task An_application_manages_only_its_own_pauses_in_the_queues_that_it_may_poll()
    {
        const string Denied = "PERMISSION_DENIED";
        var grant = new RoleBinding { Role = Role.App, Namespace = AuthCluster.Shop, Queues = { "tenants" } };
        var token = await cluster.Admin.CreateTokenAsync(new CreateTokenRequest { Name = "keys", Grants = { grant } });
        await cluster.Admin.Admin.PutQueueAsync("tenants", null, TestContext.Current.CancellationToken);
        await cluster.SettledAsync();
        using var http = JsonApi.Connect(await FollowerAsync());
        var api = new JsonApi(http, token.Secret);

        var paused = await api.MustAsync("POST /v1/queues/tenants/keys:pause", "{'key': 'acme'}");

        Assert.Contains("APPLICATION", (string)paused["settings"]!["pauses"]![0]!["source"]!, StringComparison.Ordinal);
        Assert.Equal("", await api.ReasonAsync("GET /v1/queues/tenants/keys"));
        foreach (var (route, json) in new (string, string?)[]
        {
            ("POST /v1/queues/tenants/keys:pause", "{'key': 'acme', 'source': 'OPERATOR'}"),
            ("POST /v1/queues/tenants/keys:resume", "{'key': 'acme', 'source': 'OPERATOR'}"),
            ("POST /v1/queues/tenants/keys:resume", "{'key': 'acme', 'source': 'HANDLER'}"),
            ("POST /v1/queues/tenants:pause", "{'source': 'APPLICATION'}"),
            ("POST /v1/queues/other/keys:override", "{'key': 'acme', 'weight': 2}"),
            ("POST /v1/queues/other/keys:reset", "{'key': 'acme'}"),
            ("POST /v1/queues/other/keys:pause", "{'key': 'acme'}"),
            ("POST /v1/queues/other/keys:resume", "{'key': 'acme'}"),
            ("GET /v1/queues/other/key?key=acme", null),
            ("GET /v1/queues/other/keys", null),
        })
        {
            Assert.Equal((route, json, Denied), (route, json, await api.ReasonAsync(route, json)));
        }
    }
}
