using Sched.Engine;
using Sched.Tests.Checker;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;
using Xunit;

namespace Sched.Tests.Simulation.Histories;

public sealed class KeyRulesTests
{
    private readonly KeyRules _rules = new(new JobTable(), new Counts());

    // Run 7 was set with version 1, and then cancelled with version 2.
    public KeyRulesTests()
    {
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

    private void AssertViolation(Fact fact) =>
        Assert.Equal("P15", Assert.Throws<PropertyViolationException>(() => _rules.Check(fact)).Property);
}
