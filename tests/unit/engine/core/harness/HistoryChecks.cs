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
        var places = ListFailed(FailedCursor.Before(Limits.DueMsMax), isOldestFirst: false);
        var listed = places.ConvertAll(static place => place.Seq);
        var failed = state.Runs.Values.Where(static run => run.HasFailed).ToList();
        Require(
            listed.Order().SequenceEqual(failed.Select(static run => run.Seq).Order()),
            $"The list of failed runs lacks [{string.Join(", ", failed.Where(run => !listed.Contains(run.Seq)))}], and "
                + $"of its {listed.Count} runs {failed.Count} have failed.");
        Require(places.Select(static place => place.Failure).IsDescending(), "The newest failure is not first.");
        places.Reverse();
        Require(
            ListFailed(FailedCursor.Since(0), isOldestFirst: true).ConvertAll(static place => place.Seq)
                .SequenceEqual(places.Select(static place => place.Seq)),
            "The list that begins with the oldest failure has another order.");
        var counts = state.Runs.Values
            .Where(run => run.HasFailed || (run.KeepsPayload && engine.History.HasDeadPayload(run.Seq)))
            .ToLookup(static run => run.Queue);
        foreach (var queue in state.Queues.Where(static queue => queue.Number is not null))
        {
            var count = counts[queue].Count();
            var view = engine.Queues.Get(queue.Number!.Value);
            Require(view.Failed == count, $"{queue} has {count} failed runs, not {view.Failed}.");
        }
    }

    private List<FailedCursor> ListFailed(FailedCursor first, bool isOldestFirst)
    {
        var places = new List<FailedCursor>();
        for (FailedCursor? place = first; place is { } from;)
        {
            var page = new List<FailedCursor>();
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
            last = engine.History.ListDead(queues, last, isOldestFirst, PageSize, places);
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
                || engine.History.NextDeleted(run.NumberInCluster - 1) == run.NumberInCluster;
            var isSo = isDeleted == run.IsDeleted && (isDeleted || end.State == run.State);
            Require(end.Seq == run.Seq && isSo, $"{run} is number {run.NumberInCluster}, not {end}.");
            Require(end.Queue == run.Queue.Number, $"{run} ended in queue {run.Queue.Number}, not {end.Queue}.");
        }
    }

    private void CheckRunsOf(ModelSchedule schedule)
    {
        var listed = new List<long>();
        for (var number = engine.Schedules.NewestOutcomeOf(schedule.Seq); number > 0;)
        {
            listed.Add(EndOf(number).Seq);
            var back = EndOf(number).PreviousDistance;
            number = back == 0 ? 0 : number - back;
        }

        // Compare only the start of the listing, because it may end with runs of a deleted schedule that had the same
        // name.
        var ended = state.Runs.Values.Where(run => run.Owner == schedule && run.HasEndedForSchedule)
            .Select(static run => run.Seq).ToHashSet();
        Require(
            ended.SetEquals(listed.Distinct().Take(ended.Count)),
            $"{schedule} has ended [{string.Join(", ", ended)}], not [{string.Join(", ", listed)}].");
        Require(
            listed.TrueForAll(seq => state.Runs[seq].Schedule?.Name == schedule.Name),
            $"{schedule} has ended runs of other schedules: [{string.Join(", ", listed)}].");
    }

    private OutcomeRef EndOf(long number)
    {
        var page = OutcomePage.PageOf(number);
        var ends = page < store.Pages.Count ? store.Pages[(int)page].Outcomes! : engine.History.NewestOutcomes();
        return ends[number - OutcomePage.FirstOf(page)];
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
