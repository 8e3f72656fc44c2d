using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Many schedules of one job type are one row in the API and on every page.</summary>
public sealed class ScheduleGroupTests : IAsyncLifetime
{
    private const string Queue = "mail";
    private const string GroupLink = "/schedules?type=digest";

    private static readonly DateTimeOffset Start = VirtualTimeDashboard.Start;

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private V1.ScheduleService.ScheduleServiceClient Schedules => new(_node.Client.Invoker);

    public async ValueTask InitializeAsync() => _node = await VirtualTimeDashboard.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_group_has_one_row_for_each_outcome()
    {
        // Three digests run at 20:30, and the others from 22:03 to 22:49.
        await PutAsync(Enumerable.Range(0, 50).Select(static i => New($"digest-{i}", "digest", i < 3 ? 30 : 120 + i)));
        await PutAsync([New("backup", "backup", 300)]);
        await _node.Client.Schedules.PauseManyAsync(["digest-3", "digest-4"], "", Stop);
        _node.Node.MoveTo(Start.AddMinutes(30));
        await _node.RunAsync(Queue, "No such mailbox");
        await _node.RunAsync(Queue, "No such mailbox");
        await _node.RunAsync(Queue);

        var groups = await Schedules.ListScheduleGroupsAsync(new(), cancellationToken: Stop);
        var timeline = await Schedules.GetScheduleTimelineAsync(
            new() { From = Start.ToTimestamp() }, cancellationToken: Stop);
        var health = await Schedules.GetScheduleHealthAsync(new(), cancellationToken: Stop);

        var next = Start.AddMinutes(125).ToTimestamp();
        Assert.Equal(
            new V1.ScheduleGroup { Type = "digest", Schedules = 50, Paused = 2, Failed = 2, NextDue = next },
            Assert.Single(groups.Groups));
        Assert.Equal(
            [(V1.JobState.Dead, true, 2L), (0, false, 2L), (0, true, 46L)],
            timeline.Runs.Where(static run => run.Group is not null)
                .Select(static run => (run.State, run.Start is not null, run.Group.Schedules)));
        Assert.Equal(
            [("digest", true, 1L), ("digest", false, 47L)],
            health.Schedules.Select(static row => (row.Type, row.FailingSince is not null, row.SimilarCount)));
        foreach (var path in (string[])["/", "/timeline", "/schedule-health", "/schedules"])
        {
            var links = DashboardNode.LinksOf(await _node.ReadAsync(path));
            Assert.Contains(GroupLink, links);
            Assert.DoesNotContain("/schedules/digest-20", links);
        }

        Assert.Equal(["backup"], await ListedAsync("/schedules"));
        Assert.Equal(50, (await ListedAsync(GroupLink)).Length);
        Assert.Equal(2, (await ListedAsync($"{GroupLink}&with=dead")).Length);
        Assert.Equal(["digest-20"], await ListedAsync("/schedules?name=t-20"));
    }

    [Fact]
    public async Task Few_schedules_and_commands_are_not_grouped_until_their_type_changes()
    {
        await PutAsync(Enumerable.Range(0, 9).Select(static i => New($"few-{i}", "few", 60)));
        await PutAsync(Enumerable.Range(0, 10).Select(static i => New($"cron-{i}", "command", 60)));
        Assert.Empty((await Schedules.ListScheduleGroupsAsync(new(), cancellationToken: Stop)).Groups);

        await PutAsync([New("cron-0", "few", 60)]);

        var group = Assert.Single((await Schedules.ListScheduleGroupsAsync(new(), cancellationToken: Stop)).Groups);
        Assert.Equal(("few", 10), (group.Type, group.Schedules));
    }

    private static ScheduleRequest New(string name, string type, int minutesAfterStart) => new()
    {
        Name = name,
        Times = ScheduleTimes.Daily(TimeOnly.FromDateTime(Start.AddMinutes(minutesAfterStart).UtcDateTime)),
        Job = new JobRequest { Type = type, Queue = Queue },
    };

    private async Task PutAsync(IEnumerable<ScheduleRequest> schedules)
    {
        var results = await _node.Client.Schedules.PutManyAsync([.. schedules], cancellationToken: Stop);
        Assert.All(results, static result => Assert.Null(result.Error));
        await _node.Node.WhenIdleAsync(clockMoves: false);
    }

    // The names of the schedules that a page lists individually, without the test application's own schedule.
    private async Task<string[]> ListedAsync(string path) =>
    [
        .. DashboardNode.LinksOf(await _node.ReadAsync(path))
            .Select(static link => link.Split('/') is ["", "schedules", var name] ? name : null).OfType<string>()
            .Where(static name => !name.Equals(nameof(Testing.Night), StringComparison.OrdinalIgnoreCase)),
    ];
}
