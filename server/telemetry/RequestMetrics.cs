using System.Diagnostics.Metrics;
using System.Text.Json;
using Grpc.Core;

namespace Sched.Server.Telemetry;

/// <summary>The rate, errors and latency of client requests.</summary>
/// <remarks>
/// A request is counted once, by the node that the client called, whether it came by gRPC or by HTTP. Admitted waits
/// and watches have their own counter, because their duration is not latency.
/// <c>rpc_method</c> is a name such as <c>sched.v1.JobService/SubmitJob</c>, or <c>_OTHER</c> for an unknown method or
/// an unauthenticated caller.
/// <c>rpc_response_status_code</c> is a gRPC code such as <c>OK</c> or <c>UNAVAILABLE</c>. The <c>outcome</c> of a
/// submitted job is <c>created</c>, <c>duplicate</c> or <c>rejected</c>.
/// </remarks>
internal static class RequestMetrics
{
    /// <summary>Stands for all methods that do not exist, so that clients cannot create time series.</summary>
    public const string UnknownMethod = "_OTHER";

    private static readonly Meter Meter = new(MetricsPipeline.MeterName);

    private static readonly Histogram<double> Calls = Meter.CreateHistogram<double>(
        "rpc.server.call.duration", "s", "Time from receiving a request until the response is complete.");

    private static readonly Counter<long> Waits = Meter.CreateCounter<long>(
        "sched.waits", "{request}", "Long polls and watch streams that have ended, by method and status code.");

    private static readonly Counter<long> Submissions = Meter.CreateCounter<long>(
        "sched.jobs.submitted", "{job}", "Jobs that clients have submitted, by outcome.");

    private static readonly KeyValuePair<string, object?> Created = new("outcome", "created");
    private static readonly KeyValuePair<string, object?> Duplicate = new("outcome", "duplicate");
    private static readonly KeyValuePair<string, object?> Rejected = new("outcome", "rejected");

    private static readonly string[] CodeNames = Array.ConvertAll(
        Enum.GetNames<StatusCode>(), JsonNamingPolicy.SnakeCaseUpper.ConvertName);

    /// <summary>Creates the series of each outcome, because Prometheus sees no increase in a first sample.</summary>
    public static void StartAtZero() =>
        Array.ForEach([Created, Duplicate, Rejected], static tag => Submissions.Add(0, tag));

    public static void RecordCall(string method, StatusCode code, TimeSpan duration) => Calls.Record(
        duration.TotalSeconds,
        new("rpc.method", method),
        TagOf(code),
        new("rpc.system.name", "grpc"));

    public static void CountWait(string method, StatusCode code) =>
        Waits.Add(1, new("rpc.method", method), TagOf(code));

    public static void CountSubmissions(int created, int duplicate, int rejected)
    {
        Add(created, Created);
        Add(duplicate, Duplicate);
        Add(rejected, Rejected);

        static void Add(int jobs, KeyValuePair<string, object?> outcome)
        {
            if (jobs > 0)
            {
                Submissions.Add(jobs, outcome);
            }
        }
    }

    private static KeyValuePair<string, object?> TagOf(StatusCode code) =>
        new("rpc.response.status_code", CodeNames[(uint)code < CodeNames.Length ? (int)code : (int)StatusCode.Unknown]);
}
