using System.Globalization;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Telemetry;

namespace Sched.Server.Queues;

/// <summary>The stats of the busiest queues.</summary>
/// <remarks>
/// These metrics cover the <see cref="ClusterMetrics.MaxExportedQueuesOrSchedules"/> busiest queues, with the labels
/// <c>sched_namespace</c> and <c>queue</c>. <c>sched_jobs</c> adds <c>state</c>: <c>scheduled</c>, <c>ready</c> or
/// <c>leased</c>. Counters and histograms are replicated totals, which the next leader continues: merge the nodes with
/// <c>max</c> before taking a rate. <c>sched_queues_omitted</c> has no labels.
/// </remarks>
internal sealed class QueueMetrics
{
    // The number of queues scanned each time the engine lock is taken.
    private const int QueuesScannedPerLock = 10_000;
    private const int QueuesReadPerLock = 100;

    private const double MsPerSecond = 1_000;
    private const double UsPerSecond = 1_000_000;

    // The upper bound of each histogram bucket, in seconds.
    private static readonly string[] BucketBoundLabels =
    [
        .. Histogram.BucketBoundsMs.ToArray()
            .Select(static ms => (ms / MsPerSecond).ToString(CultureInfo.InvariantCulture)),
        "+Inf",
    ];

    private readonly List<Row> _queueSnapshots = [];
    private int _omittedQueueCount;
    private long _nowMs;

    private QueueMetrics()
    {
    }

    /// <param name="node">The leader.</param>
    /// <param name="spaces">The names of the namespaces to include, keyed by internal ID.</param>
    public static async Task<QueueMetrics> CollectAsync(Replica node, Dictionary<uint, string> spaces)
    {
        var all = new List<QueueLoad>();
        for (uint from = 0, next = 1; next != 0; from = next)
        {
            next = node.Host.Read(engine => engine.Queues.ListLoads(from, QueuesScannedPerLock, all));
            await node.Scheduler.YieldAsync();
        }

        all.RemoveAll(queue => !spaces.ContainsKey(queue.NamespaceNumber));
        var metrics = new QueueMetrics
        {
            _omittedQueueCount = Math.Max(0, all.Count - ClusterMetrics.MaxExportedQueuesOrSchedules),
            _nowMs = node.Runtime.NowMs,
        };
        var prefetched = PrefetchedJobs.CountIdleLeasesByQueue(node);
        var exported = all.OrderByDescending(static queue => queue.RecentJobCount)
            .ThenBy(static queue => queue.QueueNumber);
        foreach (var chunk in exported.Take(ClusterMetrics.MaxExportedQueuesOrSchedules).Chunk(QueuesReadPerLock))
        {
            metrics._queueSnapshots.AddRange(node.Host.Read(engine => Array.ConvertAll(
                chunk,
                queue => Row.Of(engine, queue.QueueNumber, spaces[queue.NamespaceNumber]) with
                {
                    Prefetched = prefetched.GetValueOrDefault(queue.QueueNumber).PrefetchedCount,
                })));
            await node.Scheduler.YieldAsync();
        }

        return metrics;
    }

    public async Task WriteMetricsAsync(IMetricWriter writer)
    {
        writer.WriteSample(
            "sched_queues_omitted", "gauge", "Queues omitted from the metrics; only the busiest are exported.",
            _omittedQueueCount);
        WriteJobGauges(writer);
        await writer.FlushAsync();
        WriteCounter(
            "sched_attempts_started_total", "Attempts started, including retries.",
            static counts => counts.StartedAttempts);
        WriteCounter("sched_jobs_succeeded_total", "Jobs that have succeeded.", static counts => counts.Succeeded);
        WriteCounter(
            "sched_attempts_failed_total", "Failed attempts, including those that are retried.",
            static counts => counts.FailedAttempts);
        WriteCounter(
            "sched_jobs_dead_total", "Jobs that failed and will not be retried.", static counts => counts.Dead);
        WriteCounter(
            "sched_jobs_expired_total", "Jobs that missed their start deadline.", static counts => counts.Expired);
        await writer.FlushAsync();
        writer.BeginMetric("sched_start_delay_seconds", "histogram", "Delay between a job's due time and its start.");
        _queueSnapshots.ForEach(row => WriteHistogram(writer, row.Labels, row.Total.StartDelays, MsPerSecond));
        await writer.FlushAsync();
        writer.BeginMetric("sched_run_duration_seconds", "histogram", "Run duration of successful attempts.");
        _queueSnapshots.ForEach(row => WriteHistogram(writer, row.Labels, row.Total.RunTimesUs, UsPerSecond));
        await writer.FlushAsync();

        void WriteCounter(string name, string help, Func<WorkCounts, long> countOf)
        {
            writer.BeginMetric(name, "counter", help);
            _queueSnapshots.ForEach(row => writer.WriteSample(row.Labels, countOf(row.Total.Counts)));
        }
    }

    private void WriteJobGauges(IMetricWriter writer)
    {
        writer.BeginMetric("sched_jobs", "gauge", "Unfinished jobs, by state.");
        foreach (var row in _queueSnapshots)
        {
            writer.WriteSample([.. row.Labels, new("state", "scheduled")], row.Scheduled);
            writer.WriteSample([.. row.Labels, new("state", "ready")], row.Ready);
            writer.WriteSample([.. row.Labels, new("state", "leased")], row.Leased);
        }

        writer.BeginMetric("sched_jobs_prefetched", "gauge", "Leased jobs waiting in a worker for a free slot.");
        _queueSnapshots.ForEach(row => writer.WriteSample(row.Labels, Math.Min(row.Leased, row.Prefetched)));
        writer.BeginMetric(
            "sched_oldest_ready_age_seconds", "gauge", "How long the oldest ready job has waited; 0 if there is none.");
        _queueSnapshots.ForEach(row => writer.WriteSample(
            row.Labels, row.OldestReadyMs == 0 ? 0 : Math.Max(0, _nowMs - row.OldestReadyMs) / MsPerSecond));
    }

    private static void WriteHistogram(
        IMetricWriter writer, KeyValuePair<string, object?>[] labels, Histogram times, double unitsPerSecond)
    {
        long count = 0;
        for (var i = 0; i < BucketBoundLabels.Length; i++)
        {
            count += times.BucketCounts[i];
            writer.WriteSample([.. labels, new("le", BucketBoundLabels[i])], count, "_bucket");
        }

        writer.WriteSample(labels, times.DurationSum / unitsPerSecond, "_sum");
        writer.WriteSample(labels, count, "_count");
    }

    /// <summary>A snapshot of a queue.</summary>
    private sealed record Row(KeyValuePair<string, object?>[] Labels, long Scheduled, long Ready, long Leased)
    {
        public required Engine.JobStats Total { get; init; }

        public required long OldestReadyMs { get; init; }

        public long Prefetched { get; init; }

        public static Row Of(JobEngine engine, uint number, string ns)
        {
            var queue = engine.Queues.GetView(number);
            return new Row(
                [new(ClusterMetrics.NamespaceLabel, ns), new("queue", queue.Name)],
                queue.ScheduledCount, queue.ReadyCount, queue.LeasedCount)
            {
                Total = engine.Queues.GetStats(PeriodOwner.Queue, number).AllTime,
                OldestReadyMs = engine.Ready.GetOldestReadyDueMs(number),
            };
        }
    }
}
