using System.Diagnostics.Metrics;

namespace Sched.Server.Telemetry;

/// <summary>
/// Presents the metrics of the replicated state as observable instruments, for OTLP export. They keep their Prometheus
/// names. OpenTelemetry has no observable histogram, so buckets, sum and count become separate gauges.
/// </summary>
internal sealed class SampledInstruments : IMetricWriter, IDisposable
{
    public const string MeterName = "Sched.Cluster";

    private readonly Meter _meter = new(MeterName);
    private readonly Dictionary<string, List<Measurement<double>>> _samplesByMetric = new(StringComparer.Ordinal);
    private (string Name, string Type, string Help) _currentMetric;

    /// <param name="write">Writes the current values. It is called once for each export.</param>
    public SampledInstruments(Func<IMetricWriter, Task> write) =>

        // Instruments are observed in the order of their creation, on one thread. This one has no values of its own,
        // and takes the samples for all later ones.
        _meter.CreateObservableGauge("sched.sampling", () =>
        {
            foreach (var samples in _samplesByMetric.Values)
            {
                samples.Clear();
            }

            write(this).GetAwaiter().GetResult();
            return Array.Empty<Measurement<double>>();
        });

    public void BeginMetric(string name, string type, string help) => _currentMetric = (name, type, help);

    public void WriteSample(ReadOnlySpan<KeyValuePair<string, object?>> labels, double value, string suffix = "")
    {
        var name = _currentMetric.Name + suffix;
        if (!_samplesByMetric.TryGetValue(name, out var samples))
        {
            _samplesByMetric[name] = samples = [];
            _ = _currentMetric.Type == "counter"
                ? (Instrument)_meter.CreateObservableCounter(name, () => samples, description: _currentMetric.Help)
                : _meter.CreateObservableGauge(name, () => samples, description: _currentMetric.Help);
        }

        samples.Add(new Measurement<double>(value, labels));
    }

    public Task FlushAsync() => Task.CompletedTask;

    public void Dispose() => _meter.Dispose();
}
