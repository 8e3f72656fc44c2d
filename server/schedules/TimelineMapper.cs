using System.Text;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Schedules;

/// <summary>Selects the significant runs for the timeline, and explains why they wait or do not start.</summary>
internal sealed class TimelineMapper(Replica node, long epochUnixMs, long nowMs)
{
    private const int ShownMax = 40;

    // Tolerance for the time between a worker finishing one run and starting the next.
    private const long DispatchDelayMs = 5_000;

    private const long Wrong = 1L << 50;
    private const long Waits = 1L << 45;
    private const long Grouped = 1L << 40;

    public async Task<ScheduleTimeline> OfAsync(List<TimelineRun> runs)
    {
        var shown = Join(runs).OrderByDescending(RankOf).Take(ShownMax).OrderBy(static run => run.DueMs).ToArray();
        foreach (var run in shown.Where(static run => run is { Session: > 0, WaitMs: >= TimelineForecast.LongMs }))
        {
            run.Before = FindBefore(run, runs);
        }

        var names = await ReadNamesAsync(shown);
        var last = runs.Where(static run => run.StartMs is not null).Select(static run => run.EndMs)
            .DefaultIfEmpty().Max();
        return new ScheduleTimeline
        {
            Runs = { shown.Select(run => Of(run, names)) },
            Others = runs.Count - shown.Sum(static run => 1 + run.Alike),
            Ends = last == 0 ? null : Times.ToTimestamp(epochUnixMs, last),
        };
    }

    /// <summary>
    /// Collapses into one row: runs that are blocked for the same reason, a schedule group's runs with the same
    /// outcome, and any other schedule's short, healthy runs. The row shows the longest wait, or else the next run.
    /// </summary>
    private IEnumerable<TimelineRun> Join(List<TimelineRun> runs)
    {
        foreach (var alike in runs.Index().GroupBy(each => RowOf(each.Item, each.Index), static each => each.Item))
        {
            var first = alike.MinBy(run =>
                (IsDelayed(run) ? -run.WaitMs : 0, run.State != RunState.None || run.EndMs < nowMs, run.DueMs))!;
            first.Alike = alike.Count() - 1;
            first.Group = GroupOf(alike);
            yield return first;
        }
    }

    // Runs with equal results share a row.
    private (string Kind, string Name, long Number) RowOf(TimelineRun run, int index) => run switch
    {
        { StartMs: null, IsSkipped: false, Schedule.IsPaused: false } => ("blocked", run.Schedule.Reason, 0),
        { StartMs: null, Schedule.Group: { } type } => (run.IsSkipped ? "skipped" : "paused", type, 0),
        { StartMs: null } => ("stopped", "", run.Schedule.Revision),
        { Schedule.Group: { } type } when IsWrong(run) => (run.State == RunState.Expired ? "expired" : "dead", type, 0),
        { Schedule.Group: { } type } when IsDelayed(run) => (run.StartMs > nowMs ? "will wait" : "waited", type, 0),
        { Schedule.Group: { } type } => ("healthy", type, 0),
        _ => RankOf(run) < TimelineForecast.LongMs ? ("short", "", run.Schedule.Revision) : ("single", "", index),
    };

    private TimelineGroup? GroupOf(IEnumerable<TimelineRun> group)
    {
        TimelineRun[] runs = [.. group];
        var type = runs[0].Schedule.Group;
        var schedules = type is not null && runs.All(run => run.Schedule.Group == type)
            ? runs.DistinctBy(static run => run.Schedule.Revision).Count()
            : 0;
        return schedules < 2 ? null : new TimelineGroup
        {
            Type = type,
            Schedules = schedules,
            FirstDue = Times.ToTimestamp(epochUnixMs, runs.Min(static run => run.DueMs)),
            LastDue = Times.ToTimestamp(epochUnixMs, runs.Max(static run => run.DueMs)),
        };
    }

    private static bool IsWrong(TimelineRun run) =>
        run.StartMs is null || run.State.IsFinalFailureOrExpired();

    private static bool IsDelayed(TimelineRun run) => run.WaitMs >= TimelineForecast.LongMs;

