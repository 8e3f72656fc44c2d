namespace Sched.Engine;

/// <summary>
/// Audit rows, oldest first. A full list evicts from the group with the most rows, and there from the caller with the
/// most. Each namespace is a group. The administrators' group loses rows only while it fills over half of the list.
/// </summary>
internal sealed class AuditList(ApplyContext entry, int maxRows)
{
    // No namespace has these names.
    private const string AdministrationGroup = "/administration";
    private const string SettingsGroup = "/settings";
    private const string AuthFailuresGroup = "/failures";

    private const int InitialLevelCallerDivisor = 4;

    private readonly List<AuditRow> _rows = [];
    private readonly EvictionOrder<string, long> _orderOfGroups = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, EvictionOrder<string, long>> _orderInGroup = new(StringComparer.Ordinal);

    public IReadOnlyList<AuditRow> Rows => _rows;

    public void Add(AuditRow row)
    {
        if (_rows.Count == maxRows)
        {
            RemoveAt(entry.Rules.SharesLimitsFairly ? FindEvicted() : FindEvictedAtInitialLevel(row));
        }

        var group = GetGroup(row);
        if (!_orderInGroup.TryGetValue(group, out var callers))
        {
            _orderInGroup.Add(group, callers = new(StringComparer.Ordinal));
        }

        _rows.Add(row);
        callers.Add(GetCallerName(row), row.EventNumber);
        if (group != AdministrationGroup)
        {
            _orderOfGroups.Add(group, row.EventNumber);
        }
    }

    /// <summary>Replaces the newest row after merging in another event from the same caller and namespace.</summary>
    public void ReplaceLast(AuditRow row) => _rows[^1] = row;

    /// <summary>Replaces every row. The rows keep their order.</summary>
    public void ReplaceAll(Converter<AuditRow, AuditRow> change)
    {
        var rows = _rows.ConvertAll(change);
        while (_rows.Count > 0)
        {
            Forget(_rows[^1]);
            _rows.RemoveAt(_rows.Count - 1);
        }

        rows.ForEach(Add);
    }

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

    // A namespace's operator changes a setting with each notification channel, and anyone can fail to authenticate.
    private static string GetGroup(AuditRow row) => row.Action switch
    {
        AuditAction.CreateNamespace or AuditAction.ChangeNamespace or AuditAction.DeleteNamespace =>
            AdministrationGroup,
        AuditAction.ChangeSetting => SettingsGroup,
        AuditAction.AuthFailed => AuthFailuresGroup,
        _ => row.Namespace.Length == 0 ? AdministrationGroup : row.Namespace,
    };

    private int FindEvicted()
    {
        var group = _rows.Count - _orderOfGroups.Count > maxRows / 2
            ? AdministrationGroup
            : GetGroup(_rows[FindIndex(_orderOfGroups.Next)]);
        return FindIndex(_orderInGroup[group].Next);
    }

    // A caller with at least a quarter of the rows evicts its own oldest row, and any other caller the oldest row.
    private int FindEvictedAtInitialLevel(AuditRow row)
    {
        var name = GetCallerName(row);
        return _orderInGroup.Values.Sum(callers => callers.CountOf(name)) >= maxRows / InitialLevelCallerDivisor
            ? _rows.FindIndex(old => GetCallerName(old) == name)
            : 0;
    }

    private int FindIndex(long eventNumber) => _rows.FindIndex(row => row.EventNumber == eventNumber);

    private void RemoveAt(int index)
    {
        Forget(_rows[index]);
        _rows.RemoveAt(index);
    }

    private void Forget(AuditRow row)
    {
        var group = GetGroup(row);
        _orderInGroup[group].Remove(GetCallerName(row), row.EventNumber);
        if (_orderInGroup[group].Count == 0)
        {
            _orderInGroup.Remove(group);
        }

        if (group != AdministrationGroup)
        {
            _orderOfGroups.Remove(group, row.EventNumber);
        }
    }
}
