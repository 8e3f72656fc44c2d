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
    public const string UnknownMethodLabel = "_OTHER";

    private static readonly Meter Meter = new(MetricsPipeline.MeterName);

    private static readonly Histogram<double> CallDurationHistogram = Meter.CreateHistogram<double>(
        "rpc.server.call.duration", "s", "Time from receiving a request until the response is complete.");

    private static readonly Counter<long> EndedWaitRequestCounter = Meter.CreateCounter<long>(
        "sched.waits", "{request}", "Long polls and watch streams that have ended, by method and status code.");

    private static readonly Counter<long> SubmittedJobsCounter = Meter.CreateCounter<long>(
        "sched.jobs.submitted", "{job}", "Jobs that clients have submitted, by outcome.");

    private static readonly KeyValuePair<string, object?> CreatedJobTag = new("outcome", "created");
    private static readonly KeyValuePair<string, object?> DuplicateJobTag = new("outcome", "duplicate");
    private static readonly KeyValuePair<string, object?> RejectedJobTag = new("outcome", "rejected");

    private static readonly string[] StatusCodeNames = Array.ConvertAll(
        Enum.GetNames<StatusCode>(), JsonNamingPolicy.SnakeCaseUpper.ConvertName);

    /// <summary>Creates the series of each outcome, because Prometheus sees no increase in a first sample.</summary>
    public static void InitializeSeriesToZero() =>
        Array.ForEach([CreatedJobTag, DuplicateJobTag, RejectedJobTag], static tag => SubmittedJobsCounter.Add(0, tag));

    public static void RecordCall(string method, StatusCode code, TimeSpan duration) => CallDurationHistogram.Record(
        duration.TotalSeconds,
        new("rpc.method", method),
        CreateStatusTag(code),
        new("rpc.system.name", "grpc"));

    public static void RecordEndedWaitRequest(string method, StatusCode code) =>
        EndedWaitRequestCounter.Add(1, new("rpc.method", method), CreateStatusTag(code));

    public static void RecordSubmittedJobs(int created, int duplicate, int rejected)
    {
        Add(created, CreatedJobTag);
        Add(duplicate, DuplicateJobTag);
        Add(rejected, RejectedJobTag);

        static void Add(int jobs, KeyValuePair<string, object?> outcome)
        {
            if (jobs > 0)
            {
                SubmittedJobsCounter.Add(jobs, outcome);
            }
        }
    }

    private static KeyValuePair<string, object?> CreateStatusTag(StatusCode code) =>
        new(
            "rpc.response.status_code",
            StatusCodeNames[(uint)code < StatusCodeNames.Length ? (int)code : (int)StatusCode.Unknown]);
}
