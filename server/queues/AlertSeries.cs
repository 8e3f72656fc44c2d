using Sched.Server.Health;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>A sample of <c>sched_alerts</c> for a namespace.</summary>
/// <param name="Labels">The kind, the namespace, and the alert's object if it has a label.</param>
/// <param name="FiringCount">The number of firing alerts with these labels.</param>
internal sealed record AlertSeries(KeyValuePair<string, object?>[] Labels, long FiringCount)
{
    /// <summary>Groups alerts into at most as many series. Silenced alerts and node alerts are excluded.</summary>
    public static AlertSeries[] FromAlerts(IEnumerable<Engine.Alert> alerts) =>
    [
        .. from alert in alerts
           where !alert.IsSilenced && alert.Key.Namespace.Length > 0

           // An alert with no object may be an "N more alerts" summary, which counts as N alerts.
           let count = alert.Key is { SubjectName: "", Kind: not AlertKinds.DependentsBlocked }
               ? Math.Max(1, alert.Count)
               : 1
           group count by GetObjectLabelName(alert.Key.Kind) is null ? alert.Key with { SubjectName = "" } : alert.Key
           into counts
           select new AlertSeries(GetLabels(counts.Key), counts.Sum()),
    ];

    private static KeyValuePair<string, object?>[] GetLabels(Engine.AlertKey key)
    {
        KeyValuePair<string, object?>[] common =
            [new("kind", key.Kind), new(ClusterMetrics.NamespaceLabel, key.Namespace)];
        return key.SubjectName.Length == 0 ? common : [.. common, new(GetObjectLabelName(key.Kind)!, key.SubjectName)];
    }

    // Prometheus keeps every series that it has seen, so short-lived objects such as batches get no label. Neither does
    // a kind that only a newer version knows.
    private static string? GetObjectLabelName(string kind) => AlertKinds.GetDefinition(kind).Subject switch
    {
        AlertSubject.Queue => "queue",
        AlertSubject.Schedule => "schedule",
        AlertSubject.JobType => "job_type",
        AlertSubject.Calendar => "calendar",
        _ => null,
    };
}
