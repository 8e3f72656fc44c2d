using System.Text;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Schedules;

/// <summary>Selects the significant runs for the timeline, and explains why they wait or do not start.</summary>
internal sealed class TimelineMapper(Replica node, long epochUnixMs, long nowMs)
{
    private const int MaxRunsShown = 40;
    private const int MaxSchedulesNamed = 5;

    // Tolerance for the time between a worker finishing one run and starting the next.
    private const long DispatchToleranceMs = 5_000;

    private const long FailedOrBlockedRank = 1L << 50;
    private const long DelayedBaseRank = 1L << 45;
    private const long GroupedBaseRank = 1L << 40;

    public async Task<ScheduleTimeline> ToTimelineAsync(List<TimelineRun> runs)
    {
        var shown = CollapseSimilarRuns(runs).OrderByDescending(GetSignificanceRank).Take(MaxRunsShown)
            .OrderBy(static run => run.DueMs).ToArray();
        foreach (var run in shown.Where(
            static run => run is { WorkerSession: > 0, StartDelayMs: >= TimelineForecast.MinSignificantDurationMs }))
        {
            run.BlockingRun = FindBlockingRun(run, runs);
        }

        var names = await ReadScheduleNamesAsync(shown);
        var last = runs.Where(static run => run.StartMs is not null).Select(static run => run.EndMs)
            .DefaultIfEmpty().Max();
        return new ScheduleTimeline
        {
            Runs = { shown.Select(run => ToMessage(run, names)) },
            Others = CountRepresentedRuns(runs) - shown.Sum(static run => 1 + run.SimilarCount),
            Ends = last == 0 ? null : Times.ToTimestamp(epochUnixMs, last),
        };
    }

    /// <summary>
    /// Collapses into one row: runs that are blocked for the same reason, a schedule group's runs with the same
    /// outcome, and any other schedule's short, healthy runs. The row shows the longest wait, or else the next run.
    /// </summary>
    private IEnumerable<TimelineRun> CollapseSimilarRuns(List<TimelineRun> runs)
    {
        foreach (var similar in runs.Index()
            .GroupBy(each => GetRowKey(each.Item, each.Index), static each => each.Item))
        {
            var first = similar.MinBy(run =>
                (IsDelayed(run) ? -run.StartDelayMs : 0, run.State != RunState.None || run.EndMs < nowMs, run.DueMs))!;
            first.SimilarCount = CountRepresentedRuns(similar) - 1;
            first.Group = CreateGroupSummary(similar);
            first.Revisions =
                [.. similar.OrderBy(static run => run.DueMs).Select(static run => run.Schedule.Revision).Distinct()];
            yield return first;
        }
    }

    // Runs with equal results share a row.
    private (string Kind, string Name, long Number) GetRowKey(TimelineRun run, int index) => run switch
    {
        { StartMs: null, Outcome: not ScheduleOutcome.None } => ("not started", "", (long)run.Outcome),
        { StartMs: null, IsSkipped: false, Schedule.IsPaused: false } => ("blocked", run.Schedule.BlockedReason, 0),
        { StartMs: null, Schedule.GroupJobType: { } type } => (run.IsSkipped ? "skipped" : "paused", type, 0),
        { StartMs: null } => ("stopped", "", run.Schedule.Revision),
        { Schedule.GroupJobType: { } type } when IsFailedOrBlocked(run) =>
            (run.State == RunState.Expired ? "expired" : "dead", type, 0),
        { Schedule.GroupJobType: { } type } when IsDelayed(run) =>
            (run.StartMs > nowMs ? "will wait" : "waited", type, 0),
        { Schedule.GroupJobType: { } type } => ("healthy", type, 0),
        _ => GetSignificanceRank(run) < TimelineForecast.MinSignificantDurationMs
            ? ("short", "", run.Schedule.Revision)
            : ("single", "", index),
    };

    private TimelineGroup? CreateGroupSummary(IEnumerable<TimelineRun> group)
    {
        TimelineRun[] runs = [.. group];
        var type = runs[0].Schedule.GroupJobType;
        var schedules = type is not null && runs.All(run => run.Schedule.GroupJobType == type)
            ? runs.DistinctBy(static run => run.Schedule.Revision).Sum(static run => run.Schedule.Weight)
            : 0;
        return schedules < 2 ? null : new TimelineGroup
        {
            Type = type,
            Schedules = schedules,
            FirstDue = Times.ToTimestamp(epochUnixMs, runs.Min(static run => run.DueMs)),
            LastDue = Times.ToTimestamp(epochUnixMs, runs.Max(static run => run.DueMs)),
        };
    }

    private static long CountRepresentedRuns(IEnumerable<TimelineRun> runs) =>
        runs.Sum(static run => (long)run.Schedule.Weight * run.Count);

    private static bool IsFailedOrBlocked(TimelineRun run) =>
        run.StartMs is null || run.State.IsFinalFailureOrExpired();

    private static bool IsDelayed(TimelineRun run) => run.StartDelayMs >= TimelineForecast.MinSignificantDurationMs;

    private static long GetSignificanceRank(TimelineRun run) =>
        IsFailedOrBlocked(run) ? FailedOrBlockedRank
        : IsDelayed(run) ? DelayedBaseRank + run.StartDelayMs
        : run.Group is not null ? GroupedBaseRank + run.SimilarCount
        : run.EndMs - run.StartMs!.Value;

