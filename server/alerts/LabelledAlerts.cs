using System.Text;
using Sched.Engine;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Schedules;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Alerts;

/// <summary>
/// Matches alerts to channels that filter by label. Queues and job types have no labels, so their alerts are matched by
/// the labels of the schedules that use them.
/// </summary>
internal static class LabelledAlerts
{
    // Bounds the time for which one namespace's schedules delay the alerts of all namespaces.
    private const long MaxBytesReadPerNamespace = 256 << 20;

    /// <summary>Returns pairs of channel name and matching alert.</summary>
    /// <param name="node">The node. It reads only the schedules of namespaces with a notification to send.</param>
    /// <param name="channels">The channels. Channels without labels are skipped.</param>
    /// <param name="alerts">The alerts to send notifications for.</param>
    public static async Task<HashSet<(string Target, AlertKey Alert)>> MatchChannelsAsync(
        Replica node, IEnumerable<NotificationChannel> channels, HashSet<AlertKey> alerts)
    {
        var found = new HashSet<(string, AlertKey)>();
        NotificationChannel[] labelled = [.. channels.Where(static channel => channel.Labels.Count > 0)];
        var bytesLeftByNamespace = node.Host.Read(engine => alerts.Select(static key => key.Namespace).Distinct()
            .Where(ns => labelled.Any(channel => channel.Namespaces.Count == 0 || channel.Namespaces.Contains(ns)))
            .Select(ns => engine.Namespaces.TryGetNumber(ns, out var number) ? number : 0).Except([0U])
            .ToDictionary(static number => number, static _ => MaxBytesReadPerNamespace));
        if (bytesLeftByNamespace.Count == 0)
        {
            return found;
        }

        await foreach (var (schedule, revision, spec) in new ScheduleLookup(node).ReadAllAsync(
            each => bytesLeftByNamespace.GetValueOrDefault(each.NamespaceNumber) > 0))
        {
            bytesLeftByNamespace[schedule.NamespaceNumber] -=
                revision.Spec.VariableFieldBytes + revision.ScheduleTemplate!.Definition.Length;
            foreach (var channel in labelled.Where(channel => ScheduleSetRules.MatchesLabels(spec, channel.Labels)))
            {
                found.UnionWith(
                    GetScheduleAlertKeys(node, revision).Where(alerts.Contains).Select(key => (channel.Name, key)));
            }
        }

        // Unread schedules may have any labels, and an unnecessary notification is better than a missed one.
        foreach (var (number, _) in bytesLeftByNamespace.Where(static each => each.Value <= 0))
        {
            var ns = node.Host.Read(engine => engine.Namespaces.GetName(number));
            found.UnionWith(
                from key in alerts where key.Namespace == ns from channel in labelled select (channel.Name, key));
        }

        return found;
    }

    // All alerts that can fire for a schedule, its queue and its job type.
    private static IEnumerable<AlertKey> GetScheduleAlertKeys(Replica node, JobRecord schedule)
    {
        var (ns, queue) = node.Host.Read(
            engine => (engine.Namespaces.GetName(schedule.NamespaceId), engine.Queues.GetView(schedule.QueueId).Name));
        var type = JobBody.Read(schedule.Spec.Body).Type;
        return
        [
            new AlertKey(ns, AlertKinds.ScheduleLate, Encoding.UTF8.GetString(schedule.Id.Span)),
            .. AlertKinds.QueueKindNames.Select(name => new AlertKey(ns, name, queue)),
            new AlertKey(ns, AlertKinds.JobsFailing, type),
            new AlertKey(ns, AlertKinds.NoHandler, type),
            new AlertKey(ns, AlertKinds.PoisonJob, type),
            new AlertKey(ns, AlertKinds.JobsReleased, type),
            new AlertKey(ns, AlertKinds.JobsSnoozedTooLong, type),
        ];
    }
}
