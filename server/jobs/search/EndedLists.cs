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
    private const int PagesMax = 64;

    public async Task<SearchCursor?> NextAsync(SearchCursor place, int runsMax, List<ListedRun> into)
    {
        var before = place.First > 0
            ? Math.Min(place.First, pages.Newest + 1)
            : await pages.FindBeforeAsync(condition.UntilMs);
        for (var read = 0; read < PagesMax; read++)
        {
            if (before <= 1 || await pages.ReadAsync(OutcomePage.PageOf(before - 1)) is not { Outcomes: { } ends } page
                || page.EndedMs < Math.Max(condition.SinceMs, condition.EndedSinceMs))
            {
                return null;
            }

            var first = OutcomePage.FirstOf(page.Number);
            var isWanted = pages.Choose(ends, condition);
            for (; before > first; before--)
            {
                if (into.Count == runsMax)
                {
                    return into[^1].After;
                }

                if (isWanted[before - 1 - first])
                {
                    into.Add(new ListedRun(
                        ends[before - 1 - first].Seq, before - 1, new SearchCursor(1, before - 1, page.EndedMs)));
                }
            }

            place = new SearchCursor(1, before, page.EndedMs);
        }

        return place;
    }

    public bool IsPast(long atMs) => condition.IsPast(atMs, isOldestFirst: false);
}

/// <summary>
/// The outcomes of a schedule's runs, newest first. Each outcome links to the previous one. If the schedule is deleted
/// mid-listing, <see cref="FinishedList"/> continues from the same cursor.
/// </summary>
internal sealed class ScheduleOutcomeList(HistoryPages pages, JobCondition condition, long newest) : IRunList
{
    private const int Mark = 1;

    /// <summary>
    /// Whether this list can resume from the cursor. A cursor created by another list may point at an outcome of a
    /// different schedule.
    /// </summary>
    public static bool CanContinue(SearchCursor place) => place.List == 0 || place.First == 0 || place.Third == Mark;

    public async Task<SearchCursor?> NextAsync(SearchCursor place, int runsMax, List<ListedRun> into)
    {
        for (var number = place.First > 0 ? Math.Min(place.First - 1, pages.Newest) : newest; number > 0;)
        {
            if (await pages.ReadAsync(OutcomePage.PageOf(number)) is not { Outcomes: { } ends } page
                || page.EndedMs < Math.Max(condition.SinceMs, condition.EndedSinceMs))
            {
                return null;
            }

            var end = ends[number - OutcomePage.FirstOf(page.Number)];
            var next = end.PreviousDistance == 0 ? 0 : number - end.PreviousDistance;
            var after = next == 0 ? (SearchCursor?)null : new SearchCursor(1, next + 1, page.EndedMs, Mark);
            into.Add(new ListedRun(end.Seq, number, after));
            if (next > 0 && into.Count >= runsMax)
            {
                return after;
            }

            number = next;
        }

        return null;
    }

    public bool IsPast(long atMs) => condition.IsPast(atMs, isOldestFirst: false);
}

/// <summary>Jobs that are DEAD or UNKNOWN, ordered by finish time.</summary>
internal sealed class DeadList(Replica node, HistoryPages pages, JobCondition condition, bool isOldestFirst)
    : IRunList
{
    // The number of queues read each time the engine lock is taken, which is about a millisecond of work.
    private const int QueuesTogether = 512;

    private uint[]? _queues;

    public async Task<SearchCursor?> NextAsync(SearchCursor place, int runsMax, List<ListedRun> into)
    {
        _queues ??= FindQueues();
        var last = place.First > 0 ? place.First
            : isOldestFirst ? await pages.FindAfterAsync(condition.SinceMs)
            : await pages.FindBeforeAsync(condition.UntilMs);
        var found = new List<(long Seq, long Number)>();
        var nearest = 0L;
        foreach (var some in _queues.Chunk(QueuesTogether))
        {
            var next = node.Host.Read(engine => engine.History.ListDead(some, last, isOldestFirst, runsMax, found));
            nearest = next == 0 || (nearest != 0 && IsBefore(nearest, next)) ? nearest : next;
        }

        // Merge the results of all queue groups. To preserve the overall order, defer any results beyond the cursor of
        // a partly read group to the next call.
        found.Sort((one, other) => isOldestFirst
            ? one.Number.CompareTo(other.Number)
            : other.Number.CompareTo(one.Number));
        if (nearest != 0)
        {
            found.RemoveAll(run => IsBefore(nearest, run.Number));
        }

        if (found.Count > runsMax)
        {
            found.RemoveRange(runsMax, found.Count - runsMax);
            nearest = found[^1].Number;
        }

        into.AddRange(found.Select(static run => new ListedRun(run.Seq, run.Number, new SearchCursor(1, run.Number))));
        return nearest == 0 ? null : new SearchCursor(1, nearest);
    }

    public bool IsPast(long atMs) => condition.IsPast(atMs, isOldestFirst);

    private bool IsBefore(long one, long other) => isOldestFirst ? one < other : one > other;

    private uint[] FindQueues() => node.Host.Read(engine => condition.Queue != 0
        ? [condition.Queue]
        : engine.Queues.InNamespace(condition.Namespace).Where(queue => engine.Queues.HasDead(queue)).ToArray());
}
