using Sched.Engine;
using Sched.Tests.Checker;
using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;
using Xunit;

namespace Sched.Tests.Simulation.Histories;

public sealed class SaveRulesTests
{
    private readonly JobTable _jobs = new();
    private readonly SaveRules _rules;
    private readonly RunFacts _run;

    public SaveRulesTests()
    {
        _rules = new SaveRules(_jobs, new Counts());
        _run = new RunFacts(_jobs["default/a"], _jobs.QueueOf("default/q"), seq: 1, dueMs: 0)
        {
            State = RunState.Leased,
        };
        _jobs.Add(_run);
        Grant(token: 1);
        _rules.Check(new StateSaved(Token: 1, Number: 2, "first", Suspends: false));
    }

    [Theory]
    [InlineData(3, false, false)]
    [InlineData(2, false, true)]
    [InlineData(3, true, true)]
    public void A_save_needs_the_latest_lease_and_a_higher_number(long number, bool isLeasedAgain, bool isViolation)
    {
        if (isLeasedAgain)
        {
            Grant(token: 2);
        }

        AssertViolation(() => _rules.Check(new StateSaved(Token: 1, number, "second", Suspends: false)), isViolation);
    }

    [Theory]
    [InlineData("first", false, false)]
    [InlineData("", false, true)]
    [InlineData("", true, false)]
    public void A_handler_receives_the_last_save_unless_its_job_started_over(
        string received, bool startsOver, bool isViolation)
    {
        if (startsOver)
        {
            _rules.Check(new StartOverRequested(_run.Seq));
        }

        Grant(token: 2);

        var start = new HandlerStarted(At: 0, "w1", "default/a", Token: 2, "default/q") { SavedState = received };
        AssertViolation(() => _rules.Check(start), isViolation);
    }

    [Theory]
    [InlineData("first", false)]
    [InlineData("second", false)]
    [InlineData("", true)]
    public void A_handler_whose_lease_has_ended_receives_no_state_from_before_its_grant(
        string received, bool isViolation)
    {
        Grant(token: 2);
        Grant(token: 3);
        _rules.Check(new StateSaved(Token: 3, Number: 3, "second", Suspends: false));
        var start = new HandlerStarted(At: 0, "w1", "default/a", Token: 2, "default/q") { SavedState = received };

        AssertViolation(() => _rules.Check(start), isViolation);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(1, true)]
    public void Only_the_latest_lease_waits_for_children_or_capacity(long token, bool isViolation)
    {
        Grant(token: 2);

        AssertViolation(() => _rules.Check(new LeaseSuspended(token)), isViolation);
    }

    [Theory]
    [InlineData("second", false, 2, false)]
    [InlineData("second", false, 4, true)]
    [InlineData("second", true, 4, false)]
    [InlineData("first", false, 4, false)]
    public void A_failure_after_progress_counts_as_the_first(
        string state, bool withoutProgress, int nextAttempt, bool isViolation)
    {
        _jobs.Add(new LeaseFacts(_run, token: 2, "session", attempt: 3, runTimeoutMs: 0));
        _rules.Check(new StateSaved(Token: 2, Number: 3, state, Suspends: false) { WithoutProgress = withoutProgress });
        _run.Lease!.IsOver = true;

        var granted = new LeaseGranted(_run.Seq, Token: 3, "session", nextAttempt, RunTimeoutMs: 0);
        AssertViolation(() => new LeaseRules(_jobs, new Counts()).Check(granted, clockMs: 0, at: 0), isViolation, "P7");
    }

    private static void AssertViolation(Action check, bool isViolation, string property = "P20") =>
        Assert.Equal(isViolation ? property : null, ((PropertyViolationException?)Record.Exception(check))?.Property);

    private void Grant(long token) => _jobs.Add(new LeaseFacts(_run, token, "session", attempt: 1, runTimeoutMs: 0));
}
