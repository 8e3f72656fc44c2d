using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>Job 1 submits a group of children, and waits for their outcomes.</summary>
public sealed class ChildGroupTests : IDisposable
{
    private const long Parent = 1;

    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_parent_waits_without_an_attempt_or_a_timeout_until_no_child_is_live()
    {
        var children = _cluster.AwaitChildren(_cluster.StartJob(), 3);
        _cluster.RunJobs(AckType.Cancel, children[2]);
        _cluster.RunJobs(AckType.Success, children[0]);
        _cluster.Advance(2 * Limits.MaxSuspensionMs);
        var run = _cluster.GetRun(Parent);
        Assert.Equal((RunState.Scheduled, FamilyWait.Children, 0), (run.State, run.FamilyWait, run.Attempts));
        Assert.Equal(1 + ChildBytes + (2 * Limits.MaxInlineResultBytes), _cluster.GetUsedBytes());

        _cluster.RunJobs(AckType.Fail, children[1]);

        var lease = _cluster.LeaseJob(Parent);
        var result = _cluster.RunGroup(lease, 3, action: ChildrenAction.Resume);
        Assert.Equal((ResultCode.Done, 3), (result.Code, result.ReturnValue));
        Assert.Equal([RunState.Succeeded, RunState.Dead, RunState.Cancelled], _cluster.ListOutcomes(Parent));
        _cluster.AckLease(lease, AckType.Success);
        Assert.Equal(0, _cluster.GetUsedBytes());
        Assert.True(_cluster.ReadOutcome(Parent).HasChildren);
    }

    [Fact]
    public void An_empty_group_finishes_without_a_suspension()
    {
        var lease = _cluster.StartJob();
        Assert.Equal(ResultCode.GroupNotFound, _cluster.RunGroup(lease, 0, action: ChildrenAction.Resume).Code);

        Assert.Equal(ResultCode.Done, _cluster.RunGroup(lease, 0).Code);

        Assert.Equal(RunState.Leased, _cluster.GetState(Parent));
        Assert.Equal(ResultCode.ChildrenChanged, _cluster.RunGroup(lease, 1).Code);
    }

    [Fact]
    public void A_child_needs_a_live_lease_and_is_created_once_with_its_first_content()
    {
        var old = _cluster.StartJob();
        _cluster.RunGroup(old, 2);
        var first = _cluster.SubmitChild(old, 0, Job("")).RunSeq;
        _cluster.ReplaceSession();
        Assert.Equal(ResultCode.LeaseLost, _cluster.SubmitChild(old, 1, Job("")).Code);

        var lease = _cluster.LeaseJob(Parent);
        var result = _cluster.RunGroup(lease, 2, action: ChildrenAction.Resume);
        var repeated = _cluster.SubmitChild(lease, 0, Job("") with { ContentHash = 7 });

        Assert.Equal((ResultCode.ChildrenMissing, 1), (result.Code, result.ReturnValue));
        Assert.Equal((ResultCode.Duplicate, first), (repeated.Code, repeated.RunSeq));
        Assert.Equal(ResultCode.Done, _cluster.SubmitChild(lease, 1, Job("")).Code);
        Assert.Equal(3, _cluster.Engine.Runs.LiveCount);
    }

    [Fact]
    public void A_group_whose_children_finish_first_does_not_suspend_its_parent()
    {
        var lease = _cluster.StartJob();
        _cluster.RunGroup(lease, 2);
        _cluster.RunJobs(AckType.Success, _cluster.SubmitChild(lease, 0, Job("")).RunSeq);
        Assert.Equal(ResultCode.ChildrenMissing, _cluster.RunGroup(lease, 2).Code);

        _cluster.RunJobs(AckType.Success, _cluster.SubmitChild(lease, 1, Job("")).RunSeq);

        Assert.Equal(ResultCode.Done, _cluster.RunGroup(lease, 2).Code);
    }

