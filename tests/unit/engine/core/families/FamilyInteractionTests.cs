using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>Combines a parent and its children with other features.</summary>
public sealed class FamilyInteractionTests : IDisposable
{
    private const long SuccessRetentionMs = Limits.DefaultSuccessRetentionHours * RetentionPolicy.HourMs;
    private const long FailureRetentionMs = Limits.DefaultFailureRetentionHours * RetentionPolicy.HourMs;

    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_family_survives_a_leader_change_and_a_restore()
    {
        var lease = _cluster.StartJob();
        _cluster.RunGroup(lease, 2);
        var first = _cluster.SubmitChild(lease, 0, Job("")).RunSeq;

        _cluster.Apply(new NewTerm());
        _cluster.RestoreBackup(afterMs: 5_000);
        _cluster.Advance(60_000);

        lease = _cluster.LeaseJob(lease.Seq);
        Assert.Equal(1, _cluster.RunGroup(lease, 2).ReturnValue);
        var second = _cluster.SubmitChild(lease, 1, Job("")).RunSeq;
        _cluster.RunGroup(lease, 2);
        _cluster.RunJobs(AckType.Success, first, second, lease.Seq);
        Assert.Equal(0, _cluster.GetUsedBytes());
    }

    [Fact]
    public void A_waiting_parent_keeps_the_head_of_its_ordered_key()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        var lease = _cluster.StartJob(Job("a"));
        _cluster.Submit("a");
        var children = _cluster.AwaitChildren(lease, Job("b"), Job("b"));

