using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Counts jobs by state without reading job records. Unfinished and dead jobs are counted from the engine's queue
/// counters, and other finished jobs from the history pages.
/// </summary>
internal sealed class QueueCount(Replica node, JobCondition condition)
{
    private const int QueuesPerTurn = 256;
    private const int FailedPerTurn = 2_048;
    private const int PagesTogether = 32;

    private readonly SortedDictionary<RunState, long> _counts = [];

    // Finished jobs counted so far per queue, used to apply the per-queue retention limit.
    private readonly Dictionary<uint, Queue> _queues = [];

    private sealed record Queue(RetentionPolicy History)
    {
        public long Ended { get; set; }
    }

    public async Task<IReadOnlyDictionary<RunState, long>> CountAsync()
    {
        var numbers = node.Host.Read(engine =>
            condition.Queue != 0 ? [condition.Queue] : engine.Queues.InNamespace(condition.Namespace));
        var prefetched = condition.NeedsPrefetchState ? PrefetchedJobs.CountByQueue(node) : [];
        foreach (var some in numbers.Chunk(QueuesPerTurn))
        {
            foreach (var view in node.Host.Read(engine => Array.ConvertAll(some, engine.Queues.Get)))
            {
                Add(in view, Math.Min(view.Leased, prefetched.GetValueOrDefault(view.Number).Prefetched));
            }

            await Task.Yield();
        }

        if (condition.HasLive && (condition.NeedsFailure || condition.IsWithoutFailed))
        {
            foreach (var (state, count) in await CountFailedAsync())
            {
                Add(state, condition.IsWithoutFailed ? -count : count);
            }
        }

        if (condition.HasEnded && !condition.IsOfDead)
        {
            await AddEndedAsync();
        }

        return _counts;
    }

    private void Add(in QueueView queue, long prefetched)
    {
        Add(RunState.Dead, queue.Dead);
        Add(RunState.Unknown, queue.Unknown);
        if (!condition.NeedsFailure)
        {
            Add(RunState.Scheduled, queue.Scheduled);
            Add(RunState.Ready, queue.Ready);
            Add(RunState.Leased, condition.IsOfLease(isPrefetched: true) ? prefetched : 0);
            Add(RunState.Leased, condition.IsOfLease(isPrefetched: false) ? queue.Leased - prefetched : 0);
        }

        _queues.Add(queue.Number, new Queue(queue.History));
    }

    private void Add(RunState state, long count)
    {
        if (condition.IsOfState(state) && _counts.GetValueOrDefault(state) + count is > 0 and var sum)
        {
            _counts[state] = sum;
        }
        else
        {
            _counts.Remove(state);
        }
    }

    private async Task<Dictionary<RunState, long>> CountFailedAsync()
    {
        var counts = new Dictionary<RunState, long>();
        for (FailedCursor? place = FailedCursor.Since(0); place is { } from;)
        {
            place = node.Host.Read(engine => engine.Runs.ListFailed(from, true, FailedPerTurn, 1, (queue, state) =>
            {
                counts[state] = counts.GetValueOrDefault(state) + (condition.IsOfQueue(queue, engine) ? 1 : 0);
                return false;
            }, []));
            await Task.Yield();
        }

        return counts;
    }

    private async Task AddEndedAsync()
    {
        var (ends, last, clockMs) = node.Host.Read(
            static engine => (engine.History.NewestOutcomes(), engine.History.LastOutcome, engine.Clock.NowMs));
        var page = new OutcomePage(OutcomePage.PageOf(last + 1), clockMs, ends);
        for (var next = page.Number - 1; next >= 0; next -= PagesTogether)
        {
            var count = (int)Math.Min(PagesTogether, next + 1);
            foreach (var older in await node.Readers.ReadEndsAsync(
                [.. Enumerable.Range(0, count).Select(i => next - i)]))
            {
                if (older.Outcomes is null)
                {
                    await AddAsync(page, long.MinValue, clockMs);
                    return;
                }

                await AddAsync(page, older.EndedMs, clockMs);
                page = older;
            }
        }

        await AddAsync(page, long.MinValue, clockMs);
    }

    /// <summary>Counts the outcomes on a page that are still retained.</summary>
    /// <param name="page">The page.</param>
    /// <param name="sinceMs">When the last run on the previous page finished.</param>
    /// <param name="clockMs">The current time.</param>
    private async Task AddAsync(OutcomePage page, long sinceMs, long clockMs)
    {
        // Read the outcome records of jobs near the retention cutoff, because only their exact finish time shows
        // whether they are still retained. Few pages have such jobs.
        var doubtful = Add(page, sinceMs, clockMs);
        if (doubtful.Count == 0)
        {
            return;
        }

        var outcomes = await node.Readers.ReadOutcomesAsync([.. doubtful.Select(static end => end.Seq)]);
        var exist = node.Host.Read(engine => Array.ConvertAll(outcomes, end => engine.History.Exists(in end)));
        for (var i = 0; i < outcomes.Length; i++)
        {
            Add(outcomes[i].State, exist[i] && outcomes[i].NumberInCluster == doubtful[i].Number ? 1 : 0);
        }
    }

    // Counts a page's outcomes, and returns those that may no longer be retained so that the caller can check them.
    // Skips dead jobs, which are already counted.
    private List<(long Seq, long Number)> Add(OutcomePage page, long sinceMs, long clockMs)
    {
        var doubtful = new List<(long Seq, long Number)>();
        var counts = new long[(int)RunState.Unknown + 1];
        var (number, queue) = (0U, (Queue?)null);
        var ends = node.Host.Read(engine => WithoutDeleted(page, engine));
        for (var i = ends.Length - 1; i >= 0; i--)
        {
            // Cache the last queue: adjacent entries usually share one, and dictionary lookups would dominate the loop.
            var end = ends[i];
            if (end.Queue != number)
            {
                number = end.Queue;
                queue = _queues.GetValueOrDefault(number);
            }

            if (queue is null || end.State is RunState.None or RunState.Dead or RunState.Unknown)
            {
                continue;
            }

            var seenSinceMs = clockMs - (queue.History.HoursOf(end.State) * RetentionPolicy.HourMs);
            var isInLimit = ++queue.Ended <= Limits.OutcomesKeptPerQueue;
            seenSinceMs = isInLimit ? seenSinceMs : Math.Max(seenSinceMs, clockMs - Limits.HistoryKeptMsMin);
            if (sinceMs > seenSinceMs)
            {
                counts[(int)end.State]++;
            }
            else if (end.IsKeptLonger || page.EndedMs > seenSinceMs)
            {
                doubtful.Add((end.Seq, OutcomePage.FirstOf(page.Number) + i));
            }
        }

        Add(RunState.Succeeded, counts[(int)RunState.Succeeded]);
        Add(RunState.Cancelled, counts[(int)RunState.Cancelled]);
        Add(RunState.Expired, counts[(int)RunState.Expired]);
        return doubtful;
    }

    private static OutcomeRef[] WithoutDeleted(OutcomePage page, JobEngine engine)
    {
        var (first, ends) = (OutcomePage.FirstOf(page.Number), page.Outcomes!);
        for (var number = engine.History.NextDeleted(first - 1); number != 0 && number < first + ends.Length;)
        {
            ends[number - first] = default;
            number = engine.History.NextDeleted(number);
        }

        return ends;
    }
}
