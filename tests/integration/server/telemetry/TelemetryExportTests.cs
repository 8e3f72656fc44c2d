using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Sched.Sdk;
using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Http;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>The traces, logs and metrics that nodes export by OTLP.</summary>
public sealed class TelemetryExportTests(TelemetryCluster cluster) : IClassFixture<TelemetryCluster>
{
    private const string SubmitJob = "sched.v1.JobService/SubmitJob";
    private const string CallerSpan = "00f067aa0ba902b7";

    private readonly string _trace = NewTrace();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private OtlpReceiver Receiver => cluster.Receiver;

    private string Token => cluster.Auth.Nodes[0].Token!;

    [Fact]
    public async Task A_trace_goes_from_a_web_request_through_follower_and_leader_to_the_handler()
    {
        var (leader, follower) = await cluster.RolesAsync();
        using var traces = ExportOwnSpans();
        using var client = cluster.Auth.Connect(Token, node: follower);
        await using var shop = OtlpReceiver.NewApplication();
        shop.MapPost("/orders", () => client.SubmitAsync(
            new JobRequest { Id = "order-17", Type = "ship", Queue = "orders" }, Stop));
        await shop.StartAsync(Stop);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var worker = new JobWorker(new()
        {
            Endpoints = [$"http://{leader.Address}"],
            Token = Token,
            Namespace = AuthCluster.Shop,
            Queues = ["orders"],
        }).On("ship", static (_, _) => ValueTask.FromResult(JobResult.Success())).RunAsync(stop.Token);

        using var http = new PlainHttp(new Uri(shop.Urls.Single()).Authority);
        await http.PostAsync("/orders", "", ("traceparent", TraceParent(_trace)));
        var run = await Receiver.SpanAsync(_trace, "run ship");
        await stop.CancelAsync();
        await worker;

        var request = await Receiver.SpanAsync(_trace, "Microsoft.AspNetCore.Hosting.HttpRequestIn");
        var submit = await Receiver.SpanAsync(_trace, "submit ship");
        Assert.Equal((request.Id, submit.Id), (submit.ParentId, run.ParentId));
        await AssertForwardedAsync($"{SubmitJob}s", submit.Id, leader, follower);
    }

    [Fact]
    public async Task Nodes_export_their_own_metrics_and_the_leader_adds_those_of_queues()
    {
        var (leader, follower) = await cluster.RolesAsync();
        await follower.Api.SubmitAsync(new V1.JobSpec { Type = "mail" });

        (string, string)[] expected =
        [
            (follower.Name, "rpc.server.call.duration"), (follower.Name, "sched.raft.fsync.duration"),
            (follower.Name, "dotnet.gc.collections"), (leader.Name, "sched_jobs"),
            (leader.Name, "sched_start_delay_seconds_bucket"),
        ];
        await Eventually.Holds(() => !expected.Except(Receiver.Metrics).Any(), "the metrics arrive");
    }

