using Sched.Engine;

namespace Sched.Tests.Model;

/// <content>Batches and their follow-ups.</content>
internal sealed partial class ModelState
{
    public ModelBatch? FindBatch(string space, string name) =>
        Batches.Find(batch => batch.Namespace == space && batch.Name == name);

    /// <summary>A batch's pending follow-ups.</summary>
    public IEnumerable<FollowUpKind> FollowUpsOf(ModelBatch batch) => batch.Wants.Concat(OwedBy(batch));

    public IEnumerable<FollowUpKind> OwedBy(ModelBatch batch) =>
        new[] { FollowUpKind.OnBatchEnd, FollowUpKind.OnBatchSuccess }.Where(
            kind => Owed.ContainsKey((batch.Number, kind)));

    public void RemoveBatches(Predicate<ModelBatch> isRemoved)
    {
        foreach (var batch in Batches.FindAll(isRemoved))
        {
            DropFollowUps(batch);
            Batches.Remove(batch);
            Waits.NoteChange(batch.AsTarget, TargetStatus.Gone);
            batch.Members.ToList().ForEach(static run => run.Batch = null);
        }
    }

    /// <summary>
    /// Updates a batch's state after one of its jobs finished or was dropped, or after the batch was closed or its
    /// failures were accepted.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="ended">
    /// The job that finished, if any. If it is the schedule run that opened the batch, the caller has already updated
    /// the schedule.
    /// </param>
    public void NoteProgress(ModelBatch batch, ModelRun? ended = null)
    {
        batch.EndedMs = SteadyMs;
        CompleteIfDone(batch);
        ReportStatus(batch);
        if (batch is { IsQuiet: true, Run: { } first } && first != ended)
        {
            Follow(first);
        }
    }

    // A batch is done when it is closed and all its jobs have finished.
    private void CompleteIfDone(ModelBatch batch)
    {
        if (batch is not { IsClosed: true, IsCancelled: false, IsQuiet: true })
        {
            return;
        }

        batch.IsDone = true;
        foreach (var kind in batch.Wants.Where(kind => kind == FollowUpKind.OnBatchSuccess
            ? !batch.HasFailed
            : batch.Run is null || batch.RunOutcome is RunState.Dead or RunState.Unknown).Order().ToArray())
        {
            batch.Wants.Remove(kind);
            Owed[(batch.Number, kind)] = 0;
            NewlyOwedByBatches.Add(new FollowUp(batch.Number, 0, kind));
        }
    }

    /// <summary>Starts a bulk operation that cancels all jobs in a batch.</summary>
    public Action<StartBulkOperation> StartCancel { get; set; } = static _ => { };

    /// <summary>The batch opened by a schedule run.</summary>
    public static ModelBatch? BatchOpenedBy(ModelRun run) => run.Batch?.Run == run ? run.Batch : null;

    /// <summary>Cancels a batch with all its jobs.</summary>
    public void CancelAll(ModelBatch batch, bool isForced)
    {
        Cancel(batch);
        StartCancel(new StartBulkOperation(
            batch.Namespace, $"cancel-batch-{batch.Number}", new BulkAction(BulkKind.Cancel, IsForced: isForced),
            new BulkScope("", 0, IsFailedOnly: false, batch.Number), default));
    }

    public void Cancel(ModelBatch batch)
    {
        (batch.IsCancelled, batch.EndedMs) = (true, SteadyMs);
        DropFollowUps(batch);
        ReportStatus(batch);
    }

    public void DropFollowUps(ModelBatch batch)
    {
        batch.Wants.Clear();
        Owed.Remove((batch.Number, FollowUpKind.OnBatchEnd));
        Owed.Remove((batch.Number, FollowUpKind.OnBatchSuccess));
    }
}
