using Sched.V1;
using Xunit;
using ErrorReasons = Sched.Sdk.ErrorReasons;

namespace Sched.Tests.BlackBox;

/// <summary>The rules for steps and children accept good histories and report bad ones.</summary>
public sealed class FamilyGuaranteeTests
{
    private static readonly Stage Step = new(0);
    private static readonly Stage Group = new(0) { Children = [new Script([]), new Script([])] };

    private readonly HistoryBuilder _history = new();

    [Theory]
    [InlineData(true, false, 1, false, false)]
    [InlineData(true, true, 2, false, true)]
    [InlineData(true, true, 2, true, false)]
    [InlineData(false, true, 2, false, false)]
    [InlineData(false, false, 1, false, false)]
    [InlineData(false, true, 1, false, true)]
    [InlineData(false, false, 7, false, true)]
    public void A_stored_step_does_not_run_again_and_keeps_its_value(
        bool hasReturned, bool runsAgain, long value, bool startsOver, bool isViolation)
    {
        _history.AddJob("parent", JobState.Succeeded, Step);
        AddParentRun(1, Call(hasReturned ? [1] : null, hasRun: true));
        AddParentRun(2, Call([value], runsAgain));
        _history.Add(1_500, new RequeueJobsRequest { Ids = { "parent" }, StartOver = startsOver });

        _history.AssertViolation(StepRule.NotRepeated, isViolation);
    }

