using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>The descendants of job 1 are cancelled when it is cancelled or deleted, or starts over.</summary>
public sealed class FamilyCancellationTests : IDisposable
{
    private const long Root = 1;

    private readonly KeyedEngine _cluster = new();

    public enum Change
    {
        Cancel,
        Delete,
        StartOver,
    }

    public static TheoryData<Change> Changes => [.. Enum.GetValues<Change>()];

    public void Dispose() => _cluster.Dispose();

    [Theory, MemberData(nameof(Changes))]
    public void Waiting_and_dead_descendants_are_cancelled_and_running_descendants_are_asked_to_stop(Change change)
    {
        var children = _cluster.AwaitChildren(StartRoot(), 3);
        var grandchildren = _cluster.AwaitChildren(_cluster.LeaseJob(children[0]), 3);
        _cluster.RunJobs(AckType.Success, children[1]);
        _cluster.RunJobs(AckType.Fail, children[2], grandchildren[0]);
        var running = _cluster.LeaseJob(grandchildren[1]);

        Apply(change);
        _cluster.ApplyAllSteps();

        Assert.True(_cluster.GetRun(running.Seq).IsCancelling);
        Assert.Equal(RunState.Cancelled, _cluster.AckLease(running, AckType.Retry).State);
        Assert.Equal([RunState.Cancelled, RunState.Succeeded, RunState.Cancelled], children.Select(_cluster.GetState));
        Assert.All(grandchildren, seq => Assert.Equal(RunState.Cancelled, _cluster.GetState(seq)));
        Assert.Equal(_cluster.Engine.Runs.LiveCount, _cluster.GetUsedBytes());
    }

    [Theory, MemberData(nameof(Changes))]
    public void Before_the_first_step_no_descendant_can_submit_children_or_be_requeued(Change change)
    {
        var child = _cluster.AwaitChildren(StartRoot(), 1)[0];
        var grandchildren = _cluster.AwaitChildren(_cluster.LeaseJob(child), 3);
        var (admitted, other) = (_cluster.LeaseJob(grandchildren[0]), _cluster.LeaseJob(grandchildren[1]));
        _cluster.RunGroup(admitted, 1);
        _cluster.RunJobs(AckType.Fail, grandchildren[2]);

        Apply(change);

        Assert.Equal(ResultCode.InvalidState, _cluster.SubmitChild(admitted, 0, Job("")).Code);
        Assert.Equal(ResultCode.InvalidState, _cluster.RequeueJob(grandchildren[2]).Code);
        var result = _cluster.RunGroup(other, 1);
        Assert.Equal((ResultCode.Suspended, 1), (result.Code, result.ReturnValue));
        Assert.Equal(RunState.Cancelled, _cluster.GetState(other.Seq));
    }

    [Theory, MemberData(nameof(Changes))]
    public void Before_the_first_step_no_waiting_descendant_is_leased(Change change)
    {
        var child = _cluster.AwaitChildren(StartRoot(), 2)[0];
        _cluster.AwaitChildren(_cluster.LeaseJob(child), 2);

        Apply(change);

        Assert.Equal(change == Change.StartOver ? [Root] : [], _cluster.LeaseResumable().Select(each => each.Seq));
    }

    [Fact]
    public void A_child_that_succeeds_after_its_parent_was_cancelled_stays_successful()
    {
        var lease = _cluster.LeaseJob(_cluster.AwaitChildren(StartRoot(), 1)[0]);
        Apply(Change.Cancel);
        _cluster.ApplyAllSteps();

        Assert.Equal(RunState.Succeeded, _cluster.AckLease(lease, AckType.Success).State);
    }

    [Fact]
    public void A_parent_that_starts_over_gets_new_children_while_the_old_children_stop()
    {
        var old = _cluster.LeaseJob(_cluster.AwaitChildren(StartRoot(), 1)[0]);
        Apply(Change.StartOver);

        var children = _cluster.AwaitChildren(_cluster.LeaseJob(Root), 2);
        _cluster.ApplyAllSteps();
        _cluster.AckLease(old, AckType.Cancel);

        Assert.NotEqual(_cluster.ReadIds(old.Seq)[0].Id.ToArray(), _cluster.ReadIds(children[0])[0].Id.ToArray());
        Assert.Equal(RunState.Scheduled, _cluster.GetState(Root));
        _cluster.RunJobs(AckType.Success, children);
        Assert.Equal([RunState.Succeeded, RunState.Succeeded], _cluster.ListOutcomes(Root));
    }

    [Fact]
    public void Starting_over_revokes_the_token_of_a_lost_lease()
    {
        var lease = StartRoot();
        _cluster.RunGroup(lease, 1);
        _cluster.ReplaceSession();

        Apply(Change.StartOver);

        Assert.Equal(ResultCode.LeaseLost, _cluster.AckLease(lease, AckType.Success).Code);
        Assert.Empty(_cluster.Engine.Families.ListGroups(Root));
    }

    private LeaseRef StartRoot() => _cluster.StartJob(UniqueJob(UniqueConflict.Replace));

    private void Apply(Change change) => Assert.Equal(ResultCode.Done, (change switch
    {
        Change.Cancel => _cluster.CancelJob(Root),
        Change.Delete => _cluster.DeleteJob(Root),
        _ => _cluster.RequeueJob(Root, startsOver: true),
    }).Code);
}
