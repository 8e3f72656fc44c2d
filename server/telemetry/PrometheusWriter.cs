using System.Globalization;
using System.IO.Pipelines;
using System.Text;

namespace Sched.Server.Telemetry;

/// <summary>Writes metrics in the Prometheus text format.</summary>
/// <param name="commonLabels">The labels of every sample.</param>
internal sealed class PrometheusWriter(
    PipeWriter output, KeyValuePair<string, object?>[] commonLabels, CancellationToken stop) : IMetricWriter
{
    private readonly StringBuilder _lineBuilder = new();
    private string _currentMetricName = "";

    /// <summary>
    /// Translates an instrument's name as the OpenTelemetry specification for Prometheus compatibility does: the unit
    /// becomes a suffix, and a counter ends in <c>_total</c>.
    /// </summary>
    public static string ToPrometheusName(string instrument, string? unit, bool isCounter) =>
        instrument.Replace('.', '_') + unit switch { "s" => "_seconds", "By" => "_bytes", _ => "" }
        + (isCounter ? "_total" : "");

    public void BeginMetric(string name, string type, string help)
    {
        _currentMetricName = name;
        Encoding.UTF8.GetBytes($"# HELP {name} {help}\n# TYPE {name} {type}\n", output);
    }

    public void WriteSample(ReadOnlySpan<KeyValuePair<string, object?>> labels, double value, string suffix = "")
    {
        _lineBuilder.Clear().Append(_currentMetricName).Append(suffix).Append('{');
        AppendLabels(labels);
        AppendLabels(commonLabels);
        _lineBuilder.Length -= _lineBuilder[^1] == ',' ? 1 : 0;
        Encoding.UTF8.GetBytes(_lineBuilder.Append(CultureInfo.InvariantCulture, $"}} {value}\n").ToString(), output);
    }

    public async Task FlushAsync() => await output.FlushAsync(stop);

    private void AppendLabels(ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        foreach (var (name, value) in labels)
        {
            _lineBuilder.Append(name.Replace('.', '_')).Append("=\"").Append(EscapeLabelValue(value)).Append("\",");
        }
    }

    private static string EscapeLabelValue(object? value) =>
        (Convert.ToString(value, CultureInfo.InvariantCulture) ?? "")
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
}
