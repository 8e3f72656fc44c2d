using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>Lists jobs page by page until the limit is reached, all jobs are scanned, or Ctrl-C interrupts.</summary>
internal sealed class JobSearch(SchedClient client, JobFilter filter, long limit, string cursor = "")
{
    // About 50 MB. Beyond it, a job that finishes during the search can be listed again, with its outcome.
    private const int MaxRememberedJobs = 1_000_000;

    private static readonly int MaxPageSize = FieldRanges.ListJobsRequest.PageSize.Max;

    // Hashes of the IDs of listed unfinished jobs, so that a job that finishes during the search is not listed twice.
    private readonly HashSet<UInt128> _live = [];

    public long Found { get; private set; }

    /// <summary>Continues the search after the last page. Empty before the first page and after the last.</summary>
    public string Cursor { get; private set; } = cursor;

    /// <summary>The number of jobs that the cluster has scanned.</summary>
    public long Scanned { get; private set; }

    /// <summary>
    /// All jobs that finished or failed after this time have been scanned. Null while scanning unfinished jobs.
    /// </summary>
    public DateTimeOffset? CompleteSince { get; private set; }

    /// <inheritdoc cref="JobPage.EvictedUntil"/>
    public DateTimeOffset? EvictedUntil { get; private set; }

    public bool IsComplete { get; private set; }

    public SkippedRecords Skipped { get; } = new();

    /// <summary>Reads the remaining pages. Completes without an exception if it is stopped.</summary>
    public async IAsyncEnumerable<IReadOnlyList<JobInfo>> ReadPagesAsync(
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken stop)
    {
        while (!IsComplete && Found < limit && await TryReadAsync(stop) is { } page)
        {
            var jobs = page.Jobs.Where(job => !_live.Contains(HashId(job))).ToList();
            _live.UnionWith(jobs.Where(static job => JobStates.Live.Contains(job.State)).Select(HashId)
                .Take(MaxRememberedJobs - _live.Count));
            (Found, Scanned) = (Found + jobs.Count, Scanned + page.Scanned);
            (CompleteSince, Cursor) = (page.CompleteSince, page.NextPageToken);
            EvictedUntil ??= page.EvictedUntil;
            IsComplete = Cursor.Length == 0;
            yield return jobs;
        }
    }

    private static UInt128 HashId(JobInfo job) =>
        BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(job.Id)));

    private async Task<JobPage?> TryReadAsync(CancellationToken stop)
    {
        try
        {
            stop.ThrowIfCancellationRequested();
            return await client.ListPageAsync(filter, Cursor, (int)Math.Min(limit - Found, MaxPageSize), stop);
        }
        catch (SchedException error) when (Skipped.TrySkip(error, out var next))
        {
            return new JobPage { Jobs = [], NextPageToken = next };
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }
}
