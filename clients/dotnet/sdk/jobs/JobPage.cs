namespace Sched.Sdk;

/// <summary>
/// One page of jobs. The server scans a limited number of jobs per page, so a page may be short or empty even if more
/// pages follow.
/// </summary>
public sealed record JobPage
{
    /// <summary>The jobs of this page.</summary>
    public required IReadOnlyList<JobInfo> Jobs { get; init; }

    /// <summary>The token for the next page; empty if this is the last one.</summary>
    public required string NextPageToken { get; init; }

    /// <summary>The number of jobs scanned for this page.</summary>
    public int Scanned { get; init; }

    /// <summary>
    /// The pages so far include all jobs that finished or failed after this time. Null on the last page, and while
    /// unfinished jobs are still being listed.
    /// </summary>
    public DateTimeOffset? CompleteSince { get; init; }

    /// <summary>
    /// Not null if jobs that finished until this time may be missing although their retention has not ended, because a
    /// limit on the number of finished jobs has removed them. Any page can have it.
    /// </summary>
    public DateTimeOffset? EvictedUntil { get; init; }

    /// <summary>The cluster revision that was read. It increases with every change.</summary>
    public long Revision { get; init; }
}
