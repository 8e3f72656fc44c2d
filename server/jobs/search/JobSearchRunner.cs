using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>
/// Serves job lists and counts. Each request does a bounded amount of work, so a page may be short, or a count partial,
/// even though more results follow.
/// </summary>
internal sealed class JobSearchRunner(Replica node)
{
    private const int MaxJobsScannedPerPage = 1_000;
    private const int MaxErrorGroups = 1_000;

    // The number of jobs examined per step. Each step takes the engine lock once and reads its jobs in one batch.
    private const int JobsPerStep = 128;

    // The steps that a page takes even if time is up, as it is on a node's first request: one for unfinished jobs and
    // one for finished jobs. A short list therefore never starts with an empty page.
    private const int MinStepsPerPage = 2;

    // The soft limit on a page's size. It leaves room for one more job within the message size limit.
    private const int MaxPageBytes = FieldValidator.MaxMessageBytes / 2;

    private static readonly TimeSpan PageTimeLimit = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan QuickCountTimeLimit = TimeSpan.FromSeconds(1);

    /// <summary>Counts jobs for at most a second. Returns 0 if it runs out of time.</summary>
    public async Task<long> CountWithTimeLimitAsync(JobCondition condition)
    {
        if (condition.CanUseQueueCounters)
        {
            return (await new JobStateCounter(node, condition).CountByStateAsync()).Values.Sum();
        }

        var search = new JobSearch(node, condition, default);
        var (startedAt, count) = (node.Time.GetTimestamp(), 0L);
        while (search.ResumeCursor is not null && node.Time.GetElapsedTime(startedAt) < QuickCountTimeLimit)
        {
            count += (await search.FindNextMatchesAsync(JobsPerStep)).Count;
        }

        return search.ResumeCursor is null ? count : 0;
    }

    public async Task<ListJobsResponse> ListJobsAsync(
        JobCondition condition, SearchCursor cursor, int pageSize, JobMapper mapper)
    {
        var gaps = new EvictionGaps(node, condition);
        var search = new JobSearch(node, condition, cursor) { StopsAtCorruption = true, Gaps = gaps };
        var page = new ListJobsResponse();
        var startedAt = node.Time.GetTimestamp();
        var bytes = 0;
        for (var steps = 0;
            !IsFull() && search is { ResumeCursor: not null, CorruptionError: null }
                && search.ScannedCount < MaxJobsScannedPerPage
                && (steps < MinStepsPerPage || node.Time.GetElapsedTime(startedAt) < PageTimeLimit);
            steps++)
        {
            foreach (var job in await search.FindNextMatchesAsync(JobsPerStep))
            {
                page.Jobs.Add(await ToJobMessageAsync(job, mapper, search));
                bytes += page.Jobs[^1].CalculateSize();
                if (IsFull())
                {
                    search.RewindCursorToAfter(in job);
                    break;
                }
            }
        }

        // The jobs before the corruption are returned first, and the request for the next page fails.
        ApiErrors.ThrowIf(page.Jobs.Count == 0 ? search.CorruptionError : null);
        page.Scanned = search.ScannedCount;
        page.NextPageToken = search.ResumeCursor?.ToPageToken() ?? "";
        page.CompleteSince = search is { ResumeCursor: not null, ScannedBackToMs: { } reachedMs }
            ? Times.ToTimestamp(mapper.EpochUnixMs, reachedMs)
            : null;
        page.EvictedUntil = gaps.EvictedUntilMs is { } evictedMs && evictedMs >= condition.SinceMs
            ? Times.ToTimestamp(mapper.EpochUnixMs, evictedMs)
            : null;
        return page;

        bool IsFull() => page.Jobs.Count >= pageSize || bytes >= MaxPageBytes;
    }

    public async Task<CountJobsResponse> CountJobsAsync(
        JobCondition condition, SearchCursor cursor, bool withErrors, long epochUnixMs)
    {
        if (condition.CanUseQueueCounters && !withErrors)
        {
            return new CountJobsResponse
            {
                States = { ToStateCounts(await new JobStateCounter(node, condition).CountByStateAsync()) },
            };
        }

        var search = new JobSearch(node, condition, cursor);
        var states = new SortedDictionary<RunState, long>();
        var errors = new ErrorGroups(node, epochUnixMs);
        var startedAt = node.Time.GetTimestamp();
        do
        {
            foreach (var job in await search.FindNextMatchesAsync(JobsPerStep))
            {
                states[job.State] = states.GetValueOrDefault(job.State) + 1;
                if (withErrors && job.HasFailed)
                {
                    await errors.AddFailedJobAsync(job);
                }
            }
        }
        while (search.ResumeCursor is not null && errors.GroupCount < MaxErrorGroups
            && node.Time.GetElapsedTime(startedAt) < PageTimeLimit);

        return new CountJobsResponse
        {
            States = { ToStateCounts(states) },
            Errors = { errors.GroupsLargestFirst },
            NextPageToken = search.ResumeCursor?.ToPageToken() ?? "",
            CompleteSince = search is { ResumeCursor: not null, ScannedBackToMs: { } reachedMs }
                ? Times.ToTimestamp(epochUnixMs, reachedMs)
                : null,
        };
    }

    private static IEnumerable<StateCount> ToStateCounts(IReadOnlyDictionary<RunState, long> states) =>
        states.Select(static state => new StateCount { State = (JobState)state.Key, Count = state.Value });

    private async Task<Job> ToJobMessageAsync(FoundJob found, JobMapper mapper, JobSearch search)
    {
        var queue = node.Host.Read(engine => engine.Queues.GetView(found.QueueId));
        if (found.IsUnfinished)
        {
            var live = mapper.MapUnfinishedJob(found.Job, queue.Name, found.UnfinishedRun);
            live.QueueSettings = PolicyMapper.ToJobQueueSettings(in queue);
            live.Error = found.ErrorOrResultText;
            live.Prefetched = PrefetchedJobs.IsPrefetched(node, found.UnfinishedRun);
            live.HasChildren = JobMessageBuilder.HasChildren(node, found.Job.Seq);
            if (found.LastFailedAttempt.Session != 0)
            {
                live.History.Add(mapper.ToMessage(
                    found.LastFailedAttempt, await search.GetWorkerNameAsync(found.LastFailedAttempt.Session)));
                live.History[0].Error = "";
            }

            return live;
        }

        var ended = JobMessageBuilder.MapFinishedJob(node, mapper, found.Job, queue.Name, found.Outcome);
        ended.Worker = await search.GetWorkerNameAsync(found.Outcome.Session);
        return ended;
    }
}
