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
    // These bound the time for which one namespace's schedules delay the alerts of all namespaces.
    private const int MaxSchedulesReadPerNamespace = Limits.DefaultScheduleQuota;
    private const long MaxBytesReadPerNamespace = 256 << 20;

    private static readonly string[] ScheduleKinds =
        [AlertKinds.ScheduleLate, AlertKinds.ScheduleBlocked, AlertKinds.ScheduleUnplanned];

    /// <summary>Returns pairs of channel name and matching alert.</summary>
    /// <param name="node">The node. It reads only the schedules of namespaces with a notification to send.</param>
    /// <param name="channels">The channels. Channels without labels are skipped.</param>
    /// <param name="alerts">The alerts to send notifications for.</param>
    /// <param name="maxRead">The maximum number of schedules to read per namespace.</param>
    public static async Task<HashSet<(string Target, AlertKey Alert)>> MatchChannelsAsync(
        Replica node, IEnumerable<NotificationChannel> channels, HashSet<AlertKey> alerts,
        int maxRead = MaxSchedulesReadPerNamespace)
    {
        var found = new HashSet<(string, AlertKey)>();
        NotificationChannel[] labelled = [.. channels.Where(static channel => channel.Labels.Count > 0)];
        var lookup = new ScheduleLookup(node);
        var budgets = new Dictionary<uint, ReadBudget>();
        foreach (var keys in alerts.GroupBy(static key => key.Namespace).Where(keys =>
            labelled.Any(channel => channel.Namespaces.Count == 0 || channel.Namespaces.Contains(keys.Key))))
        {
            if (node.Host.Read(engine => engine.Namespaces.TryGetNumber(keys.Key, out var known) ? known : 0)
                is not (> 0 and var number))
            {
                continue;
            }

            // An alert about one schedule needs only that schedule.
            var byIsNamed =
                keys.ToLookup(static key => ScheduleKinds.Contains(key.Kind) && key.SubjectName.Length > 0);
            ScheduleRef[] named =
            [
                .. byIsNamed[true]
                    .Select(key => node.Host.Read(
                        engine => engine.Schedules.Find(number, Encoding.UTF8.GetBytes(key.SubjectName))))
                    .OfType<ScheduleView>()
                    .Select(static view => new ScheduleRef(
                        view.Seq, view.Revision, view.NamespaceNumber, view.QueueNumber, view.IsBackfill)),
            ];
            await foreach (var (_, revision, spec) in lookup.ReadAsync(named))
            {
                AddMatches(revision, spec);
            }

            if (byIsNamed[false].Any())
            {
                budgets[number] = new ReadBudget([.. byIsNamed[false]], maxRead);
            }
        }

        // One pass serves all namespaces, because each pass visits every schedule of the cluster.
        if (budgets.Count > 0)
        {
            await foreach (var (_, revision, spec) in lookup.ReadAllAsync(
                each => budgets.TryGetValue(each.NamespaceNumber, out var budget) && budget.TryTakeRead()))
            {
                budgets[revision.NamespaceId].BytesLeft -=
                    revision.Spec.VariableFieldBytes + revision.ScheduleTemplate!.Definition.Length;
                AddMatches(revision, spec);
            }
        }

        // Unread schedules may have any labels, and an extra notification is better than a missed one.
        var unmatched = budgets.Values.Where(static budget => budget.IsExceeded).SelectMany(static each => each.Alerts);
        found.UnionWith(from key in unmatched from channel in labelled select (channel.Name, key));
        return found;

        void AddMatches(JobRecord revision, V1.ScheduleSpec spec)
        {
            foreach (var channel in labelled.Where(channel => ScheduleSetRules.MatchesLabels(spec, channel.Labels)))
            {
                found.UnionWith(
                    GetScheduleAlertKeys(node, revision).Where(alerts.Contains).Select(key => (channel.Name, key)));
            }
        }
    }

    // All alerts that can fire for a schedule, its queue and its job type.
    private static IEnumerable<AlertKey> GetScheduleAlertKeys(Replica node, JobRecord schedule)
    {
        var (ns, queue) = node.Host.Read(
            engine => (engine.Namespaces.GetName(schedule.NamespaceId), engine.Queues.GetView(schedule.QueueId).Name));
        var type = JobBody.Read(schedule.Spec.Body).Type;
        return
        [
            .. ScheduleKinds.Select(kind => new AlertKey(ns, kind, Encoding.UTF8.GetString(schedule.Id.Span))),
            .. AlertKinds.QueueKindNames.Select(name => new AlertKey(ns, name, queue)),
            new AlertKey(ns, AlertKinds.JobsFailing, type),
            new AlertKey(ns, AlertKinds.NoHandler, type),
            new AlertKey(ns, AlertKinds.PoisonJob, type),
            new AlertKey(ns, AlertKinds.JobsReleased, type),
            new AlertKey(ns, AlertKinds.JobsSnoozedTooLong, type),
        ];
    }

    /// <summary>What may still be read to match the alerts of one namespace.</summary>
    private sealed class ReadBudget(AlertKey[] alerts, int reads)
    {
        private int _readsLeft = reads;

        public AlertKey[] Alerts => alerts;

        public long BytesLeft { get; set; } = MaxBytesReadPerNamespace;

        public bool IsExceeded { get; private set; }

        public bool TryTakeRead()
        {
            IsExceeded = IsExceeded || _readsLeft-- == 0 || BytesLeft <= 0;
            return !IsExceeded;
        }
    }
}
