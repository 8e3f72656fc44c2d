using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;
using static Sched.Tests.Engine.WaitJobs;

namespace Sched.Tests.Engine;

/// <summary>Batches as the targets of waits. Job 3 waits for batch 1, which contains job 2.</summary>
public sealed class AwaitedBatchTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    private bool IsBatchKept => _cluster.Engine.Batches.Find(1, "b") is not null;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_cancelled_batch_is_pending_until_its_jobs_have_finished()
    {
        var member = Start(WaitKind.RunOnFailure);

        var cancel = StartBulkOperation.ForBatchCancellation(Namespace, _cluster.Engine.Batches.Find(1)!);
        _cluster.Apply(new CloseBatch(Namespace, "b") { Cancel = cancel });
        Assert.Equal(RunState.Scheduled, _cluster.GetLiveState(3));

        _cluster.Ack(AckType.Success, member);
        Assert.Equal(RunState.Ready, _cluster.GetLiveState(3));
        Assert.Equal(TargetStatus.Cancelled, _cluster.Engine.Waits.FindDependencies(3)!.Targets[0].Status);
    }

    [Theory]
    [InlineData(RunState.Succeeded, TargetStatus.Succeeded)]
    [InlineData(RunState.Dead, TargetStatus.Failed)]
    [InlineData(RunState.Cancelled, TargetStatus.Cancelled)]
    [InlineData(RunState.Expired, TargetStatus.Expired)]
    public void The_batch_of_a_schedule_run_has_the_status_of_the_run(RunState state, TargetStatus expected)
    {
        var batch = new BatchState(1, 1, "b", 0) { Stage = BatchStage.Done, JobCount = 1 };
        batch.ScheduleRun = new BatchScheduleRun { IsScheduleRunBatch = true, OwnJobState = state };
        batch.AdjustFinishedCount(state, 1);

        Assert.Equal(expected, batch.WaitStatus);
    }

    [Fact]
    public void A_succeeded_batch_is_kept_until_its_dependent_cannot_run_again()
    {
        _cluster.Ack(AckType.Success, Start(WaitKind.WaitOnFailure));

        _cluster.Advance(2 * Limits.DefaultSuccessRetentionHours * RetentionPolicy.HourMs);
        Assert.True(IsBatchKept);

        _cluster.Ack(AckType.Success, _cluster.Lease(1));
        _cluster.Advance(1);
        Assert.False(IsBatchKept);
    }

    [Fact]
    public void A_failed_batch_expires_and_its_blocked_dependent_is_cancelled()
    {
        _cluster.Ack(AckType.Fail, Start(WaitKind.WaitOnFailure));

        _cluster.Advance(Limits.DefaultFailureRetentionHours * RetentionPolicy.HourMs);

        Assert.Equal((false, RunState.None), (IsBatchKept, _cluster.GetLiveState(3)));
    }

    private RunRef Start(WaitKind kind)
    {
        var (name, dependent) = ("b"u8.ToArray(), AfterBatch(1));
        _cluster.Apply(new OpenBatch(Namespace, new NewJob { Id = name }));
        _cluster.Submit(Job("") with { BatchName = name });
        _cluster.Apply(new CloseBatch(Namespace, "b"));
        _cluster.Submit(dependent with { Dependencies = dependent.Dependencies! with { Kind = kind } });
        return Assert.Single(_cluster.Lease(9));
    }
}
