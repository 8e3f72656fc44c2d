using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Job 1 has the largest group, and no log entry does more than a bounded part of the work.</summary>
public sealed class LargeFamilyTests : IDisposable
{
    private const long Parent = 1;
    private const int Count = Limits.MaxChildrenPerGroup;

    private readonly KeyedEngine _cluster = new(hasTwin: false);
    private readonly long[] _children;

    public LargeFamilyTests() => _children = _cluster.AwaitChildren(_cluster.StartJob(), Count);

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void The_parent_gets_all_outcomes_in_order_and_its_children_are_dropped_in_bounded_steps()
    {
        AckChildren(AckType.Success);
        _cluster.Restart();
        Assert.Equal(
            _children.Select(static (seq, i) => (i, seq, RunState.Succeeded)),
            _cluster.ListChildren(Parent).Select(static child => (child.Index, child.Seq, child.State)));

        _cluster.AckLease(Assert.Single(_cluster.LeaseResumable()), AckType.Success);
        for (var left = Count - Limits.MaxUnpinsPerEntry; left > 0; left -= Limits.MaxUnpinsPerEntry)
        {
            Assert.Equal(left, _children.Count(_cluster.Engine.Waits.IsPinned));
            Assert.True(_cluster.Engine.DueRunQueries.NextDueMs <= _cluster.ClockMs + 1);
            _cluster.Restart();
            _cluster.Advance(1);
        }

        Assert.Equal(0, _cluster.GetUsedBytes());
    }

    [Fact]
    public void The_children_are_cancelled_in_bounded_steps_across_a_restart()
    {
        _cluster.CancelJob(Parent);
        for (var left = Count; left > 0; left -= Limits.MaxChildrenPerStep)
        {
            Assert.Equal(left, _cluster.Engine.Runs.LiveCount);
            Assert.True(_cluster.ApplyNextSteps());
            if (left == Count)
            {
                _cluster.Restart();
            }
        }

        Assert.Equal((0, false), (_cluster.Engine.Runs.LiveCount, _cluster.ApplyNextSteps()));
    }

    [Fact]
    public void The_parent_waits_for_the_last_step_of_a_requeue_even_if_no_child_is_live()
    {
        AckChildren(AckType.Fail);
        _cluster.FailUncaught(Parent);
        _cluster.RequeueJob(Parent);

        for (var left = Count; left > 0; left -= Limits.MaxChildrenPerStep)
        {
            Assert.Equal(RunState.Scheduled, _cluster.GetState(Parent));
            Assert.True(_cluster.ApplyNextSteps());
            Assert.Equal(Math.Min(left, Limits.MaxChildrenPerStep), _cluster.QueueView.ReadyCount);
            AckChildren(AckType.Success);
        }

        Assert.Equal(RunState.Ready, _cluster.GetState(Parent));
        Assert.Equal(Count, _cluster.Engine.Families.FindGroup(Parent, "g")!.Counts.Succeeded);
    }

    // A worker that cannot read saved state gets only the children.
    private void AckChildren(AckType type)
    {
        while (_cluster.Lease(500) is [_, ..] runs)
        {
            _cluster.Ack(type, runs);
        }
    }
}