    [Fact]
    public void A_step_must_not_start_again_even_if_it_does_not_finish()
    {
        _history.AddJob("parent", JobState.Succeeded, Step);
        AddParentRun(1, Call([1], hasRun: true));
        AddParentRun(2, Call(null, hasRun: true));

        _history.AssertViolation(StepRule.NotRepeated, isViolation: true);
    }

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(0, false, true)]
    [InlineData(0, true, false)]
    [InlineData(2, false, true)]
    public void An_index_of_a_group_stands_for_one_child(int secondIndex, bool startsOver, bool isViolation)
    {
        _history.AddJob("parent", JobState.Succeeded, Group);
        AddChild("a", 0, JobState.Succeeded);
        AddChild("b", secondIndex, JobState.Succeeded);
        _history.Add(1_500, new RequeueJobsRequest { Ids = { "parent" }, StartOver = startsOver });

        _history.AssertViolation(ChildRules.CreatedOnce, isViolation);
    }

    [Theory]
    [InlineData("tenant", 5, false)]
    [InlineData("", 5, true)]
    [InlineData("tenant", 3, true)]
    public void A_child_has_its_parents_key_and_priority(string key, int priority, bool isViolation)
    {
        var (parent, child) = (_history.AddJob("parent", JobState.Dead, Group), AddChild("a", 0, JobState.Dead));
        (parent.Spec.Key, parent.Spec.Priority, child.Spec.Key, child.Spec.Priority) = ("tenant", 5, key, priority);

        _history.AssertViolation(ChildRules.CreatedOnce, isViolation);
    }

    [Theory]
    [InlineData(4, new long[] { 2, 3 }, false)]
    [InlineData(4, new long[] { 3, 2 }, true)]
    [InlineData(4, new long[] { 2 }, true)]
    [InlineData(4, new long[] { 2, 0 }, true)]
    [InlineData(4, null, true)]
    [InlineData(1, new long[] { 2, 3 }, true)]
    public void A_parent_receives_the_results_in_order_after_its_children_have_finished(
        long token, long[]? results, bool isViolation)
    {
        _history.AddJob("parent", JobState.Succeeded, Group);
        AddSuccessfulChild("a", 0, token: 2);
        AddSuccessfulChild("b", 1, token: 3);
        AddParentRun(token, results is null ? Failure() : Call(results));

        _history.AssertViolation(ChildRules.Outcomes, isViolation);
    }

    [Theory]
    [InlineData(false, true, false)]
    [InlineData(true, true, true)]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    public void Outcomes_change_only_if_a_requeue_reopens_a_group_that_the_parent_has_not_moved_past(
        bool hasMovedPast, bool isUncaught, bool isViolation)
    {
        _history.AddJob("parent", JobState.Succeeded, Group, Step);
        AddSuccessfulChild("a", 0, token: 1);
        _history.AddRun("b", 2, 2_000).Outcome = HandlerOutcome.Fail;
        AddParentRun(3, Call([1, 0]), Call(hasMovedPast ? [3] : null, hasRun: true));
        AddParentRun(4, isUncaught ? Failure() : Call([1, 0]));
        _history.Add(4_500, new RequeueJobsRequest { Ids = { "parent" } });
        AddSuccessfulChild("b", 1, token: 5);
        AddParentRun(6, Call([1, 5]));

        _history.AssertViolation(ChildRules.Outcomes, isViolation);
    }

    [Theory]
    [InlineData(JobState.Cancelled, JobState.Cancelled, false)]
    [InlineData(JobState.Cancelled, JobState.Succeeded, false)]
    [InlineData(JobState.Cancelled, JobState.Scheduled, true)]
    [InlineData(JobState.Cancelled, JobState.Dead, true)]
    [InlineData(JobState.Succeeded, JobState.Dead, false)]
    public void No_child_of_a_cancelled_parent_can_run_again(JobState parent, JobState child, bool isViolation)
    {
        _history.AddJob("parent", parent, Group);
        AddChild("a", 0, child);

        _history.AssertViolation(ChildRules.Cascade, isViolation);
    }

    [Theory]
    [InlineData(JobState.Cancelled, false)]
    [InlineData(JobState.Dead, true)]
    public void Starting_over_cancels_the_old_children(JobState old, bool isViolation)
    {
        _history.AddJob("parent", JobState.Dead, Group);
        AddChild("old", 0, old);
        AddChild("new", 0, JobState.Dead);

        _history.AssertViolation(ChildRules.Cascade, isViolation);
    }

    [Theory]
    [InlineData(1_000, false)]
    [InlineData(3_000, true)]
    public void A_descendant_submits_no_children_after_the_cancel(int startMs, bool isViolation)
    {
        _history.AddJob("parent", JobState.Cancelled, Group);
        AddChild("a", 0, JobState.Cancelled);
        AddChild("grandchild", 0, JobState.Cancelled).ChildOf.Parent = "a";
        _history.AddRun("a", 2, startMs);
        var result = new CancelResult { Cancelled = new() { State = JobState.Cancelled } };
        _history.Add(
            2_000, new CancelJobsRequest { Ids = { "parent" } }, new CancelJobsResponse { Results = { result } });

        _history.AssertViolation(ChildRules.Cascade, isViolation);
    }

    [Theory]
    [InlineData(ErrorReasons.FamilyTooLarge, 2, false)]
    [InlineData(ErrorReasons.FamilyTooLarge, 3, true)]
    [InlineData(ErrorReasons.QuotaExceeded, 2, true)]
    [InlineData(ErrorReasons.DependencyCycle, 2, true)]
    public void A_group_is_rejected_only_if_its_family_exceeds_a_quota(string reason, int quota, bool isViolation)
    {
        _history.Add(0, new PutNamespaceRequest { Limits = new() { Jobs = quota } });
        _history.AddJob("parent", JobState.Dead, Group);
        AddParentRun(1, new StageRun(default) { Rejection = reason });

        _history.AssertViolation(CapacityRule.Drains, isViolation);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_wait_for_children_or_capacity_uses_no_attempt(int attempt, bool isViolation)
    {
        _history.AddJob("parent", JobState.Succeeded, Group).History
            .Add(new Attempt { FencingToken = 1, Outcome = AttemptOutcome.Suspended });
        AddParentRun(1, Call(null));
        _history.AddRun("parent", 2, 2_000, attempt);

        _history.AssertViolation(CapacityRule.Drains, isViolation);
    }

    [Theory]
    [InlineData("parent", JobState.Scheduled, 0, false)]
    [InlineData("parent", JobState.Dead, 4, true)]
    [InlineData("other", JobState.Scheduled, 4, false)]
    [InlineData("other", JobState.Scheduled, 0, true)]
    [InlineData("other", JobState.Succeeded, 4, true)]
    public void A_parent_waits_only_for_a_live_child_or_behind_a_family_that_cannot_run(
        string parentOfChild, JobState child, int quota, bool isViolation)
    {
        _history.Add(0, new PutNamespaceRequest { Limits = new() { Jobs = quota } });
        _history.AddJob("parent", JobState.Scheduled, Group).Suspended = true;
        AddChild("a", 0, child).ChildOf.Parent = parentOfChild;

        _history.AssertViolation(CapacityRule.Drains, isViolation);
    }

    [Fact]
    public void A_family_whose_members_all_wait_is_deadlocked()
    {
        _history.Add(0, new PutNamespaceRequest { Limits = new() { Jobs = 4 } });
        _history.AddJob("parent", JobState.Scheduled, Group).Suspended = true;
        AddParentRun(1, Call(null));
        AddChild("a", 0, JobState.Scheduled).Suspended = true;

        _history.AssertViolation(CapacityRule.Drains, isViolation: true);
    }

    private static StageRun Call(long[]? values, bool hasRun = false) =>
        new(default) { Values = values, HasRun = hasRun };

    private static StageRun Failure() => new(default) { HasFailedChild = true };

    // A lease starts at as many seconds as its token.
    private void AddParentRun(long token, params StageRun[] calls) =>
        _history.AddRun("parent", token, (int)token * 1_000).Stages.AddRange(calls);

    private Job AddChild(string id, int index, JobState state)
    {
        var child = _history.AddRead(id, state);
        child.ChildOf = new ChildOrigin { Parent = "parent", Group = Stage.NameOf(0), Index = index };
        return child;
    }

    private void AddSuccessfulChild(string id, int index, long token)
    {
        AddChild(id, index, JobState.Succeeded).FencingToken = token;
        _history.AddRun(id, token, (int)token * 1_000);
    }
}
