using System.Text;
using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>Job 1 has submitted a child under the rules of 1.0.0-rc.1, and then the cluster reaches level 3.</summary>
public sealed class Rc1MigrationTests : IDisposable
{
    private const long Parent = 1;
    private const long Child = 2;

    private readonly KeyedEngine _cluster = new(FeatureLevels.Version1, isLevel2Rc1: true);
    private readonly LeaseRef _lease;

    public Rc1MigrationTests()
    {
        _lease = _cluster.StartJob();
        _cluster.SaveText(_lease, state: "first step");
        var child = Job("") with { Id = "child"u8.ToArray(), Child = new ChildRef(_lease, "", 0) };
        Assert.Equal(Child, _cluster.SubmitOne(child).RunSeq);
    }

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("leased")]
    [InlineData("ready")]
    [InlineData("suspended")]
    [InlineData("resumed")]
    public void A_live_parent_becomes_dead_with_the_remedy(string state)
    {
        if (state == "ready")
        {
            _cluster.ReleaseStarted(_lease);
        }
        else if (state != "leased")
        {
            SuspendForChild();
        }

        if (state == "resumed")
        {
            _cluster.RunJobs(AckType.Success, Child);
            _cluster.Advance(Limits.MinSuspensionMs);
        }

        Upgrade();

        Assert.Equal(RunState.Dead, _cluster.GetState(Parent));
        Assert.Contains("requeue", Encoding.UTF8.GetString(_cluster.ReadOutcome(Parent).ResultOrError.Span));
        Assert.Equal(state == "resumed" ? RunState.Succeeded : RunState.Ready, _cluster.GetState(Child));
        Assert.NotEqual(ResultCode.Done, _cluster.AckLease(_lease, AckType.Success).Code);
    }

    [Fact]
    public void A_requeued_parent_continues_from_its_saved_state_and_frees_its_quota()
    {
        SuspendForChild();
        Upgrade();
        _cluster.RunJobs(AckType.Success, Child);

        Assert.Equal(ResultCode.Done, _cluster.RequeueJob(Parent).Code);

        Assert.Equal("waiting", _cluster.FindSavedText(Parent));
        _cluster.RunJobs(AckType.Success, Parent);
        _cluster.Advance(1_000);
        Assert.Equal(0, _cluster.GetUsedBytes());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_requeue_must_allow_a_duplicate_run_even_in_the_entry_that_raises_the_level(bool wasDead)
    {
        if (wasDead)
        {
            _cluster.AckLease(_lease, AckType.Fail);
        }

        _cluster.RaiseFeatureLevel();

        var requeue = new RequeueJobs(Namespace, Ids(Parent), AllowDuplicateRun: false);
        for (var i = 0; i < 2; i++)
        {
            var result = _cluster.Apply(requeue).Items[0];
            Assert.Equal((ResultCode.InvalidState, RunState.Dead, Parent), (result.Code, result.State, result.RunSeq));
        }

        Assert.Equal(RunState.Ready, _cluster.RequeueJob(Parent).State);
    }

    [Fact]
    public void A_bulk_delete_of_dead_jobs_that_raises_the_level_spares_the_parent()
    {
        _cluster.RaiseFeatureLevel();
        var dead = new BulkScope("", 1 << (int)RunState.Dead, IsFailedOnly: false);

        var bulk = _cluster.Apply(new StartBulkOperation(Namespace, "d", new(BulkKind.Delete), dead, default));

        Assert.Equal(ResultCode.Done, _cluster.Apply(new BulkStep(bulk.ReturnValue, 1, [Parent], default)).Code);
        Assert.Equal(RunState.Dead, _cluster.GetState(Parent));
    }

    [Fact]
    public void A_parent_that_is_being_cancelled_becomes_cancelled()
    {
        _cluster.CancelJob(Parent);

        Upgrade();

        Assert.Equal(RunState.Cancelled, _cluster.GetState(Parent));
    }

    [Fact]
    public void A_finished_parent_stays_finished()
    {
        _cluster.AckLease(_lease, AckType.Success);

        Upgrade();

        Assert.Equal(RunState.Succeeded, _cluster.GetState(Parent));
    }

    [Fact]
    public void Dependents_that_have_not_yet_heard_of_their_dependency_still_start()
    {
        const int Count = 3_000;
        using var cluster = new KeyedEngine(FeatureLevels.Version1, hasTwin: false, isLevel2Rc1: true);
        var dependency = cluster.StartJob();
        foreach (var part in Enumerable.Repeat(WaitJobs.After(dependency.Seq), Count).Chunk(Limits.MaxJobsPerSubmit))
        {
            cluster.Submit(part);
        }

        cluster.AckLease(dependency, AckType.Success);
        cluster.Restart();
        Assert.True(cluster.Engine.State.Waits.HasEvents);

        cluster.RaiseFeatureLevel();
        for (var left = Count; left > 0; left -= Limits.MaxWaitUpdatesPerEntry)
        {
            cluster.Advance(1);
        }

        Assert.False(cluster.Engine.State.Waits.HasEvents);
        Assert.Equal(Count, cluster.QueueView.ReadyCount);
    }

    private void SuspendForChild() => Assert.Equal(ResultCode.Done, _cluster.Apply(
        new SaveState(_lease, 2, "waiting"u8.ToArray(), "wait")
        {
            Suspension = new Suspension([new WaitTarget(Child, IsBatch: false)], 3_600_000),
        }).Code);

    private void Upgrade()
    {
        _cluster.RaiseFeatureLevel();
        _cluster.Advance(0);
    }
}
