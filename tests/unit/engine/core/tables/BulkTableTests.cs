using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Bulk operations expire, and batch cancellations do not count toward the limit on other bulk operations.
/// </summary>
public sealed class BulkTableTests : IDisposable
{
    private readonly ModelCheckedEngine _engine = new();

    public BulkTableTests() => _engine.Apply(0, ModelCheckedEngine.Genesis);

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void A_finished_operation_expires_without_another_start()
    {
        _engine.Apply(0, Requeue("a"), new StopBulkOperation("default", "a"));
        _engine.Restart();

        _engine.Apply(Limits.BulkOperationRetentionMs - 1, new AdvanceTime(long.MaxValue));
        Assert.Single(_engine.Engine.BulkOperations.RetainedOperations);
        _engine.Apply(Limits.BulkOperationRetentionMs, new AdvanceTime(long.MaxValue));
        Assert.Empty(_engine.Engine.BulkOperations.RetainedOperations);
    }

    [Fact]
    public void A_completed_batch_cancellation_leaves_no_row()
    {
        CancelBatch("b");

        _engine.Apply(
            0, new BulkStep(Assert.Single(_engine.Engine.BulkOperations.RetainedOperations).Number, 1, [], default));

        Assert.Empty(_engine.Engine.BulkOperations.RetainedOperations);
    }

    [Fact]
    public void Batch_cancellations_and_other_operations_have_separate_limits()
    {
        for (var i = 0; i < Limits.MaxRunningBulkOperations; i++)
        {
            Assert.Equal(ResultCode.Done, CancelBatch($"b{i}"));
            Assert.Equal(ResultCode.Done, _engine.Apply(0, Requeue($"r{i}"))[0].Code);
        }

        _engine.Restart();
        Assert.Equal(ResultCode.Done, CancelBatch("last"));
        Assert.Equal(ResultCode.TooManyBulkOperations, _engine.Apply(0, Requeue("last"))[0].Code);
    }

    private static StartBulkOperation Requeue(string id) =>
        new("default", id, new BulkAction(BulkKind.Requeue), new BulkScope("", 0, IsFailedOnly: true), default);

    private ResultCode CancelBatch(string name)
    {
        var opened = _engine.Apply(0, new OpenBatch("default", new NewJob { Id = Encoding.UTF8.GetBytes(name) }));
        var cancel =
            StartBulkOperation.ForBatchCancellation("default", _engine.Engine.Batches.Find(opened[0].ReturnValue)!);
        return _engine.Apply(0, new CloseBatch("default", name) { Cancel = cancel })[0].Code;
    }
}
