namespace Sched.Engine;

/// <summary>The firing alerts of all namespaces.</summary>
internal sealed class AlertTable : ISnapshotPart
{
    private readonly SortedList<AlertKey, Alert> _firingAlertsByKey = new(AlertKey.OrdinalComparer);

    /// <summary>All firing alerts, sorted by namespace.</summary>
    public IReadOnlyList<Alert> FiringAlerts => [.. _firingAlertsByKey.Values];

    /// <summary>Applies alert changes. The result contains the number of firing alerts.</summary>
    public Result ApplyChanges(ChangeAlerts change)
    {
        if (!Array.TrueForAll(change.Firing, CommandBounds.IsValid)
            || !Array.TrueForAll(change.Notifications, CommandBounds.IsValid))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        foreach (var key in change.Resolved)
        {
            _firingAlertsByKey.Remove(key);
        }

        foreach (var alert in change.Firing)
        {
            if (_firingAlertsByKey.TryGetValue(alert.Key, out var existing))
            {
                _firingAlertsByKey[alert.Key] =
                    alert with { FiringSinceMs = existing.FiringSinceMs, IsSilenced = existing.IsSilenced };
            }
            else if (_firingAlertsByKey.Count < Limits.MaxFiringAlerts)
            {
                _firingAlertsByKey.Add(alert.Key, alert with { IsSilenced = false });
            }
        }

        return Result.FromCode(ResultCode.Done, _firingAlertsByKey.Count);
    }

    /// <summary>Relabels the alerts of a deleted namespace. They then resolve, unseen by a new one.</summary>
    public void RetireNamespace(string ns)
    {
        foreach (var alert in FiringAlerts.Where(alert => alert.Key.Namespace == ns))
        {
            var key = alert.Key with { Namespace = ns + AuditRow.DeletedSuffix };
            _firingAlertsByKey.Remove(alert.Key);
            _firingAlertsByKey[key] = alert with { Key = key };
        }
    }

    public Result SetSilenced(SilenceAlert silence)
    {
        if (!_firingAlertsByKey.TryGetValue(silence.Key, out var existing))
        {
            return Result.FromCode(ResultCode.AlertNotFound);
        }

        _firingAlertsByKey[silence.Key] = existing with { IsSilenced = silence.IsSilenced };
        return Result.FromCode(ResultCode.Done);
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeList(
        FiringAlerts,
        new Alert(new AlertKey("", "", ""), 0, 0),
        SerializeAlert,
        alert => _firingAlertsByKey.Add(alert.Key, alert));

    private static Alert SerializeAlert(ref SnapshotFields fields, Alert alert) => new(
        new AlertKey(
            fields.Serialize(alert.Key.Namespace),
            fields.Serialize(alert.Key.Kind),
            fields.Serialize(alert.Key.SubjectName)),
        fields.Serialize(alert.FiringSinceMs),
        fields.Serialize(alert.Count))
    {
        Cause = fields.Serialize(alert.Cause),
        RetriesEndAtMs = fields.Serialize(alert.RetriesEndAtMs),
        IsSilenced = fields.Serialize(alert.IsSilenced),
    };
}
