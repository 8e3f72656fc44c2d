using System.Diagnostics;
using Sched.V1;

namespace Sched.Server.Telemetry;

/// <summary>Reads and writes the W3C trace context in the headers of requests and jobs.</summary>
internal static class TraceHeaders
{
    public const string TraceParent = "traceparent";
    private const string TraceState = "tracestate";

    /// <summary>Returns the default context if <paramref name="traceParent"/> is missing or invalid.</summary>
    public static ActivityContext Parse(string? traceParent, string? traceState = null) =>
        ActivityContext.TryParse(traceParent, traceState, isRemote: true, out var context) ? context : default;

    public static ActivityContext ReadContext(HttpRequest request) =>
        Parse(request.Headers.TraceParent, request.Headers.TraceState);

    public static ActivityContext ReadContext(JobSpec job) =>
        Parse(job.Headers.GetValueOrDefault(TraceParent), job.Headers.GetValueOrDefault(TraceState));

    /// <summary>The jobs that a request submits. A block counts as one job, because its jobs share headers.</summary>
    public static IEnumerable<JobSpec> GetSubmittedJobs(object request) => request switch
    {
        SubmitJobRequest { Job: { } job } => [job],
        SetJobByUniqueKeyRequest { Job: { } job } => [job],
        SubmitJobsRequest { Block.Common: { } common } => [common],
        SubmitJobsRequest many => many.Jobs,
        _ => [],
    };

    /// <summary>
    /// Copies an HTTP request's trace context into the submitted jobs that have none, so that their attempts join the
    /// trace. Skips a header that would exceed a job's limits, so that tracing does not make the job invalid.
    /// </summary>
    public static void CopyToJobs(HttpRequest http, object request)
    {
        if (ReadContext(http) == default)
        {
            return;
        }

        foreach (var job in GetSubmittedJobs(request))
        {
            if (TryAddJobHeader(job, TraceParent, http.Headers.TraceParent.ToString())
                && http.Headers.TraceState.Count > 0)
            {
                TryAddJobHeader(job, TraceState, http.Headers.TraceState.ToString());
            }
        }
    }

    private static bool TryAddJobHeader(JobSpec job, string name, string value)
    {
        if (!job.Headers.TryAdd(name, value))
        {
            return false;
        }

        var fits = FieldValidator.ValidateMap("headers", job.Headers) is null
            && FieldValidator.ValidateFollowUpHeaders("job", job) is null;
        if (!fits)
        {
            job.Headers.Remove(name);
        }

        return fits;
    }
}
