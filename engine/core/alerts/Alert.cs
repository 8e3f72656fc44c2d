namespace Sched.Engine;

/// <summary>
/// A problem in a namespace that needs an operator's attention. The leader detects alerts and writes them to the log,
/// so they are replicated and survive failover. The engine only stores them.
/// </summary>
/// <param name="Key">The alert kind and the affected queue, schedule, job type or worker.</param>
/// <param name="SinceMs">When it started firing.</param>
/// <param name="Count">The number of affected jobs.</param>
public sealed record Alert(AlertKey Key, long SinceMs, long Count)
{
    /// <summary>The cause, such as the last job's error.</summary>
    public string Cause { get; init; } = "";

    /// <summary>When automatic retries of the affected jobs stop; 0 if they are not retried.</summary>
    public long UntilMs { get; init; }

    /// <summary>Whether an operator has silenced its notifications.</summary>
    public bool IsSilenced { get; init; }
}

/// <summary>Uniquely identifies an alert.</summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Name">The kind of alert, such as QUEUE_FAILING.</param>
/// <param name="Object">The name of the queue, schedule, job type or worker.</param>
public readonly record struct AlertKey(string Namespace, string Name, string Object)
{
    internal static readonly IComparer<AlertKey> Order = Comparer<AlertKey>.Create(static (a, b) =>
        string.CompareOrdinal(a.Namespace, b.Namespace) is not 0 and var bySpace ? bySpace
        : string.CompareOrdinal(a.Name, b.Name) is not 0 and var byName ? byName
        : string.CompareOrdinal(a.Object, b.Object));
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

    internal override Result Apply(JobEngine engine) => engine.Change(this);
}

/// <summary>Silences an alert until it resolves, or removes the silence.</summary>
public sealed record SilenceAlert(AlertKey Key, bool IsSilenced) : Command
{
    internal override Result Apply(JobEngine engine) => engine.AlertTable.Silence(this);

    internal override AuditRow Describe(Result result, AuditSetting[]? before) =>
        new(AuditAction.SilenceAlert, Key.Namespace, [Key.Name, Key.Object]);
}
