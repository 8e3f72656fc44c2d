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
    private readonly Dictionary<string, List<Measurement<double>>> _samples = new(StringComparer.Ordinal);
    private (string Name, string Type, string Help) _metric;

    /// <param name="write">Writes the current values. It is called once for each export.</param>
    public SampledInstruments(Func<IMetricWriter, Task> write) =>

        // Instruments are observed in the order of their creation, on one thread. This one has no values of its own,
        // and takes the samples for all later ones.
        _meter.CreateObservableGauge("sched.sampling", () =>
        {
            foreach (var samples in _samples.Values)
            {
                samples.Clear();
            }

            write(this).GetAwaiter().GetResult();
            return Array.Empty<Measurement<double>>();
        });

    public void Begin(string name, string type, string help) => _metric = (name, type, help);

    public void Add(ReadOnlySpan<KeyValuePair<string, object?>> labels, double value, string suffix = "")
    {
        var name = _metric.Name + suffix;
        if (!_samples.TryGetValue(name, out var samples))
        {
            _samples[name] = samples = [];
            _ = _metric.Type == "counter"
                ? (Instrument)_meter.CreateObservableCounter(name, () => samples, description: _metric.Help)
                : _meter.CreateObservableGauge(name, () => samples, description: _metric.Help);
        }

        samples.Add(new Measurement<double>(value, labels));
    }

    public Task FlushAsync() => Task.CompletedTask;

    public void Dispose() => _meter.Dispose();
}
