using Sched.Server.Schedules;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

public sealed class ScheduleSetRulesTests
{
    // An edit would leave the schedule with the application that created it: see ScheduleOwnerTests.
    [Theory]
    [InlineData("mine", "7")]
    [InlineData("", "")]
    public void A_file_edits_a_schedule_of_its_set_and_replaces_one_without_a_set(string set, string etag)
    {
        var stored = new StoredSchedule(set, "7", ScheduleState.Active);

        Assert.Equal(etag, ScheduleSetRules.ToPutSchedule(new() { Set = set }, new() { Name = "a" }, stored).Etag);
    }
}
