using System.Diagnostics.Metrics;
using Sched.Raft;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Storage;
using Sched.Server.Telemetry;
using Sched.Server.Workers;

namespace Sched.Server.Cluster;

/// <summary>The state of this node. Observing it never blocks on the disk or on the engine.</summary>
/// <remarks>
/// Every node reports these metrics. Only the leader reports the replication lag, with the label <c>peer</c>. An age is
/// absent until there is a checkpoint or a backup. Any node can serve a backup, so use the lowest age of all nodes.
/// The node that started a cluster after a restore or <c>force-quorum</c> reports the old cluster's ID in the label
/// <c>previous_id</c> of <c>sched_cluster_info</c>. The label <c>class</c> is an admission class.
/// </remarks>
internal sealed class NodeMetrics : IDisposable
{
    private readonly Meter _meter = new(MetricsPipeline.MeterName);

    public NodeMetrics(
        Replica node, NodeStatus status, PeerTable peers, RaftNode raft, LeaderRouter route, WorkerEndpoint workers,
        SpikeCacheFiller spikes, Guid? previousClusterId)
    {
        ProcessMetrics.RegisterInstruments(_meter);
        var build = new Measurement<long>(1, new("version", BuildInfo.Version), new("sched.node", node.Settings.Name));
        _meter.CreateObservableGauge("sched.build.info", () => build, "", "1, with the version and the node's name.");
        var origin = new Measurement<long>(1, new KeyValuePair<string, object?>("previous_id", $"{previousClusterId}"));
        _meter.CreateObservableGauge("sched.cluster.info", () => origin, "", "1, with the previous cluster's ID.");
        AddGauge("sched.is_leader", "", "1 if this node is the leader.", () => node.IsLeading ? 1 : 0);
        AddGauge(
            "sched.has_leader", "", "1 if this node knows a serving leader.",
            () => route.ServingLeaderName is null ? 0 : 1);
        AddRaftMetrics(peers, raft);
        var disk = status.Disk;
        AddGauge("sched.raft.log.size", "By", "Size of the log's files.", () => disk.LogBytes);
        AddGauge("sched.disk.free", "By", "Free space on the disk of the data directory.", () => disk.FreeBytes);
        AddGauge(
            "sched.checkpoint.age", "s", "Time since this node's last checkpoint.", () => Age(disk.LastCheckpointAt));
        AddGauge(
            "sched.backup.age", "s", "Time since this node last sent a complete backup.", () => Age(disk.LastBackupAt));
        AddGauge(
            "sched.backup.archive.age", "s",
            "Age of the last log entry that a continuous backup can restore; with --copy-to, from its off-site copy.",
            () => status.Archive.GetAge(node.Time.GetUtcNow())?.TotalSeconds);
        AddGauge(
            "sched.memory.usage", "By", "Memory in use that cannot be reclaimed.",
            () => Known(status.Memory)?.UsedBytes);
        AddGauge(
            "sched.memory.limit", "By", "The cgroup's or machine's limit.", () => Known(status.Memory)?.LimitBytes);
        AddGauge("sched.worker.connections", "{connection}", "Open worker streams.", () => workers.ConnectionCount);
        AddGauge(
            "sched.waiters", "{request}", "Open waits and watches for jobs and batches.",
            () => status.OpenWaitRequestCount);
        AddAdmissionMetrics(node.Admission);
        AddSpikeCacheMetrics(spikes);
        _meter.CreateObservableCounter(
            "sched.lost_leases", () => status.LostLeaseCount, "{lease}", "Acks rejected because the lease was lost.");

        double? Age(DateTimeOffset? at) => (node.Time.GetUtcNow() - at)?.TotalSeconds;
        static MemoryUsage? Known(MemoryUsage usage) => usage.LimitBytes > 0 ? usage : null;
    }

    public void Dispose() => _meter.Dispose();

    private void AddAdmissionMetrics(AdmissionController admission)
    {
        _meter.CreateObservableGauge(
            "sched.admission.waiting", () => ByClass(each => admission.CountWaiting(each)), "{request}",
            "Requests that wait for a seat, by class.");
        _meter.CreateObservableCounter(
            "sched.admission.rejected", () => ByClass(admission.CountRejected), "{request}",
            "Requests rejected because their namespace had too much work waiting, by class.");

        static IEnumerable<Measurement<long>> ByClass(Func<V1.AdmissionClass, long> count) =>
            AdmissionController.Classes.Select(each => new Measurement<long>(
                count(each), new KeyValuePair<string, object?>("class", AdmissionController.GetName(each))));
    }

    private void AddSpikeCacheMetrics(SpikeCacheFiller spikes)
    {
        AddGauge("sched.spike_cache.size", "By", "Size of the spike cache's files.", () => spikes.Cache?.Bytes);
        AddGauge(
            "sched.spike_cache.missing_jobs", "{job}", "Scattered jobs of the next hour's spikes without a copy.",
            () => spikes.UncachedJobCount);
        _meter.CreateObservableCounter(
            "sched.spike_cache.hits", () => spikes.Cache?.HitCount ?? 0, "{job}", "Jobs read from the spike cache.");
    }

    private void AddRaftMetrics(PeerTable peers, RaftNode raft)
    {
        AddGauge("sched.raft.term", "", "The highest term that this node has seen.", () => raft.Term);
        AddGauge("sched.raft.commit_index", "", "The index of the last committed entry.", () => raft.CommitIndex);
        AddGauge("sched.raft.applied_index", "", "The index of the last applied entry.", () => raft.AppliedIndex);
        AddGauge("sched.raft.log.entries", "{entry}", "Entries in the log.", () => raft.RetainedEntryCount);
        AddGauge("sched.raft.members", "{member}", "Members of the cluster.", () => peers.Members.Count);
        AddGauge(
            "sched.raft.members.reachable", "{member}", "Members that respond to this node, including itself.",
            () => 1 + peers.PeerLinks.Count(static link => link.IsReachable));
        _meter.CreateObservableCounter(
            "sched.raft.leader_changes", () => raft.LeaderChangeCount, "{change}", "Elections of a leader seen.");
        _meter.CreateObservableGauge(
            "sched.raft.replication.lag.entries",
            () => raft.ReplicationLag.Select(static follower =>
                new Measurement<long>(follower.Entries, new KeyValuePair<string, object?>("peer", follower.Name))),
            "{entry}", "Entries that a follower has not stored yet.");
    }

    // The gauge has no sample while the value is null.
    private void AddGauge(string name, string unit, string description, Func<double?> read) =>
        _meter.CreateObservableGauge<double>(
            name, () => read() is { } value ? [new Measurement<double>(value)] : Array.Empty<Measurement<double>>(),
            unit, description);
}
