using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Queues;
using Sched.Server.Telemetry;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>Serves Prometheus scrapes.</summary>
/// <remarks>
/// Every sample has the labels <c>sched_cluster</c> (the name) and <c>sched_cluster_id</c> (empty until the cluster has
/// formed), so that queries can tell clusters apart whatever the scrape job is called.
/// </remarks>
internal sealed class MetricsEndpoint(
    Replica node, PeerTable peers, MetricsPipeline instruments, ClusterMetrics cluster, Authenticator authenticator)
{
    public async Task HandleScrapeAsync(HttpContext context)
    {
        // ListenerFilter has already authenticated the caller.
        var caller = authenticator.CreateCaller(context.Features.Get<Principal>() ?? Principal.Nobody, "");
        context.Features.Set(caller);
        try
        {
            await node.Admission.RunAsync(
                caller, new SeatRequest(AdmissionClass.Scan), () => WriteMetricsAsync(context, caller),
                context.RequestAborted);
        }
        catch (ThrottledException error)
        {
            await HttpResponseWriter.SendErrorAsync(context, ApiErrors.Throttled(error.Message).ToException());
        }
    }

    private async Task<bool> WriteMetricsAsync(HttpContext context, Caller caller)
    {
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        var writer = new PrometheusWriter(
            context.Response.BodyWriter,
            [new("sched_cluster", node.Settings.ClusterName), new("sched_cluster_id", peers.GetClusterId())],
            context.RequestAborted);
        instruments.WriteTo(writer);
        await cluster.WriteMetricsAsync(writer, caller, context.RequestAborted);
        return true;
    }
}
