namespace Sched.Engine;

/// <summary>
/// Audit rows, oldest first. When the list is full, a new row from a caller with at least a quarter of the rows evicts
/// one of that caller's own, so a busy caller cannot hide other callers' changes.
/// </summary>
internal sealed class AuditList(int rowsMax)
{
    private const int CallerShareDivisor = 4;

    private readonly List<AuditRow> _rows = [];
    private readonly SortedDictionary<string, int> _counts = new(StringComparer.Ordinal);

    public IReadOnlyList<AuditRow> Rows => _rows;

    public void Add(AuditRow row)
    {
        var name = NameOf(row);
        if (_rows.Count == rowsMax)
        {
            var isOverShare = _counts.GetValueOrDefault(name) >= rowsMax / CallerShareDivisor;
            RemoveAt(isOverShare ? _rows.FindIndex(old => NameOf(old) == name) : 0);
        }

        _rows.Add(row);
        _counts[name] = _counts.GetValueOrDefault(name) + 1;
    }

    /// <summary>Replaces the newest row after merging in another event from the same caller.</summary>
    public void ReplaceLast(AuditRow row) => _rows[^1] = row;

    /// <summary>
    /// Returns the caller's token name, or its address if it has no token. The suffix in parentheses is removed,
    /// because the client can set it to anything.
    /// </summary>
    public static string NameOf(AuditRow row) => row.Caller.Split(" (")[0];

    public void RemoveBefore(long steadyMs)
    {
        while (_rows.Count > 0 && _rows[0].SteadyMs <= steadyMs)
        {
            RemoveAt(0);
        }
    }

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.SerializeDeferred(_rows, AuditFields.Blank, AuditFields.Serialize, Add);

    private void RemoveAt(int index)
    {
        var name = NameOf(_rows[index]);
        _rows.RemoveAt(index);
        if (--_counts[name] == 0)
        {
            _counts.Remove(name);
        }
    }
}