        foreach (var expected in (long[])[.. children, 1, 2])
        {
            var next = Assert.Single(_cluster.LeaseResumable(9));
            Assert.Equal(expected, _cluster.AckLease(next, AckType.Success).RunSeq);
        }
    }

    [Fact]
    public void A_dead_child_that_blocks_its_sibling_keeps_the_parent_waiting_until_it_is_cancelled()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        var children = _cluster.AwaitChildren(_cluster.StartJob(), Job("b"), Job("b"));
        _cluster.RunJobs(AckType.Fail, children[0]);
        Assert.Empty(_cluster.LeaseResumable());

        _cluster.CancelJob(children[0]);
        _cluster.RunJobs(AckType.Success, children[1]);

        Assert.Equal([RunState.Cancelled, RunState.Succeeded], _cluster.ListOutcomes(1));
    }

    [Fact]
    public void A_child_that_is_replaced_by_its_unique_key_is_a_cancelled_outcome()
    {
        _cluster.AwaitChildren(_cluster.StartJob(), UniqueJob(UniqueConflict.Replace));

        _cluster.Submit(UniqueJob(UniqueConflict.Replace));

        Assert.Equal([RunState.Cancelled], _cluster.ListOutcomes(1));
        Assert.Equal(RunState.Ready, _cluster.GetState(1));
    }

    [Fact]
    public void A_parent_whose_unique_key_was_taken_waits_for_its_children()
    {
        var lease = _cluster.StartJob(UniqueJob(UniqueConflict.Latest));
        _cluster.RunGroup(lease, 1);
        var child = _cluster.SubmitChild(lease, 0, Job("")).RunSeq;
        var newer = _cluster.SubmitOne(UniqueJob(UniqueConflict.Latest)).RunSeq;

        Assert.Equal(ResultCode.Suspended, _cluster.RunGroup(lease, 1).Code);
        _cluster.ApplyAllSteps();

        _cluster.RunJobs(AckType.Success, child, lease.Seq);
        Assert.Equal([newer], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_child_that_misses_its_start_deadline_is_an_expired_outcome()
    {
        _cluster.AwaitChildren(_cluster.StartJob(), JobWith(new JobSpec { StartDeadlineMs = 5_000 }));

        _cluster.Advance(5_000);

        Assert.Equal([RunState.Expired], _cluster.ListOutcomes(1));
        Assert.Equal(RunState.Ready, _cluster.GetState(1));
    }

    [Fact]
    public void Children_that_succeed_in_a_block_of_leases_wake_their_parent()
    {
        _cluster.AwaitChildren(_cluster.StartJob(), 8);
        byte[] bitmap = [0xFF];

        _cluster.Apply(new AckRuns(1, _cluster.Lease(8)[0].Token, 8, bitmap, []));

        Assert.Equal(RunState.Ready, _cluster.GetState(1));
    }

    [Fact]
    public void A_job_of_a_block_can_be_a_parent()
    {
        const int Count = 64;
        _cluster.Apply(new SubmitBlock(Namespace, "q", new JobBlock
        {
            UuidHighBits = 0x0197f1b2_3c4d_75b1,
            FirstUuidLowBits = 0x8a6b_7c8d_9e00_0000,
            DueMs = 0,
            SharedSpec = Job("").Spec,
            ContentHashes = new byte[Count * JobBlock.BytesPerHash],
            Lengths = new byte[Count * sizeof(ushort)],
            BodySuffixes = default,
        }));
        var parent = _cluster.LeaseResumable(Count)[^1];

        _cluster.RunJobs(AckType.Success, _cluster.AwaitChildren(parent, 1));

        Assert.Equal(parent.Seq, Assert.Single(_cluster.LeaseResumable()).Seq);
    }

    [Fact]
    public void A_batch_waits_for_a_parent_but_its_children_are_not_members()
    {
        var name = "b"u8.ToArray();
        var batch = _cluster.Apply(new OpenBatch(Namespace, new NewJob { Id = name })).ReturnValue;
        var lease = _cluster.StartJob(Job("") with { BatchName = name });
        _cluster.Apply(new CloseBatch(Namespace, "b"));
        _cluster.Apply(Group(lease, 1) with { QuotaBytes = 3 * ChildBytes });
        Assert.Equal(ResultCode.WaitCycle, _cluster.SubmitChild(lease, 0, WaitJobs.AfterBatch(batch)).Code);

        _cluster.RunJobs(AckType.Fail, _cluster.AwaitChildren(lease, 1));
        Assert.Equal(1, _cluster.Engine.Batches.Find(batch)!.LiveJobCount);
        _cluster.RunJobs(AckType.Success, lease.Seq);

        var done = _cluster.Engine.Batches.Find(batch)!;
        Assert.Equal((BatchStage.Done, false), (done.Stage, done.HasFailed));
    }

    [Theory]
    [InlineData(ScheduleChange.Delete, RunState.Ready)]
    [InlineData(ScheduleChange.DeleteAndCancel, RunState.Cancelled)]
    public void A_schedule_run_that_waits_for_its_children_is_live_and_has_begun(ScheduleChange change, RunState state)
    {
        var name = "s"u8.ToArray();
        var run = Job("") with { TriggeredScheduleName = name };
        _cluster.Apply(new PutSchedules(Namespace, ["q"], [new ScheduleSpec { Name = name }]));
        var child = _cluster.AwaitChildren(_cluster.StartJob(run), 1)[0];
        Assert.Equal(ResultCode.InvalidState, _cluster.SubmitOne(run).Code);

        _cluster.Apply(new ChangeSchedules(Namespace, [name], change));
        _cluster.ApplyAllSteps();

        Assert.Equal(state, _cluster.GetState(child));
    }

    [Fact]
    public void A_parent_does_not_wait_for_the_follow_up_of_its_child()
    {
        var job = JobWith(new JobSpec { OnSuccess = "a"u8.ToArray() });

        _cluster.RunJobs(AckType.Success, _cluster.AwaitChildren(_cluster.StartJob(job), job));

        Assert.Equal(2, Assert.Single(_cluster.Engine.History.ListPendingFollowUps(9)).ParentSeq);
        Assert.Equal(RunState.Ready, _cluster.GetState(1));
    }

    [Fact]
    public void The_outcomes_of_children_outlast_their_retention_but_not_that_of_their_dead_parent()
    {
        var children = _cluster.AwaitChildren(_cluster.StartJob(), 2);
        _cluster.RunJobs(AckType.Success, children[0]);
        _cluster.RunJobs(AckType.Fail, children[1]);
        _cluster.Advance(FailureRetentionMs + SuccessRetentionMs);
        _cluster.FailUncaught(1);
        _cluster.Restart();

        _cluster.RequeueJob(1);
        _cluster.ApplyAllSteps();
        Assert.Equal([RunState.Succeeded, RunState.Dead], _cluster.ListOutcomes(1));
        Assert.Equal(RunState.Succeeded, _cluster.ReadOutcome(children[0]).State);

        _cluster.FailUncaught(1);
        _cluster.Advance(FailureRetentionMs);
        Assert.Equal((false, 0), (_cluster.Engine.Waits.IsPinned(children[0]), _cluster.GetUsedBytes()));
    }

    [Fact]
    public void A_cancellation_skips_a_dead_child_whose_retention_has_ended()
    {
        var children = _cluster.AwaitChildren(_cluster.StartJob(), 2);
        _cluster.RunJobs(AckType.Fail, children[0]);
        _cluster.Advance(FailureRetentionMs);
        _cluster.Restart();

        _cluster.CancelJob(1);
        _cluster.ApplyAllSteps();

        Assert.Equal((RunState.Cancelled, 0), (_cluster.GetState(children[1]), _cluster.GetUsedBytes()));
    }

    [Fact]
    public void The_children_of_a_parent_whose_retention_ends_continue()
    {
        var lease = _cluster.StartJob();
        _cluster.RunGroup(lease, 1);
        var child = _cluster.SubmitChild(lease, 0, Job("")).RunSeq;
        _cluster.AckLease(lease, AckType.Fail);

        _cluster.Advance(FailureRetentionMs);

        Assert.False(_cluster.ApplyNextSteps());
        Assert.Null(_cluster.Engine.Families.FindGroupOfChild(child));
        Assert.Equal([child], _cluster.LeaseSeqs());
    }

    [Fact]
    public void Deleting_a_namespace_drops_the_groups_of_its_dead_parents()
    {
        _cluster.Apply(new PutNamespace("other", CreateQueues: true));
        _cluster.Apply(new OpenSession(new SessionId(2, 1), "other", ["q"], Limits.DefaultSessionTtlMs, "w"));
        _cluster.Apply(new SubmitJobs("other", ["q"], [Job("")]));
        var lease = _cluster.LeaseResumable()[0];
        _cluster.RunGroup(lease, 1);
        _cluster.Apply(new SubmitJobs("other", ["q"], [_cluster.Engine.CreateChild(lease, 0, Job(""))]));
        _cluster.AckLease(_cluster.LeaseResumable()[0], AckType.Success);
        _cluster.AckLease(lease, AckType.Fail);
        _cluster.Apply(new ExpireSession(lease.Session, []));
        Assert.NotNull(_cluster.Engine.Families.FindGroup(1));

        Assert.Equal(ResultCode.Done, _cluster.Apply(new DeleteNamespace("other")).Code);

        Assert.Null(_cluster.Engine.Families.FindGroup(1));
        Assert.False(_cluster.Engine.Waits.IsPinned(2));
    }
}
