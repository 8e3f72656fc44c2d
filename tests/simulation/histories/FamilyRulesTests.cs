using Sched.Engine;
using Sched.Tests.Checker;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;
using Xunit;

namespace Sched.Tests.Simulation.Histories;

/// <summary>Each test starts with a parent whose lease 1 has created the first child of a group.</summary>
public sealed class FamilyRulesTests
{
    private const string Group = "pages";

    private readonly JobTable _jobs = new();
    private readonly FamilyRules _rules;
    private readonly RunFacts _parent;
    private readonly RunFacts _child;

    public FamilyRulesTests()
    {
        _rules = new FamilyRules(_jobs, new Counts());
        _parent = AddRun(seq: 1);
        _jobs.Add(new LeaseFacts(_parent, token: 1, "session", attempt: 1, runTimeoutMs: 0));
        _child = AddChild(seq: 2, index: 0);
    }

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(0, false, true)]
    [InlineData(2, false, true)]
    [InlineData(0, true, false)]
    public void Children_are_created_once_and_in_order_unless_the_parent_starts_over(
        int index, bool startsOver, bool isViolation)
    {
        if (startsOver)
        {
            _rules.Check(new StartOverRequested(_parent.Seq), index: 2);
        }

        AssertViolation(() => AddChild(seq: 3, index), isViolation);
    }

    [Fact]
    public void A_lease_that_has_ended_creates_no_child()
    {
        _parent.Lease!.IsOver = true;

        AssertViolation(() => AddChild(seq: 3, index: 1), isViolation: true);
    }

    [Theory]
    [InlineData(1, RunState.Dead, false)]
    [InlineData(1, RunState.Leased, true)]
    [InlineData(2, RunState.Leased, false)]
    public void A_parent_whose_children_all_exist_gets_no_lease_while_one_is_live(
        int count, RunState child, bool isViolation)
    {
        _rules.Check(new LeaseSuspended(Token: 1, Group, count), index: 2);
        _child.Job.Add(index: 3, new Move(_child.Seq, child));

        var granted = new LeaseGranted(_parent.Seq, Token: 2, "session", Attempt: 1, RunTimeoutMs: 0);
        AssertViolation(() => _rules.Check(granted, index: 4), isViolation);
    }

    [Theory]
    [InlineData(RunState.Cancelled, RunState.Cancelled, false)]
    [InlineData(RunState.Cancelled, RunState.Succeeded, false)]
    [InlineData(RunState.Cancelled, RunState.Dead, true)]
    [InlineData(RunState.Dead, RunState.Dead, false)]
    public void In_the_end_no_child_of_a_cancelled_parent_can_run_again(
        RunState parent, RunState child, bool isViolation)
    {
        (_parent.State, _child.State) = (parent, child);

        AssertViolation(() => _rules.CheckRest(clockMs: 0), isViolation);
    }

    private static void AssertViolation(Action check, bool isViolation) =>
        Assert.Equal(isViolation ? "P22" : null, ((PropertyViolationException?)Record.Exception(check))?.Property);

    private RunFacts AddRun(long seq)
    {
        var run = new RunFacts(_jobs[$"default/{seq}"], _jobs.QueueOf("default/q"), seq, dueMs: 0);
        _jobs.Add(run);
        run.Job.Add(index: 1, new Move(seq, RunState.Ready));
        return run;
    }

    private RunFacts AddChild(long seq, int index)
    {
        var run = AddRun(seq);
        var submitted = new JobSubmitted(run.Job.Name, "default/q", seq, ResultCode.Done, DueMs: 0);
        _rules.Check(submitted with { Child = new ChildPosition(Token: 1, Group, index) }, index: 1);
        return run;
    }
}
