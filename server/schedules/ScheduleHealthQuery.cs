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
    // The window ends tomorrow, which has begun in some time zones.
    private const int ReportWindowDays = (8 * 7) + 1;
    private const int MaxReportedSchedules = 40;

    // Full history is read only for this many of the least healthy schedules, because anything older than the last 10
    // to 40 days must be read from the store.
    private const int MaxCandidateSchedules = 10 * MaxReportedSchedules;

    // A currently failing schedule ranks above all that have recovered.
    private const int FailingNowRankWeight = 1_000_000;
    private const int BadDayRankWeight = 1_000;

    // For each schedule group, the least healthy of its failing schedules and of its other schedules.
    private readonly Dictionary<(string Type, bool IsFailing), (ScheduleView View, int Rank, int Count)>
        _worstByGroup = [];

    public async Task<ScheduleHealthReport> BuildReportAsync(string ns, long epochUnixMs)
    {
        var groups = await lookup.Grouper.ReadGroupsAsync(ns, epochUnixMs);
        var report = new ScheduleHealthReport { Partial = groups.Summary.Partial };
        var worst = new List<(ScheduleDay[] Days, ScheduleView View)>();
        foreach (var view in await FindCandidatesAsync(groups, report))
        {
            worst.Add(([.. await lookup.ListDailySummariesAsync(view, ReportWindowDays)], view));
        }

        var shown = worst.Where(static each => each.Days.Length > 0 || each.View.HasLastRunFailed)
            .OrderByDescending(static each => ComputeUnhealthyRank(each.View, each.Days))
            .Take(MaxReportedSchedules).ToArray();
        var records = await node.RecordReader.ReadJobsAsync(Array.ConvertAll(shown, static each => each.View.Revision));
        foreach (var ((days, view), record) in shown.Zip(records))
        {
            // If the schedule was modified in the meantime, its old record may be gone.
            if (record.ScheduleTemplate is not null)
            {
                var row = new ScheduleHealth
                {
                    Name = Encoding.UTF8.GetString(record.Id.Span),
                    Days = { days.Select(ScheduleMapper.ToMessage) },
                };
                if (groups.JobTypeByRevision.TryGetValue(view.Revision, out var type)
                    && _worstByGroup[(type, view.HasLastRunFailed)].Count is > 1 and var count)
                {
                    (row.Type, row.SimilarCount) = (type, count - 1);
                }

                if (view.HasLastRunFailed)
                {
                    await AddFailureDetailsAsync(row, view, ns, epochUnixMs);
                }

                report.Schedules.Add(row);
            }
        }

        return report;
    }

    private async Task<IEnumerable<ScheduleView>> FindCandidatesAsync(
        ScheduleGroups groups, ScheduleHealthReport report)
    {
        var worst = new PriorityQueue<ScheduleView, int>();
        await groups.Sample.VisitAsync((engine, view, weight) =>
        {
            if (view.IsBackfill)
            {
                return;
            }

            var recentDays = engine.Schedules.GetDailyStats(view.Seq);
            report.Total += weight;
            report.Failed += recentDays.Any(IsBadDay) ? weight : 0;
            if (groups.JobTypeByRevision.TryGetValue(view.Revision, out var type))
            {
                // A schedule that has not run has nothing to show for its group.
                AddToGroup(
                    type, view, weight,
                    recentDays.Count == 0 && !view.HasLastRunFailed ? -1 : ComputeUnhealthyRank(view, recentDays));
                return;
            }

            worst.Enqueue(view, ComputeUnhealthyRank(view, recentDays));
            if (worst.Count > MaxCandidateSchedules)
            {
                worst.Dequeue();
            }
        });

        return _worstByGroup.Values.Select(static each => each.View)
            .Concat(worst.UnorderedItems.Select(static each => each.Element));
    }

    private void AddToGroup(string type, ScheduleView view, int weight, int rank)
    {
        var key = (type, view.HasLastRunFailed);
        _worstByGroup[key] = _worstByGroup.TryGetValue(key, out var worst) && worst.Rank >= rank
            ? worst with { Count = worst.Count + weight }
            : (view, rank, worst.Count + weight);
    }

    private static int ComputeUnhealthyRank(ScheduleView view, IReadOnlyList<ScheduleDay> days) =>
        (view.HasLastRunFailed ? FailingNowRankWeight : 0) + (days.Count(IsBadDay) * BadDayRankWeight)
        + days.Count(static day => day.Outcome > DayOutcome.Succeeded);

    private static bool IsBadDay(ScheduleDay day) => day.Outcome >= DayOutcome.Missed;

    /// <summary>
    /// Fills in when the schedule started failing, and any changes to its definition or worker version since its last
    /// success.
    /// </summary>
    private async Task AddFailureDetailsAsync(ScheduleHealth row, ScheduleView view, string ns, long epochUnixMs)
    {
        var streak = await FailureStreak.FindAsync(node, view);
        var changes = (await node.RecordReader.SelectJobsAsync(
            history.GetChangeSeqs(ns, row.Name), static record => (record.SubmittedMs, Change: record.RecordedChange)))
            .Values.OrderByDescending(static each => each.SubmittedMs).ToArray();

        // The lateness timer starts with the first occurrence after a success, but a pause resets it.
        var wasPaused = view.IsPaused || changes.Any(
            each => each.Change?.Kind == ScheduleChangeKind.Resume && each.SubmittedMs > view.LastSucceededAtMs);
        var estimateMs = wasPaused ? view.LastSucceededAtMs : view.AwaitingSuccessSinceMs;
        var sinceMs = Math.Min(
            streak.FirstFailure.AtMs, streak.IsComplete || estimateMs == 0 ? long.MaxValue : estimateMs);
        row.FailingSince = Times.ToTimestamp(epochUnixMs, sinceMs);
        if (view.LastSucceededAtMs == 0)
        {
            return;
        }

        var outcomes = await node.RecordReader.ReadOutcomesAsync([streak.LastSuccess.Seq, streak.FirstFailure.Seq]);
        var (_, before) = await JobMessageBuilder.FindWorkerAsync(node, outcomes[0].Session);
        var (_, after) = await JobMessageBuilder.FindWorkerAsync(node, outcomes[1].Session);
        if (before.Length > 0 && after.Length > 0 && before != after)
        {
            row.Changes.Add($"workers {before} → {after}");
        }

        var succeededMs = streak.LastSuccess.Seq == 0 ? view.LastSucceededAtMs : streak.LastSuccess.AtMs;
        row.Changes.Add(changes
            .Where(each => each.Change?.Kind == ScheduleChangeKind.Put
                && each.SubmittedMs > succeededMs && each.SubmittedMs <= sinceMs)
            .Select(static each => $"its definition, by {each.Change!.Author.Name}").Distinct());
    }
}
