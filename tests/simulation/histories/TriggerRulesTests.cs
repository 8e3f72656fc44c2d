using Sched.Tests.Checker;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;
using Xunit;

namespace Sched.Tests.Simulation.Histories;

public sealed class TriggerRulesTests
{
    [Theory]
    [InlineData("trigger-own1", "own1")]
    [InlineData("trigger-own2", "stored")]
    [InlineData("trigger-empty2", "stored")]
    [InlineData("trigger-2", "own1")]
    [InlineData("7/2026-03-06T00:00:00Z", null)]
    public void A_second_run_a_wrong_payload_or_a_run_without_a_trigger_is_detected(string run, string? payload)
    {
        var rules = new TriggerRules(new Counts());
        rules.Check(Started("trigger-own1", "own1"));

        var violation = Assert.Throws<PropertyViolationException>(() => rules.Check(Started(run, payload)));

        Assert.Equal("P18", violation.Property);
    }

    private static RunStarted Started(string run, string? payload) =>
        new($"default/{TriggerRules.ManualSchedule}/{run}", "default/q", 1, 0) { TriggerPayload = payload };
}
