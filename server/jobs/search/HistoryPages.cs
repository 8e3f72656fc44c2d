using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Reads pages of the outcome history. Full pages are in the store; the newest outcomes are in the engine.
/// </summary>
internal sealed class HistoryPages(Replica node)
{
    private OutcomePage _last;

    /// <summary>Sequence number of the newest outcome.</summary>
    public long Newest => node.Host.Read(static engine => engine.History.LastOutcome);

    /// <summary>Reads a history page. Its Ends array is null if the page is no longer retained.</summary>
    public async Task<OutcomePage> ReadAsync(long page)
    {
        if (_last.Outcomes is not null && _last.Number == page)
        {
            return _last;
        }

        var (newest, ends, clockMs) = node.Host.Read(
            engine => OutcomePage.PageOf(engine.History.LastOutcome + 1) == page
                ? (true, engine.History.NewestOutcomes(), engine.Clock.NowMs)
                : (false, [], 0));
        return _last = newest ? new OutcomePage(page, clockMs, ends) : (await node.Readers.ReadEndsAsync([page]))[0];
    }

    /// <summary>
    /// Returns an exclusive upper bound on the sequence numbers of outcomes recorded before the given time, accurate to
    /// one page.
    /// </summary>
    public async Task<long> FindBeforeAsync(long untilMs)
    {
        var newest = Newest;
        if (untilMs == long.MaxValue || newest == 0)
        {
            return newest + 1;
        }

        var page = await FindPageAsync(untilMs, Starts()[^1], OutcomePage.PageOf(newest));
        return Math.Min(newest + 1, OutcomePage.FirstOf(page + 1));
    }

    /// <summary>
    /// Returns an exclusive lower bound on the sequence numbers of outcomes recorded at or after the given time,
    /// accurate to one page.
    /// </summary>
    public async Task<long> FindAfterAsync(long sinceMs)
    {
        // If the time is within or before the oldest retained page, start from 0, because dead jobs outlive their
        // history pages.
        var page = sinceMs <= 0 ? 0 : await FindFirstPageAsync(sinceMs);
        return page == 0 || (await ReadAsync(page - 1)).Outcomes is null ? 0 : OutcomePage.FirstOf(page) - 1;
    }

    // Returns the first page number of each history segment. Finish times increase within a segment, and a new segment
    // starts whenever cluster time is rewound.
    private long[] Starts() => node.Host.Read(static engine => (long[])[0, .. engine.History.SegmentStarts]);

    private async Task<long> FindFirstPageAsync(long timeMs)
    {
        var starts = Starts();
        for (var i = 1; i < starts.Length; i++)
        {
            var page = await FindPageAsync(timeMs, starts[i - 1], starts[i]);
            if (page < starts[i])
            {
                return page;
            }
        }

        return await FindPageAsync(timeMs, starts[^1], OutcomePage.PageOf(Newest));
    }

    // Binary-searches for the first page whose last job finished at or after the given time.
    private async Task<long> FindPageAsync(long timeMs, long low, long high)
    {
        while (low < high)
        {
            var middle = (low + high) / 2;
            var page = await ReadAsync(middle);
            (low, high) = page.Outcomes is null || page.EndedMs < timeMs ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Returns, for each outcome, whether its state and queue match the condition.</summary>
    public bool[] Choose(OutcomeRef[] ends, JobCondition condition) => node.Host.Read(engine => Array.ConvertAll(
        ends,
        end => end.State != RunState.None
            && condition.IsOfState(end.State)
            && condition.IsOfQueue(end.Queue, engine)));
}
