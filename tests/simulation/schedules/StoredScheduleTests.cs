using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Schedules;
using Sched.Server.Storage;
using Sched.Tests.Simulation.Alerts;
using Xunit;

namespace Sched.Tests.Simulation.Schedules;

/// <summary>What a leader does with the schedules and time zone data that an earlier release has stored.</summary>
public sealed class StoredScheduleTests : IDisposable
{
    private readonly AlertingCluster _cluster = new(new ScheduleCalendar(updatesTimeZones: true));

    private ScheduleView Schedule => Assert.Single(_cluster.Leader.Schedules());

    private ZoneFile Zones => _cluster.Leader.Read(static engine => engine.SchedulePlanning.TimeZoneData);

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_schedule_that_cannot_be_planned_raises_an_alert_and_does_not_complete()
    {
        Put("FREQ=SOMETIMES");
        _cluster.Leader.Rest(TimeSpan.FromMinutes(1));

        Assert.Equal(["SCHEDULE_UNPLANNED s"], _cluster.Open);
        Assert.Contains("SOMETIMES", _cluster.Opened[0].Cause, StringComparison.Ordinal);
        Assert.False(Schedule.IsExhausted);

        _cluster.ChangeLeader();
        _cluster.Leader.Rest(TimeSpan.FromMinutes(30));
        Assert.Equal(["SCHEDULE_UNPLANNED s"], _cluster.Open);

        var runtime = _cluster.Leader.Runtime;
        _cluster.Leader.Run(() => runtime.AbandonDefinitionAsync(runtime.FindPlanningFailure(Schedule.Seq)!));
        Put("FREQ=YEARLY;BYMONTH=3;BYYEARDAY=70");
        _cluster.Leader.Rest(TimeSpan.FromSeconds(1));
        Assert.Equal(2, Schedule.UpcomingOccurrences.Count);
        _cluster.Leader.Rest(TimeSpan.FromMinutes(1));
        Assert.Empty(_cluster.Open);
    }

    [Theory]
    [InlineData("2001a (built-in)", true)]
    [InlineData("2999a (built-in)", false)]
    [InlineData("2001a (uploaded)", false)]
    public void A_new_leader_replaces_only_older_built_in_time_zone_data(string version, bool isReplaced)
    {
        var embedded = InstalledTimeZones.EmbeddedDataInstallCommand;
        Propose(embedded with { Version = version });

        _cluster.ChangeLeader();
        _cluster.Leader.Rest(TimeSpan.FromSeconds(1));

        Assert.Equal(isReplaced ? embedded.Version : version, Zones.Version);
    }

    [Theory]
    [InlineData(1, "2001a", null)]
    [InlineData(1, "2999a", "2999a (built-in)")]
    [InlineData(2, "2001a", "2001a (uploaded)")]
    public void Only_the_first_time_zone_data_of_an_earlier_release_counts_as_built_in(
        int installCount, string version, string? keptAs)
    {
        var update = InstalledTimeZones.FindUpdate(new ZoneFile(installCount, version, new byte[1]))!;

        Assert.Equal(keptAs ?? InstalledTimeZones.EmbeddedDataInstallCommand.Version, update.Version);
        Assert.Equal(keptAs is null, update.Data.Length > 1);
        Assert.Null(InstalledTimeZones.FindUpdate(new ZoneFile(installCount + 1, update.Version, update.Data)));
    }

    [Fact]
    public void The_first_leader_after_an_upgrade_corrects_planned_occurrences_without_catching_up()
    {
        _cluster.Leader.Rest(TimeSpan.FromSeconds(1));
        Propose(InstalledTimeZones.EmbeddedDataInstallCommand with { Version = "2001a" });
        Put("FREQ=YEARLY;BYMONTH=3;BYYEARDAY=1,70");
        _cluster.Leader.Rest(TimeSpan.FromSeconds(1));
        var (right, nowMs) = (Schedule.UpcomingOccurrences, _cluster.Leader.Runtime.NowMs);
        var wrong = new PlannedOccurrence(nowMs + 60_000, nowMs + 60_000, OccurrenceKind.OnTime);
        var step = new ScheduleStep(Schedule.Seq, Schedule.Revision, nowMs, null, [wrong, right[1]], IsLast: false)
        {
            ReplacedFireTimeMs = right[0].FireTimeMs,
        };
        Propose(new PlanOccurrences([step]) { Zones = Zones.InstallCount });
        Assert.Equal(wrong, Schedule.UpcomingOccurrences[0]);

        _cluster.ChangeLeader();
        _cluster.Leader.Rest(TimeSpan.FromMinutes(2));

        Assert.Equal(right, Schedule.UpcomingOccurrences);
        Assert.Empty(Schedule.RecentRuns);
    }

    private void Put(string rule) => Propose(new PutSchedules("default", ["q"], [
        new ScheduleSpec
        {
            Name = "s"u8.ToArray(),
            Job = new NewJob { ContentHash = (ulong)rule.Length },
            Definition = new V1.ScheduleSpec { Name = "default/s", Times = new() { Rrule = { rule } } }.ToByteArray(),
        },
    ]));

    private void Propose(Command command) =>
        _cluster.Leader.Run(() => _cluster.Leader.Runtime.ProposeAsync("test", command));
}
