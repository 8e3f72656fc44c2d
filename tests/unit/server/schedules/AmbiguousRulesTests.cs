using Sched.Server.Schedules;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>An ambiguous rule is accepted only for a schedule that already has it.</summary>
public sealed class AmbiguousRulesTests
{
    [Fact]
    public void Only_the_ambiguous_rules_that_are_not_stored_are_rejected()
    {
        var stored = new ScheduleTimes { Cron = { "0 0 9 ? * 2" }, Rrule = { "FREQ=YEARLY;BYMONTHDAY=1" } };
        var times = new ScheduleTimes
        {
            Cron = { "0 0 9 ? * 2", "0 0 9 ? * 3", "0 0 9 ? * MON" },
            Rrule = { "freq=yearly;bymonthday=1", "FREQ=YEARLY;BYMONTHDAY=2" },
        };

        Assert.Equal(["t.cron[1]", "t.rrule[1]"], ListRejected(stored));
        Assert.Equal(["t.cron[0]", "t.cron[1]", "t.rrule[0]", "t.rrule[1]"], ListRejected(null));

        IEnumerable<string> ListRejected(ScheduleTimes? current) =>
            AmbiguousRules.Validate("t", times, current)!.FieldViolations.Select(static field => field.Path);
    }
}