    [Fact]
    public void Another_count_or_hash_is_rejected()
    {
        var group = Group(_cluster.StartJob(), 2);
        _cluster.Apply(group);

        Assert.Equal(ResultCode.ChildrenChanged, _cluster.Apply(group with { Count = 3 }).Code);
        Assert.Equal(ResultCode.ChildrenChanged, _cluster.Apply(group with { Hash = new byte[4] }).Code);
        Assert.Equal(ResultCode.ChildrenMissing, _cluster.Apply(group).Code);
    }

    [Fact]
    public void The_suspension_revokes_the_lease_but_its_request_can_be_repeated()
    {
        var lease = _cluster.StartJob();
        _cluster.AwaitChildren(lease, 1);

        Assert.Equal(ResultCode.Suspended, _cluster.RunGroup(lease, 1).Code);
        Assert.Equal(ResultCode.LeaseLost, _cluster.SaveText(lease).Code);
        Assert.Equal(ResultCode.LeaseLost, _cluster.AckLease(lease, AckType.Success).Code);
    }

    [Fact]
    public void A_rejected_child_stops_the_later_children_until_it_is_accepted()
    {
        var (lease, holder) = (_cluster.StartJob(), _cluster.StartJob(UniqueJob(UniqueConflict.Reject)));
        NewJob[] jobs = [Job(""), UniqueJob(UniqueConflict.Reject), Job("")];
        var submit = new SubmitJobs(
            Namespace, ["q"], [.. jobs.Select((job, i) => _cluster.Engine.CreateChild(lease, i, job))]);
        _cluster.RunGroup(lease, 3);

        var first = _cluster.Apply(submit).Items.Select(static item => item.Code);
        _cluster.AckLease(holder, AckType.Success);
        var second = _cluster.Apply(submit).Items.Select(static item => item.Code);

        Assert.Equal([ResultCode.Done, ResultCode.UniqueConflict, ResultCode.InvalidState], first);
        Assert.Equal([ResultCode.Duplicate, ResultCode.Done, ResultCode.Done], second);
    }

    [Fact]
    public void A_child_needs_an_ID_and_cannot_have_a_batch_a_version_or_return_an_existing_job()
    {
        var lease = _cluster.StartJob();
        _cluster.RunGroup(lease, 1);
        var child = _cluster.Engine.CreateChild(lease, 0, UniqueJob(UniqueConflict.Latest));
        NewJob[] jobs =
        [
            child with { Id = default },
            child with { BatchName = "b"u8.ToArray() },
            child with { Spec = child.Spec with { Unique = child.Spec.Unique! with { Version = 1 } } },
            child with { Spec = UniqueJob(UniqueConflict.ReturnExisting).Spec },
        ];

        Assert.All(jobs, job => Assert.Equal(ResultCode.OutOfBounds, _cluster.SubmitOne(job).Code));
        Assert.Equal(ResultCode.Done, _cluster.SubmitOne(child).Code);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_child_cannot_wait_for_the_ordered_key_the_unique_key_or_the_outcome_of_an_ancestor(int depth)
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        var unique = UniqueJob(UniqueConflict.Latest);
        var lease = _cluster.StartJob(unique with { Spec = unique.Spec with { Key = "k"u8.ToArray() } });
        for (var level = 1; level < depth; level++)
        {
            lease = _cluster.LeaseJob(_cluster.AwaitChildren(lease, 1)[0]);
        }

        _cluster.Apply(Group(lease, 1) with { QuotaBytes = 3 * ChildBytes });
        NewJob[] jobs = [Job("k"), unique, WaitJobs.After(Parent)];

        Assert.All(jobs, job => Assert.Equal(ResultCode.WaitCycle, _cluster.SubmitChild(lease, 0, job).Code));
        Assert.Equal(ResultCode.Done, _cluster.SubmitChild(lease, 0, Job("other")).Code);
    }

    [Fact]
    public void A_job_with_one_attempt_cannot_have_children() => Assert.Equal(
        ResultCode.SingleAttempt,
        _cluster.RunGroup(_cluster.StartJob(JobWith(new JobSpec { Policy = new RunPolicy(1, 0, 0) })), 1).Code);

