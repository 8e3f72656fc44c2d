using Sched.Engine;
using Xunit;
using static Sched.Engine.FollowUpKind;

namespace Sched.Tests.Engine;

/// <summary>A batch reports success only for work that was done.</summary>
public sealed class BatchOutcomeTests : IDisposable
{
    private const string Open = "open-batch b on-success=s on-finish=e";

    private readonly BatchEngine _engine = new();

    public void Dispose() => _engine.Dispose();

    [Theory]
    [InlineData("submit q id=x batch=b; cancel x")]
    [InlineData("submit q id=x batch=b; delete x")]
    [InlineData("submit q id=x batch=b start-within=1")]
    [InlineData("submit q id=x batch=b unique=k; submit other unique=k conflict=replace")]
    [InlineData("submit q id=x batch=b; bulk all cancel; bulk-step 1 3 last")]
    public void A_job_that_never_ran_withholds_on_success_until_the_batch_is_accepted(string commands)
    {
        _engine.Apply($"{Open}; submit q id=a batch=b");
        _engine.RunNext("success");

        _engine.Apply($"{commands}; close-batch b");
        _engine.PassHours(0.1);

        Assert.Equal([OnBatchEnd], _engine.Callbacks);
        Assert.True(Assert.Single(_engine.Engine.Batches.ListOpenOrFailed()).HasFailed);
        Assert.Equal(ResultCode.Done, _engine.Apply("accept-batch b"));
        Assert.Equal(ResultCode.Duplicate, _engine.Apply("accept-batch b"));
        Assert.Equal([OnBatchEnd, OnBatchSuccess], _engine.Callbacks);
        Assert.Empty(_engine.Engine.Batches.ListOpenOrFailed());
    }

    [Theory]
    [InlineData("fail", "cancel x", false)]
    [InlineData("fail", "delete x", true)]
    [InlineData("fail", "bulk all cancel; bulk-step 1 3 last", true)]
    [InlineData("fail", "bulk all delete; bulk-step 1 3 last", true)]
    [InlineData("fail", "requeue x; cancel x", true)]
    [InlineData("retry", "cancel x", true)]
    public void Only_a_dead_job_that_is_cancelled_by_id_lets_the_batch_succeed(string ack, string change, bool fails)
    {
        _engine.Apply($"{Open}; submit q id=a batch=b; submit q id=x batch=b; close-batch b");
        _engine.RunNext("success");
        _engine.RunNext(ack);

        _engine.Apply(change);

        Assert.Equal(0, _engine.Engine.Queues.GetView(1).DeadCount);
        Assert.Equal(fails ? [OnBatchEnd] : [OnBatchEnd, OnBatchSuccess], _engine.Callbacks);
    }

    [Fact]
    public void A_successful_on_dead_job_does_not_count_as_the_work_of_the_batch()
    {
        _engine.Apply($"{Open}; submit q id=x batch=b on-dead=d; close-batch b");
        _engine.RunNext("fail");
        _engine.SubmitFollowUp(OnDead);
        _engine.RunNext("success");

        _engine.Apply("cancel x");

        Assert.Equal([OnBatchEnd], _engine.Callbacks);
        Assert.True(_engine.Batch!.HasFailed);
    }

    [Fact]
    public void A_batch_waits_for_the_follow_ups_of_its_jobs_across_a_restart()
    {
        _engine.Apply($"{Open}; submit q id=a batch=b on-success=next; close-batch b");
        _engine.RunNext("success");
        _engine.Restart();
        _engine.SubmitFollowUp(OnSuccess);
        Assert.Empty(_engine.Callbacks);

        _engine.RunNext("success");

        Assert.Equal([OnBatchEnd, OnBatchSuccess], _engine.Callbacks);
        Assert.Equal(2, _engine.Batch!.JobCount);
    }

    [Fact]
    public void A_rejected_follow_up_fails_the_batch()
    {
        _engine.Apply($"{Open}; submit q id=a batch=b on-success=next; close-batch b; submit other unique=k");
        _engine.RunNext("success");

        Assert.Equal(ResultCode.UniqueConflict, _engine.SubmitFollowUp(OnSuccess, "unique=k"));

        Assert.Equal([OnBatchEnd], _engine.Callbacks);
        Assert.Equal((1, true), (_engine.Batch!.RejectedFollowUpCount, _engine.Batch.HasFailed));
    }

    [Fact]
    public void A_requeued_job_of_a_failed_batch_can_add_jobs_and_its_follow_up_joins()
    {
        _engine.Apply($"{Open}; submit q id=a batch=b on-success=next; close-batch b");
        _engine.RunNext("fail");
        _engine.Apply("requeue a");
        var lease = _engine.LeaseNext();

        Assert.Equal(ResultCode.Done, _engine.Apply("submit q id=child batch=b"));
        _engine.Apply($"ack 1 {lease} success");
        _engine.SubmitFollowUp(OnSuccess);
        _engine.RunNext("success");
        Assert.Equal([OnBatchEnd], _engine.Callbacks);

        _engine.RunNext("success");
        Assert.Equal([OnBatchEnd, OnBatchSuccess], _engine.Callbacks);
    }