    /// <summary>
    /// Finds the run that delayed the given run: the last to finish on the same worker or queue while the given run was
    /// waiting.
    /// </summary>
    private static TimelineRun? FindBlockingRun(TimelineRun run, List<TimelineRun> runs) => runs
        .Where(other => (other.WorkerSession == run.WorkerSession || other.Schedule.QueueId == run.Schedule.QueueId)
            && other.StartMs < run.StartMs && other.EndMs > run.DueMs
            && other.EndMs <= run.StartMs + DispatchToleranceMs)
        .MaxBy(static other => other.EndMs);

    private async Task<Dictionary<long, string>> ReadScheduleNamesAsync(TimelineRun[] shown)
    {
        long[] revisions =
        [
            .. shown.Concat(shown.Select(static run => run.BlockingRun).OfType<TimelineRun>())
                .SelectMany(static run => run.Revisions.Take(MaxSchedulesNamed).Append(run.Schedule.Revision))
                .Distinct(),
        ];
        var records = await node.RecordReader.ReadWithoutSpecsAsync(revisions);
        return revisions.Zip(records).ToDictionary(
            static each => each.First, static each => Encoding.UTF8.GetString(each.Second.Id.Span));
    }

    private V1.TimelineRun ToMessage(TimelineRun run, Dictionary<long, string> names)
    {
        var blockedBy = run.BlockingRun is null ? "" : names[run.BlockingRun.Schedule.Revision];
        return new V1.TimelineRun
        {
            Schedule = names[run.Schedule.Revision],
            Queue = GetQueueName(run),
            Due = Times.ToTimestamp(epochUnixMs, run.DueMs),
            Start = run.StartMs is { } startMs ? Times.ToTimestamp(epochUnixMs, startMs) : null,
            End = run.StartMs is null ? null : Times.ToTimestamp(epochUnixMs, run.EndMs),
            BlockedBy = blockedBy,
            JobId = run.JobSeq == 0 ? "" : JobIds.FromSeq(run.JobSeq).ToString(),
            State = (JobState)run.State,
            SimilarCount = run.SimilarCount,
            Group = run.Group,
            Text = DescribeRun(run, ListNames(run, names), blockedBy),
        };
    }

    private static string ListNames(TimelineRun run, Dictionary<long, string> names)
    {
        var unnamed = run.Revisions.Length - MaxSchedulesNamed;
        string[] parts =
        [
            .. run.Revisions.Take(MaxSchedulesNamed).Select(revision => names[revision]),
            .. unnamed > 0 ? [NumberText.Count(unnamed, "more schedule")] : (string[])[],
        ];
        return parts.Length == 1 ? parts[0] : $"{string.Join(", ", parts[..^1])} and {parts[^1]}";
    }

    private string DescribeRun(TimelineRun run, string names, string blockedBy)
    {
        var subject = run.SimilarCount > 0
            ? $"{NumberText.Count(1 + run.SimilarCount)} runs of {run.Group?.Type ?? names}"
            : names;
        if (run.StartMs is null)
        {
            return run.Outcome == ScheduleOutcome.None
                ? $"{subject} will not start: {ExplainWhyNotStarting(run)}"
                : $"{subject} did not start: {ExplainSkip(run.Outcome)}.";
        }

        if (!IsDelayed(run) || (IsFailedOrBlocked(run) && run.SimilarCount > 0))
        {
            return run.State.IsFinalFailure() ? $"{subject} failed."
                : run.State == RunState.Expired ? $"{subject} could not start in time."
                : "";
        }

        var minutes = (run.StartDelayMs + (TimelineForecast.MinSignificantDurationMs / 2))
            / TimelineForecast.MinSignificantDurationMs;
        var wait = minutes < 120
            ? NumberText.Count(minutes, "minute")
            : DurationFormat.Short(TimeSpan.FromMinutes(minutes));
        var verb = run.StartMs > nowMs ? "will wait" : "waited";
        return run.SimilarCount > 0
            ? $"{subject} {verb} up to {wait}."
            : blockedBy.Length > 0 ? $"{subject} {verb} {wait} for {blockedBy}."
            : $"{subject} {verb} {wait}{(run.Outcome == ScheduleOutcome.FiredLate ? ", because of an outage" : "")}.";
    }

    private static string ExplainSkip(ScheduleOutcome outcome) => outcome switch
    {
        ScheduleOutcome.SkippedMisfire => "missed during an outage",
        ScheduleOutcome.SkippedPaused => "skipped during a pause",
        ScheduleOutcome.SkippedQuota => "the namespace was above twice its quota",
        _ => "an earlier run was still active",
    };

    private string ExplainWhyNotStarting(TimelineRun run) =>
        run is { Group: not null, Schedule.IsPaused: true } ? "their schedules are paused."
        : run.Schedule.BlockedReason.Length > 0 ? $"{run.Schedule.BlockedReason.TrimEnd('.')}."
        : run.IsSkipped ? "the previous run is still active."
        : run.SimilarCount > 0 ? "No worker is serving their queues."
        : WaitReasons.NoWorker(GetQueueName(run));

    private string GetQueueName(TimelineRun run) =>
        node.Host.Read(engine => engine.Queues.GetView(run.Schedule.QueueId)).Name;
}
