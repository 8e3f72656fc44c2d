namespace Sched.Engine;

/// <summary>Serializes audit rows in a snapshot.</summary>
internal static class AuditFields
{
    public static readonly AuditRow EmptyRow = new(default, "", []);

    // Writes or reads one audit row. Do not reorder the arguments or initializers, because their order defines the
    // serialized format.
    public static AuditRow SerializeRow(ref SnapshotFields fields, AuditRow row) =>
        new(
            fields.Serialize(row.Action),
            fields.Serialize(row.Namespace),
            fields.SerializeList(row.ObjectNames, "", static (ref fields, name) => fields.Serialize(name)))
        {
            EventNumber = fields.Serialize(row.EventNumber),
            Caller = fields.Serialize(row.Caller),
            OccurredAtMs = fields.Serialize(row.OccurredAtMs),
            SteadyMs = fields.Serialize(row.SteadyMs),
            LastRunSeq = fields.Serialize(row.LastRunSeq),
            ChangedJobCount = fields.Serialize(row.ChangedJobCount),
            OldSettings = fields.SerializeList(row.OldSettings, new("", ""), SerializeSetting),
            NewSettings = fields.SerializeList(row.NewSettings, new("", ""), SerializeSetting),
        };

    public static ReadOnlySpan<byte> EncodeRow(AuditRow row) =>
        SnapshotFields.EncodeList([row], EmptyRow, SerializeRow, version: 1).Span;

    private static AuditSetting SerializeSetting(ref SnapshotFields fields, AuditSetting setting) =>
        new(fields.Serialize(setting.Name), fields.Serialize(setting.Value));
}
