namespace Sched.Engine;

/// <summary>Serializes the run history in a snapshot. The outcomes themselves are in the store.</summary>
internal sealed partial class RunHistory : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        LastOutcomeNumber = fields.Serialize(LastOutcomeNumber);
        LastUnlistedOutcome = fields.Serialize(LastUnlistedOutcome);
        _lastEvictedByCluster = fields.Version >= 3 ? fields.Serialize(_lastEvictedByCluster) : 0;
        NextPurgeQueueIndex = fields.Serialize(NextPurgeQueueIndex);
        fields.Serialize(_deadRunsWithPayload);
        fields.SerializeLargeList(
            _pendingFollowUps,
            default,
            static (ref fields, pending) =>
                (fields.Serialize(pending.Seq), fields.Serialize(pending.Number), fields.Serialize(pending.Kind),
                    fields.Serialize(pending.Queue)),
            RestorePendingFollowUp);
        fields.Serialize(_replacedOutcomes);
        fields.Serialize(_deletedOutcomes);
        fields.Serialize(_openPageOutcomes);
        fields.Serialize(RewindSegmentStartPages);
        fields.SerializeList(
            _rejectedFollowUps,
            new RejectedFollowUp(new FollowUp(0, 0, 0), default, 0, 0),
            static (ref fields, rejected) => new RejectedFollowUp(
                new FollowUp(
                    fields.Serialize(rejected.FollowUp.ParentSeq), fields.Serialize(rejected.FollowUp.OutcomeNumber),
                    fields.Serialize(rejected.FollowUp.Kind)),
                fields.Serialize(rejected.Code),
                fields.Serialize(rejected.RejectedAtMs),
                fields.Version >= 2 ? fields.Serialize(rejected.NamespaceNumber) : 0),
            _rejectedFollowUps.Add);
    }

    private void RestorePendingFollowUp((long Seq, long Number, FollowUpKind Kind, uint Queue) pending)
    {
        _pendingFollowUps.Add(pending);
        _followUpsByNamespace.Add(
            queues[pending.Queue].NamespaceNumber, new FollowUp(pending.Seq, pending.Number, pending.Kind));
        PinRecord(pending.Seq);
    }
}
