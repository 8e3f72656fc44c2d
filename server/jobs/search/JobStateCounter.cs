using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Counts jobs by state without reading job records. Unfinished and dead jobs are counted from the engine's queue
/// counters, and other finished jobs from the history pages.
/// </summary>
internal sealed class JobStateCounter(Replica node, JobCondition condition)
{
    private const int QueuesPerLock = 256;
    private const int FailedRunsPerLock = 2_048;
    private const int PagesPerRead = 32;

    private readonly SortedDictionary<RunState, long> _countByState = [];

    // Finished jobs counted so far per queue, used to apply the per-queue retention limit.
    private readonly Dictionary<uint, Queue> _retentionCountsByQueue = [];

    private sealed record Queue(RetentionPolicy History)
    {
        public long Ended { get; set; }
    }

    public async Task<IReadOnlyDictionary<RunState, long>> CountByStateAsync()
    {
        var numbers = node.Host.Read(condition.ListQueues);
        var prefetched = condition.FiltersByPrefetchState ? PrefetchedJobs.CountIdleLeasesByQueue(node) : [];
        foreach (var chunk in numbers.Chunk(QueuesPerLock))
        {
            foreach (var view in node.Host.Read(engine => Array.ConvertAll(chunk, engine.Queues.GetView)))
            {
                AddCounts(
                    in view, Math.Min(view.LeasedCount, prefetched.GetValueOrDefault(view.Number).PrefetchedCount));
            }

            await node.Scheduler.YieldAsync();
        }

        if (condition.IncludesUnfinished && (condition.RequiresFailedAttempt || condition.ExcludesFailedJobs))
        {
            foreach (var (state, count) in await CountRetryingByStateAsync())
            {
                AddCounts(state, condition.ExcludesFailedJobs ? -count : count);
            }
        }

        if (condition.IncludesFinished && !condition.FinishedMustBeDead)
        {
            await AddFinishedCountsAsync();
        }

        return _countByState;
    }

    private void AddCounts(in QueueView queue, long prefetched)
    {
        AddCounts(RunState.Dead, queue.DeadCount);
        AddCounts(RunState.Unknown, queue.UnknownOutcomeCount);
        if (!condition.RequiresFailedAttempt)
        {
            AddCounts(RunState.Scheduled, queue.ScheduledCount);
            AddCounts(RunState.Ready, queue.ReadyCount);
            AddCounts(RunState.Leased, condition.MatchesPrefetchState(isPrefetched: true) ? prefetched : 0);
            AddCounts(
                RunState.Leased,
                condition.MatchesPrefetchState(isPrefetched: false) ? queue.LeasedCount - prefetched : 0);
        }

        _retentionCountsByQueue.Add(queue.Number, new Queue(queue.Retention));
    }

    private void AddCounts(RunState state, long count)
    {
        if (condition.MatchesState(state) && _countByState.GetValueOrDefault(state) + count is > 0 and var sum)
        {
            _countByState[state] = sum;
        }
        else
        {
            _countByState.Remove(state);
        }
    }

    private async Task<Dictionary<RunState, long>> CountRetryingByStateAsync()
    {
        var counts = new Dictionary<RunState, long>();
        for (FailedRunCursor? cursor = FailedRunCursor.CreateSince(0); cursor is { } from;)
        {
            cursor = node.Host.Read(engine => engine.Runs.ListFailed(from, true, FailedRunsPerLock, 1, (queue, state) =>
            {
                counts[state] = counts.GetValueOrDefault(state) + (condition.MatchesQueue(queue, engine) ? 1 : 0);
                return false;
            }, []));
            await node.Scheduler.YieldAsync();
        }

        return counts;
    }

