using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>One page of a job list.</summary>
/// <param name="Jobs">The jobs, the newest first.</param>
/// <param name="Next">The next page token; empty if there is none.</param>
/// <param name="CompleteSince">If the search stopped early, how far back in time it got; otherwise null.</param>
public sealed record JobList(IReadOnlyList<JobInfo> Jobs, string Next, DateTimeOffset? CompleteSince)
{
    // The default maximum number of requests made to fill one page. One request scans only part of a long history, so
    // it may return too few jobs.
    private const int CallsMaxDefault = 10;

    /// <inheritdoc cref="JobPage.EvictedUntil"/>
    public DateTimeOffset? EvictedUntil { get; init; }

    public static async Task<JobList> ReadAsync(
        PageContext view, JobFilter filter, string after, int rowsMax, int callsMax = CallsMaxDefault)
    {
        ArgumentNullException.ThrowIfNull(view);
        var jobs = new List<JobInfo>();
        DateTimeOffset? completeSince = null, evictedUntil = null;
        for (var call = 0; call < callsMax && jobs.Count < rowsMax; call++)
        {
            var page = await view.Client.ListPageAsync(filter, after, rowsMax - jobs.Count);
            jobs.AddRange(page.Jobs);
            (after, completeSince) = (page.NextPageToken, page.CompleteSince);
            evictedUntil ??= page.EvictedUntil;
            if (after.Length == 0)
            {
                break;
            }
        }

        return new JobList(jobs, after, completeSince) { EvictedUntil = evictedUntil };
    }
}
