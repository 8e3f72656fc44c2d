using Sched.Tests.Integration.Access;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Three nodes that require API tokens, log JSON, and export traces and logs.</summary>
public sealed class TelemetryCluster : IAsyncLifetime
{
    internal AuthCluster Auth { get; } = new();

    internal OtlpReceiver Receiver { get; } = new();

    public async ValueTask InitializeAsync()
    {
        await Receiver.StartAsync();
        foreach (var environment in Auth.Nodes.Nodes.Select(static node => node.Environment))
        {
            environment["SCHED_LOG_FORMAT"] = "json";
            environment["SCHED_LOG_LEVEL"] = "debug";
            environment["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf";
            environment["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"] = $"{Receiver.Address}/v1/traces";
            environment["OTEL_EXPORTER_OTLP_LOGS_ENDPOINT"] = $"{Receiver.Address}/v1/logs";
            environment["OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"] = $"{Receiver.Address}/v1/metrics";
            environment["OTEL_METRIC_EXPORT_INTERVAL"] = "2000";
            environment["OTEL_BSP_SCHEDULE_DELAY"] = environment["OTEL_BLRP_SCHEDULE_DELAY"] = "100";
        }

        await Auth.InitializeAsync();
    }

    internal async Task<(ScheddNode Leader, ScheddNode Follower)> RolesAsync()
    {
        var leader = await Auth.Nodes.LeaderAsync();
        return (leader, Auth.Nodes.Nodes.First(node => node != leader));
    }

    public async ValueTask DisposeAsync()
    {
        await Auth.DisposeAsync();
        await Receiver.DisposeAsync();
    }
}
