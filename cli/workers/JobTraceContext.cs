using System.Diagnostics;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>The W3C trace context that a worker passes on to a job's command or HTTP request.</summary>
internal static class JobTraceContext
{
    private static readonly string[] Names = ["traceparent", "tracestate"];

    /// <summary>Returns no headers unless the job has a valid <c>traceparent</c>.</summary>
    public static IEnumerable<(string Name, string Value)> HeadersOf(JobContext job) =>
        ActivityContext.TryParse(job.Headers.GetValueOrDefault(Names[0]), traceState: null, out _)
            ? from name in Names
              let value = job.Headers.GetValueOrDefault(name, "")
              where value.Length > 0 && !value.AsSpan().ContainsAnyExceptInRange(' ', '~')
              select (name, value)
            : [];
}
