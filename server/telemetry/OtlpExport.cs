using OpenTelemetry.Logs;
using OpenTelemetry.Trace;
using Sched.Server.Settings;

namespace Sched.Server.Telemetry;

/// <summary>Sets up the export of traces and logs. Only a node that exports loads the OpenTelemetry SDK.</summary>
internal static class OtlpExport
{
    /// <summary>Exports spans until the result is disposed.</summary>
    public static IDisposable StartTraceExport(NodeSettings settings) => OpenTelemetry.Sdk.CreateTracerProviderBuilder()
        .SetResourceBuilder(OtlpSettings.CreateResourceBuilder(settings))
        .AddSource(NodeTracing.ActivitySourceName)
        .AddOtlpExporter(static exporter => OtlpSettings.ApplySignalOverrides("TRACES", exporter))
        .Build();

    /// <summary>Exports log messages without their scopes, which could contain the path of a ping URL.</summary>
    public static void AddLogExport(ILoggingBuilder logging, NodeSettings settings) =>
        logging.AddOpenTelemetry(options =>
        {
            options.IncludeFormattedMessage = true;
            options.SetResourceBuilder(OtlpSettings.CreateResourceBuilder(settings))
                .AddOtlpExporter(static exporter => OtlpSettings.ApplySignalOverrides("LOGS", exporter));
        });
}
