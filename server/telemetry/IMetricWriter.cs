namespace Sched.Server.Telemetry;

/// <summary>
/// Receives metrics in Prometheus' data model. The replicated state keeps its own totals and histograms, which cannot
/// pass through the instruments of <c>System.Diagnostics.Metrics</c>.
/// </summary>
internal interface IMetricWriter
{
    /// <summary>Starts a metric. All its samples must follow.</summary>
    /// <param name="name">The name, including the <c>_total</c> suffix for a counter.</param>
    /// <param name="type">gauge, counter or histogram.</param>
    /// <param name="help">The help text.</param>
    void BeginMetric(string name, string type, string help);

    /// <summary>Writes a sample of the current metric.</summary>
    /// <param name="labels">The sample's labels.</param>
    /// <param name="value">The value, in seconds or bytes if it has a unit.</param>
    /// <param name="suffix">For a histogram: <c>_bucket</c>, <c>_sum</c> or <c>_count</c>.</param>
    void WriteSample(ReadOnlySpan<KeyValuePair<string, object?>> labels, double value, string suffix = "");

    /// <summary>Sends the samples written so far, so that a large response is not held in memory.</summary>
    Task FlushAsync();

    /// <summary>Writes a metric that has one sample and no labels.</summary>
    void WriteSample(string name, string type, string help, double value)
    {
        BeginMetric(name, type, help);
        WriteSample([], value);
    }
}
