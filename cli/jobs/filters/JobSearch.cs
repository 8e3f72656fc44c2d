using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>Lists jobs page by page until the limit is reached, all jobs are scanned, or Ctrl-C interrupts.</summary>
internal sealed class JobSearch(SchedClient client, JobFilter filter, int limit)
{
    private static readonly int MaxPageSize = FieldRanges.ListJobsRequest.PageSize.Max;

    // IDs of listed unfinished jobs, so that a job that finishes during the search is not listed twice.
    private readonly HashSet<string> _live = [];

    public int Found { get; private set; }

    /// <summary>The number of jobs that the cluster has scanned.</summary>
    public long Scanned { get; private set; }

    /// <summary>
    /// All jobs that finished or failed after this time have been scanned. Null while scanning unfinished jobs.
    /// </summary>
    public DateTimeOffset? CompleteSince { get; private set; }

    public bool IsComplete { get; private set; }

    /// <summary>Completes without an exception if <paramref name="stop"/> is cancelled.</summary>
    public async IAsyncEnumerable<IReadOnlyList<JobInfo>> ReadPagesAsync(
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken stop)
    {
        var next = "";
        while (Found < limit && await TryReadAsync(next, stop) is { } page)
        {
            var jobs = page.Jobs.Where(job => !_live.Contains(job.Id)).ToList();
            _live.UnionWith(jobs.Where(static job => JobStates.Live.Contains(job.State)).Select(static job => job.Id));
            (Found, Scanned) = (Found + jobs.Count, Scanned + page.Scanned);
            (CompleteSince, next) = (page.CompleteSince, page.NextPageToken);
            IsComplete = next.Length == 0;
            yield return jobs;
            if (IsComplete)
            {
                break;
            }
        }
    }

    private async Task<JobPage?> TryReadAsync(string pageToken, CancellationToken stop)
    {
        try
        {
            stop.ThrowIfCancellationRequested();
            return await client.ListPageAsync(filter, pageToken, Math.Min(limit - Found, MaxPageSize), stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }
}
