using System.Runtime.CompilerServices;
using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

/// <content>Lists and counts of jobs.</content>
public sealed partial class SchedClient
{
    /// <summary>
    /// Lists jobs across all pages: unfinished jobs first, then finished jobs, most recently finished first. A job that
    /// changes during the listing may be missing or appear twice; an unchanged job is never missing.
    /// </summary>
    /// <param name="filter">Which jobs to list; null for all.</param>
    /// <param name="pageSize">The maximum number of jobs per request, 1 to 1,000.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="pageSize"/> is less than 1.</exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.RecordCorrupt"/>: the next job cannot be read. The metadata <c>next_page_token</c> skips
    /// it.
    /// </exception>
    public async IAsyncEnumerable<JobInfo> ListAsync(
        JobFilter? filter = null,
        int pageSize = 100,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var pageToken = "";
        do
        {
            var page = await ListPageAsync(filter, pageToken, pageSize, cancellationToken);
            foreach (var job in page.Jobs)
            {
                yield return job;
            }

            pageToken = page.NextPageToken;
        }
        while (pageToken.Length > 0);
    }

    /// <summary>
    /// Reads one page of a list of jobs. A page may be short or empty even if more pages follow: continue until
    /// <see cref="JobPage.NextPageToken"/> is empty.
    /// </summary>
    /// <param name="filter">Which jobs to list; null for all. It must be the same for all pages.</param>
    /// <param name="pageToken"><see cref="JobPage.NextPageToken"/> of the previous page; empty for the first.</param>
    /// <param name="pageSize">The maximum number of jobs in the page, 1 to 1,000.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="pageSize"/> is less than 1.</exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.RecordCorrupt"/>: the next job cannot be read. The metadata <c>next_page_token</c> skips
    /// it.
    /// </exception>
    public Task<JobPage> ListPageAsync(
        JobFilter? filter = null,
        string pageToken = "",
        int pageSize = 100,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(pageToken);
        ArgumentOutOfRangeException.ThrowIfLessThan(pageSize, 1);
        var request = new V1.ListJobsRequest
        {
            Namespace = Namespace,
            Filter = Messages.ToFilter(filter),
            PageSize = pageSize,
            PageToken = pageToken,
        };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).ListJobsAsync(request, options),
            Messages.ToPage,
            cancellationToken);
    }

    /// <summary>
    /// Lists a job's past attempts, newest first: one entry for each lease that ended without finishing the job.
    /// <see cref="JobInfo.History"/> has only the last 16.
    /// </summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.JobNotFound"/>.</exception>
    public IAsyncEnumerable<JobAttempt> ListAttemptsAsync(
        string id, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var request = new V1.ListAttemptsRequest { Namespace = Namespace, Id = id };
        return _core.ListAsync(
            (invoker, options, token) =>
                new V1Jobs(invoker).ListAttemptsAsync(new(request) { PageToken = token }, options),
            static page => (page.Attempts.Select(static each => new JobAttempt(each)), page.NextPageToken),
            cancellationToken);
    }

    /// <summary>Counts jobs by state. With many retained jobs, this takes several requests.</summary>
    /// <param name="filter">Which jobs to count; null for all.</param>
    /// <param name="progress">Receives the running totals after each request except the last. Default: none.</param>
    /// <param name="cancellationToken">Cancels the count.</param>
    public Task<JobCounts> CountAsync(
        JobFilter? filter = null,
        IProgress<JobCounts>? progress = null,
        CancellationToken cancellationToken = default) =>
        CountAsync(filter, withErrors: false, progress, cancellationToken);

    /// <summary>
    /// Counts jobs by state and by error. This takes longer than <see cref="CountAsync(JobFilter?,
    /// IProgress{JobCounts}?, CancellationToken)"/>, because the cluster must read each job.
    /// </summary>
    /// <param name="filter">Which jobs to count; null for all.</param>
    /// <param name="progress">Receives the running totals after each request except the last. Default: none.</param>
    /// <param name="cancellationToken">Cancels the count.</param>
    public Task<JobCounts> CountErrorsAsync(
        JobFilter? filter = null,
        IProgress<JobCounts>? progress = null,
        CancellationToken cancellationToken = default) =>
        CountAsync(filter, withErrors: true, progress, cancellationToken);

    private Task<JobCounts> CountAsync(
        JobFilter? filter, bool withErrors, IProgress<JobCounts>? progress, CancellationToken cancellationToken)
    {
        var request = new V1.CountJobsRequest
        {
            Namespace = Namespace,
            Filter = Messages.ToFilter(filter),
            WithErrors = withErrors,
        };
        return _core.Executor.RunAsync(async () =>
        {
            var tally = new JobCounter();
            while (true)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var page = await _core.Caller.CallAsync(
                    (invoker, options) => new V1Jobs(invoker).CountJobsAsync(request, options), cancellationToken);
                tally.Add(page);
                if (page.NextPageToken.Length == 0)
                {
                    return tally.ToCounts();
                }

                progress?.Report(tally.ToCounts());
                request.PageToken = page.NextPageToken;
            }
        });
    }
}