    private async Task AddFinishedCountsAsync()
    {
        var (ends, last, clockMs) = node.Host.Read(
            static engine =>
                (engine.History.GetOpenPageOutcomes(), engine.History.LastOutcomeNumber, engine.Clock.NowMs));
        var page = new OutcomePage(OutcomePage.GetPageNumber(last + 1), clockMs, ends);
        for (var next = page.PageNumber - 1; next >= 0; next -= PagesPerRead)
        {
            var count = (int)Math.Min(PagesPerRead, next + 1);
            foreach (var older in await node.RecordReader.ReadOutcomePagesAsync(
                [.. Enumerable.Range(0, count).Select(i => next - i)]))
            {
                if (older.Outcomes is null)
                {
                    await AddRetainedOutcomesAsync(page, long.MinValue, clockMs);
                    return;
                }

                await AddRetainedOutcomesAsync(page, older.LastFinishedAtMs, clockMs);
                page = older;
            }
        }

        await AddRetainedOutcomesAsync(page, long.MinValue, clockMs);
    }

    /// <summary>Counts the outcomes on a page that are still retained.</summary>
    /// <param name="page">The page.</param>
    /// <param name="sinceMs">When the last run on the previous page finished.</param>
    /// <param name="clockMs">The current time.</param>
    private async Task AddRetainedOutcomesAsync(OutcomePage page, long sinceMs, long clockMs)
    {
        // Read the outcome records of jobs near the retention cutoff, because only their exact finish time shows
        // whether they are still retained. Few pages have such jobs.
        var nearCutoff = AddCounts(page, sinceMs, clockMs);
        if (nearCutoff.Count == 0)
        {
            return;
        }

        var outcomes = await node.RecordReader.ReadOutcomesAsync([.. nearCutoff.Select(static end => end.Seq)]);
        var exist = node.Host.Read(engine => Array.ConvertAll(outcomes, end => engine.History.IsRetained(in end)));
        for (var i = 0; i < outcomes.Length; i++)
        {
            AddCounts(outcomes[i].State, exist[i] && outcomes[i].ClusterOutcomeSeq == nearCutoff[i].Number ? 1 : 0);
        }
    }

    // Counts a page's outcomes, and returns those that may no longer be retained so that the caller can check them.
    // Skips dead jobs, which are already counted.
    private List<(long Seq, long Number)> AddCounts(OutcomePage page, long sinceMs, long clockMs)
    {
        var nearCutoff = new List<(long Seq, long Number)>();
        var counts = new long[(int)RunState.Unknown + 1];
        var (number, queue) = (0U, (Queue?)null);
        var ends = node.Host.Read(engine => ClearDeletedOutcomes(page, engine));
        for (var i = ends.Length - 1; i >= 0; i--)
        {
            // Cache the last queue: adjacent entries usually share one, and dictionary lookups would dominate the loop.
            var end = ends[i];
            if (end.QueueNumber != number)
            {
                number = end.QueueNumber;
                queue = _retentionCountsByQueue.GetValueOrDefault(number);
            }

            if (queue is null || end.State is RunState.None or RunState.Dead or RunState.Unknown)
            {
                continue;
            }

            var cutoffMs = clockMs - (queue.History.GetRetentionHours(end.State) * RetentionPolicy.HourMs);
            var isInLimit = ++queue.Ended <= Limits.MaxOutcomesPerQueue;
            cutoffMs = isInLimit ? cutoffMs : Math.Max(cutoffMs, clockMs - Limits.MinRetentionMs);
            if (sinceMs > cutoffMs)
            {
                counts[(int)end.State]++;
            }
            else if (end.HasExtendedRetention || page.LastFinishedAtMs > cutoffMs)
            {
                nearCutoff.Add((end.RunSeq, OutcomePage.GetFirstOutcomeNumber(page.PageNumber) + i));
            }
        }

        AddCounts(RunState.Succeeded, counts[(int)RunState.Succeeded]);
        AddCounts(RunState.Cancelled, counts[(int)RunState.Cancelled]);
        AddCounts(RunState.Expired, counts[(int)RunState.Expired]);
        return nearCutoff;
    }

    private static OutcomeRef[] ClearDeletedOutcomes(OutcomePage page, JobEngine engine)
    {
        var (first, ends) = (OutcomePage.GetFirstOutcomeNumber(page.PageNumber), page.Outcomes!);
        for (var number = engine.History.FindNextDeletedOutcome(first - 1);
            number != 0 && number < first + ends.Length;)
        {
            ends[number - first] = default;
            number = engine.History.FindNextDeletedOutcome(number);
        }

        return ends;
    }
}
