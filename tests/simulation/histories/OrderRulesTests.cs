using Sched.Engine;
using Sched.Tests.Checker;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;
using Xunit;

namespace Sched.Tests.Simulation.Histories;

public sealed class OrderRulesTests
{
    private readonly OrderRules _rules = new(new Counts());
    private long _index;

    [Theory]
    [InlineData(RunState.Leased, false, true)]
    [InlineData(RunState.Scheduled, false, true)]
    [InlineData(RunState.Dead, true, true)]
    [InlineData(RunState.Dead, false, false)]
    [InlineData(RunState.Succeeded, true, false)]
    public void A_lease_is_a_violation_while_the_head_keeps_its_place(RunState head, bool blocks, bool isViolation)
    {
        Apply(1, RunState.Leased, blocks);
        Apply(1, head, blocks);

        var error = Record.Exception(() => Apply(2, RunState.Leased, blocks));

        Assert.Equal(isViolation ? "P19" : null, ((PropertyViolationException?)error)?.Property);
    }

    [Fact]
    public void A_job_that_overtakes_a_ready_job_is_detected()
    {
        Apply(1, RunState.Ready);
        Apply(2, RunState.Ready);

        Assert.Equal("P19", Assert.Throws<PropertyViolationException>(() => Apply(2, RunState.Leased)).Property);
    }

    private void Apply(long seq, RunState state, bool blocks = false) => _rules.Check(new EntryApplied(
        At: 0, ++_index, Term: 1, ClockMs: 0, Digest: 0, [new OrderedRunSeen(seq, "q/k", state, blocks)], [], []));
}
