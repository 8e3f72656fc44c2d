namespace Sched.Engine;

/// <summary>Serializes batches in a snapshot.</summary>
internal sealed partial class BatchTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.PassLater(
            Index.All.Select(static batch => batch.Freeze()), new BatchState(0, 0, "", 0), PassBatch, Restore);
        Members.SerializeFields(ref fields);
    }

    private void Restore(BatchState batch)
    {
        Index.Add(batch);
        foreach (var kind in (ReadOnlySpan<FollowUpKind>)[FollowUpKind.OnBatchEnd, FollowUpKind.OnBatchSuccess])
        {
            if (batch.FollowUpOf(kind).Stage == FollowUpStage.Owed)
            {
                _owed.Add((batch.Number, kind));
            }
        }
    }

    // Writes or reads one batch. Do not reorder the arguments or initializers, because their order defines the
    // serialized format.
    private static BatchState PassBatch(ref SnapshotFields fields, BatchState batch) => new(
        fields.Pass(batch.Number),
        fields.Pass(batch.Namespace),
        fields.Pass(batch.Name),
        fields.Pass(batch.ContentHash))
    {
        Stage = fields.Pass(batch.Stage),
        OpenedBy = fields.Pass(batch.OpenedBy),
        OpenedMs = fields.Pass(batch.OpenedMs),
        HasCommand = fields.Pass(batch.HasCommand),
        AddedMs = fields.Pass(batch.AddedMs),
        DoneMs = fields.Pass(batch.DoneMs),
        EndedMs = fields.Pass(batch.EndedMs),
        OutcomesExpireMs = fields.Pass(batch.OutcomesExpireMs),
        DeadExpireMs = fields.Pass(batch.DeadExpireMs),
        Blocking = fields.Pass(batch.Blocking),
        FirstJob = fields.Pass(batch.FirstJob),
        FirstQueue = fields.Pass(batch.FirstQueue),
        LastJob = fields.Pass(batch.LastJob),
        Members = fields.Pass(batch.Members),
        Ended = fields.Pass(batch.Ended),
        Dismissed = fields.Pass(batch.Dismissed),
        Rejected = fields.Pass(batch.Rejected),
        HasSuccess = fields.Pass(batch.HasSuccess),
        IsAccepted = fields.Pass(batch.IsAccepted),
        Ranges = fields.Pass(batch.Ranges),
        OnFinish = fields.PassRow(batch.OnFinish),
        OnSuccess = fields.PassRow(batch.OnSuccess),
        Run = fields.PassRow(batch.Run),
    };
}
