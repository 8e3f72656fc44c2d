namespace Sched.Engine;

/// <summary>
/// Audit rows, oldest first. When the list is full, a new row from a caller with at least a quarter of the rows evicts
/// one of that caller's own, so a busy caller cannot hide other callers' changes.
/// </summary>
internal sealed class AuditList(int maxRows)
{
    private const int MaxRowsPerCallerDivisor = 4;

    private readonly List<AuditRow> _rows = [];
    private readonly SortedDictionary<string, int> _rowCountsByCaller = new(StringComparer.Ordinal);

    public IReadOnlyList<AuditRow> Rows => _rows;

    public void Add(AuditRow row)
    {
        var name = GetCallerName(row);
        if (_rows.Count == maxRows)
        {
            var isOverShare = _rowCountsByCaller.GetValueOrDefault(name) >= maxRows / MaxRowsPerCallerDivisor;
            RemoveAt(isOverShare ? _rows.FindIndex(old => GetCallerName(old) == name) : 0);
        }

        _rows.Add(row);
        _rowCountsByCaller[name] = _rowCountsByCaller.GetValueOrDefault(name) + 1;
    }

    /// <summary>Replaces the newest row after merging in another event from the same caller.</summary>
    public void ReplaceLast(AuditRow row) => _rows[^1] = row;

    /// <summary>
    /// Returns the caller's token name, or its address if it has no token. The suffix in parentheses is removed,
    /// because the client can set it to anything.
    /// </summary>
    public static string GetCallerName(AuditRow row) => row.Caller.Split(" (")[0];

    public void RemoveOlderThan(long steadyMs)
    {
        while (_rows.Count > 0 && _rows[0].SteadyMs <= steadyMs)
        {
            RemoveAt(0);
        }
    }

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.SerializeDeferred(_rows, AuditFields.EmptyRow, AuditFields.SerializeRow, Add);

    private void RemoveAt(int index)
    {
        var name = GetCallerName(_rows[index]);
        _rows.RemoveAt(index);
        if (--_rowCountsByCaller[name] == 0)
        {
            _rowCountsByCaller.Remove(name);
        }
    }
}
