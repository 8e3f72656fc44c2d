namespace Sched.Engine;

/// <summary>
/// A problem in a namespace that needs an operator's attention. The leader detects alerts and writes them to the log,
/// so they are replicated and survive failover. The engine only stores them.
/// </summary>
/// <param name="Key">The alert kind and the affected queue, schedule, job type or worker.</param>
/// <param name="FiringSinceMs">When it started firing.</param>
/// <param name="Count">The number of affected jobs.</param>
public sealed record Alert(AlertKey Key, long FiringSinceMs, long Count)
{
    /// <summary>The cause, such as the last job's error.</summary>
    public string Cause { get; init; } = "";

    /// <summary>When automatic retries of the affected jobs stop; 0 if they are not retried.</summary>
    public long RetriesEndAtMs { get; init; }

    /// <summary>Whether an operator has silenced its notifications.</summary>
    public bool IsSilenced { get; init; }
}

/// <summary>Uniquely identifies an alert.</summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Kind">The kind of alert, such as QUEUE_FAILING.</param>
/// <param name="SubjectName">The name of the queue, schedule, job type or worker.</param>
public readonly record struct AlertKey(string Namespace, string Kind, string SubjectName)
{
    internal static readonly IComparer<AlertKey> OrdinalComparer = Comparer<AlertKey>.Create(static (a, b) =>
        string.CompareOrdinal(a.Namespace, b.Namespace) is not 0 and var bySpace ? bySpace
        : string.CompareOrdinal(a.Kind, b.Kind) is not 0 and var byName ? byName
        : string.CompareOrdinal(a.SubjectName, b.SubjectName));
}

/// <summary>Fires or updates alerts, and removes resolved alerts.</summary>
/// <param name="Firing">
/// The firing alerts. An alert that already exists keeps its start time and silenced flag. New alerts are dropped when
/// the table is full.
/// </param>
/// <param name="Resolved">Resolved alerts. Unknown keys are ignored.</param>
public sealed record ChangeAlerts(Alert[] Firing, AlertKey[] Resolved) : Command
{
    /// <summary>The notifications for this change.</summary>
    public NewNotification[] Notifications { get; init; } = [];

    internal override Result Apply(JobEngine engine) => engine.ApplyChangeAlerts(this);
}

/// <summary>Silences an alert until it resolves, or removes the silence.</summary>
public sealed record SilenceAlert(AlertKey Key, bool IsSilenced) : Command
{
    internal override Result Apply(JobEngine engine) => engine.State.Alerts.SetSilenced(this);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.SilenceAlert, Key.Namespace, [Key.Kind, Key.SubjectName]);
}
