using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sched.Engine;
using Sched.Raft;
using Sched.Server.Cluster;
using Sched.Server.Http;
using Sched.Server.Queues;
using Sched.Server.Telemetry;
using Sched.Tests.Architecture;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>Generates docs/reference/metrics.md.</summary>
internal static class MetricReference
{
    private static readonly (string Heading, Type Writer)[] Sections =
    [
        ("Node metrics", typeof(NodeMetrics)), ("Raft latency metrics", typeof(RaftMetrics)),
        ("Request metrics", typeof(RequestMetrics)), ("Process metrics", typeof(ProcessMetrics)),
        ("Cluster metrics", typeof(ClusterMetrics)),
        ("Queue metrics", typeof(QueueMetrics)), ("Schedule metrics", typeof(ScheduleMetrics)),
    ];

    public static ReferencePage Generate()
    {
        var page = new ReferencePage(
            "Prometheus metrics reference",
            "the classes in server/ and raft/ whose names end in Metrics",
            "This page lists the metrics that nodes export at `/metrics`. The "
            + "[Prometheus guide](../operate/monitoring.md) explains how to scrape and query them.");
        page.Paragraph(DocComments.Remarks(typeof(MetricsEndpoint)));
        var metrics = DeclaredMetrics().ToLookup(static metric => metric.Writer, static metric => metric.Row);
        Assert.Equal(
            Sections.Select(static section => section.Writer.Name).Order(),
            metrics.Select(static group => group.Key).Order());
        foreach (var (heading, writer) in Sections)
        {
            page.Heading(2, heading);
            page.Paragraph(DocComments.Remarks(writer));
            page.Table(["Metric", "Type", "Description"], metrics[writer.Name]);
        }

        page.Heading(2, "Histogram buckets");
        page.Paragraph("The upper bounds of the Raft and request histograms, in seconds, are "
            + $"{string.Join(", ", MetricsPipeline.LatencyBucketSeconds)} and `+Inf`. "
            + "Those of the queue histograms are "
            + $"{string.Join(", ", Histogram.BucketBoundsMs.ToArray().Select(static ms => ms / 1_000m))} and `+Inf`.");
        return page;
    }

    // Finds the calls that declare a metric. Their string arguments start with its name and end with its description.
    private static IEnumerable<(string Writer, string[] Row)> DeclaredMetrics() =>
        from path in Repository.Files(".cs")
        where path.EndsWith("Metrics.cs", StringComparison.Ordinal) && path.Split('/')[0] is "server" or "raft"
        from call in SourceFile.Read(path).Syntax.DescendantNodes().OfType<InvocationExpressionSyntax>()
        let texts = call.ArgumentList.Arguments.Select(static argument => argument.Expression)
            .OfType<LiteralExpressionSyntax>().Select(static literal => literal.Token.Value).OfType<string>().ToArray()
        where texts.Length > 1 && texts[0].Split('.', '_')[0] is "sched" or "rpc" or "process"
        select (Path.GetFileNameWithoutExtension(path), RowOf(call.Expression.ToString(), texts));

    private static string[] RowOf(string method, string[] texts)
    {
        // Metrics of the replicated state have Prometheus names, followed by their type unless they are counters.
        if (texts[0].StartsWith("sched_", StringComparison.Ordinal))
        {
            return [$"`{texts[0]}`", texts.Length > 2 ? texts[1] : "counter", texts[^1]];
        }

        var type = method.Split('.')[^1].Split('<')[0] switch
        {
            "CreateHistogram" => "histogram",
            "CreateCounter" or "CreateObservableCounter" => "counter",
            _ => "gauge",
        };
        return [$"`{PrometheusWriter.ToPrometheusName(texts[0], texts[1], type == "counter")}`", type, texts[^1]];
    }
}
