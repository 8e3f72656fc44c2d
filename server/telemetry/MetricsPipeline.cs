using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;
using Sched.Raft;
using Sched.Server.Settings;

namespace Sched.Server.Telemetry;

/// <summary>Aggregates the instruments of this process for scrapes and, if it is enabled, for OTLP export.</summary>
[SuppressMessage("Reliability", "CA2000", Justification = "A provider disposes its reader and exporter.")]
[SuppressMessage("Reliability", "CA2213", Justification = "A provider disposes its reader and exporter.")]
internal sealed class MetricsPipeline : IDisposable
{
    /// <summary>The name of the server's meters.</summary>
    public const string MeterName = "Sched.Server";

    // The SDK preallocates this many label combinations for each instrument, and merges all further ones into a single
    // series with the label otel.metric.overflow.
    private const int SeriesMax = 64;
    private const int RequestSeriesMax = 512;
    private const int ClusterSeriesMax = 16_384;

    private readonly ScrapeExporter _scrapes = new();
    private readonly MeterProvider _scraped;
    private readonly SampledInstruments? _cluster;
    private readonly MeterProvider? _exported;

    /// <param name="writeClusterMetrics">Writes the metrics of the replicated state.</param>
    public MetricsPipeline(NodeSettings settings, Func<IMetricWriter, Task> writeClusterMetrics)
    {
        _scraped = NewBuilder().AddReader(new BaseExportingMetricReader(_scrapes)).Build();
        if (OtlpSettings.IsEnabled("METRICS"))
        {
            _cluster = new SampledInstruments(writeClusterMetrics);
            _exported = NewBuilder().AddMeter(SampledInstruments.MeterName)
                .SetResourceBuilder(OtlpSettings.Resource(settings))
                .AddOtlpExporter(static exporter => OtlpSettings.Override("METRICS", exporter)).Build();
        }

        RequestMetrics.StartAtZero();
    }

    /// <summary>The upper bounds of the latency histograms' buckets, in seconds.</summary>
    public static IReadOnlyList<double> LatencyBounds { get; } =
        [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    /// <inheritdoc cref="ScrapeExporter.WriteTo"/>
    public void WriteTo(IMetricWriter writer) => _scrapes.WriteTo(writer);

    public void Dispose()
    {
        _exported?.Dispose();
        _cluster?.Dispose();
        _scraped.Dispose();
    }

    private static MeterProviderBuilder NewBuilder() => OpenTelemetry.Sdk.CreateMeterProviderBuilder()
        .AddMeter(MeterName, RaftMetrics.MeterName, "System.Runtime")
        .AddView(static instrument => instrument switch
        {
            // .NET 10 declares these two gauges as counters. ProcessMetrics reports them instead.
            ObservableCounter<long> { Name: ProcessMetrics.ThreadCount or ProcessMetrics.QueueLength } =>
                MetricStreamConfiguration.Drop,
            Histogram<double> => new ExplicitBucketHistogramConfiguration
            {
                Boundaries = [.. LatencyBounds],
                RecordMinMax = false,
                CardinalityLimit = instrument.Meter.Name == MeterName ? RequestSeriesMax : SeriesMax,
            },
            _ => new MetricStreamConfiguration
            {
                CardinalityLimit = instrument.Meter.Name == SampledInstruments.MeterName ? ClusterSeriesMax : SeriesMax,
            },
        });
}
