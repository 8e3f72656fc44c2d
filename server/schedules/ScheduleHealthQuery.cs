using System.Text;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using ScheduleChangeKind = Sched.Engine.ScheduleChangeKind;

namespace Sched.Server.Schedules;

/// <summary>
/// Finds the least healthy schedules of the last eight weeks, and the changes that preceded their failures.
/// </summary>
internal sealed class ScheduleHealthQuery(Replica node, ScheduleLookup lookup, ScheduleHistory history)
{
    private const int Days = 8 * 7;
    private const int ShownMax = 40;

    // Full history is read only for this many of the least healthy schedules, because anything older than the last 10
    // to 40 days must be read from the store.
    private const int ReadMax = 10 * ShownMax;

    // The number of schedules scanned each time the engine lock is taken, which is about a millisecond of work.
    private const int LookedAtTogether = 500;

    private const int ChangesMax = 10;

    // A currently failing schedule ranks above all that have recovered.
    private const int FailsNow = 1_000_000;
    private const int BadDay = 1_000;

    // For each schedule group, the least healthy of its failing schedules and of its other schedules.
    private readonly Dictionary<(string Type, bool IsFailing), (ScheduleView View, int Rank, int Count)> _grouped = [];

    public async Task<ScheduleHealthReport> FindAsync(string space, long epochUnixMs)
    {
        var groups = await lookup.Grouper.ReadAsync(space, epochUnixMs);
        var weeks = new ScheduleHealthReport { Partial = groups.Summary.Partial };
        var worst = new List<(ScheduleDay[] Days, ScheduleView View)>();
        foreach (var view in await FindCandidatesAsync(space, groups, weeks))
        {
            worst.Add(([.. await lookup.ListDaysAsync(view, Days)], view));
        }

        var shown = worst.Where(static each => each.Days.Length > 0 || each.View.HasLastRunFailed)
            .OrderByDescending(static each => RankOf(each.View, each.Days)).Take(ShownMax).ToArray();
        var records = await node.Readers.ReadJobsAsync(Array.ConvertAll(shown, static each => each.View.Revision));
        foreach (var ((days, view), record) in shown.Zip(records))
        {
            // If the schedule was modified in the meantime, its old record may be gone.
            if (record.Template is not null)
            {
                var row = new ScheduleHealth
                {
                    Name = Encoding.UTF8.GetString(record.Id.Span),
                    Days = { days.Select(ScheduleMapper.Of) },
                };
                if (groups.Types.TryGetValue(view.Revision, out var type)
                    && _grouped[(type, view.HasLastRunFailed)].Count is > 1 and var count)
                {
                    (row.Type, row.SimilarCount) = (type, count - 1);
                }

                await AddFailureAsync(row, view, space, epochUnixMs);
                weeks.Schedules.Add(row);
            }
        }

        return weeks;
    }

    private async Task<IEnumerable<ScheduleView>> FindCandidatesAsync(
        string space, ScheduleGroups groups, ScheduleHealthReport weeks)
    {
        var worst = new PriorityQueue<ScheduleView, int>();
        var place = 0;
        do
        {
            var views = new List<ScheduleView>();
            List<IReadOnlyList<ScheduleDay>> days = [];
            place = node.Host.Read(engine =>
            {
                var next = engine.Schedules.List(
                    RequestDefaults.NumberOf(engine, space), ScheduleFilter.All, place, LookedAtTogether, views);
                days = views.ConvertAll(view => engine.Schedules.DaysOf(view.Seq));
                return next;
            });
            foreach (var (view, last) in views.Zip(days).Where(static each => !each.First.IsBackfill))
            {
                weeks.Total++;
                weeks.Failed += last.Any(IsBad) ? 1 : 0;
                if (groups.Types.TryGetValue(view.Revision, out var type))
                {
                    // A schedule that has not run has nothing to show for its group.
                    AddToGroup(type, view, last.Count == 0 && !view.HasLastRunFailed ? -1 : RankOf(view, last));
                    continue;
                }

                worst.Enqueue(view, RankOf(view, last));
                if (worst.Count > ReadMax)
                {
                    worst.Dequeue();
                }
            }

            await Task.Yield();
        }
        while (place != 0);

        return _grouped.Values.Select(static each => each.View)
            .Concat(worst.UnorderedItems.Select(static each => each.Element));
    }

    private void AddToGroup(string type, ScheduleView view, int rank)
    {
        var key = (type, view.HasLastRunFailed);
        _grouped[key] = _grouped.TryGetValue(key, out var worst) && worst.Rank >= rank
            ? worst with { Count = worst.Count + 1 }
            : (view, rank, worst.Count + 1);
    }

    private static int RankOf(ScheduleView view, IReadOnlyList<ScheduleDay> days) =>
        (view.HasLastRunFailed ? FailsNow : 0) + (days.Count(IsBad) * BadDay)
        + days.Count(static day => day.Outcome > DayOutcome.Succeeded);

    private static bool IsBad(ScheduleDay day) => day.Outcome >= DayOutcome.Missed;

    /// <summary>
    /// Fills in when the schedule started failing, and any changes to its definition or worker version since its last
    /// success.
    /// </summary>
    private async Task AddFailureAsync(ScheduleHealth row, ScheduleView view, string space, long epochUnixMs)
    {
        var failed = view.RecentRuns.TakeWhile(static line => line.State != RunState.Succeeded)
            .LastOrDefault(static line => line.State.IsFinalFailure());
        if (failed.Run == 0)
        {
            // None of the recent runs failed, but that list omits manually triggered runs, so check the last run too.
            row.FailingSince = view.HasLastRunFailed ? Times.ToTimestamp(epochUnixMs, view.FailedMs) : null;
            return;
        }

        row.FailingSince = Times.ToTimestamp(epochUnixMs, failed.FirstMs);
        var good = view.RecentRuns.FirstOrDefault(static line => line.State == RunState.Succeeded);
        if (good.Run == 0)
        {
            return;
        }

        var ends = await node.Readers.ReadOutcomesAsync([good.Run, failed.Run]);
        var (_, before) = await JobLookup.FindWorkerAsync(node, ends[0].Session);
        var (_, after) = await JobLookup.FindWorkerAsync(node, ends[1].Session);
        if (before.Length > 0 && after.Length > 0 && before != after)
        {
            row.Changes.Add($"workers {before} → {after}");
        }

        foreach (var change in await history.ReadAsync([.. history.ChangesOf(space, row.Name).Take(ChangesMax)]))
        {
            if (change.Change.Kind == ScheduleChangeKind.Put
                && change.Record.SubmittedMs > good.FirstMs && change.Record.SubmittedMs <= failed.FirstMs)
            {
                row.Changes.Add($"its definition, by {change.Change.By.Name}");
            }
        }
    }
}
