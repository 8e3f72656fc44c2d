using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>Compares the engine's lists of failed and finished runs with the reference model.</summary>
internal sealed class HistoryChecks(JobEngine engine, ModelState state, InMemoryJobStore store)
{
    // A small page size, so that most lists span several pages.
    private const int PageSize = 3;

    public void Check()
    {
        CheckFailed();
        CheckDead(isOldestFirst: false);
        CheckDead(isOldestFirst: true);
        CheckEnds();
        foreach (var schedule in state.Schedules.Values)
        {
            CheckRunsOf(schedule);
        }
    }

    private void CheckFailed()
    {
        var places = ListFailed(FailedRunCursor.CreateBefore(Limits.MaxDueMs), isOldestFirst: false);
        var listed = places.ConvertAll(static place => place.RunSeq);
        var failed = state.Runs.Values.Where(static run => run.HasFailed).ToList();
        Require(
            listed.Order().SequenceEqual(failed.Select(static run => run.Seq).Order()),
            $"The list of failed runs lacks [{string.Join(", ", failed.Where(run => !listed.Contains(run.Seq)))}], and "
                + $"of its {listed.Count} runs {failed.Count} have failed.");
        Require(places.Select(static place => place.FailureId).IsDescending(), "The newest failure is not first.");
        places.Reverse();
        Require(
            ListFailed(FailedRunCursor.CreateSince(0), isOldestFirst: true).ConvertAll(static place => place.RunSeq)
                .SequenceEqual(places.Select(static place => place.RunSeq)),
            "The list that begins with the oldest failure has another order.");
        var counts = state.Runs.Values
            .Where(run => run.HasFailed || (run.KeepsPayload && engine.History.HasDeadPayload(run.Seq)))
            .ToLookup(static run => run.Queue);
        foreach (var queue in state.Queues.Where(static queue => queue.Number is not null))
        {
            var count = counts[queue].Count();
            var view = engine.Queues.GetView(queue.Number!.Value);
            Require(view.FailedCount == count, $"{queue} has {count} failed runs, not {view.FailedCount}.");
        }
    }

    private List<FailedRunCursor> ListFailed(FailedRunCursor first, bool isOldestFirst)
    {
        var places = new List<FailedRunCursor>();
        for (FailedRunCursor? place = first; place is { } from;)
        {
            var page = new List<FailedRunCursor>();
            place = engine.Runs.ListFailed(from, isOldestFirst, 2 * PageSize, PageSize, static (_, _) => true, page);
            places.AddRange(page);
        }

        return places;
    }

    private void CheckDead(bool isOldestFirst)
    {
        uint[] queues = [.. state.Queues.Select(static queue => queue.Number).OfType<uint>()];
        var places = new List<(long Seq, long Number)>();
        var last = isOldestFirst ? 0 : long.MaxValue;
        do
        {
            var count = places.Count;
            last = engine.History.ListDeadRuns(queues, last, isOldestFirst, PageSize, places);
            Require(places.Count <= count + PageSize, "A page is too long.");
        }
        while (last != 0);

        var listed = places.ConvertAll(static place => place.Seq);
        // An expired run may still be listed for a while.
        var dead = state.Runs.Values.Where(static run => run.KeepsPayload).ToList();
        Require(listed.TrueForAll(seq => state.Runs[seq].KeepsPayload), "A run is listed that is not dead.");
        Require(dead.TrueForAll(run => listed.Contains(run.Seq) || !state.Exists(run)), "A dead run is not listed.");
        Require(listed.Distinct().Count() == listed.Count, "A dead run is listed twice.");
        var numbers = listed.ConvertAll(seq => isOldestFirst
            ? -state.Runs[seq].NumberInCluster
            : state.Runs[seq].NumberInCluster);
        Require(numbers.IsDescending(), "The dead runs are not in order.");
    }

    private void CheckEnds()
    {
        foreach (var run in state.Runs.Values.Where(run => !run.IsLive && state.Exists(run)))
        {
            var end = EndOf(run.NumberInCluster);
            var isDeleted = end.State == RunState.None
                || engine.History.FindNextDeletedOutcome(run.NumberInCluster - 1) == run.NumberInCluster;
            var isSo = isDeleted == run.IsDeleted && (isDeleted || end.State == run.State);
            Require(end.RunSeq == run.Seq && isSo, $"{run} is number {run.NumberInCluster}, not {end}.");
            Require(
                end.QueueNumber == run.Queue.Number,
                $"{run} ended in queue {run.Queue.Number}, not {end.QueueNumber}.");
        }
    }

    private void CheckRunsOf(ModelSchedule schedule)
    {
        var listed = new List<long>();
        for (var number = engine.Schedules.GetNewestOutcomeNumber(schedule.Seq); number > 0;)
        {
            listed.Add(EndOf(number).RunSeq);
            var back = EndOf(number).PreviousOutcomeDistance;
            number = back == 0 ? 0 : number - back;
        }

        // Compare only the start of the listing, because it may end with runs of a deleted schedule that had the same
        // name. An adopted run whose own job had already finished is among those. The runs that an unfinished delete
        // has detached from this schedule can be anywhere.
        var endedRuns = state.Runs.Values.Where(run => run.Owner == schedule && run.HasEndedForSchedule).ToArray();
        var ended = endedRuns.Where(static run => !run.IsUnlistedOrphan).Select(static run => run.Seq).ToHashSet();
        var own = endedRuns.Where(static run => !run.HasOutcomeFromBeforeAdoption).Select(static run => run.Seq)
            .ToHashSet();
        var start = listed.Distinct().Where(seq => own.Contains(seq) || state.Runs[seq].Owner != schedule);
        Require(
            own.SetEquals(start.Take(own.Count)) && ended.IsSubsetOf(listed),
            $"{schedule} has ended [{string.Join(", ", ended)}], not [{string.Join(", ", listed)}].");
        Require(
            listed.TrueForAll(seq => state.Runs[seq].Schedule?.Name == schedule.Name),
            $"{schedule} has ended runs of other schedules: [{string.Join(", ", listed)}].");
    }

    private OutcomeRef EndOf(long number)
    {
        var page = OutcomePage.GetPageNumber(number);
        var ends = page < store.Pages.Count ? store.Pages[(int)page].Outcomes! : engine.History.GetOpenPageOutcomes();
        return ends[number - OutcomePage.GetFirstOutcomeNumber(page)];
    }

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new ModelMismatchException(otherwise);
        }
    }
}

internal static class Orders
{
    public static bool IsDescending(this IEnumerable<long> numbers)
    {
        long[] all = [.. numbers];
        return all.SequenceEqual(all.OrderDescending());
    }
}
