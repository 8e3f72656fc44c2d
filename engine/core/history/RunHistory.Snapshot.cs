namespace Sched.Engine;

/// <summary>Serializes the run history in a snapshot. The outcomes themselves are in the store.</summary>
internal sealed partial class RunHistory : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        LastOutcome = fields.Serialize(LastOutcome);
        OutcomeFloor = fields.Serialize(OutcomeFloor);
        NextQueue = fields.Serialize(NextQueue);
        fields.Serialize(_deadPayloads);
        fields.SerializeLargeList(
            _followUps,
            default,
            static (ref fields, pending) =>
                (fields.Serialize(pending.Seq), fields.Serialize(pending.Number), fields.Serialize(pending.Kind),
                    fields.Serialize(pending.Queue)),
            Restore);
        fields.Serialize(_replacedOutcomes);
        fields.Serialize(_deletedOutcomes);
        fields.Serialize(_newestOutcomes);
        fields.Serialize(SegmentStarts);
        fields.SerializeList(
            _rejected,
            new RejectedFollowUp(new FollowUp(0, 0, 0), default, 0),
            static (ref fields, rejected) => new RejectedFollowUp(
                new FollowUp(
                    fields.Serialize(rejected.FollowUp.Seq), fields.Serialize(rejected.FollowUp.Number),
                    fields.Serialize(rejected.FollowUp.Kind)),
                fields.Serialize(rejected.Code),
                fields.Serialize(rejected.AtMs)),
            _rejected.Add);
    }

    private void Restore((long Seq, long Number, FollowUpKind Kind, uint Queue) pending)
    {
        _followUps.Add(pending);
        PinRecord(pending.Seq);
    }
}
