using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;
using static Sched.Tests.Engine.WaitJobs;

namespace Sched.Tests.Engine;

/// <summary>Jobs that wait for their dependencies.</summary>
public sealed class DependentRunTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_diamond_runs_in_order_and_returns_its_quota()
    {
        _cluster.Submit(Job(""), After(1), After(1));
        Assert.Equal(RunState.Scheduled, _cluster.SubmitOne(After(2, 3)).State);
        Assert.Equal([2, 3], _cluster.Engine.Waits.ListWaiters(new WaitTarget(1, IsBatch: false), 10));

        _cluster.Ack(AckType.Success, Assert.Single(_cluster.Lease(9)));
        var middle = _cluster.Lease(9);
        Assert.Equal([2, 3], middle.Select(static run => run.Seq));
        _cluster.Ack(AckType.Success, middle[0]);
        Assert.Empty(_cluster.Lease(9));
        _cluster.Ack(AckType.Success, middle[1]);
        _cluster.Ack(AckType.Success, Assert.Single(_cluster.Lease(9)));

        Assert.Equal(0, _cluster.GetUsedBytes());
    }

    [Fact]
    public void A_dependency_that_succeeds_in_a_plain_block_releases_its_dependent()
    {
        _cluster.Submit(Job(""), After(1));
        var dependency = Assert.Single(_cluster.Lease(9));
        byte[] bitmap = [1];

        _cluster.Apply(new AckRuns(1, dependency.Token, 1, bitmap, []));

        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Theory]
    [InlineData(WaitKind.WaitOnFailure, AckType.Fail, RunState.Scheduled)]
    [InlineData(WaitKind.WaitOnFailure, AckType.Cancel, RunState.None)]
    [InlineData(WaitKind.CancelOnFailure, AckType.Fail, RunState.None)]
    [InlineData(WaitKind.CancelOnFailure, AckType.Success, RunState.Ready)]
    [InlineData(WaitKind.RunOnFailure, AckType.Fail, RunState.Ready)]
    [InlineData(WaitKind.RunOnFailure, AckType.Cancel, RunState.Ready)]
    public void The_kind_decides_whether_the_dependency_finishes_before_or_after_the_submission(
        WaitKind kind, AckType ack, RunState expected)
    {
        _cluster.Submit(Job(""), After(kind, 1));
        _cluster.Ack(ack, _cluster.Lease(1));
        _cluster.Submit(After(kind, 1, 1));

        Assert.Equal((expected, expected), (_cluster.GetLiveState(2), _cluster.GetLiveState(3)));
    }

    [Fact]
    public void A_blocked_dependent_is_released_after_a_requeue_of_its_dependency()
    {
        _cluster.Submit(Job(""), After(1));
        _cluster.Ack(AckType.Fail, _cluster.Lease(1));
        Assert.Equal([new BlockedDependents(1, 1, 2)], _cluster.Engine.Waits.ListBlocked());

        _cluster.Apply(new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false));
        Assert.Empty(_cluster.Engine.Waits.ListBlocked());
        _cluster.Ack(AckType.Success, _cluster.Lease(1));

        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_blocked_dependent_is_cancelled_when_the_retention_of_its_dependency_ends()
    {
        _cluster.Submit(Job(""), After(1));
        _cluster.Ack(AckType.Fail, _cluster.Lease(1));

        _cluster.Advance(Limits.DefaultFailureRetentionHours * RetentionPolicy.HourMs);

        Assert.Equal((0, 0), (_cluster.Engine.Runs.LiveCount, _cluster.GetUsedBytes()));
        Assert.Equal(ResultCode.TargetNotFound, _cluster.SubmitOne(After(1)).Code);
    }

    [Theory]
    [InlineData(AckType.Success, RunState.Scheduled, RunState.Ready)]
    [InlineData(AckType.Cancel, RunState.None, RunState.None)]
    public void A_dependent_that_is_not_due_waits_for_its_due_time_but_is_cancelled_immediately(
        AckType ack, RunState early, RunState due)
    {
        _cluster.Submit(Job(""), After(1) with { DueMs = 5_000 });
        _cluster.Ack(ack, _cluster.Lease(1));
        Assert.Equal(early, _cluster.GetLiveState(2));

        _cluster.Advance(5_000);
        Assert.Equal(due, _cluster.GetLiveState(2));
    }

    [Fact]
    public void A_dependent_stays_held_when_it_is_rescheduled_requeued_or_moved()
    {
        _cluster.Submit(Job(""), After(1) with { DueMs = 5_000 });
        Command[] changes =
        [
            new RescheduleJobs(Namespace, Ids(2), 0, DueIsDelay: true, AllowDuplicateRun: false),
            new RequeueJobs(Namespace, Ids(2), AllowDuplicateRun: false),
            new MoveJobs(Namespace, Ids(2), "other"),
        ];
        foreach (var change in changes)
        {
            Assert.Equal(RunState.Scheduled, _cluster.Apply(change).Items[0].State);
        }

        _cluster.Advance(5_000);
        Assert.Equal(RunState.Scheduled, _cluster.GetLiveState(2));
        _cluster.Ack(AckType.Success, _cluster.Lease(1));
        Assert.Equal(RunState.Ready, _cluster.GetLiveState(2));
    }

    [Fact]
    public void A_dependent_joins_the_line_of_its_ordered_key_when_it_is_released()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        _cluster.Submit(Job("k"), After(1) with { Spec = After(1).Spec with { Key = "k"u8.ToArray() } }, Job("k"));

        foreach (var expected in new long[] { 1, 3, 2 })
        {
            Assert.Equal(expected, _cluster.Ack(AckType.Success, Assert.Single(_cluster.Lease(9)))[0].RunSeq);
        }
    }

    [Fact]
    public void A_pin_keeps_the_ID_of_a_dependency_until_its_dependents_cannot_run_again()
    {
        var dependency = Job("") with { Id = "p"u8.ToArray() };
        _cluster.Submit(dependency, After(1));
        _cluster.Ack(AckType.Success, _cluster.Lease(1));
        _cluster.Advance(Limits.DefaultSuccessRetentionHours * RetentionPolicy.HourMs);

        Assert.Equal(ResultCode.Duplicate, _cluster.SubmitOne(dependency).Code);
        Assert.Equal(RunState.Ready, _cluster.SubmitOne(After(1)).State);
        Assert.Equal(2 + (2 * Limits.QuotaBytesPerWaitTarget) + Limits.MaxInlineResultBytes, _cluster.GetUsedBytes());

        _cluster.Apply(new CancelJobs(Namespace, [.. Ids(2), .. Ids(3)], Force: false));
        Assert.Equal(ResultCode.Done, _cluster.SubmitOne(dependency).Code);
    }

    [Fact]
    public void A_repeated_submission_is_a_duplicate_even_if_its_dependency_is_unknown()
    {
        _cluster.Submit(Job(""), After(1) with { Id = "d"u8.ToArray() });

        Assert.Equal(ResultCode.Duplicate, _cluster.SubmitOne(After(9) with { Id = "d"u8.ToArray() }).Code);
        long[] unknown = [-1, 0, 3, long.MaxValue];
        Assert.All(unknown, seq => Assert.Equal(ResultCode.TargetNotFound, _cluster.SubmitOne(After(seq)).Code));
    }

    [Fact]
    public void A_dependent_waits_for_a_closed_batch_until_its_failure_is_accepted()
    {
        var name = "b"u8.ToArray();
        _cluster.Apply(new OpenBatch(Namespace, new NewJob { Id = name }));
        _cluster.Submit(Job("") with { BatchName = name });
        Assert.Equal(ResultCode.BatchOpen, _cluster.SubmitOne(AfterBatch(1)).Code);

        _cluster.Apply(new CloseBatch(Namespace, "b"));
        Assert.Equal(ResultCode.WaitCycle, _cluster.SubmitOne(AfterBatch(1) with { BatchName = name }).Code);
        _cluster.Submit(AfterBatch(1));
        Assert.Equal(ResultCode.WaitCycle, _cluster.SubmitOne(After(3) with { BatchName = name }).Code);

        _cluster.Ack(AckType.Fail, _cluster.Lease(1));
        Assert.Single(_cluster.Engine.Waits.ListBlocked());
        _cluster.Apply(new AcceptBatch(Namespace, "b"));
        Assert.Equal([3], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_dependent_cannot_take_the_unique_key_of_its_dependency()
    {
        _cluster.Submit(Unique(Job("")));
        Assert.Equal(ResultCode.WaitCycle, _cluster.SubmitOne(Unique(After(1))).Code);

        Assert.Single(_cluster.LeaseResumable());
        Assert.Equal(ResultCode.WaitCycle, _cluster.SubmitOne(Unique(After(1))).Code);

        static NewJob Unique(NewJob job) => job with
        {
            Spec = job.Spec with { Unique = new(new byte[1], UniqueScope.WhileActive, UniqueConflict.Latest) },
        };
    }

    [Fact]
    public void A_dependent_cannot_replace_an_indirect_dependency()
    {
        var rule = new UniqueRule(new byte[1], UniqueScope.WhileActive, UniqueConflict.Replace);
        var unique = Job("") with { Spec = Job("").Spec with { Unique = rule } };
        _cluster.Submit(unique, After(1));

        var result = _cluster.SubmitOne(After(2) with { Spec = After(2).Spec with { Unique = rule } });

        Assert.Equal(ResultCode.WaitCycle, result.Code);
        Assert.Equal(ResultCode.Done, _cluster.SubmitOne(unique).Code);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_dependent_cannot_take_the_key_of_an_indirect_dependency_that_is_leased_or_in_a_batch(
        bool isLeased, bool isInBatch)
    {
        var rule = new UniqueRule(new byte[1], UniqueScope.WhileActive, UniqueConflict.Latest);
        var (name, first) = ("b"u8.ToArray(), Job("") with { Spec = Job("").Spec with { Unique = rule } });
        _cluster.Apply(new OpenBatch(Namespace, new NewJob { Id = name }));
        _cluster.Submit(isInBatch ? first with { BatchName = name } : first);
        _cluster.Apply(new CloseBatch(Namespace, "b"));
        _cluster.Submit(isInBatch ? AfterBatch(1) : After(2));
        if (isLeased)
        {
            Assert.Equal([2], _cluster.LeaseSeqs());
        }

        var result = _cluster.SubmitOne(After(3) with { Spec = After(3).Spec with { Unique = rule } });

        Assert.Equal(ResultCode.WaitCycle, result.Code);
    }

    [Fact]
    public void A_dependent_takes_a_key_that_an_awaited_job_has_released()
    {
        var rule = new UniqueRule(new byte[1], UniqueScope.WhilePending, UniqueConflict.ReturnExisting);
        _cluster.Submit(Job("") with { Spec = Job("").Spec with { Unique = rule } }, After(1));
        Assert.Equal([1], _cluster.LeaseSeqs());
        _cluster.Submit(Job(""));

        var result = _cluster.SubmitOne(After(3) with { Spec = After(3).Spec with { Unique = rule } });

        Assert.Equal(ResultCode.Done, result.Code);
    }

    [Fact]
    public void A_released_dependent_does_not_overtake_an_overdue_job_of_its_ordered_key()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        var dependent = After(1) with { Spec = After(1).Spec with { Key = "k"u8.ToArray() } };
        _cluster.Submit(Job(""), dependent, Job("k") with { DueMs = 1_000 });
        var dependency = _cluster.Lease(1);
        _cluster.ClockMs += 2_000;

        _cluster.Ack(AckType.Success, dependency);
        _cluster.Advance(0);

        foreach (var expected in new long[] { 3, 2 })
        {
            Assert.Equal(expected, _cluster.Ack(AckType.Success, Assert.Single(_cluster.Lease(9)))[0].RunSeq);
        }
    }

    [Theory]
    [InlineData(0, RunState.Scheduled)]
    [InlineData(60_000, RunState.Dead)]
    public void The_maximum_age_counts_from_the_release(long afterReleaseMs, RunState expected)
    {
        var policy = new RunPolicy(5, 1_000, 1_000) { MaxAgeMs = 60_000 };
        _cluster.Submit(Job(""), After(1) with { Spec = After(1).Spec with { Policy = policy } });
        _cluster.Advance(120_000);
        _cluster.Ack(AckType.Success, _cluster.Lease(1));
        _cluster.Advance(afterReleaseMs);

        Assert.Equal(expected, _cluster.Ack(AckType.Retry, _cluster.Lease(1))[0].State);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Limits.DefaultSuccessRetentionHours)]
    public void A_pinned_job_can_be_deleted_and_only_a_new_wait_sees_that(int afterHours)
    {
        _cluster.Submit(Job(""), After(1));
        _cluster.Ack(AckType.Success, _cluster.Lease(1));
        _cluster.Advance(afterHours * RetentionPolicy.HourMs);

        Assert.Equal(ResultCode.Done, _cluster.Apply(new DeleteJobs(Namespace, Ids(1))).Items[0].Code);

        _cluster.Submit(After(WaitKind.RunOnFailure, 1));
        Assert.Equal(TargetStatus.Succeeded, _cluster.Engine.Waits.FindDependencies(2)!.Targets[0].Status);
        Assert.Equal(TargetStatus.Deleted, _cluster.Engine.Waits.FindDependencies(3)!.Targets[0].Status);
    }

    [Fact]
    public void Inconsistent_dependencies_are_out_of_bounds()
    {
        _cluster.Submit("");
        NewJob[] jobs =
        [
            After(1) with { Dependencies = null }, After(1) with { Spec = default }, After(),
            After(WaitKind.Suspension, 1),
        ];

        Assert.All(jobs, job => Assert.Equal(ResultCode.OutOfBounds, _cluster.SubmitOne(job).Code));
    }

    [Fact]
    public void A_timeout_ends_a_suspension_even_if_a_stale_ticket_fires_first()
    {
        _cluster.Submit(Job("") with { DueMs = 5_000 }, Job("") with { DueMs = 9_000 });
        _cluster.Apply(new RescheduleJobs(Namespace, Ids(1), 0, DueIsDelay: true, AllowDuplicateRun: false));
        var suspension = new Suspension([new WaitTarget(2, IsBatch: false)], 5_000);
        _cluster.Apply(new SaveState(_cluster.LeaseResumable()[0], 1, default, "") { Suspension = suspension });

        _cluster.Advance(5_000);

        Assert.True(_cluster.Engine.Waits.FindSuspension(1)!.HasTimedOut);
    }

    [Fact]
    public void A_partly_applied_event_survives_a_snapshot()
    {
        _cluster.Submit([Job(""), .. Enumerable.Repeat(After(1), Limits.MaxWaitUpdatesPerEntry + 1)]);
        _cluster.Ack(AckType.Fail, _cluster.Lease(1));
        Assert.Equal(Limits.MaxWaitUpdatesPerEntry, _cluster.Engine.Waits.ListBlocked()[0].Count);

        _cluster.Submit(After(1));

        Assert.Equal(Limits.MaxWaitUpdatesPerEntry + 2, _cluster.Engine.Waits.ListBlocked()[0].Count);
    }

    [Theory]
    [InlineData(100_000, false)]
    [InlineData(10_000, true)]
    public void Many_dependents_are_released_and_a_long_chain_is_cancelled_in_bounded_steps(int count, bool isChain)
    {
        using var cluster = new KeyedEngine(hasTwin: false);
        cluster.Submit("");
        foreach (var part in Enumerable.Range(1, count).Chunk(Limits.MaxJobsPerSubmit))
        {
            cluster.Submit(Array.ConvertAll(part, seq => After(isChain ? seq : 1)));
        }

        cluster.Ack(isChain ? AckType.Cancel : AckType.Success, cluster.Lease(1));
        for (var left = count - Limits.MaxWaitUpdatesPerEntry; left > 0; left -= Limits.MaxWaitUpdatesPerEntry)
        {
            Assert.Equal(left, cluster.QueueView.ScheduledCount);
            Assert.True(cluster.Engine.DueRunQueries.NextDueMs <= cluster.ClockMs + 1);
            cluster.Advance(1);
        }

        Assert.Equal(0, cluster.QueueView.ScheduledCount);
        Assert.Equal(isChain ? 0 : count, cluster.QueueView.ReadyCount);
    }
}
