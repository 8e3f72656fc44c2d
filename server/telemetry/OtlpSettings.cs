using System.Globalization;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using Sched.Server.Platform;
using Sched.Server.Settings;

namespace Sched.Server.Telemetry;

/// <summary>
/// Decides from the standard <c>OTEL_*</c> environment variables which signals the node exports by OTLP. The
/// OpenTelemetry SDK reads all other variables itself, such as the protocol, headers and sampler.
/// </summary>
internal static class OtlpSettings
{
    /// <summary>
    /// Whether to export a signal. Export is off unless an endpoint is set, or <c>OTEL_{signal}_EXPORTER</c> is
    /// <c>otlp</c>.
    /// </summary>
    /// <param name="signal"><c>METRICS</c>, <c>TRACES</c> or <c>LOGS</c>.</param>
    public static bool IsSignalEnabled(string signal) => IsSignalEnabled(signal, Environment.GetEnvironmentVariable);

    /// <inheritdoc cref="IsSignalEnabled(string)"/>
    /// <param name="signal"><c>METRICS</c>, <c>TRACES</c> or <c>LOGS</c>.</param>
    /// <param name="variable">Returns the value of an environment variable, or null.</param>
    public static bool IsSignalEnabled(string signal, Func<string, string?> variable)
    {
        if (string.Equals(variable("OTEL_SDK_DISABLED"), "true", StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        return variable($"OTEL_{signal}_EXPORTER") is { Length: > 0 } exporters
            ? exporters.Split(',', StringSplitOptions.TrimEntries).Contains("otlp", StringComparer.OrdinalIgnoreCase)
            : !string.IsNullOrEmpty(variable("OTEL_EXPORTER_OTLP_ENDPOINT"))
                || !string.IsNullOrEmpty(variable($"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT"));
    }

    /// <summary>
    /// Applies the variables for one signal, such as <c>OTEL_EXPORTER_OTLP_TRACES_ENDPOINT</c>. The SDK's
    /// <c>AddOtlpExporter</c> reads only the variables for all signals.
    /// </summary>
    /// <param name="signal"><c>METRICS</c>, <c>TRACES</c> or <c>LOGS</c>.</param>
    /// <param name="exporter">The options to change.</param>
    public static void ApplySignalOverrides(string signal, OtlpExporterOptions exporter)
    {
        if (Uri.TryCreate(Variable("ENDPOINT"), UriKind.Absolute, out var endpoint))
        {
            exporter.Endpoint = endpoint;
        }

        if (int.TryParse(Variable("TIMEOUT"), NumberStyles.None, CultureInfo.InvariantCulture, out var timeoutMs))
        {
            exporter.TimeoutMilliseconds = timeoutMs;
        }

        exporter.Headers = Variable("HEADERS") is { Length: > 0 } headers ? headers : exporter.Headers;
        exporter.Protocol = Variable("PROTOCOL") switch
        {
            "grpc" => OtlpExportProtocol.Grpc,
            "http/protobuf" => OtlpExportProtocol.HttpProtobuf,
            _ => exporter.Protocol,
        };

        string? Variable(string name) => Environment.GetEnvironmentVariable($"OTEL_EXPORTER_OTLP_{signal}_{name}");
    }

    /// <summary>
    /// Identifies the node in exported telemetry. <c>OTEL_SERVICE_NAME</c> and <c>OTEL_RESOURCE_ATTRIBUTES</c> override
    /// these attributes.
    /// </summary>
    public static ResourceBuilder CreateResourceBuilder(NodeSettings settings) => ResourceBuilder.CreateEmpty()
        .AddService("schedd", settings.ClusterName, BuildInfo.Version, serviceInstanceId: settings.Name)
        .AddTelemetrySdk()
        .AddEnvironmentVariableDetector();
}
