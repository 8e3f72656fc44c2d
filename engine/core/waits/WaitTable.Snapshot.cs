namespace Sched.Engine;

/// <summary>Waits and events in a snapshot. The order of the arguments and initializers defines the format.</summary>
internal sealed partial class WaitTable : ISnapshotPart
{
    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNumber = fields.Serialize(_lastNumber);
        fields.SerializeImmutable<KeyValuePair<long, WaitView>>(
            _waitsByNumber, new(0, new WaitView(0, 0, 0, default, [])), SerializeWait, read => Store(null, read.Value));
        if (fields.Version == 2)
        {
            SerializeSingleQueue(ref fields);
            return;
        }

        _lastEventNumber = fields.Serialize(_lastEventNumber);
        _lastServedNamespace = fields.Serialize(_lastServedNamespace);
        fields.SerializeImmutable<TargetEvent>(_events, default, SerializeEvent, AddEvent);
    }

    private static KeyValuePair<long, WaitView> SerializeWait(
        ref SnapshotFields fields, KeyValuePair<long, WaitView> item)
    {
        var wait = new WaitView(
            fields.Serialize(item.Value.Number),
            fields.Serialize(item.Value.RunSeq),
            fields.Serialize(item.Value.NamespaceNumber),
            fields.Serialize(item.Value.Kind),
            fields.SerializeList(item.Value.Targets, new TargetView(default, "", default), SerializeTargetView))
        {
            HasEnded = fields.Serialize(item.Value.HasEnded),
            NotBeforeSteadyMs = fields.Serialize(item.Value.NotBeforeSteadyMs),
            EndedSteadyMs = fields.Serialize(item.Value.EndedSteadyMs),
        };
        return new(wait.Number, wait);
    }

    private static TargetView SerializeTargetView(ref SnapshotFields fields, TargetView view) =>
        new(SerializeTarget(ref fields, view.Target), fields.Serialize(view.BatchName), fields.Serialize(view.Status));

    private static TargetEvent SerializeEvent(ref SnapshotFields fields, TargetEvent change) => new(
        fields.Serialize(change.Namespace),
        fields.Serialize(change.Number),
        SerializeTarget(ref fields, change.Target),
        fields.Serialize(change.Status),
        fields.Serialize(change.NextWait),
        fields.Serialize(change.LastWait));

    private static WaitTarget SerializeTarget(ref SnapshotFields fields, WaitTarget target) =>
        new(fields.Serialize(target.Seq), fields.Serialize(target.IsBatch));
}
