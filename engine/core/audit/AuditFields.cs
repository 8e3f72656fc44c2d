namespace Sched.Engine;

/// <summary>Serializes audit rows in a snapshot.</summary>
internal static class AuditFields
{
    public static readonly AuditRow Blank = new(default, "", []);

    // Writes or reads one audit row. Do not reorder the arguments or initializers, because their order defines the
    // serialized format.
    public static AuditRow Serialize(ref SnapshotFields fields, AuditRow row) =>
        new(
            fields.Serialize(row.Action),
            fields.Serialize(row.Namespace),
            fields.SerializeList(row.Names, "", static (ref fields, name) => fields.Serialize(name)))
        {
            Number = fields.Serialize(row.Number),
            Caller = fields.Serialize(row.Caller),
            AtMs = fields.Serialize(row.AtMs),
            SteadyMs = fields.Serialize(row.SteadyMs),
            LastSeq = fields.Serialize(row.LastSeq),
            Jobs = fields.Serialize(row.Jobs),
            Before = fields.SerializeList(row.Before, new("", ""), SerializeSetting),
            After = fields.SerializeList(row.After, new("", ""), SerializeSetting),
        };

    public static ReadOnlySpan<byte> Encode(AuditRow row) => SnapshotFields.Encode([row], Blank, Serialize).Span;

    private static AuditSetting SerializeSetting(ref SnapshotFields fields, AuditSetting setting) =>
        new(fields.Serialize(setting.Name), fields.Serialize(setting.Value));
}
