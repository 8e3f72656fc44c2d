namespace Microsoft.AspNetCore.Builder;

/// <summary>The options of <see cref="SchedDashboardEndpoints.MapSched"/>.</summary>
public sealed class SchedDashboardOptions
{
    /// <summary>
    /// The template for links from jobs to their traces: an <c>http</c> or <c>https</c> URL such as
    /// <c>https://jaeger.example.org/trace/{traceId}</c>. Default: none, so that a job shows only its trace ID.
    /// </summary>
    public string? TraceLink { get; set; }
}
