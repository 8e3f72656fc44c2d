namespace Sched.Engine;

/// <summary>The firing alerts of all namespaces.</summary>
internal sealed class AlertTable : ISnapshotPart
{
    private readonly SortedList<AlertKey, Alert> _firing = new(AlertKey.Order);

    /// <summary>All firing alerts, sorted by namespace.</summary>
    public IReadOnlyList<Alert> All => [.. _firing.Values];

    /// <summary>Applies alert changes. The result contains the number of firing alerts.</summary>
    public Result Change(ChangeAlerts change)
    {
        if (!Array.TrueForAll(change.Firing, CommandBounds.IsValid)
            || !Array.TrueForAll(change.Notifications, CommandBounds.IsValid))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        foreach (var key in change.Resolved)
        {
            _firing.Remove(key);
        }

        foreach (var alert in change.Firing)
        {
            if (_firing.TryGetValue(alert.Key, out var existing))
            {
                _firing[alert.Key] = alert with { SinceMs = existing.SinceMs, IsSilenced = existing.IsSilenced };
            }
            else if (_firing.Count < Limits.AlertsMax)
            {
                _firing.Add(alert.Key, alert with { IsSilenced = false });
            }
        }

        return Result.Of(ResultCode.Done, _firing.Count);
    }

    public Result Silence(SilenceAlert silence)
    {
        if (!_firing.TryGetValue(silence.Key, out var existing))
        {
            return Result.Of(ResultCode.AlertNotFound);
        }

        _firing[silence.Key] = existing with { IsSilenced = silence.IsSilenced };
        return Result.Of(ResultCode.Done);
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeList(
        All, new Alert(new AlertKey("", "", ""), 0, 0), SerializeAlert, alert => _firing.Add(alert.Key, alert));

    private static Alert SerializeAlert(ref SnapshotFields fields, Alert alert) => new(
        new AlertKey(
            fields.Serialize(alert.Key.Namespace),
            fields.Serialize(alert.Key.Name),
            fields.Serialize(alert.Key.Object)),
        fields.Serialize(alert.SinceMs),
        fields.Serialize(alert.Count))
    {
        Cause = fields.Serialize(alert.Cause),
        UntilMs = fields.Serialize(alert.UntilMs),
        IsSilenced = fields.Serialize(alert.IsSilenced),
    };
}
