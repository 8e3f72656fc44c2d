using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <content>Tests every HTTP route and dashboard page with every role, through a follower.</content>
public sealed partial class MatrixTests
{
    private const string Victim = "victim";
    private const string Contents = "CONTENTS";

    [Fact]
    public async Task Each_role_allows_exactly_the_HTTP_routes_that_declare_it()
    {
        using var http = JsonApi.Connect(await FollowerAsync());
        var faults = new List<string>();

        // An authorized request then fails its validation. An administrator has requests that need no name.
        var invalid = new string('x', 300);
        foreach (var (role, contained) in Contained.Where(static each => each.Key != Role.Admin))
        {
            var caller = new JsonApi(http, await cluster.TokenAsync($"routes-{role}", role));
            await cluster.SettledAsync();
            foreach (var (call, route) in Routes.Api)
            {
                var (isAllowed, isElsewhere) = AccessTo(call, contained, role.IsOfCluster());

                // Without a name, the RPC lists changes to all schedules, which an application token may not do.
                var query = call.Name == "ListScheduleChanges" ? "&name=unknown" : "";
                foreach (var (space, expected) in new[] { ("shop", isAllowed), ("bank", isElsewhere) })
                {
                    var reason = await caller.ReasonAsync(Routes.Fill(route, invalid, space) + query);
                    if (AnyCall.Rejections.Contains(reason) == expected)
                    {
                        faults.Add($"{role} in {space}: {route} answers '{reason}'");
                    }
                }
            }
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [Fact]
    public async Task No_route_serves_a_request_without_a_token()
    {
        using var http = JsonApi.Connect(await FollowerAsync());
        var anonymous = new JsonApi(http, secret: null);

        foreach (var route in Routes.Api.Select(static each => each.Route).Append("GET /metrics"))
        {
            Assert.Equal((route, 401), (route, (await anonymous.SendAsync(Routes.Fill(route, "x", "shop"))).Status));
        }

        Assert.Contains("POST /jobs", Routes.Dashboard);
        foreach (var route in Routes.Dashboard)
        {
            var reply = await anonymous.SendAsync(Routes.Fill(route, "x", "shop"));
            Assert.True(reply.Status is 303 or 403, $"{route}: {reply}");
        }
    }

    [Fact]
    public async Task No_read_shows_another_namespaces_names_or_contents_without_the_role()
    {
        var follower = await FollowerAsync();
        using var http = JsonApi.Connect(follower);
        var owner = await cluster.TokenAsync("leaks-owner", Role.App);
        await cluster.SettledAsync();
        await FillAsync(new JsonApi(http, owner));
        var foreign = await cluster.Admin.CreateTokenAsync("leaks-foreign", Role.Operate, AuthCluster.Bank);

        Assert.Empty(await FindAsync(foreign.Secret, $"{Victim}-"));
        foreach (var role in (Role[])[Role.Read, Role.Submit, Role.Work, Role.App, Role.Command])
        {
            Assert.Empty(await FindAsync(await cluster.TokenAsync($"leaks-{role}", role), Contents));
        }

        // These show that the requests above could have found something.
        var operate = await cluster.TokenAsync("leaks-operate", Role.Operate);
        Assert.Superset(
            new HashSet<string> { "GET /v1/jobs/{id}", "GET /jobs/{**id}", "GET /v1/schedules" },
            await FindAsync(operate, Contents));
        Assert.Superset(
            new HashSet<string> { "GET /v1/queues", "GET /queues" }, await FindAsync(operate, $"{Victim}-"));

        async Task<HashSet<string>> FindAsync(string secret, string text)
        {
            await cluster.SettledAsync();
            var caller = new JsonApi(http, secret) { Cookie = JsonApi.CookieOf(follower) };
            var found = new HashSet<string>();
            foreach (var route in Routes.Reads)
            {
                foreach (var space in (string[])[AuthCluster.Shop, AuthCluster.Bank])
                {
                    var reply = await caller.SendAsync(Routes.Fill(route, Victim, space));
                    Assert.True(reply.Status != 500, $"{route}: {reply}");
                    found.UnionWith(reply.Text.Contains(text, StringComparison.Ordinal) ? [route] : []);
                }
            }

            return found;
        }
    }

    // Creates a finished job, a batch and a schedule, all named alike, with contents in each place that can hold them.
    private static async Task FillAsync(JsonApi owner)
    {
        const string Job = $"'type': '{Victim}-type', 'queue': '{Victim}-queue', 'key': '{Victim}-key', "
            + $"'payload': '{Contents}'";
        await owner.MustAsync("POST /v1/jobs", $"{{'id': '{Victim}', {Job}, 'on_success': {{{Job}}}}}");
        var lease = (string)(await owner.MustAsync($"POST /v1/queues/{Victim}-queue:poll"))["jobs"]![0]!["lease"]!;
        var parts = lease.Split('.');
        await owner.MustAsync(
            $"POST /v1/sessions/{parts[0]}/output",
            $"{{'pieces': {{'job_seq': '{parts[2]}', 'fencing_token': '{parts[1]}', 'data': '{Contents}'}}}}");
        await owner.MustAsync($"POST /v1/leases/{lease}", $"{{'success': '{Contents}'}}");
        await owner.MustAsync("POST /v1/batches", $"{{'name': '{Victim}', 'on_success': {{{Job}}}}}");
        await owner.MustAsync(
            "POST /v1/schedules", $"{{'schedules': {{'name': '{Victim}', 'cron': '@daily', 'job': {{{Job}}}}}}}");
    }

    private async Task<ScheddNode> FollowerAsync()
    {
        var leader = await cluster.Nodes.LeaderAsync();
        return cluster.Nodes.Nodes.First(node => node != leader);
    }
}
