namespace Sched.Engine;

/// <summary>
/// Undoable cancellations and their undos. An undo has no cursor, because it removes the jobs that it has handled from
/// the cancellation. However many undos run, each job is therefore restored at most once.
/// </summary>
internal sealed partial class BulkOperationHandler
{
    // A cancellation can be undone for longer than its operation may be listed, so its ID stays in use until then.
    private ResultCode CheckUndoRules(StartBulkOperation start) =>
        undo.Find(start.Namespace, start.Id) is not null ? ResultCode.BulkOperationIdReused
        : start.Change.HasCancellationId && undo.Find(start.Namespace, start.Change.CancellationId) is null
            ? ResultCode.BulkOperationNotFound
        : ResultCode.Done;

    // Returns null, and does nothing, for other kinds of operations.
    private UndoableCancellation? RecordCancelStep(BulkView operation) =>
        operation.StartCommand.Change.Kind == BulkKind.UndoableCancel
            ? undo.RecordCancelStep(operation.Number, GetNamespace(operation).Number, operation.StartCommand.Id)
            : null;

    // Does nothing for other kinds of operations.
    private void StartUndoOrDiscard(BulkView operation)
    {
        if (!operation.StartCommand.Change.HasCancellationId || RecordUndoStep(operation) is not { } cancellation)
        {
            return;
        }

        if (bulk.Find(cancellation.Number) is { State: BulkState.Running } running)
        {
            bulk.FinishOperation(running, BulkState.Stopped);
        }

        if (operation.StartCommand.Change.Kind == BulkKind.Discard)
        {
            undo.Expire(cancellation);
            bulk.FinishOperation(operation with { ChangedJobCount = cancellation.JobCount }, BulkState.Done);
        }
    }

    // Returns null if the cancellation has expired, even if a newer cancellation has its ID.
    private UndoableCancellation? RecordUndoStep(BulkView operation)
    {
        var cancellation = undo.Find(operation.StartCommand.Namespace, operation.StartCommand.Change.CancellationId);
        if (cancellation is null || cancellation.Number > operation.Number)
        {
            return null;
        }

        undo.RecordUndoStep(cancellation);
        return cancellation;
    }

    // Returns the number of restored jobs.
    private long ApplyUndoStep(BulkView operation, BulkStep step)
    {
        if (RecordUndoStep(operation) is not { } cancellation)
        {
            bulk.FinishOperation(operation, BulkState.Stopped);
            return 0;
        }

        var corruptSeq = step.Runs.Length == 0 ? BulkStep.FindSeq(step.Cursor) : null;
        if (corruptSeq is { } seq)
        {
            undoHandler.SkipCorruptJob(cancellation, seq);
        }

        var (restored, rejection) = step.Runs.Length == 0 && corruptSeq is null
            ? (0, ResultCode.CommandRoleRequired)
            : undoHandler.Restore(cancellation, step.Runs.AsSpan(..^step.DeferredRunCount));
        var isRejected = rejection != ResultCode.Done && cancellation.JobCount > 0;
        operation = operation with
        {
            AppliedStepCount = step.Step,
            ChangedJobCount = operation.ChangedJobCount + restored,
            Rejections = isRejected ? [new BulkRejection(rejection, cancellation.JobCount)] : [],
            Skips = cancellation.Skips,
        };
        bulk.UpdateProgress(operation);
        if (isRejected || cancellation.JobCount == 0)
        {
            bulk.FinishOperation(operation, BulkState.Done);
        }

        return restored;
    }
}
