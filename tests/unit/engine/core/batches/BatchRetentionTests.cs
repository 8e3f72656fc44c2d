using Sched.Engine;
using Xunit;
using static Sched.Engine.FollowUpKind;

namespace Sched.Tests.Engine;

/// <summary>No retention setting makes a batch repeat work, get stuck, or lose a follow-up.</summary>
public sealed class BatchRetentionTests : IDisposable
{
    private const string Add = "submit q id=a batch=b once=yes";

    private readonly BatchEngine _engine = new();

    public void Dispose() => _engine.Dispose();

    [Theory]
    [InlineData("success", "term")]
    [InlineData("fail", "term")]
    [InlineData("success", "delete a")]
    public void The_id_of_an_expired_job_stays_taken_while_its_batch_is_open(string ack, string change)
    {
        _engine.Apply($"queue q keep=1 keep-failed=1; open-batch b; {Add}");
        _engine.RunNext(ack);
        _engine.Apply(change);

        _engine.PassHours(25);
        _engine.Restart();

        Assert.Equal(ResultCode.JobNotFound, _engine.Apply("cancel a"));
        Assert.Equal(ResultCode.JobIdReused, _engine.Apply("submit q id=a"));
        Assert.Equal(ResultCode.Duplicate, _engine.Apply(Add));
        Assert.Equal(1, _engine.Batch!.JobCount);
    }

    [Theory]
    [InlineData(1, 24)]
    [InlineData(72, 72)]
    public void Name_and_ids_become_free_together(int keptHours, int freeAfterHours)
    {
        _engine.Apply($"queue q keep={keptHours}; open-batch b; {Add}; close-batch b");
        _engine.RunNext("success");

        _engine.PassHours(freeAfterHours - 0.5);
        Assert.Equal((ResultCode.Duplicate, ResultCode.Duplicate), (_engine.Apply("open-batch b"), _engine.Apply(Add)));

        _engine.PassHours(0.5);
        Assert.Equal((ResultCode.Done, ResultCode.Done), (_engine.Apply("open-batch b"), _engine.Apply(Add)));
    }

    [Fact]
    public void A_failed_batch_waits_as_long_as_its_dead_job_can_be_requeued()
    {
        _engine.Apply($"queue q keep-failed=720; open-batch b on-success=s; {Add}; close-batch b");
        _engine.RunNext("fail");
        _engine.PassHours(719);

        _engine.Apply("requeue a");
        _engine.RunNext("success");

        Assert.Equal([OnBatchSuccess], _engine.Callbacks);
    }

    [Theory]
    [InlineData("accept-batch b", true)]
    [InlineData("cancel-batch b", false)]
    public void A_batch_whose_dead_job_has_expired_can_be_accepted_or_cancelled(string command, bool succeeds)
    {
        _engine.Apply($"queue q keep-failed=1; open-batch b on-success=s; {Add}; close-batch b");
        _engine.RunNext("fail");
        _engine.PassHours(2);

        Assert.Equal(ResultCode.Done, _engine.Apply(command));

        Assert.Equal(succeeds ? [OnBatchSuccess] : [], _engine.Callbacks);
        Assert.Empty(_engine.Engine.Batches.ListOpenOrFailed());
    }

    [Fact]
    public void A_batch_is_retained_until_its_follow_up_is_submitted()
    {
        _engine.Apply("open-batch b on-success=s; close-batch b");

        _engine.PassHours(1_000);
        _engine.Restart();

        Assert.NotNull(_engine.Batch);
        Assert.Equal(ResultCode.Done, _engine.SubmitFollowUp(OnBatchSuccess));
        _engine.Apply("advance");
        Assert.Null(_engine.Batch);
    }
}
