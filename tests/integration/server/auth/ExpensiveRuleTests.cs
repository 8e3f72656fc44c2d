using System.Diagnostics;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>A recurrence rule with COUNT is a few bytes long, but the node expands all its fire times.</summary>
[Trait("Category", "Scheduled")]
public sealed class ExpensiveRuleTests
{
    [Fact]
    public async Task Stored_rules_take_little_memory()
    {
        using var cluster = new ScheddCluster(1);
        using var http = await StartAsync(cluster[0]);
        using var process = Process.GetProcessById(cluster[0].Process.Id);
        var before = process.WorkingSet64;

        for (var i = 0; i < 10; i++)
        {
            await PutAsync(new JsonApi(http, null), minute: i, validateOnly: false);
        }

        process.Refresh();
        Assert.InRange(process.WorkingSet64 - before, long.MinValue, 250L << 20);
    }

    [Fact]
    public async Task Validating_rules_does_not_make_another_namespace_miss_a_run()
    {
        using var cluster = new ScheddCluster(1);
        using var http = await StartAsync(cluster[0]);
        var api = new JsonApi(http, null);
        await api.MustAsync("POST /v1/schedules", """
            {'schedules': {
                'name': 'tick', 'every': '1s', 'overlap': 'ALLOW_ALL', 'max_concurrency': 1000, 'job': {'type': 't'}}}
            """);

        for (var fired = 0; fired < 15;)
        {
            await PutAsync(api, minute: 0, validateOnly: true);
            var totals = (await api.MustAsync("GET /v1/schedules/tick"))["totals"]?.AsArray() ?? [];
            Assert.All(totals, static total => Assert.Equal("FIRED", (string?)total!["outcome"]));
            fired = totals.Sum(static total => int.Parse((string)total!["count"]!, null));
        }
    }

    private static async Task<HttpClient> StartAsync(ScheddNode node)
    {
        node.Start("--bootstrap");
        await node.Process.LogsAsync(LogEvent.Leading);
        await node.Api.PutAsync(new PutNamespaceRequest { Name = "tenant" });
        return JsonApi.Connect(node);
    }

    // The schedule has 40,000 fire times.
    private static async Task PutAsync(JsonApi api, int minute, bool validateOnly)
    {
        var rules = Enumerable.Range(0, 4).Select(
            hour => $"'DTSTART:20270101T{hour:00}{minute:00}00;FREQ=DAILY;COUNT=10000'");
        var response = await api.MustAsync("POST /v1/schedules", $$$"""
            {'namespace': 'tenant', 'validate_only': {{{(validateOnly ? "true" : "false")}}},
             'schedules': {'name': 's{{{minute}}}', 'rrule': [{{{string.Join(',', rules)}}}], 'job': {'type': 't'} } }
            """);
        Assert.True((bool?)response["results"]![0]!["changed"]?["created"], $"{response}");
    }
}
