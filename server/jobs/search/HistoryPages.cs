using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Reads pages of the outcome history. Full pages are in the store; the newest outcomes are in the engine.
/// </summary>
internal sealed class HistoryPages(Replica node)
{
    private OutcomePage _cachedPage;

    /// <summary>Sequence number of the newest outcome.</summary>
    public long NewestOutcomeNumber => node.Host.Read(static engine => engine.History.LastOutcomeNumber);

    /// <summary>The page that the last read could not return because it is corrupt; otherwise null.</summary>
    public (long Number, CorruptRecordException Error)? CorruptPage { get; private set; }

    /// <summary>The page that the last read has not found because it is no longer retained; otherwise null.</summary>
    public long? MissingPage { get; private set; }

    /// <summary>Reads a history page. Its Ends array is null if the page is no longer retained.</summary>
    public async Task<OutcomePage> ReadPageAsync(long page)
    {
        (CorruptPage, MissingPage) = (null, null);
        if (_cachedPage.Outcomes is not null && _cachedPage.PageNumber == page)
        {
            return _cachedPage;
        }

        var (newest, outcomes, clockMs) = node.Host.Read(
            engine => OutcomePage.GetPageNumber(engine.History.LastOutcomeNumber + 1) == page
                ? (true, engine.History.GetOpenPageOutcomes(), engine.Clock.NowMs)
                : (false, [], 0));
        try
        {
            _cachedPage = newest
                ? new OutcomePage(page, clockMs, outcomes)
                : await node.RecordReader.ReadOutcomePageAsync(page);
            MissingPage = _cachedPage.Outcomes is null ? page : null;
            return _cachedPage;
        }
        catch (CorruptRecordException error)
        {
            CorruptPage = (page, error);
            return default;
        }
    }

    /// <summary>
    /// Returns an exclusive upper bound on the sequence numbers of outcomes recorded before the given time, accurate to
    /// one page.
    /// </summary>
    public async Task<long> FindOutcomeUpperBoundAsync(long untilMs)
    {
        var newest = NewestOutcomeNumber;
        if (untilMs == long.MaxValue || newest == 0)
        {
            return newest + 1;
        }

        var page = await BinarySearchPageAsync(untilMs, GetSegmentStartPages()[^1], OutcomePage.GetPageNumber(newest));
        return Math.Min(newest + 1, OutcomePage.GetFirstOutcomeNumber(page + 1));
    }

    /// <summary>
    /// Returns an exclusive lower bound on the sequence numbers of outcomes recorded at or after the given time,
    /// accurate to one page.
    /// </summary>
    public async Task<long> FindOutcomeLowerBoundAsync(long sinceMs)
    {
        // If the time is within or before the oldest retained page, start from 0, because dead jobs outlive their
        // history pages.
        var page = sinceMs <= 0 ? 0 : await FindFirstPageSinceAsync(sinceMs);
        return page == 0 || (await ReadPageAsync(page - 1)).Outcomes is null
            ? 0
            : OutcomePage.GetFirstOutcomeNumber(page) - 1;
    }

    // Returns the first page number of each history segment. Finish times increase within a segment, and a new segment
    // starts whenever cluster time is rewound.
    private long[] GetSegmentStartPages() =>
        node.Host.Read(static engine => (long[])[0, .. engine.History.RewindSegmentStartPages]);

    private async Task<long> FindFirstPageSinceAsync(long timeMs)
    {
        var starts = GetSegmentStartPages();
        for (var i = 1; i < starts.Length; i++)
        {
            var page = await BinarySearchPageAsync(timeMs, starts[i - 1], starts[i]);
            if (page < starts[i])
            {
                return page;
            }
        }

        return await BinarySearchPageAsync(timeMs, starts[^1], OutcomePage.GetPageNumber(NewestOutcomeNumber));
    }

    // Binary-searches for the first page whose last job finished at or after the given time.
    private async Task<long> BinarySearchPageAsync(long timeMs, long low, long high)
    {
        while (low < high)
        {
            var middle = (low + high) / 2;
            var page = await ReadPageAsync(middle);
            (low, high) = page.Outcomes is null || page.LastFinishedAtMs < timeMs ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Returns, for each outcome, whether its key tag, state and queue match the condition.</summary>
    public bool[] MatchOutcomes(OutcomeRef[] outcomes, JobCondition condition) =>
        node.Host.Read(engine => Array.ConvertAll(
            outcomes,
            outcome => condition.Key?.MayMatch(outcome) != false
                && outcome.State != RunState.None
                && condition.MatchesState(outcome.State)
                && condition.MatchesQueue(outcome.QueueNumber, engine)));
}