    [Fact]
    public async Task An_HTTP_submission_keeps_its_first_trace_and_exports_no_secrets()
    {
        const string Job = """{"id": "by-http", "type": "mail", "payload": "private-payload"}""";
        var (leader, follower) = await cluster.RolesAsync();

        await PostAsync(follower, "/v1/jobs", Job, _trace);
        var (status, again) = await PostAsync(leader, "/v1/jobs", Job, NewTrace());

        Assert.Equal((HttpStatusCode.OK, true), (status, (bool)again["duplicate"]!));
        Assert.Equal(TraceParent(_trace), (await leader.Api.GetAsync("by-http")).Spec.Headers["traceparent"]);
        await AssertForwardedAsync(SubmitJob, CallerSpan, leader, follower);
        Assert.DoesNotContain("private-payload", Receiver.Text, StringComparison.Ordinal);
        Assert.DoesNotContain(Token, Receiver.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_with_jobs_of_several_traces_joins_a_sampled_trace_and_links_the_others()
    {
        var (leader, follower) = await cluster.RolesAsync();
        var (unsampled, other) = (NewTrace(), NewTrace());

        await follower.Api.SubmitManyAsync(
            new[] { TraceParent(unsampled, "00"), TraceParent(_trace), "invalid", TraceParent(other) }.Select(
                static parent => new V1.JobSpec { Type = "mail", Headers = { ["traceparent"] = parent } }));

        await AssertForwardedAsync($"{SubmitJob}s", CallerSpan, leader, follower);
        Assert.Equal([other, unsampled], (await Receiver.SpanAsync(_trace, $"{SubmitJob}s", leader.Name)).Links);
    }

    [Fact]
    public async Task A_rejected_request_exports_its_reason_but_not_its_message()
    {
        var (leader, follower) = await cluster.RolesAsync();

        var (_, error) = await PostAsync(
            follower, "/v1/jobs", """{"id": "a", "type": "a", "batch": "private-name"}""", _trace);

        foreach (var node in new[] { leader, follower })
        {
            var span = await Receiver.SpanAsync(_trace, SubmitJob, node.Name);
            Assert.Equal(ErrorReasons.BatchNotFound, span.ErrorType);
        }

        Assert.Contains("private-name", error.ToJsonString(), StringComparison.Ordinal);
        Assert.DoesNotContain("private-name", Receiver.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_with_the_maximum_number_of_headers_is_accepted_without_the_trace_context()
    {
        var (leader, _) = await cluster.RolesAsync();
        var headers = string.Join(',', Enumerable.Range(0, 32).Select(static i => $"\"h{i}\": \"\""));

        await PostAsync(leader, "/v1/jobs", $$"""{"id": "full", "type": "a", "headers": { {{headers}} } }""", _trace);

        Assert.Equal(32, (await leader.Api.GetAsync("full")).Spec.Headers.Count);
    }

    [Fact]
    public async Task A_traced_ping_does_not_export_its_URL()
    {
        var (leader, _) = await cluster.RolesAsync();
        var queue = Sched.Wire.Api.PingQueue.Of("backup");
        var ping = await cluster.Auth.Admin.CreateTokenAsync(new V1.CreateTokenRequest
        {
            Name = "ping",
            Grants = { new V1.RoleBinding { Role = V1.Role.Work, Namespace = AuthCluster.Shop, Queues = { queue } } },
        });

        await PostAsync(leader, $"/v1/ping/{ping.Secret}", "private-output", _trace);

        await Receiver.SpanAsync(_trace, "sched.v1.WorkerService/PollJobs", leader.Name);
        Assert.DoesNotContain(ping.Secret, Receiver.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_log_message_is_printed_as_JSON_with_a_UTC_timestamp_and_exported()
    {
        var node = cluster.Auth.Nodes[0];
        await node.Process.WaitForOutputAsync("\"Category\":\"Sched.Server.Node\"");

        var line = node.Process.Text.Split('\n').SkipLast(1).Select(static text => JsonNode.Parse(text)!)
            .First(static line => (string?)line["Category"] == "Sched.Server.Node");

        Assert.Equal(DateTimeKind.Utc, line["Timestamp"]!.GetValue<DateTime>().Kind);
        await Eventually.Holds(() => Receiver.Logs.Contains((node.Name, (string)line["Message"]!)), "the log arrives");
    }

    private static string NewTrace() => ActivityTraceId.CreateRandom().ToHexString();

    private static string TraceParent(string trace, string flags = "01") => $"00-{trace}-{CallerSpan}-{flags}";

    private async Task<(HttpStatusCode Status, JsonNode Answer)> PostAsync(
        ScheddNode node, string path, string body, string trace)
    {
        using var http = new PlainHttp(node.Address);
        return await http.PostAsync(
            path, body, ("Authorization", $"Bearer {Token}"), ("traceparent", TraceParent(trace)));
    }

    // Checks that each span is the child of the previous span.
    private async Task AssertForwardedAsync(string method, string parent, ScheddNode leader, ScheddNode follower)
    {
        foreach (var (name, node) in
            new[] { (method, follower), ("forward", follower), (method, leader), ("commit", leader) })
        {
            var span = await Receiver.SpanAsync(_trace, name, node.Name);
            Assert.Equal((name, parent, ""), (name, span.ParentId, span.ErrorType));
            parent = span.Id;
        }
    }

    // Samples only this test's trace, because other tests run in the same process.
    private TracerProvider ExportOwnSpans() => OpenTelemetry.Sdk.CreateTracerProviderBuilder()
        .SetResourceBuilder(ResourceBuilder.CreateEmpty())
        .SetSampler(new ParentBasedSampler(new AlwaysOffSampler()))
        .AddSource("Microsoft.AspNetCore", SchedTelemetry.Name)
        .AddOtlpExporter(exporter =>
        {
            exporter.Protocol = OtlpExportProtocol.HttpProtobuf;
            exporter.Endpoint = new Uri($"{Receiver.Address}/v1/traces");
            exporter.BatchExportProcessorOptions.ScheduledDelayMilliseconds = 100;
        })
        .Build();
}
