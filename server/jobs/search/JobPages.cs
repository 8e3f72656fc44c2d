using Grpc.Core;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Storage;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>
/// Serves job lists and counts. Each request does a bounded amount of work, so a page may be short, or a count partial,
/// even though more results follow.
/// </summary>
internal sealed class JobPages(Replica node)
{
    // The maximum number of concurrent searches. It equals the store's read concurrency, because additional searches
    // would only hold memory while waiting for a reader.
    private const int CallsMax = StoreReaders.ReadersMax;

    private const int LookedAtMax = 1_000;
    private const int ErrorsMax = 1_000;

    // The number of jobs examined per step. Each step takes the engine lock once and reads its jobs in one batch.
    private const int RunsTogether = 128;

    // The steps that a page takes even if time is up, as it is on a node's first request: one for unfinished jobs and
    // one for finished jobs. A short list therefore never starts with an empty page.
    private const int StepsMin = 2;

    // The soft limit on a page's size. It leaves room for one more job within the message size limit.
    private const int BytesMax = FieldValidator.MessageBytesMax / 2;

    private static readonly TimeSpan TimeMax = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan QuickMax = TimeSpan.FromSeconds(1);

    private readonly FairLimiter _fairLimiter = new(CallsMax);

    public Task<ListJobsResponse> ListAsync(
        JobCondition condition, SearchCursor place, int pageSize, JobMapper messages, ServerCallContext context) =>
        TakeTurnAsync(context, () => PageAsync(condition, place, pageSize, messages));

    public Task<CountJobsResponse> CountAsync(
        JobCondition condition, SearchCursor place, bool withErrors, long epochUnixMs, ServerCallContext context) =>
        TakeTurnAsync(context, () => PartialCountAsync(condition, place, withErrors, epochUnixMs));

    /// <summary>Counts jobs for at most a second. Returns 0 if it runs out of time.</summary>
    public Task<long> CountQuicklyAsync(JobCondition condition, ServerCallContext context) => TakeTurnAsync(
        context,
        async () =>
        {
            if (condition.IsOfQueueOnly)
            {
                return (await new QueueCount(node, condition).CountAsync()).Values.Sum();
            }

            var search = new JobSearch(node, condition, default);
            var (since, count) = (node.Time.GetTimestamp(), 0L);
            while (search.Place is not null && node.Time.GetElapsedTime(since) < QuickMax)
            {
                count += (await search.NextAsync(RunsTogether)).Count;
            }

            return search.Place is null ? count : 0;
        });

    /// <summary>Runs a search once fewer than the maximum number of searches are running.</summary>
    public Task<T> TakeTurnAsync<T>(ServerCallContext context, Func<Task<T>> call) =>
        _fairLimiter.TakeAsync(context, call);

    private async Task<ListJobsResponse> PageAsync(
        JobCondition condition, SearchCursor place, int pageSize, JobMapper messages)
    {
        var search = new JobSearch(node, condition, place);
        var page = new ListJobsResponse();
        var since = node.Time.GetTimestamp();
        var bytes = 0;
        for (var steps = 0;
            !IsFull() && search.Place is not null && search.LookedAt < LookedAtMax
                && (steps < StepsMin || node.Time.GetElapsedTime(since) < TimeMax);
            steps++)
        {
            foreach (var job in await search.NextAsync(RunsTogether))
            {
                page.Jobs.Add(await MessageOfAsync(job, messages, search));
                bytes += page.Jobs[^1].CalculateSize();
                if (IsFull())
                {
                    search.RevertTo(in job);
                    break;
                }
            }
        }

        page.Scanned = search.LookedAt;
        page.NextPageToken = search.Place?.ToToken() ?? "";
        page.CompleteSince = search is { Place: not null, ReachedMs: { } reachedMs }
            ? Times.ToTimestamp(messages.EpochUnixMs, reachedMs)
            : null;
        return page;

        bool IsFull() => page.Jobs.Count >= pageSize || bytes >= BytesMax;
    }

    private async Task<CountJobsResponse> PartialCountAsync(
        JobCondition condition, SearchCursor place, bool withErrors, long epochUnixMs)
    {
        if (condition.IsOfQueueOnly && !withErrors)
        {
            return new CountJobsResponse { States = { Show(await new QueueCount(node, condition).CountAsync()) } };
        }

        var search = new JobSearch(node, condition, place);
        var states = new SortedDictionary<RunState, long>();
        var errors = new ErrorGroups(node, epochUnixMs);
        var since = node.Time.GetTimestamp();
        do
        {
            foreach (var job in await search.NextAsync(RunsTogether))
            {
                states[job.State] = states.GetValueOrDefault(job.State) + 1;
                if (withErrors && job.HasFailed)
                {
                    await errors.AddAsync(job);
                }
            }
        }
        while (search.Place is not null && errors.Count < ErrorsMax && node.Time.GetElapsedTime(since) < TimeMax);

        return new CountJobsResponse
        {
            States = { Show(states) },
            Errors = { errors.Largest },
            NextPageToken = search.Place?.ToToken() ?? "",
            CompleteSince = search is { Place: not null, ReachedMs: { } reachedMs }
                ? Times.ToTimestamp(epochUnixMs, reachedMs)
                : null,
        };
    }

    private static IEnumerable<StateCount> Show(IReadOnlyDictionary<RunState, long> states) =>
        states.Select(static state => new StateCount { State = (JobState)state.Key, Count = state.Value });

    private async Task<Job> MessageOfAsync(FoundJob found, JobMapper messages, JobSearch search)
    {
        var queue = node.Host.Read(engine => engine.Queues.Get(found.Queue).Name);
        if (found.IsLive)
        {
            var live = messages.OfLive(found.Job, queue, found.Run);
            live.Error = found.Text;
            live.Prefetched = PrefetchedJobs.Contains(node, found.Run);
            if (found.Failure.Session != 0)
            {
                live.History.Add(messages.Of(found.Failure, await search.WorkerNameAsync(found.Failure.Session)));
                live.History[0].Error = "";
            }

            return live;
        }

        var ended = messages.OfFinished(JobLookup.Shown(node, found.Job), queue, found.End);
        ended.Worker = await search.WorkerNameAsync(found.End.Session);
        return ended;
    }
}
