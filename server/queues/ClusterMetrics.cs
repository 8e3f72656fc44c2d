using Sched.Engine.Applier;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Telemetry;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>The metrics that are read from the replicated state.</summary>
/// <remarks>
/// Only the leader reports cluster, queue and schedule metrics, so a sum over all nodes counts each job once. Every
/// node reports its own alerts in <c>sched_alerts</c>, with the label <c>kind</c>. The leader adds the namespace alerts
/// that are not silenced, with the label <c>sched_namespace</c>.
/// </remarks>
internal sealed class ClusterMetrics(Replica node, NodeAlerts alerts)
{
    /// <summary>
    /// The maximum number of queues, and of schedules, to export. Each queue has up to 40 time series, which Prometheus
    /// keeps in memory.
    /// </summary>
    public const int NamesMax = 1_000;

    /// <summary>The label for a namespace. Kubernetes already uses <c>namespace</c>.</summary>
    public const string NamespaceLabel = "sched_namespace";

    private readonly ScheduleNames _names = new(node);

    /// <param name="writer">Receives the metrics.</param>
    /// <param name="principal">Only the namespaces that this caller may read are included.</param>
    /// <param name="token">Cancels the wait for the other nodes.</param>
    public async Task WriteAsync(IMetricWriter writer, Principal principal, CancellationToken token)
    {
        var state = node.IsLeading ? await node.Scheduler.RunAsync(() => ReadAsync(principal, token)) : null;
        writer.Begin("sched_alerts", "gauge", "Firing node and namespace alerts, by kind.");
        foreach (var alert in alerts.All)
        {
            writer.Add([new("kind", alert.Kind)], 1);
        }

        if (state is null)
        {
            await writer.FlushAsync();
            return;
        }

        foreach (var ((space, kind), count) in state.Alerts)
        {
            writer.Add([new("kind", kind), new(NamespaceLabel, space)], count);
        }

        writer.Add("sched_unfinished_jobs", "gauge", "Unfinished jobs in all queues.", state.UnfinishedJobs);
        await state.Queues.WriteAsync(writer);
        await state.Schedules.WriteAsync(writer);
    }

    // Returns null if this node is not the leader. Runs on the scheduler.
    private async Task<State?> ReadAsync(Principal principal, CancellationToken token)
    {
        try
        {
            // A deposed leader may not have noticed yet, so confirm leadership with a quorum.
            await node.Runtime.BarrierAsync(token);
            var (term, epochUnixMs) = (node.Runtime.Term, await node.EpochUnixMsAsync(token));
            var spaces = node.Host.Read(engine => engine.Namespaces.Names
                .Where(name => principal.May(Role.Read, name))
                .ToDictionary(name => engine.Namespaces.TryGet(name, out var number) ? number : 0));
            var state = new State(
                node.Host.Read(static engine => engine.Runs.LiveCount),
                CountAlerts(principal),
                await QueueMetrics.ReadAsync(node, spaces),
                await ScheduleMetrics.ReadAsync(node, spaces, _names, epochUnixMs));

            // Leadership may have changed in the meantime.
            return node.Runtime.Term == term ? state : null;
        }
        catch (NotLeaderException)
        {
            return null;
        }
    }

    // Counts the firing alerts that the caller may see, by namespace and kind. Silenced alerts are excluded.
    private Dictionary<(string Namespace, string Kind), long> CountAlerts(Principal principal)
    {
        var counts = new Dictionary<(string, string), long>();
        foreach (var alert in node.Host.Read(static engine => engine.Cluster.Alerts))
        {
            var (key, isListed) = (alert.Key, alert.Key.Object.Length > 0);
            if (!alert.IsSilenced && key.Namespace.Length > 0 && principal.May(Role.Read, key.Namespace))
            {
                // An alert with no object may be an "N more alerts" summary, which counts as N alerts.
                counts[(key.Namespace, key.Name)] = counts.GetValueOrDefault((key.Namespace, key.Name))
                    + (isListed ? 1 : Math.Max(1, alert.Count));
            }
        }

        return counts;
    }

    private sealed record State(
        long UnfinishedJobs, Dictionary<(string Namespace, string Kind), long> Alerts, QueueMetrics Queues,
        ScheduleMetrics Schedules);
}
