using Sched.Server.Peers;
using Sched.Server.Queues;
using Sched.Server.Settings;
using Sched.Server.Telemetry;

namespace Sched.Server.Http;

/// <summary>Serves Prometheus scrapes.</summary>
/// <remarks>
/// Every sample has the labels <c>sched_cluster</c> (the name) and <c>sched_cluster_id</c> (empty until the cluster has
/// formed), so that queries can tell clusters apart whatever the scrape job is called.
/// </remarks>
internal sealed class MetricsEndpoint(
    LocalNode node, PeerTable peers, MetricsPipeline instruments, ClusterMetrics cluster)
{
    // The time allowed for the client to read the response.
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromMinutes(1);

    public async Task HandleScrapeAsync(HttpContext context)
    {
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        using var timeout = new CancellationTokenSource(ResponseTimeout, node.Time);
        var writer = new PrometheusWriter(
            context.Response.BodyWriter,
            [new("sched_cluster", node.Settings.ClusterName), new("sched_cluster_id", peers.GetClusterId())],
            timeout.Token);
        instruments.WriteTo(writer);

        // ListenerFilter has already authenticated the caller.
        await cluster.WriteMetricsAsync(
            writer, context.Features.Get<Principal>() ?? Principal.Nobody, context.RequestAborted);
    }
}
