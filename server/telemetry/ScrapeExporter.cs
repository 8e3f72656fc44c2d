using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Sched.Server.Telemetry;

/// <summary>
/// Passes the instruments' values to a scrape. OpenTelemetry's own Prometheus exporter has no stable release, and could
/// not add the metrics that depend on the caller's roles.
/// </summary>
[ExportModes(ExportModes.Pull)]
internal sealed class ScrapeExporter : BaseExporter<Metric>, IPullMetricExporter
{
    // Guards the writer. The SDK supports only one collection at a time.
    private readonly Lock _writerLock = new();
    private IMetricWriter? _writer;

    public Func<int, bool>? Collect { get; set; }

    /// <summary>Collects all instruments and writes their cumulative values.</summary>
    public void WriteTo(IMetricWriter writer)
    {
        lock (_writerLock)
        {
            _writer = writer;
            Collect!(Timeout.Infinite);
            _writer = null;
        }
    }

    public override ExportResult Export(in Batch<Metric> batch)
    {
        // The SDK also collects once during shutdown, when nobody is scraping.
        if (_writer is { } writer)
        {
            foreach (var metric in batch)
            {
                WriteMetric(metric, writer);
            }
        }

        return ExportResult.Success;
    }

    private static void WriteMetric(Metric metric, IMetricWriter writer)
    {
        var type = metric.MetricType switch
        {
            MetricType.Histogram => "histogram",
            MetricType.LongSum or MetricType.DoubleSum => "counter",
            _ => "gauge",
        };
        writer.BeginMetric(
            PrometheusWriter.ToPrometheusName(metric.Name, metric.Unit, type == "counter"), type, metric.Description);
        foreach (ref readonly var point in metric.GetMetricPoints())
        {
            KeyValuePair<string, object?>[] labels = [.. point.Tags];
            if (metric.MetricType == MetricType.Histogram)
            {
                WriteHistogram(in point, labels, writer);
                continue;
            }

            writer.WriteSample(labels, metric.MetricType switch
            {
                MetricType.LongGauge => point.GetGaugeLastValueLong(),
                MetricType.DoubleGauge => point.GetGaugeLastValueDouble(),
                MetricType.LongSum or MetricType.LongSumNonMonotonic => point.GetSumLong(),
                _ => point.GetSumDouble(),
            });
        }
    }

    private static void WriteHistogram(
        in MetricPoint point, KeyValuePair<string, object?>[] labels, IMetricWriter writer)
    {
        long count = 0;
        foreach (var bucket in point.GetHistogramBuckets())
        {
            count += bucket.BucketCount;
            object bound = double.IsFinite(bucket.ExplicitBound) ? bucket.ExplicitBound : "+Inf";
            writer.WriteSample([.. labels, new("le", bound)], count, "_bucket");
        }

        writer.WriteSample(labels, point.GetHistogramSum(), "_sum");
        writer.WriteSample(labels, count, "_count");
    }
}
