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
    /// <summary>Returns pairs of channel name and matching alert.</summary>
    /// <param name="node">The node. Its schedules are scanned only if there is a notification to send.</param>
    /// <param name="channels">The channels. Channels without labels are skipped.</param>
    /// <param name="alerts">The alerts to send notifications for.</param>
    public static async Task<HashSet<(string Target, AlertKey Alert)>> MatchChannelsAsync(
        Replica node, IEnumerable<NotificationChannel> channels, HashSet<AlertKey> alerts)
    {
        var found = new HashSet<(string, AlertKey)>();
        NotificationChannel[] labelled = [.. channels.Where(static channel => channel.Labels.Count > 0)];
        if (labelled.Length == 0 || alerts.Count == 0)
        {
            return found;
        }

        await foreach (var (revision, spec) in new ScheduleLookup(node).ReadAllAsync())
        {
            foreach (var channel in labelled.Where(channel => ScheduleSetRules.MatchesLabels(spec, channel.Labels)))
            {
                found.UnionWith(
                    GetScheduleAlertKeys(node, revision).Where(alerts.Contains).Select(key => (channel.Name, key)));
            }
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
