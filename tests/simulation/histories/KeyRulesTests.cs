using Sched.Engine;
using Sched.Tests.Checker;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;
using Xunit;

namespace Sched.Tests.Simulation.Histories;

public sealed class KeyRulesTests
{
    private readonly JobTable _jobs = new();
    private readonly KeyRules _rules;

    // Run 7 was set with version 1, and then cancelled with version 2.
    public KeyRulesTests()
    {
        _rules = new KeyRules(_jobs, new Counts());
        _rules.Check(new KeyOperation("k", 1, ResultCode.Done, Seq: 7, SteadyMs: 0));
        _rules.Check(new KeyOperation("k", 2, ResultCode.Done, Seq: 0, SteadyMs: 0));
    }

    [Theory]
    [InlineData(2, ResultCode.Done)]
    [InlineData(3, ResultCode.Superseded)]
    public void An_operation_that_is_applied_out_of_order_is_detected(long version, ResultCode code) =>
        AssertViolation(new KeyOperation("k", version, code, Seq: 8, SteadyMs: 0));

    [Fact]
    public void A_cancelled_job_that_comes_back_is_detected() => AssertViolation(new LeaseGranted(7, 1, "s", 1, 0));

    [Theory]
    [InlineData(RunState.Leased, RunState.Succeeded)]
    [InlineData(RunState.Ready, RunState.Cancelled)]
    public void An_older_job_that_has_not_regained_its_key_is_detected(RunState older, RunState newer)
    {
        SetTwice(older, newer);
        AssertViolation(new LeaseGranted(8, 1, "s", 1, 0));
    }

    [Fact]
    public void A_leased_job_regains_its_key_only_until_the_next_version()
    {
        SetTwice(RunState.Leased, RunState.Cancelled);
        _rules.Check(new LeaseGranted(8, 1, "s", 1, 0));

        _rules.Check(new KeyOperation("k", 5, ResultCode.Done, Seq: 10, SteadyMs: 0));
        AssertViolation(new LeaseGranted(8, 2, "s", 2, 0));
    }

    [Fact]
    public void A_job_with_saved_state_outlives_a_newer_set_but_not_a_cancel()
    {
        SetTwice(RunState.Ready, RunState.Scheduled);
        _jobs.Add(new LeaseFacts(_jobs.RunOf(8), token: 1, "s", attempt: 1, runTimeoutMs: 0));
        _rules.Check(new StateSaved(1, 1, "saved", Suspends: false));
        _rules.Check(new LeaseGranted(8, 2, "s", 2, 0));

        _rules.Check(new KeyOperation("k", 5, ResultCode.Done, Seq: 0, SteadyMs: 0));
        AssertViolation(new LeaseGranted(8, 3, "s", 3, 0));
    }

    // Sets the runs 8 and 9, and then finishes run 9.
    private void SetTwice(RunState older, RunState newer)
    {
        _jobs.Add(new RunFacts(_jobs["default/older"], _jobs.QueueOf("default/q"), seq: 8, dueMs: 0) { State = older });
        _rules.Check(new KeyOperation("k", 3, ResultCode.Done, Seq: 8, SteadyMs: 0));
        _rules.Check(new KeyOperation("k", 4, ResultCode.Done, Seq: 9, SteadyMs: 0));
        _rules.Check([new Move(9, newer)]);
    }

    private void AssertViolation(Fact fact) =>
        Assert.Equal("P15", Assert.Throws<PropertyViolationException>(() => _rules.Check(fact)).Property);
}
