namespace Sched.Engine;

/// <summary>Batches and their members in a snapshot.</summary>
internal sealed partial class BatchTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.SerializeDeferred(
            Index.AllBatches.Select(static batch => batch.CloneUnlessFinal()),
            new BatchState(0, 0, "", 0),
            SerializeBatch,
            RestoreBatch);
        JobMembership.SerializeFields(ref fields);
    }

    private void RestoreBatch(BatchState batch)
    {
        Index.Add(batch);
        foreach (var kind in (ReadOnlySpan<FollowUpKind>)[FollowUpKind.OnBatchEnd, FollowUpKind.OnBatchSuccess])
        {
            if (batch.GetFollowUp(kind).Stage == FollowUpStage.Pending)
            {
                PendingFollowUps.Add(batch.NamespaceNumber, new FollowUp(batch.Number, 0, kind));
            }
        }
    }

    // Writes or reads one batch. Do not reorder the arguments or initializers, because their order defines the
    // serialized format.
    private static BatchState SerializeBatch(ref SnapshotFields fields, BatchState batch) => new(
        fields.Serialize(batch.Number),
        fields.Serialize(batch.NamespaceNumber),
        fields.Serialize(batch.Name),
        fields.Serialize(batch.ContentHash))
    {
        Stage = fields.Serialize(batch.Stage),
        OpenedBy = fields.Serialize(batch.OpenedBy),
        OpenedAtMs = fields.Serialize(batch.OpenedAtMs),
        HasCommandFollowUp = fields.Serialize(batch.HasCommandFollowUp),
        LastJobAddedAtMs = fields.Serialize(batch.LastJobAddedAtMs),
        CompletedAtMs = fields.Serialize(batch.CompletedAtMs),
        LastProgressSteadyMs = fields.Serialize(batch.LastProgressSteadyMs),
        OutcomesExpireAtMs = fields.Serialize(batch.OutcomesExpireAtMs),
        DeadJobsExpireAtMs = fields.Serialize(batch.DeadJobsExpireAtMs),
        KeyBlockingJobCount = fields.Serialize(batch.KeyBlockingJobCount),
        FirstJobSeq = fields.Serialize(batch.FirstJobSeq),
        FirstJobQueueName = fields.Serialize(batch.FirstJobQueueName),
        LastJobSeq = fields.Serialize(batch.LastJobSeq),
        JobCount = fields.Serialize(batch.JobCount),
        FinishedCountsByState = fields.Serialize(batch.FinishedCountsByState),
        CancelledDeadJobCount = fields.Serialize(batch.CancelledDeadJobCount),
        RejectedFollowUpCount = fields.Serialize(batch.RejectedFollowUpCount),
        HasSucceededJob = fields.Serialize(batch.HasSucceededJob),
        IsFailureAccepted = fields.Serialize(batch.IsFailureAccepted),
        JobRangeCount = fields.Serialize(batch.JobRangeCount),
        OnFinishFollowUp = fields.SerializeRow(batch.OnFinishFollowUp),
        OnSuccessFollowUp = fields.SerializeRow(batch.OnSuccessFollowUp),
        ScheduleRun = fields.SerializeRow(batch.ScheduleRun),
        KeyHash = fields.Version >= 4 ? fields.Serialize(batch.KeyHash) : 0,
    };
}
