using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.WaitJobs;

namespace Sched.Tests.Engine;

/// <summary>The updates of waits that one log entry cannot apply are bounded, and delay only their namespace.</summary>
public sealed class WaitBacklogTests : IDisposable
{
    private const long Dependency = 1;
    private const int Updates = Limits.MaxWaitUpdatesPerEntry;

    private readonly KeyedEngine _cluster = new();

    public WaitBacklogTests() => _cluster.Submit("");

    private WaitTable Waits => _cluster.Engine.State.Waits;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void The_changes_of_one_target_are_merged()
    {
        AddDependents(4 * Updates);

        for (var round = 0; round < 8; round++)
        {
            FailAndRequeueDependency();
            Assert.InRange(Waits.EventCount, 1, 3);
        }

        Drain();
        Assert.Empty(Waits.ListBlocked());
    }

    [Fact]
    public void A_pass_finishes_before_the_next_starts()
    {
        AddDependents(6 * Updates);

        // The first failure and the next five entries all work on the same pass.
        FailAndRequeueDependency();
        FailAndRequeueDependency();
        _cluster.Apply(new NewTerm());

        Assert.Equal(6 * Updates, Assert.Single(Waits.ListBlocked()).Count);
    }

    [Fact]
    public void A_failure_that_was_merged_still_cancels_the_dependents_that_it_found()
    {
        AddDependents(8 * Updates);
        FailAndRequeueDependency();
        FailAndRequeueDependency();
        var before = _cluster.SubmitOne(After(WaitKind.CancelOnFailure, Dependency)).RunSeq;
        FailAndRequeueDependency();
        var after = _cluster.SubmitOne(After(WaitKind.CancelOnFailure, Dependency)).RunSeq;
        Assert.Equal(RunState.Scheduled, _cluster.GetLiveState(before));

        Drain();

        Assert.Equal(RunState.None, _cluster.GetLiveState(before));
        Assert.Equal(RunState.Scheduled, _cluster.GetLiveState(after));
    }

    [Fact]
    public void A_backlog_does_not_delay_another_namespace()
    {
        _cluster.Apply(new PutNamespace("other", CreateQueues: true));
        var dependency = _cluster.Apply(new SubmitJobs("other", ["q"], [KeyedEngine.Job("")])).Items[0].RunSeq;
        var dependent = _cluster.Apply(new SubmitJobs("other", ["q"], [After(dependency)])).Items[0].RunSeq;
        AddDependents(3 * Updates);
        _cluster.Ack(AckType.Fail, _cluster.Lease(1));

        _cluster.Apply(new CancelJobs("other", KeyedEngine.Ids(dependency), Force: false));

        Assert.Equal(RunState.None, _cluster.GetLiveState(dependent));
        Assert.True(Waits.HasEvents);
    }

    private void AddDependents(int count) => _cluster.Submit([.. Enumerable.Repeat(After(Dependency), count)]);

    private void FailAndRequeueDependency()
    {
        _cluster.Ack(AckType.Fail, Assert.Single(_cluster.Lease(1)));
        RequeueDependency();
    }

    private void RequeueDependency() =>
        _cluster.Apply(new RequeueJobs(KeyedEngine.Namespace, KeyedEngine.Ids(Dependency), AllowDuplicateRun: false));

    private void Drain()
    {
        while (Waits.HasEvents)
        {
            _cluster.Advance(0);
        }
    }
}
