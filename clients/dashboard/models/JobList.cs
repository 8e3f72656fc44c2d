using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>One page of a job list.</summary>
/// <param name="Jobs">The jobs, the newest first.</param>
/// <param name="Next">The next page token; empty if there is none.</param>
/// <param name="CompleteSince">If the search stopped early, how far back in time it got; otherwise null.</param>
public sealed record JobList(IReadOnlyList<JobInfo> Jobs, string Next, DateTimeOffset? CompleteSince)
{
    // The maximum number of requests made to fill one page, which take up to a second. One request scans only part of
    // a long history, so it may return too few jobs.
    private const int CallsMax = 20;

    /// <summary>The query parameters with which the script continues a search. Other links must drop them.</summary>
    public static readonly string[] Words = ["shown", "scanned"];

    /// <inheritdoc cref="JobPage.EvictedUntil"/>
    public DateTimeOffset? EvictedUntil { get; init; }

    /// <summary>The number of jobs on the page, including those from earlier requests of the search.</summary>
    public int Shown { get; init; }

    /// <summary>The number of jobs that the search has read.</summary>
    public long Scanned { get; init; }

    /// <summary>Whether the search has neither filled its page nor ended.</summary>
    public bool IsUnfinished { get; init; }

    /// <summary>Whether the script has sent the request, to continue a search.</summary>
    public static bool IsContinued(PageContext view) => view.Word("shown").Length > 0;

    public static async Task<JobList> ReadAsync(PageContext view, JobFilter filter, string after, int rowsMax)
    {
        ArgumentNullException.ThrowIfNull(view);
        var jobs = new List<JobInfo>();
        var earlier = Math.Min(InputParser.Number(view.Word("shown")) ?? 0, rowsMax - 1);
        long scanned = InputParser.Number(view.Word("scanned")) ?? 0;
        DateTimeOffset? completeSince = null, evictedUntil = null;
        for (var call = 0; call < CallsMax && earlier + jobs.Count < rowsMax; call++)
        {
            var page = await view.Client.ListPageAsync(filter, after, rowsMax - earlier - jobs.Count);
            jobs.AddRange(page.Jobs);
            (after, completeSince, scanned) = (page.NextPageToken, page.CompleteSince, scanned + page.Scanned);
            evictedUntil ??= page.EvictedUntil;
            if (after.Length == 0)
            {
                break;
            }
        }

        return new JobList(jobs, after, completeSince)
        {
            EvictedUntil = evictedUntil,
            Shown = earlier + jobs.Count,
            Scanned = scanned,
            IsUnfinished = after.Length > 0 && earlier + jobs.Count < rowsMax,
        };
    }
}
