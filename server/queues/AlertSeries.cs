using Sched.Server.Health;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>A sample of <c>sched_alerts</c> for a namespace.</summary>
/// <param name="Labels">The kind, the namespace, and the alert's object if it has a label.</param>
/// <param name="Count">The number of firing alerts with these labels.</param>
internal sealed record AlertSeries(KeyValuePair<string, object?>[] Labels, long Count)
{
    /// <summary>Groups alerts into at most as many series. Silenced alerts and node alerts are excluded.</summary>
    public static AlertSeries[] Of(IEnumerable<Engine.Alert> alerts) =>
    [
        .. from alert in alerts
           where !alert.IsSilenced && alert.Key.Namespace.Length > 0

           // An alert with no object may be an "N more alerts" summary, which counts as N alerts.
           let count = alert.Key.Object.Length > 0 ? 1 : Math.Max(1, alert.Count)
           group count by LabelOf(alert.Key.Name) is null ? alert.Key with { Object = "" } : alert.Key into counts
           select new AlertSeries(LabelsOf(counts.Key), counts.Sum()),
    ];

    private static KeyValuePair<string, object?>[] LabelsOf(Engine.AlertKey key)
    {
        KeyValuePair<string, object?>[] common =
            [new("kind", key.Name), new(ClusterMetrics.NamespaceLabel, key.Namespace)];
        return key.Object.Length == 0 ? common : [.. common, new(LabelOf(key.Name)!, key.Object)];
    }

    // Prometheus keeps every series that it has seen, so short-lived objects such as batches get no label. Neither does
    // a kind that only a newer version knows.
    private static string? LabelOf(string kind) => AlertKinds.KindOf(kind)?.Subject switch
    {
        AlertSubject.Queue => "queue",
        AlertSubject.Schedule => "schedule",
        AlertSubject.JobType => "job_type",
        AlertSubject.Calendar => "calendar",
        _ => null,
    };
}
