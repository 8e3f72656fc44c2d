using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Lists all finished jobs, newest first, using an outcome sequence number as the cursor. History pages record each
/// job's state and queue, so non-matching jobs are skipped without reading their records.
/// </summary>
internal sealed class FinishedList(HistoryPages pages, JobCondition condition) : IRunList
{
    // The maximum number of history pages read per call. Reading one from memory takes about 20 microseconds.
    private const int MaxPagesPerCall = 64;

    public async Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        var before = place.PrimaryPosition > 0
            ? Math.Min(place.PrimaryPosition, pages.NewestOutcomeNumber + 1)
            : await pages.FindOutcomeUpperBoundAsync(condition.UntilMs);
        for (var read = 0; read < MaxPagesPerCall; read++)
        {
            if (before <= 1
                || await pages.ReadPageAsync(OutcomePage.GetPageNumber(before - 1))
                    is not { Outcomes: { } outcomes } page
                || page.LastFinishedAtMs < Math.Max(condition.SinceMs, condition.MinFinishedAtMs))
            {
                return null;
            }

            var first = OutcomePage.GetFirstOutcomeNumber(page.PageNumber);
            var isWanted = pages.MatchOutcomes(outcomes, condition);
            for (; before > first; before--)
            {
                if (into.Count == maxRuns)
                {
                    return into[^1].NextCursor;
                }

                if (isWanted[before - 1 - first])
                {
                    into.Add(new ListedRun(
                        outcomes[before - 1 - first].RunSeq, before - 1,
                        new SearchCursor(1, before - 1, page.LastFinishedAtMs)));
                }
            }

            place = new SearchCursor(1, before, page.LastFinishedAtMs);
        }

        return place;
    }

    public bool IsPastTimeRange(long atMs) => condition.IsPastTimeRange(atMs, isOldestFirst: false);
}

/// <summary>
/// The outcomes of a schedule's runs, newest first. Each outcome links to the previous one. If the schedule is deleted
/// mid-listing, <see cref="FinishedList"/> continues from the same cursor.
/// </summary>
internal sealed class ScheduleOutcomeList(HistoryPages pages, JobCondition condition, long newest) : IRunList
{
    private const int CursorOriginMarker = 1;

    /// <summary>
    /// Whether this list can resume from the cursor. A cursor created by another list may point at an outcome of a
    /// different schedule.
    /// </summary>
    public static bool CanResumeFrom(SearchCursor cursor) =>
        cursor.ListIndex == 0 || cursor.PrimaryPosition == 0 || cursor.TertiaryPosition == CursorOriginMarker;

    public async Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        for (var number = place.PrimaryPosition > 0
                ? Math.Min(place.PrimaryPosition - 1, pages.NewestOutcomeNumber)
                : newest;
            number > 0;)
        {
            if (await pages.ReadPageAsync(OutcomePage.GetPageNumber(number)) is not { Outcomes: { } outcomes } page
                || page.LastFinishedAtMs < Math.Max(condition.SinceMs, condition.MinFinishedAtMs))
            {
                return null;
            }

            var outcome = outcomes[number - OutcomePage.GetFirstOutcomeNumber(page.PageNumber)];
            var next = outcome.PreviousOutcomeDistance == 0 ? 0 : number - outcome.PreviousOutcomeDistance;
            var after = next == 0
                ? (SearchCursor?)null
                : new SearchCursor(1, next + 1, page.LastFinishedAtMs, CursorOriginMarker);
            into.Add(new ListedRun(outcome.RunSeq, number, after));
            if (next > 0 && into.Count >= maxRuns)
            {
                return after;
            }

            number = next;
        }

        return null;
    }

    public bool IsPastTimeRange(long atMs) => condition.IsPastTimeRange(atMs, isOldestFirst: false);
}

/// <summary>Jobs that are DEAD or UNKNOWN, ordered by finish time.</summary>
internal sealed class DeadList(Replica node, HistoryPages pages, JobCondition condition, bool isOldestFirst)
    : IRunList
{
    // The number of queues read each time the engine lock is taken, which is about a millisecond of work.
    private const int QueuesPerLock = 512;

    private uint[]? _queueIds;

    public async Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        _queueIds ??= FindQueuesToSearch();
        var last = place.PrimaryPosition > 0 ? place.PrimaryPosition
            : isOldestFirst ? await pages.FindOutcomeLowerBoundAsync(condition.SinceMs)
            : await pages.FindOutcomeUpperBoundAsync(condition.UntilMs);
        var found = new List<(long Seq, long Number)>();
        var nearest = 0L;
        foreach (var chunk in _queueIds.Chunk(QueuesPerLock))
        {
            var next = node.Host.Read(
                engine => engine.History.ListDeadRuns(chunk, last, isOldestFirst, maxRuns, found));
            nearest = next == 0 || (nearest != 0 && IsBeforeInListOrder(nearest, next)) ? nearest : next;
        }

        // Merge the results of all queue groups. To preserve the overall order, defer any results beyond the cursor of
        // a partly read group to the next call.
        found.Sort((one, other) => isOldestFirst
            ? one.Number.CompareTo(other.Number)
            : other.Number.CompareTo(one.Number));
        if (nearest != 0)
        {
            found.RemoveAll(run => IsBeforeInListOrder(nearest, run.Number));
        }

        if (found.Count > maxRuns)
        {
            found.RemoveRange(maxRuns, found.Count - maxRuns);
            nearest = found[^1].Number;
        }

        into.AddRange(found.Select(static run => new ListedRun(run.Seq, run.Number, new SearchCursor(1, run.Number))));
        return nearest == 0 ? null : new SearchCursor(1, nearest);
    }

    public bool IsPastTimeRange(long atMs) => condition.IsPastTimeRange(atMs, isOldestFirst);

    private bool IsBeforeInListOrder(long one, long other) => isOldestFirst ? one < other : one > other;

    private uint[] FindQueuesToSearch() => node.Host.Read(engine => condition.QueueId != 0
        ? condition.QueueIds
        : engine.Queues.ListNumbersInNamespace(condition.NamespaceId)
            .Where(queue => engine.Queues.HasDeadRuns(queue)).ToArray());
}
