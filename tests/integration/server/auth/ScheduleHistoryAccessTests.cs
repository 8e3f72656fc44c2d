using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>An application sees only its own part of a schedule name's history.</summary>
public sealed class ScheduleHistoryAccessTests
{
    private const string History = "GET /v1/schedules:changes?name=billing";

    [Fact]
    public async Task The_history_of_a_deleted_schedule_stays_with_its_owner()
    {
        await using var node = new SecuredNode();
        var (first, second) = (await node.TokenAsync("first", Role.App), await node.TokenAsync("second", Role.App));
        await PutAsync(first, "private");
        await first.MustAsync("POST /v1/schedules:delete", "{'names': ['billing']}");

        Assert.Equal("SCHEDULE_NOT_FOUND", await second.ReasonAsync(History));
        Assert.Equal(2, (await first.MustAsync(History))["changes"]!.AsArray().Count);

        await PutAsync(second, "own");
        var change = Assert.Single((await second.MustAsync(History))["changes"]!.AsArray());
        Assert.Equal("own", (string?)change!["after"]!["job"]!["type"]);
    }

    private static async Task PutAsync(JsonApi caller, string type) => await caller.MustAsync(
        "POST /v1/schedules", $"{{'schedules': {{'name': 'billing', 'manual': true, 'job': {{'type': '{type}'}}}}}}");
}
