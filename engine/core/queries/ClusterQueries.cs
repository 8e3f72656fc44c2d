namespace Sched.Engine;

/// <summary>Queries cluster-wide state: API tokens, settings, alerts and the audit log.</summary>
public sealed class ClusterQueries
{
    private readonly TokenTable _tokens;
    private readonly ClusterSettings _settings;
    private readonly AlertTable _alerts;
    private readonly NotificationTable _notifications;
    private readonly AuditLog _auditLog;

    internal ClusterQueries(
        TokenTable tokens, ClusterSettings settings, AlertTable alerts, NotificationTable notifications,
        AuditLog audit) =>
        (_tokens, _settings, _alerts, _notifications, _auditLog) = (tokens, settings, alerts, notifications, audit);

    public IReadOnlyList<Token> ApiTokens => _tokens.Tokens;

    /// <summary>The number of the newest token, even if it was revoked; 0 if there has been none.</summary>
    public long LastApiTokenNumber => _tokens.LastNumber;

    /// <summary>The firing alerts of all namespaces.</summary>
    public IReadOnlyList<Alert> FiringAlerts => _alerts.FiringAlerts;

    /// <summary>Pending alert notifications, oldest first.</summary>
    public IReadOnlyList<Notification> PendingNotifications => _notifications.PendingNotifications;

    /// <summary>A value stored by <see cref="PutSetting"/>; empty if absent.</summary>
    public ReadOnlyMemory<byte> FindSetting(string name) => _settings.GetValueOrEmpty(name);

    /// <summary>All settings with a given name prefix, sorted by name.</summary>
    public IReadOnlyList<KeyValuePair<string, ReadOnlyMemory<byte>>> ListSettings(string prefix) =>
        _settings.ListByPrefix(prefix);

    /// <inheritdoc cref="AuditLog.ListEvents"/>
    public IReadOnlyList<AuditRow> ListAuditEvents(string ns, long before, int maxCount) =>
        _auditLog.ListEvents(ns, before, maxCount);
}