    private static long RankOf(TimelineRun run) =>
        IsWrong(run) ? Wrong
        : IsDelayed(run) ? Waits + run.WaitMs
        : run.Group is not null ? Grouped + run.Alike
        : run.EndMs - run.StartMs!.Value;

    /// <summary>
    /// Finds the run that delayed the given run: the last to finish on the same worker or queue while the given run was
    /// waiting.
    /// </summary>
    private static TimelineRun? FindBefore(TimelineRun run, List<TimelineRun> runs) => runs
        .Where(other => (other.Session == run.Session || other.Schedule.Queue == run.Schedule.Queue)
            && other.StartMs < run.StartMs && other.EndMs > run.DueMs && other.EndMs <= run.StartMs + DispatchDelayMs)
        .MaxBy(static other => other.EndMs);

    private async Task<Dictionary<long, string>> ReadNamesAsync(TimelineRun[] shown)
    {
        long[] revisions =
        [
            .. shown.Concat(shown.Select(static run => run.Before).OfType<TimelineRun>())
                .Select(static run => run.Schedule.Revision).Distinct(),
        ];
        var records = await node.Readers.ReadJobsAsync(revisions);
        return revisions.Zip(records).ToDictionary(
            static each => each.First, static each => Encoding.UTF8.GetString(each.Second.Id.Span));
    }

    private V1.TimelineRun Of(TimelineRun run, Dictionary<long, string> names)
    {
        var before = run.Before is null ? "" : names[run.Before.Schedule.Revision];
        return new V1.TimelineRun
        {
            Schedule = names[run.Schedule.Revision],
            Queue = QueueOf(run),
            Due = Times.ToTimestamp(epochUnixMs, run.DueMs),
            Start = run.StartMs is { } startMs ? Times.ToTimestamp(epochUnixMs, startMs) : null,
            End = run.StartMs is null ? null : Times.ToTimestamp(epochUnixMs, run.EndMs),
            BlockedBy = before,
            JobId = run.Job == 0 ? "" : JobIds.FromSeq(run.Job).ToString(),
            State = (JobState)run.State,
            SimilarCount = run.Alike,
            Group = run.Group,
            Text = TextOf(run, names[run.Schedule.Revision], before),
        };
    }

    private string TextOf(TimelineRun run, string name, string before)
    {
        var subject = run.Group is { } group ? $"{NumberText.Count(1 + run.Alike)} runs of {group.Type}"
            : run.Alike > 0 ? $"{name} and {NumberText.Count(run.Alike, "more run")}"
            : name;
        if (run.StartMs is null)
        {
            return $"{subject} will not start: {ReasonOf(run)}";
        }

        if (!IsDelayed(run) || (IsWrong(run) && run.Alike > 0))
        {
            return run.State.IsFinalFailure() ? $"{subject} failed."
                : run.State == RunState.Expired ? $"{subject} could not start in time."
                : "";
        }

        var minutes = (run.WaitMs + (TimelineForecast.LongMs / 2)) / TimelineForecast.LongMs;
        var wait = minutes < 120
            ? NumberText.Count(minutes, "minute")
            : DurationFormat.Short(TimeSpan.FromMinutes(minutes));
        var verb = run.StartMs > nowMs ? "will wait" : "waited";
        return run.Alike > 0
            ? $"{subject} {verb} up to {wait}."
            : $"{subject} {verb} {wait}{(before.Length == 0 ? "" : $" for {before}")}.";
    }

    private string ReasonOf(TimelineRun run) =>
        run is { Group: not null, Schedule.IsPaused: true } ? "their schedules are paused."
        : run.Schedule.Reason.Length > 0 ? $"{run.Schedule.Reason.TrimEnd('.')}."
        : run.IsSkipped ? "the previous run is still active."
        : run.Alike > 0 ? "No worker is serving their queues."
        : WaitReasons.NoWorker(QueueOf(run));

    private string QueueOf(TimelineRun run) => node.Host.Read(engine => engine.Queues.Get(run.Schedule.Queue)).Name;
}
