namespace Sched.Engine;

/// <summary>Serializes batches in a snapshot.</summary>
internal sealed partial class BatchTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.SerializeDeferred(
            Index.All.Select(static batch => batch.Freeze()), new BatchState(0, 0, "", 0), SerializeBatch, Restore);
        Members.SerializeFields(ref fields);
    }

    private void Restore(BatchState batch)
    {
        Index.Add(batch);
        foreach (var kind in (ReadOnlySpan<FollowUpKind>)[FollowUpKind.OnBatchEnd, FollowUpKind.OnBatchSuccess])
        {
            if (batch.FollowUpOf(kind).Stage == FollowUpStage.Pending)
            {
                _pending.Add((batch.Number, kind));
            }
        }
    }

    // Writes or reads one batch. Do not reorder the arguments or initializers, because their order defines the
    // serialized format.
    private static BatchState SerializeBatch(ref SnapshotFields fields, BatchState batch) => new(
        fields.Serialize(batch.Number),
        fields.Serialize(batch.Namespace),
        fields.Serialize(batch.Name),
        fields.Serialize(batch.ContentHash))
    {
        Stage = fields.Serialize(batch.Stage),
        OpenedBy = fields.Serialize(batch.OpenedBy),
        OpenedMs = fields.Serialize(batch.OpenedMs),
        HasCommand = fields.Serialize(batch.HasCommand),
        AddedMs = fields.Serialize(batch.AddedMs),
        DoneMs = fields.Serialize(batch.DoneMs),
        EndedMs = fields.Serialize(batch.EndedMs),
        OutcomesExpireMs = fields.Serialize(batch.OutcomesExpireMs),
        DeadExpireMs = fields.Serialize(batch.DeadExpireMs),
        Blocking = fields.Serialize(batch.Blocking),
        FirstJob = fields.Serialize(batch.FirstJob),
        FirstQueue = fields.Serialize(batch.FirstQueue),
        LastJob = fields.Serialize(batch.LastJob),
        Members = fields.Serialize(batch.Members),
        Ended = fields.Serialize(batch.Ended),
        Dismissed = fields.Serialize(batch.Dismissed),
        Rejected = fields.Serialize(batch.Rejected),
        HasSuccess = fields.Serialize(batch.HasSuccess),
        IsAccepted = fields.Serialize(batch.IsAccepted),
        Ranges = fields.Serialize(batch.Ranges),
        OnFinish = fields.SerializeRow(batch.OnFinish),
        OnSuccess = fields.SerializeRow(batch.OnSuccess),
        Run = fields.SerializeRow(batch.Run),
    };
}
