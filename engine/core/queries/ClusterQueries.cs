namespace Sched.Engine;

/// <summary>Queries cluster-wide state: API tokens, settings, alerts and the audit log.</summary>
public sealed class ClusterQueries
{
    private readonly TokenTable _tokens;
    private readonly ClusterSettings _settings;
    private readonly AlertTable _alerts;
    private readonly NotificationTable _notifications;
    private readonly AuditLog _audit;

    internal ClusterQueries(
        TokenTable tokens, ClusterSettings settings, AlertTable alerts, NotificationTable notifications,
        AuditLog audit) =>
        (_tokens, _settings, _alerts, _notifications, _audit) = (tokens, settings, alerts, notifications, audit);

    public IReadOnlyList<Token> Tokens => _tokens.All;

    /// <summary>The firing alerts of all namespaces.</summary>
    public IReadOnlyList<Alert> Alerts => _alerts.All;

    /// <summary>Pending alert notifications, oldest first.</summary>
    public IReadOnlyList<Notification> Notifications => _notifications.All;

    /// <summary>A value stored by <see cref="PutSetting"/>; empty if absent.</summary>
    public ReadOnlyMemory<byte> FindSetting(string name) => _settings.Find(name);

    /// <summary>All settings with a given name prefix, sorted by name.</summary>
    public IReadOnlyList<KeyValuePair<string, ReadOnlyMemory<byte>>> ListSettings(string prefix) =>
        _settings.List(prefix);

    /// <inheritdoc cref="AuditLog.List"/>
    public IReadOnlyList<AuditRow> ListAudit(string space, long before, int countMax) =>
        _audit.List(space, before, countMax);
}
