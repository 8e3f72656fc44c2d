using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>Requeuing job 1, which has not caught the failure of its children, requeues the dead children.</summary>
public sealed class ReopenedGroupTests : IDisposable
{
    private const long Parent = 1;

    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Only_dead_children_are_requeued_and_the_new_outcomes_replace_the_old()
    {
        var once = JobWith(new JobSpec { Policy = new RunPolicy(1, 0, 0) });
        var children = _cluster.AwaitChildren(_cluster.StartJob(), Job(""), Job(""), Job(""), once);
        _cluster.ReleaseStarted(_cluster.LeaseJob(children[3]));
        _cluster.RunJobs(AckType.Success, children[0]);
        _cluster.RunJobs(AckType.Fail, children[1]);
        _cluster.RunJobs(AckType.Cancel, children[2]);
        _cluster.FailUncaught(Parent);

        Assert.Equal(RunState.Scheduled, _cluster.RequeueJob(Parent).State);
        Assert.Empty(_cluster.LeaseResumable());
        _cluster.ApplyAllSteps();

        var lease = Assert.Single(_cluster.LeaseResumable(9));
        Assert.Equal(children[1], lease.Seq);
        _cluster.AckLease(lease, AckType.Success);
        Assert.Equal(RunState.Ready, _cluster.GetState(Parent));
        Assert.Equal(
            [RunState.Succeeded, RunState.Succeeded, RunState.Cancelled, RunState.Unknown],
            _cluster.ListOutcomes(Parent));
    }

    [Theory]
    [InlineData(AckType.Fail, RunState.Scheduled, RunState.Ready)]
    [InlineData(AckType.Success, RunState.Ready, RunState.Succeeded)]
    public void A_failed_group_is_reopened_without_a_report(AckType childAck, RunState parent, RunState child)
    {
        var children = _cluster.AwaitChildren(_cluster.StartJob(), 1);
        _cluster.RunJobs(childAck, children);
        _cluster.RunJobs(AckType.Fail, Parent);

        Assert.Equal(parent, _cluster.RequeueJob(Parent).State);
        _cluster.ApplyAllSteps();

        Assert.Equal(child, _cluster.GetState(children[0]));
    }

    [Fact]
    public void A_child_that_was_requeued_before_its_parent_is_awaited()
    {
        var child = FailFamily();
        _cluster.RequeueJob(child);

        _cluster.RequeueJob(Parent);
        _cluster.ApplyAllSteps();

        Assert.Equal(RunState.Scheduled, _cluster.GetState(Parent));
        _cluster.RunJobs(AckType.Success, child);
        Assert.Equal([RunState.Succeeded], _cluster.ListOutcomes(Parent));
    }

    [Fact]
    public void A_rescheduled_parent_waits_for_its_time_even_if_no_child_is_requeued()
    {
        const long DelayMs = 60_000;
        _cluster.CancelJob(FailFamily());

        _cluster.Apply(new RescheduleJobs(Namespace, _cluster.ReadIds(Parent), DelayMs, DueIsDelay: true, false));
        _cluster.ApplyAllSteps();

        _cluster.Advance(DelayMs - 1);
        Assert.Equal(RunState.Scheduled, _cluster.GetState(Parent));
        _cluster.Advance(1);
        Assert.Equal(RunState.Ready, _cluster.GetState(Parent));
    }

    [Fact]
    public void A_grandchild_is_not_requeued_once_the_root_has_moved_past_its_dead_parent()
    {
        var child = _cluster.AwaitChildren(_cluster.StartJob(), 1)[0];
        var grandchild = _cluster.AwaitChildren(_cluster.LeaseJob(child), 1)[0];
        _cluster.RunJobs(AckType.Fail, grandchild);
        _cluster.FailUncaught(child);

        _cluster.SaveText(_cluster.LeaseJob(Parent));

        Assert.Equal(ResultCode.InvalidState, _cluster.RequeueJob(grandchild).Code);
    }