    [Fact]
    public void A_requeue_withdraws_an_on_dead_job_that_was_not_submitted()
    {
        _engine.Apply($"{Open}; submit q id=a batch=b on-dead=d; close-batch b");
        _engine.RunNext("fail");

        _engine.Apply("requeue a");
        _engine.RunNext("success");

        Assert.Equal([OnBatchEnd, OnBatchSuccess], _engine.Callbacks);
        Assert.Equal(1, _engine.Batch!.JobCount);
    }

    [Fact]
    public void A_cancelled_batch_drops_the_follow_ups_of_its_jobs()
    {
        _engine.Apply($"{Open}; submit q id=a batch=b on-success=next");
        var lease = _engine.LeaseNext();
        _engine.Apply($"cancel-batch b; ack 1 {lease} success");

        Assert.Equal(ResultCode.FollowUpGone, _engine.SubmitFollowUp(OnSuccess));
        Assert.Equal(0, _engine.Batch!.LiveJobCount);
        Assert.Empty(_engine.Callbacks);
    }

    [Theory]
    [InlineData("fail", "cancel run")]
    [InlineData("fail", "delete run")]
    [InlineData("retry", "cancel run")]
    [InlineData("retry", "delete run")]
    public void A_schedule_run_whose_own_job_never_succeeded_has_no_on_success(string ack, string change)
    {
        var run = _engine.StartScheduleRun();
        _engine.Apply("submit q id=part batch=b");
        _engine.RunNext("success");

        _engine.Apply($"ack 1 {run} {ack}; {change}");

        Assert.Equal(ResultCode.InvalidState, _engine.Apply("accept-batch b"));
        Assert.Equal(ack == "fail" ? [OnBatchEnd] : [], _engine.Callbacks);
    }

    [Fact]
    public void A_schedule_run_whose_jobs_expired_has_failed_until_it_is_accepted()
    {
        var run = _engine.StartScheduleRun();
        _engine.Apply($"submit q id=part batch=b start-within=1; ack 1 {run} success");

        _engine.PassHours(0.1);

        Assert.Equal([OnBatchEnd], _engine.Callbacks);
        Assert.Equal("b", Assert.Single(_engine.Engine.Batches.ListOpenOrFailed()).Name);
        Assert.Equal((0, true), (Schedule.LastSucceededAtMs, Schedule.HasLastRunFailed));
        _engine.Apply("accept-batch b");
        Assert.Equal([OnBatchEnd, OnBatchSuccess], _engine.Callbacks);
        Assert.Equal((_engine.Engine.Clock.NowMs, false), (Schedule.LastSucceededAtMs, Schedule.HasLastRunFailed));
    }

    [Fact]
    public void Cleaning_up_an_accepted_batch_is_not_another_success_of_its_schedule()
    {
        var run = _engine.StartScheduleRun();
        _engine.Apply($"submit q id=part batch=b; ack 1 {run} success");
        _engine.RunNext("fail");
        _engine.Apply("accept-batch b");
        var acceptedMs = Schedule.LastSucceededAtMs;
        _engine.PassHours(1);

        _engine.Apply("cancel part");

        Assert.Equal(acceptedMs, Schedule.LastSucceededAtMs);
    }

    [Theory]
    [InlineData("cancel run force", true)]
    [InlineData("bulk-stop cancel-batch-2; cancel run", false)]
    public void Cancelling_a_run_again_adds_force_or_restarts_a_stopped_cancellation(string again, bool isForced)
    {
        var run = _engine.StartScheduleRun();
        _engine.Apply($"submit q id=part batch=b; ack 1 {run} success");
        _engine.LeaseNext();
        _engine.Apply("cancel run");

        Assert.Equal(ResultCode.Done, _engine.Apply(again));

        _engine.Apply("bulk-step 2 3 last");
        Assert.Equal(isForced ? 0 : 1, _engine.Batch!.LiveJobCount);
        Assert.Equal(isForced ? null : true, _engine.Engine.Runs.Find(3)?.IsCancelling);
    }

    [Fact]
    public void A_run_can_be_cancelled_after_the_retention_of_its_own_job()
    {
        var run = _engine.StartScheduleRun();
        _engine.Apply($"submit q id=part batch=b delay=999000000; ack 1 {run} success");
        _engine.PassHours(25);

        Assert.Equal(ResultCode.Done, _engine.Apply("cancel run"));
        Assert.Equal(BatchStage.Cancelled, _engine.Batch!.Stage);
    }

    private ScheduleView Schedule => _engine.Engine.Schedules.Find(1)!;
}
