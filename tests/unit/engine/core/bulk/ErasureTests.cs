using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>An erasure alternates between searches and sweeps, until a search finds nothing.</summary>
public sealed class ErasureTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    private BulkView Erasure => _cluster.Engine.BulkOperations.ListInNamespace(Namespace)[^1];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Erasing_a_running_head_starts_no_marked_job_and_a_search_follows_each_sweep_across_restarts()
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        _cluster.Submit("k", "k");
        var lease = Assert.Single(_cluster.Lease(1));
        Start();
        Search(1, 2);

        Sweep(1);
        Assert.Empty(_cluster.LeaseSeqs());
        Assert.Equal(ResultCode.LeaseLost, _cluster.Ack(AckType.Success, lease)[0].Code);
        _cluster.Submit("k");
        Sweep(2);
        Search(2, 3);
        Sweep(2, 3);
        Assert.Equal(BulkState.Running, Erasure.State);
        Search();

        Assert.Equal((BulkState.Done, 3), (Erasure.State, Erasure.ChangedJobCount));
        Assert.Equal("k", Erasure.StartCommand.Change.Key);
        Assert.All([1L, 2, 3], seq => Assert.True(_cluster.ReadOutcome(seq).IsDeleted));
    }

    private void Start() => _cluster.Apply(new StartBulkOperation(
        Namespace, "e", new BulkAction(BulkKind.Erase) { Key = "k" }, new BulkScope("", 0, false), default));

    private void Search(params long[] seqs) =>
        Apply(new BulkStep(Erasure.Number, Erasure.AppliedStepCount + 1, seqs, default));

    private void Sweep(params long[] seqs) =>
        Apply(BulkStep.Sweep(Erasure.Number, Erasure.AppliedStepCount + 1, seqs, seqs[^1]));

    private void Apply(BulkStep step)
    {
        Assert.Equal(ResultCode.Done, _cluster.Apply(step).Code);
        _cluster.Restart();
    }
}