    [Fact]
    public void A_requeued_child_reopens_its_own_group()
    {
        var child = _cluster.AwaitChildren(_cluster.StartJob(), 1)[0];
        var grandchild = _cluster.AwaitChildren(_cluster.LeaseJob(child), 1)[0];
        _cluster.RunJobs(AckType.Fail, grandchild);
        _cluster.FailUncaught(child);
        _cluster.FailUncaught(Parent);

        _cluster.RequeueJob(Parent);
        _cluster.ApplyAllSteps();

        foreach (var expected in new[] { grandchild, child, Parent })
        {
            var next = Assert.Single(_cluster.LeaseResumable(9));
            Assert.Equal(expected, _cluster.AckLease(next, AckType.Success).RunSeq);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_group_that_its_parent_has_moved_past_is_not_reopened_and_its_children_are_not_requeued(bool saves)
    {
        var child = _cluster.AwaitChildren(_cluster.StartJob(), 1)[0];
        _cluster.RunJobs(AckType.Fail, child);
        var lease = _cluster.LeaseJob(Parent);
        Assert.Equal(ResultCode.Done, (saves ? _cluster.SaveText(lease) : _cluster.RunGroup(lease, 0, "next")).Code);
        _cluster.Release(new RunRef(lease.Seq, lease.Token));
        _cluster.FailUncaught(Parent);

        Assert.Equal(ResultCode.InvalidState, _cluster.RequeueJob(child).Code);
        Assert.Equal(RunState.Ready, _cluster.RequeueJob(Parent).State);
        Assert.False(_cluster.ApplyNextSteps());

        _cluster.RunJobs(AckType.Success, Parent);
        Assert.Equal(ResultCode.Done, _cluster.RequeueJob(child).Code);
    }

    [Fact]
    public void A_child_that_cannot_be_requeued_is_a_failure_again()
    {
        var child = FailFamily(UniqueJob(UniqueConflict.Reject));
        _cluster.Submit(UniqueJob(UniqueConflict.Reject));

        _cluster.RequeueJob(Parent);
        _cluster.ApplyAllSteps();

        Assert.Equal((RunState.Ready, RunState.Dead), (_cluster.GetState(Parent), _cluster.GetState(child)));
        Assert.Equal([RunState.Dead], _cluster.ListOutcomes(Parent));
    }

    [Theory]
    [InlineData(false, RunState.Ready)]
    [InlineData(true, RunState.Dead)]
    public void A_command_job_is_requeued_only_if_the_caller_has_its_role(bool lacksRole, RunState expected)
    {
        var lease = _cluster.StartJob();
        _cluster.RunGroup(lease, 2);
        var shell = _cluster.Engine.CreateChild(lease, 0, Job(""));
        _cluster.Submit(shell with { Child = shell.Child! with { HasCommand = true } });
        _cluster.SubmitChild(lease, 1, Job(""));
        _cluster.RunGroup(lease, 2);
        _cluster.RunJobs(AckType.Fail, 2, 3);
        _cluster.FailUncaught(Parent);

        _cluster.Apply(new RequeueJobs(Namespace, Ids(Parent), AllowDuplicateRun: false)
        {
            Restrictions = new Restrictions { LacksCommandRole = lacksRole },
        });
        _cluster.ApplyAllSteps();

        Assert.Equal((expected, RunState.Ready), (_cluster.GetState(2), _cluster.GetState(3)));
    }

    [Fact]
    public void The_quota_does_not_reject_children_that_are_requeued_with_their_parent()
    {
        var child = FailFamily();
        _cluster.SetQuotas(new NamespaceLimits(Jobs: 1));

        _cluster.RequeueJob(Parent);
        _cluster.ApplyAllSteps();

        Assert.Equal(RunState.Ready, _cluster.GetState(child));
    }

    [Fact]
    public void A_repeated_step_does_not_requeue_a_child_again()
    {
        var (child, lastNamespace) = (FailFamily(), 0u);
        _cluster.RequeueJob(Parent);
        var step = Assert.Single(_cluster.Engine.Families.ListSteps(ref lastNamespace));
        _cluster.Apply(step);
        _cluster.RunJobs(AckType.Fail, child);
        _cluster.FailUncaught(Parent);
        _cluster.RequeueJob(Parent);

        Assert.Equal(ResultCode.StepRejected, _cluster.Apply(step).Code);
        Assert.Equal(RunState.Dead, _cluster.GetState(child));
    }

    private long FailFamily(NewJob? job = null)
    {
        var child = _cluster.AwaitChildren(_cluster.StartJob(), job ?? Job(""))[0];
        _cluster.RunJobs(AckType.Fail, child);
        _cluster.FailUncaught(Parent);
        return child;
    }
}
