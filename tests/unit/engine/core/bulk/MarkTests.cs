using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A bulk removal marks all its jobs before it changes any, so that it starts none of them.</summary>
public sealed class MarkTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();
    private long _number;

    private BulkView Operation => _cluster.Engine.BulkOperations.ListInNamespace(Namespace)[^1];

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(BulkKind.Cancel)]
    [InlineData(BulkKind.UndoableCancel)]
    [InlineData(BulkKind.Delete)]
    public void Removing_the_head_of_a_key_releases_only_a_job_that_is_not_selected(BulkKind kind)
    {
        _cluster.SetQueue(ordering: KeyOrdering.Block);
        _cluster.Submit("k", "k", "k");
        Start(kind);
        Search(isLast: false, 1);
        Search(isLast: true, 2);

        Sweep(1);
        Assert.Empty(_cluster.LeaseSeqs());
        Sweep(2);

        Assert.Equal([3], _cluster.LeaseSeqs());
        Assert.Equal((BulkState.Done, 2), (Operation.State, Operation.ChangedJobCount));
    }

    [Theory]
    [InlineData(WaitKind.RunOnFailure)]
    [InlineData(WaitKind.CancelOnFailure)]
    public void A_selected_dependent_does_not_start_and_is_counted_once(WaitKind onFailure)
    {
        _cluster.Submit(Job("") with { DueMs = 60_000 });
        _cluster.Submit(FamilyCommands.JobWith(new JobSpec { After = new byte[1] }) with
        {
            Dependencies = new([new WaitTarget(1, IsBatch: false)], onFailure),
        });
        Start(BulkKind.Delete);
        Search(isLast: false, 1, 2);
        Search(isLast: true);

        Sweep(1);
        Assert.Empty(_cluster.LeaseSeqs());
        Sweep(2);

        Assert.Equal((2, true), (Operation.ChangedJobCount, _cluster.ReadOutcome(2).IsDeleted));
    }

    [Fact]
    public void Other_jobs_pass_marked_jobs_and_a_stop_frees_those()
    {
        _cluster.Submit("", "", "");
        Start(BulkKind.Cancel);
        Search(isLast: false, 1, 2);
        Assert.Equal([3], _cluster.LeaseSeqs());

        _cluster.Apply(new StopBulkOperation(Namespace, Operation.StartCommand.Id));

        Assert.Equal([1, 2], _cluster.LeaseSeqs().Order());
    }

    [Fact]
    public void A_job_that_was_leased_before_it_was_marked_counts_as_rejected_by_a_delete()
    {
        _cluster.Submit("");
        Start(BulkKind.Delete);
        _cluster.Lease(1);

        Search(isLast: true, 1);

        Assert.Equal([(ResultCode.InvalidState, 1)], Operation.Rejections.Select(each => (each.Code, each.Count)));
    }

    [Theory]
    [InlineData(BulkKind.Cancel)]
    [InlineData(BulkKind.UndoableCancel)]
    [InlineData(BulkKind.Delete)]
    public void An_undo_does_not_restore_a_job_that_a_later_removal_has_selected(BulkKind kind)
    {
        _cluster.Submit("", "");
        Start(BulkKind.UndoableCancel);
        Search(isLast: true, 1, 2);
        var first = Operation.StartCommand.Id;
        Start(kind);
        Search(isLast: true, 1);

        Start(BulkKind.Undo, first);
        Search(isLast: true, 1, 2);
        _cluster.Advance(1);

        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    private void Start(BulkKind kind, string undone = "") => _number = _cluster.Apply(new StartBulkOperation(
        Namespace, $"after-{_number}", new BulkAction(kind) { CancellationId = undone }, new BulkScope("", 0, false),
        default)).ReturnValue;

    private void Search(bool isLast, params long[] seqs) => Apply(
        new BulkStep(_number, Operation.AppliedStepCount + 1, seqs, isLast ? default : new byte[] { 1 }));

    private void Sweep(long seq) => Apply(BulkStep.Sweep(_number, Operation.AppliedStepCount + 1, [seq], seq));

    private void Apply(BulkStep step) => Assert.Equal(ResultCode.Done, _cluster.Apply(step).Code);
}