    [Fact]
    public void A_waiting_parent_cannot_be_rescheduled_and_still_waits_after_a_requeue_or_a_move()
    {
        var child = _cluster.AwaitChildren(_cluster.StartJob(), 1)[0];
        var now = new RescheduleJobs(Namespace, Ids(Parent), 0, DueIsDelay: true, AllowDuplicateRun: false);

        Assert.Equal(ResultCode.InvalidState, _cluster.Apply(now).Items[0].Code);
        Assert.Equal(RunState.Scheduled, _cluster.RequeueJob(Parent).State);
        Assert.Equal(RunState.Scheduled, _cluster.Apply(new MoveJobs(Namespace, Ids(Parent), "other")).Items[0].State);

        _cluster.RunJobs(AckType.Success, child);
        Assert.Equal(RunState.Ready, _cluster.GetState(Parent));
    }

    [Fact]
    public void The_outcomes_of_a_finished_group_do_not_follow_its_children()
    {
        var children = _cluster.AwaitChildren(_cluster.StartJob(), 2);
        foreach (var lease in _cluster.LeaseResumable(2))
        {
            AckItem failure = new(lease.Seq, lease.Token, AckType.Fail, "why"u8.ToArray());
            _cluster.Apply(new AckRuns(lease.Session, default, 0, default, [failure]));
        }

        _cluster.RequeueJob(children[0]);
        Assert.Equal(RunState.Ready, _cluster.GetState(Parent));
        _cluster.RunJobs(AckType.Success, children[0]);
        Assert.Equal(ResultCode.Done, _cluster.DeleteJob(children[1]).Code);

        Assert.Equal([RunState.Dead, RunState.Dead], _cluster.ListOutcomes(Parent));
        Assert.All(_cluster.ListChildren(Parent), static child => Assert.Equal("why"u8, child.Error.Span));
    }

    [Fact]
    public void A_child_that_is_requeued_while_its_sibling_is_live_is_awaited_again()
    {
        var children = _cluster.AwaitChildren(_cluster.StartJob(), 2);
        _cluster.RunJobs(AckType.Fail, children[0]);
        _cluster.RequeueJob(children[0]);

        _cluster.RunJobs(AckType.Success, children[1]);
        Assert.Equal(RunState.Scheduled, _cluster.GetState(Parent));
        _cluster.RunJobs(AckType.Success, children[0]);

        Assert.Equal([RunState.Succeeded, RunState.Succeeded], _cluster.ListOutcomes(Parent));
    }

    [Fact]
    public void A_successful_child_can_be_deleted_only_when_its_parent_cannot_run_again()
    {
        var child = _cluster.AwaitChildren(_cluster.StartJob(), 1)[0];
        _cluster.RunJobs(AckType.Success, child);
        _cluster.RunJobs(AckType.Fail, Parent);
        Assert.Equal(ResultCode.InvalidState, _cluster.DeleteJob(child).Code);

        _cluster.CancelJob(Parent);

        Assert.Equal(ResultCode.Done, _cluster.DeleteJob(child).Code);
    }

    [Fact]
    public void The_children_of_a_parent_that_succeeds_continue_as_independent_jobs()
    {
        var lease = _cluster.StartJob();
        _cluster.RunGroup(lease, 2);
        var child = _cluster.SubmitChild(lease, 0, Job("")).RunSeq;

        _cluster.AckLease(lease, AckType.Success);

        Assert.Equal(ResultCode.LeaseLost, _cluster.SubmitChild(lease, 1, Job("")).Code);
        Assert.False(_cluster.ApplyNextSteps());
        Assert.False(_cluster.Engine.Waits.IsPinned(child));
        Assert.Empty(_cluster.Engine.Families.ListAncestors(child));
        Assert.Equal((RunState.Ready, 1), (_cluster.GetState(child), _cluster.GetUsedBytes()));
    }

    [Fact]
    public void A_worker_that_cannot_read_saved_state_does_not_get_a_parent()
    {
        _cluster.RunJobs(AckType.Success, _cluster.AwaitChildren(_cluster.StartJob(), 1));

        Assert.Empty(_cluster.LeaseSeqs());
        Assert.Equal(Parent, Assert.Single(_cluster.LeaseResumable()).Seq);
    }
}
