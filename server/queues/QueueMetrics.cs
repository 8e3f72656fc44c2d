using System.Globalization;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Telemetry;

namespace Sched.Server.Queues;

/// <summary>The stats of the busiest queues.</summary>
/// <remarks>
/// These metrics cover the <see cref="ClusterMetrics.NamesMax"/> busiest queues, with the labels <c>sched_namespace</c>
/// and <c>queue</c>. <c>sched_jobs</c> adds <c>state</c>: <c>scheduled</c>, <c>ready</c> or <c>leased</c>. Counters and
/// histograms are replicated totals, which the next leader continues: merge the nodes with <c>max</c> before taking a
/// rate. <c>sched_queues_omitted</c> has no labels.
/// </remarks>
internal sealed class QueueMetrics
{
    // The number of queues scanned each time the engine lock is taken.
    private const int PlacesPerStep = 10_000;
    private const int ReadPerStep = 100;

    private const double MsPerSecond = 1_000;
    private const double UsPerSecond = 1_000_000;

    // The upper bound of each histogram bucket, in seconds.
    private static readonly string[] Bounds =
    [
        .. Histogram.BoundsMs.ToArray().Select(static ms => (ms / MsPerSecond).ToString(CultureInfo.InvariantCulture)),
        "+Inf",
    ];

    private readonly List<Row> _rows = [];
    private int _leftOut;
    private long _nowMs;

    private QueueMetrics()
    {
    }

    /// <param name="node">The leader.</param>
    /// <param name="spaces">The names of the namespaces to include, keyed by internal ID.</param>
    public static async Task<QueueMetrics> ReadAsync(Replica node, Dictionary<uint, string> spaces)
    {
        var all = new List<QueueLoad>();
        for (uint from = 0, next = 1; next != 0; from = next)
        {
            next = node.Host.Read(engine => engine.Queues.ListBusy(from, PlacesPerStep, all));
            await Task.Yield();
        }

        all.RemoveAll(queue => !spaces.ContainsKey(queue.Namespace));
        var metrics = new QueueMetrics
        {
            _leftOut = Math.Max(0, all.Count - ClusterMetrics.NamesMax),
            _nowMs = node.Runtime.NowMs,
        };
        var prefetched = PrefetchedJobs.CountByQueue(node);
        var shown = all.OrderByDescending(static queue => queue.Jobs).ThenBy(static queue => queue.Number);
        foreach (var some in shown.Take(ClusterMetrics.NamesMax).Chunk(ReadPerStep))
        {
            metrics._rows.AddRange(node.Host.Read(engine => Array.ConvertAll(
                some,
                queue => Row.Of(engine, queue.Number, spaces[queue.Namespace]) with
                {
                    Prefetched = prefetched.GetValueOrDefault(queue.Number).Prefetched,
                })));
            await Task.Yield();
        }

        return metrics;
    }

    public async Task WriteAsync(IMetricWriter writer)
    {
        writer.Add(
            "sched_queues_omitted", "gauge", "Queues omitted from the metrics; only the busiest are exported.",
            _leftOut);
        WriteJobs(writer);
        await writer.FlushAsync();
        Count(
            "sched_attempts_started_total", "Attempts started, including retries.",
            static counts => counts.Started);
        Count("sched_jobs_succeeded_total", "Jobs that have succeeded.", static counts => counts.Succeeded);
        Count(
            "sched_attempts_failed_total", "Failed attempts, including those that are retried.",
            static counts => counts.Failed);
        Count(
            "sched_jobs_dead_total", "Jobs that failed and will not be retried.", static counts => counts.Dead);
        Count("sched_jobs_expired_total", "Jobs that missed their start deadline.", static counts => counts.Expired);
        await writer.FlushAsync();
        writer.Begin("sched_start_delay_seconds", "histogram", "Delay between a job's due time and its start.");
        _rows.ForEach(row => WriteTimes(writer, row.Labels, row.Total.StartDelays, MsPerSecond));
        await writer.FlushAsync();
        writer.Begin("sched_run_duration_seconds", "histogram", "Run duration of successful attempts.");
        _rows.ForEach(row => WriteTimes(writer, row.Labels, row.Total.RunTimesUs, UsPerSecond));
        await writer.FlushAsync();

        void Count(string name, string help, Func<WorkCounts, long> countOf)
        {
            writer.Begin(name, "counter", help);
            _rows.ForEach(row => writer.Add(row.Labels, countOf(row.Total.Counts)));
        }
    }

    private void WriteJobs(IMetricWriter writer)
    {
        writer.Begin("sched_jobs", "gauge", "Unfinished jobs, by state.");
        foreach (var row in _rows)
        {
            writer.Add([.. row.Labels, new("state", "scheduled")], row.Scheduled);
            writer.Add([.. row.Labels, new("state", "ready")], row.Ready);
            writer.Add([.. row.Labels, new("state", "leased")], row.Leased);
        }

        writer.Begin("sched_jobs_prefetched", "gauge", "Leased jobs waiting in a worker for a free slot.");
        _rows.ForEach(row => writer.Add(row.Labels, Math.Min(row.Leased, row.Prefetched)));
        writer.Begin(
            "sched_oldest_ready_age_seconds", "gauge", "How long the oldest ready job has waited; 0 if there is none.");
        _rows.ForEach(row => writer.Add(
            row.Labels, row.OldestReadyMs == 0 ? 0 : Math.Max(0, _nowMs - row.OldestReadyMs) / MsPerSecond));
    }

    private static void WriteTimes(
        IMetricWriter writer, KeyValuePair<string, object?>[] labels, Histogram times, double unitsPerSecond)
    {
        long count = 0;
        for (var i = 0; i < Bounds.Length; i++)
        {
            count += times.Counts[i];
            writer.Add([.. labels, new("le", Bounds[i])], count, "_bucket");
        }

        writer.Add(labels, times.Sum / unitsPerSecond, "_sum");
        writer.Add(labels, count, "_count");
    }

    /// <summary>A snapshot of a queue.</summary>
    private sealed record Row(KeyValuePair<string, object?>[] Labels, long Scheduled, long Ready, long Leased)
    {
        public required Engine.JobStats Total { get; init; }

        public required long OldestReadyMs { get; init; }

        public long Prefetched { get; init; }

        public static Row Of(JobEngine engine, uint number, string space)
        {
            var queue = engine.Queues.Get(number);
            return new Row(
                [new(ClusterMetrics.NamespaceLabel, space), new("queue", queue.Name)], queue.Scheduled, queue.Ready,
                queue.Leased)
            {
                Total = engine.Queues.StatsOf(PeriodOwner.Queue, number).Total,
                OldestReadyMs = engine.Queues.OldestReadyMs(number),
            };
        }
    }
}
