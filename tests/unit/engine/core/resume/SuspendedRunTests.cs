using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A handler saves its state and waits for other jobs without a lease. Job 1 waits for job 2.</summary>
public sealed class SuspendedRunTests : IDisposable
{
    private const long TimeoutMs = 60_000;

    private static readonly WaitTarget Second = new(2, IsBatch: false);

    private readonly KeyedEngine _cluster = new();

    private RunView Run => _cluster.Engine.Runs.Find(1)!.Value;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(AckType.Success, TargetStatus.Succeeded, true)]
    [InlineData(AckType.Success, TargetStatus.Succeeded, false)]
    [InlineData(AckType.Fail, TargetStatus.Failed, true)]
    [InlineData(AckType.Cancel, TargetStatus.Cancelled, false)]
    public void The_job_starts_again_after_its_target_finishes_but_not_within_a_second(
        AckType ack, TargetStatus status, bool finishesFirst)
    {
        var (waiter, target) = StartBoth();
        if (finishesFirst)
        {
            _cluster.AckLease(target, ack);
        }

        Assert.Equal(ResultCode.Done, Suspend(waiter, Second).Code);
        _cluster.AckLease(target, ack);

        _cluster.Advance(Limits.MinSuspensionMs - 1);
        Assert.Empty(_cluster.LeaseResumable());
        _cluster.Advance(1);
        Assert.Equal(1, Assert.Single(_cluster.LeaseResumable()).Seq);
        Assert.Equal(1, Run.Attempts);
        var wait = _cluster.Engine.Waits.FindSuspension(1)!;
        Assert.Equal((status, false), (wait.Targets[0].Status, wait.HasTimedOut));
    }

    [Fact]
    public void The_job_starts_again_at_its_timeout()
    {
        Suspend(StartBoth().Waiter, Second);

        _cluster.Advance(TimeoutMs - 1);
        Assert.Equal(RunState.Scheduled, Run.State);
        _cluster.Advance(1);

        Assert.Single(_cluster.LeaseResumable());
        Assert.True(_cluster.Engine.Waits.FindSuspension(1)!.HasTimedOut);
    }

    [Fact]
    public void A_suspension_does_not_use_up_the_maximum_age()
    {
        var policy = new RunPolicy(5, 1_000, 1_000) { MaxAgeMs = TimeoutMs / 2 };
        _cluster.Submit(Job("") with { Spec = Job("").Spec with { Policy = policy } }, Job(""));
        Suspend(_cluster.LeaseResumable(2)[0], Second);
        _cluster.Advance(TimeoutMs);

        Assert.Equal(RunState.Scheduled, _cluster.AckLease(_cluster.LeaseResumable()[0], AckType.Retry).State);
    }

    [Fact]
    public void The_lease_is_revoked_but_a_repeated_suspension_is_a_duplicate()
    {
        var (waiter, _) = StartBoth();
        Suspend(waiter, Second);

        Assert.Equal(ResultCode.Duplicate, Suspend(waiter, Second).Code);
        Assert.Equal(ResultCode.LeaseLost, _cluster.SaveText(waiter, 2).Code);
        Assert.Equal(ResultCode.LeaseLost, _cluster.AckLease(waiter, AckType.Success).Code);
        Assert.Equal(1, _cluster.Engine.SavedStates.Find(1)!.SuspensionCount);
    }

    [Fact]
    public void A_suspension_with_a_used_number_is_rejected()
    {
        var (waiter, _) = StartBoth();
        _cluster.SaveText(waiter);

        Assert.Equal(ResultCode.InvalidState, Suspend(waiter, Second).Code);
        Assert.Equal(RunState.Leased, Run.State);
    }

    [Theory]
    [InlineData(0, ResultCode.TargetNotFound)]
    [InlineData(long.MaxValue, ResultCode.TargetNotFound)]
    [InlineData(1, ResultCode.WaitCycle)]
    [InlineData(2, ResultCode.WaitCycle)]
    public void A_rejected_suspension_saves_nothing_and_keeps_the_lease(long target, ResultCode expected)
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        _cluster.Submit("a", "a");

        Assert.Equal(expected, Suspend(_cluster.LeaseResumable()[0], new WaitTarget(target, IsBatch: false)).Code);
        Assert.Null(_cluster.Engine.SavedStates.Find(1));
        Assert.Equal(RunState.Leased, Run.State);
    }

    [Fact]
    public void The_job_cannot_wait_for_its_own_batch()
    {
        var batch = _cluster.Apply(new OpenBatch(Namespace, new NewJob { Id = "b"u8.ToArray() })).ReturnValue;
        _cluster.Submit(Job("") with { BatchName = "b"u8.ToArray() });

        Assert.Equal(
            ResultCode.WaitCycle, Suspend(_cluster.LeaseResumable()[0], new WaitTarget(batch, IsBatch: true)).Code);
    }

    [Fact]
    public void The_job_keeps_the_head_of_its_ordered_key()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        _cluster.Submit("a", "b", "a");
        var leases = _cluster.LeaseResumable(3);
        Suspend(leases[0], Second);
        _cluster.AckLease(leases[1], AckType.Success);
        Assert.Empty(_cluster.LeaseResumable());

        _cluster.Advance(Limits.MinSuspensionMs);

        Assert.Equal(1, Assert.Single(_cluster.LeaseResumable(3)).Seq);
    }

    [Fact]
    public void A_cancelling_job_is_cancelled_instead()
    {
        var (waiter, _) = StartBoth();
        _cluster.Apply(new CancelJobs(Namespace, Ids(1), Force: false));

        var result = Suspend(waiter, Second);

        Assert.Equal((ResultCode.Done, 1L), (result.Code, result.ReturnValue));
        AssertFinishedWithoutRemains();
    }

    [Fact]
    public void A_job_cannot_wait_for_the_job_that_waits_for_its_unique_key()
    {
        var job = Job("");
        var rule = new UniqueRule("u"u8.ToArray(), UniqueScope.WhileActive, UniqueConflict.Latest);
        job = job with { Spec = job.Spec with { Unique = rule } };
        _cluster.Submit(job);
        var lease = _cluster.LeaseResumable()[0];
        _cluster.Submit(job);

        Assert.Equal(ResultCode.WaitCycle, Suspend(lease, Second).Code);

        _cluster.AckLease(lease, AckType.Success);
        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void A_requeue_leaves_a_suspended_job_unchanged_even_after_a_failed_attempt()
    {
        _cluster.AckLease(StartBoth().Waiter, AckType.Retry);
        _cluster.Advance(Run.DueMs - _cluster.ClockMs);
        Suspend(_cluster.LeaseResumable()[0], Second);

        var requeue = new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false);
        Assert.Equal(ResultCode.Done, _cluster.Apply(requeue).Items[0].Code);
        Assert.Equal(ResultCode.InvalidState, _cluster.Apply(requeue with { StartsOver = true }).Items[0].Code);

        Assert.Equal((RunState.Scheduled, "s"), (Run.State, _cluster.FindSavedText(1)));
        Assert.False(_cluster.Engine.Waits.FindSuspension(1)!.HasEnded);
    }

    [Fact]
    public void Starting_over_after_the_target_has_finished_does_not_shorten_the_suspension_below_a_second()
    {
        var (waiter, target) = StartBoth();
        Suspend(waiter, Second);
        _cluster.AckLease(target, AckType.Success);
        _cluster.Advance(100);

        var startOver = new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false) { StartsOver = true };
        Assert.Equal(ResultCode.Done, _cluster.Apply(startOver).Items[0].Code);
        Assert.Equal(ResultCode.Done, _cluster.Apply(startOver).Items[0].Code);

        Assert.Null(_cluster.Engine.Waits.FindSuspension(1));
        _cluster.Advance(Limits.MinSuspensionMs - 101);
        Assert.Empty(_cluster.LeaseResumable());
        _cluster.Advance(1);
        Assert.Equal(1, Assert.Single(_cluster.LeaseResumable()).Seq);
    }

    [Fact]
    public void The_number_of_suspensions_is_limited_until_a_requeue()
    {
        using var cluster = new KeyedEngine(hasTwin: false);
        cluster.Submit("", "");
        var lease = cluster.LeaseResumable(2)[0];
        for (var i = 0; i < Limits.MaxSuspensionsPerJob; i++)
        {
            cluster.Apply(CreateSuspension(lease, Second, Limits.MinSuspensionMs));
            cluster.Advance(Limits.MinSuspensionMs);
            lease = Assert.Single(cluster.LeaseResumable());
        }

        Assert.Equal(ResultCode.TooManySuspensions, cluster.Apply(CreateSuspension(lease, Second, TimeoutMs)).Code);
        cluster.AckLease(lease, AckType.Fail);
        cluster.Apply(new RequeueJobs(Namespace, Ids(1), AllowDuplicateRun: false));
        Assert.Equal(
            ResultCode.Done, cluster.Apply(CreateSuspension(cluster.LeaseResumable()[0], Second, TimeoutMs)).Code);
    }

    private static SaveState CreateSuspension(LeaseRef lease, WaitTarget target, long timeoutMs) =>
        new(lease, 1, "s"u8.ToArray(), "wait") { Suspension = new Suspension([target], timeoutMs) };

    private Result Suspend(LeaseRef lease, WaitTarget target) =>
        _cluster.Apply(CreateSuspension(lease, target, TimeoutMs));

    private (LeaseRef Waiter, LeaseRef Target) StartBoth()
    {
        _cluster.Submit("", "");
        var leases = _cluster.LeaseResumable(2);
        return (leases[0], leases[1]);
    }

    private void AssertFinishedWithoutRemains()
    {
        Assert.False(_cluster.Engine.Runs.IsLive(1));
        Assert.Null(_cluster.Engine.SavedStates.Find(1));
        Assert.Null(_cluster.Engine.Waits.FindSuspension(1));
        Assert.False(_cluster.Engine.Waits.IsPinned(2));
    }
}
