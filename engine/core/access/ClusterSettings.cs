namespace Sched.Engine;

/// <summary>
/// Sets a cluster setting that is opaque to the engine, such as dashboard login options. An empty value removes it.
/// </summary>
public sealed record PutSetting(string Name, ReadOnlyMemory<byte> Value) : Command
{
    /// <summary>
    /// The <see cref="HashOf"/> of the value to replace; null to replace any value. If the setting has another value,
    /// the result is <see cref="ResultCode.ChangedConcurrently"/>.
    /// </summary>
    public ulong? Replaces { get; init; }

    /// <summary>Identifies a setting's value. An absent setting has an empty value.</summary>
    public static ulong HashOf(ReadOnlyMemory<byte> value) => ContentHash.HashBytes(value.Span);

    internal override Result Apply(JobEngine engine) => engine.State.Settings.Put(this);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.ChangeSetting, "", [Name]);
}

/// <summary>The cluster settings stored by <see cref="PutSetting"/>.</summary>
internal sealed class ClusterSettings : ISnapshotPart
{
    private readonly SortedDictionary<string, ReadOnlyMemory<byte>> _valuesByName = new(StringComparer.Ordinal);

    /// <summary>Returns an empty value if the setting is absent.</summary>
    public ReadOnlyMemory<byte> GetValueOrEmpty(string name) => _valuesByName.GetValueOrDefault(name);

    /// <summary>All settings with a given name prefix, sorted by name.</summary>
    public IReadOnlyList<KeyValuePair<string, ReadOnlyMemory<byte>>> ListByPrefix(string prefix) =>
        [.. _valuesByName.Where(setting => setting.Key.StartsWith(prefix, StringComparison.Ordinal))];

    public Result Put(PutSetting put)
    {
        var isNew = !put.Value.IsEmpty && !_valuesByName.ContainsKey(put.Name);
        if (!CommandBounds.IsValid(put) || (isNew && _valuesByName.Count == Limits.MaxClusterSettings))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        if (put.Replaces is { } expected && expected != PutSetting.HashOf(GetValueOrEmpty(put.Name)))
        {
            return Result.FromCode(ResultCode.ChangedConcurrently);
        }

        if (put.Value.IsEmpty)
        {
            _valuesByName.Remove(put.Name);
        }
        else
        {
            _valuesByName[put.Name] = put.Value.ToArray();
        }

        return Result.FromCode(ResultCode.Done);
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeList(
        _valuesByName,
        new("", default),
        static (ref fields, setting) => new(fields.Serialize(setting.Key), fields.Serialize(setting.Value)),
        setting => _valuesByName.Add(setting.Key, setting.Value));
}
