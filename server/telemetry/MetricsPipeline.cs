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
    private const int MaxSeriesPerInstrument = 64;
    private const int MaxRequestSeries = 512;
    private const int MaxClusterSeries = 16_384;

    private readonly ScrapeExporter _scrapeExporter = new();
    private readonly MeterProvider _scrapeProvider;
    private readonly SampledInstruments? _clusterInstruments;
    private readonly MeterProvider? _otlpProvider;

    /// <param name="writeClusterMetrics">Writes the metrics of the replicated state.</param>
    public MetricsPipeline(NodeSettings settings, Func<IMetricWriter, Task> writeClusterMetrics)
    {
        _scrapeProvider = CreateProviderBuilder().AddReader(new BaseExportingMetricReader(_scrapeExporter)).Build();
        if (OtlpSettings.IsSignalEnabled("METRICS"))
        {
            _clusterInstruments = new SampledInstruments(writeClusterMetrics);
            _otlpProvider = CreateProviderBuilder().AddMeter(SampledInstruments.MeterName)
                .SetResourceBuilder(OtlpSettings.CreateResourceBuilder(settings))
                .AddOtlpExporter(static exporter => OtlpSettings.ApplySignalOverrides("METRICS", exporter)).Build();
        }

        RequestMetrics.InitializeSeriesToZero();
    }

    /// <summary>The upper bounds of the latency histograms' buckets, in seconds.</summary>
    public static IReadOnlyList<double> LatencyBucketSeconds { get; } =
        [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    /// <inheritdoc cref="ScrapeExporter.WriteTo"/>
    public void WriteTo(IMetricWriter writer) => _scrapeExporter.WriteTo(writer);

    public void Dispose()
    {
        _otlpProvider?.Dispose();
        _clusterInstruments?.Dispose();
        _scrapeProvider.Dispose();
    }

    private static MeterProviderBuilder CreateProviderBuilder() => OpenTelemetry.Sdk.CreateMeterProviderBuilder()
        .AddMeter(MeterName, RaftMetrics.MeterName, "System.Runtime")
        .AddView(static instrument => instrument switch
        {
            // .NET 10 declares these two gauges as counters. ProcessMetrics reports them instead.
            ObservableCounter<long>
            { Name: ProcessMetrics.ThreadCountMetricName or ProcessMetrics.QueueLengthMetricName } =>
                MetricStreamConfiguration.Drop,
            Histogram<double> => new ExplicitBucketHistogramConfiguration
            {
                Boundaries = [.. LatencyBucketSeconds],
                RecordMinMax = false,
                CardinalityLimit = instrument.Meter.Name == MeterName ? MaxRequestSeries : MaxSeriesPerInstrument,
            },
            _ => new MetricStreamConfiguration
            {
                CardinalityLimit = instrument.Meter.Name == SampledInstruments.MeterName
                    ? MaxClusterSeries
                    : MaxSeriesPerInstrument,
            },
        });
}
