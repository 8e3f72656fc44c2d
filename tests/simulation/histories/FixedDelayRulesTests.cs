using Sched.Engine;
using Sched.Tests.Checker;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;
using Xunit;

namespace Sched.Tests.Simulation.Histories;

public sealed class FixedDelayRulesTests
{
    private readonly FixedDelayRules _rules = new(new Counts());

    // Run 7 finished at 2,000 ms, and the delay is 1,000 ms.
    public FixedDelayRulesTests()
    {
        Apply(1_000, Seen(7));
        Apply(2_000, Seen());
    }

    [Fact]
    public void A_run_beside_a_live_run_is_detected()
    {
        Apply(3_000, Fired(3_000), Seen(8));

        AssertViolation(() => Apply(3_001, Seen(8, 9)));
    }

    [Fact]
    public void A_run_before_the_end_of_the_delay_is_detected() =>
        AssertViolation(() => Apply(3_000, Fired(2_999), Seen(8)));

    [Theory]
    [InlineData(5_000, false)]
    [InlineData(4_999, true)]
    public void The_delay_may_start_before_a_clock_step_in_the_same_entry(long fireTimeMs, bool isEarly)
    {
        Apply(3_000, Fired(3_000), Seen(8));
        _rules.Check(new EntryApplied(At: 0, Index: 0, Term: 1, 5_000, Digest: 0, [Seen()], [], []) { StepMs = 1_000 });

        var error = Record.Exception(() => Apply(5_000, Fired(fireTimeMs), Seen(9)));

        Assert.Equal(isEarly ? "P16" : null, (error as PropertyViolationException)?.Property ?? error?.Message);
    }

    [Fact]
    public void A_schedule_that_stops_is_detected_but_an_outage_is_not()
    {
        Apply(60_000, Seen());

        AssertViolation(() => Enumerable.Range(1, 20).ToList().ForEach(step => Apply(60_000 + (step * 250), Seen())));
    }

    private static ScheduleSeen Seen(params long[] live) => new(Schedule: 1, Revision: 1, DelayMs: 1_000, live);

    private static OccurrencesEnded Fired(long ms) =>
        new(Schedule: 1, new OccurrenceEntry(ScheduleOutcome.Fired, ms, ms, 1, false, 8));

    private static void AssertViolation(Action apply) =>
        Assert.Equal("P16", Assert.Throws<PropertyViolationException>(apply).Property);

    private void Apply(long clockMs, params Fact[] facts) =>
        _rules.Check(new EntryApplied(At: 0, Index: 0, Term: 1, clockMs, Digest: 0, facts, [], []));
}
