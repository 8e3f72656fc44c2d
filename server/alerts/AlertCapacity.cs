using Sched.Engine;

namespace Sched.Server.Alerts;

/// <summary>
/// Shares the <see cref="Limits.MaxFiringAlerts"/> firing alerts between namespaces. When the limit is reached, a new
/// alert evicts an alert of the namespace that has the most, so that no namespace can keep other alerts from firing.
/// </summary>
internal static class AlertCapacity
{
    /// <summary>Removes from <paramref name="changes"/> the alerts for which there is no capacity.</summary>
    /// <param name="firing">The alerts that are already firing.</param>
    /// <param name="changes">New alerts, and updates of firing alerts.</param>
    /// <returns>The firing alerts that must be removed before the changes are written.</returns>
    public static AlertKey[] DropAlertsOverLimit(IEnumerable<Alert> firing, List<Alert> changes)
    {
        AlertKey[] before = [.. firing.OrderBy(static alert => alert.FiringSinceMs).Select(static alert => alert.Key)];
        var (kept, bySpace) = (new HashSet<AlertKey>(), new Dictionary<string, List<AlertKey>>());
        foreach (var key in before.Union(changes.Select(static alert => alert.Key)))
        {
            var namespaceKeys = bySpace[key.Namespace] = bySpace.GetValueOrDefault(key.Namespace) ?? [];
            if (kept.Count >= Limits.MaxFiringAlerts)
            {
                // Node alerts have no namespace and always take precedence. Namespaces that differ by one alert do not
                // evict each other's alerts, or they would take turns on every check.
                var largestGroup = bySpace.Where(static each => each.Key.Length > 0).Select(static each => each.Value)
                    .MaxBy(static keys => keys.Count) ?? [];
                if (largestGroup.Count <= (key.Namespace.Length == 0 ? 0 : namespaceKeys.Count + 1))
                {
                    continue;
                }

                // Evict the newest alert, but keep "N more alerts" summaries for as long as possible.
                var index = Math.Max(0, largestGroup.FindLastIndex(static each => each.SubjectName.Length > 0));
                kept.Remove(largestGroup[index]);
                largestGroup.RemoveAt(index);
            }

            namespaceKeys.Add(key);
            kept.Add(key);
        }

        changes.RemoveAll(alert => !kept.Contains(alert.Key));
        return Array.FindAll(before, key => !kept.Contains(key));
    }
}
