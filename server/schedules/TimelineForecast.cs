using Sched.Calendar;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Finds the past and predicted runs of a namespace's schedules in a time window, such as a night.</summary>
/// <param name="node">The leader.</param>
/// <param name="groups">The namespace's schedule groups.</param>
/// <param name="fromMs">The start of the window, in cluster milliseconds.</param>
/// <param name="toMs">The end of the window, exclusive.</param>
internal sealed class TimelineForecast(Replica node, ScheduleGroups groups, long fromMs, long toMs)
{
    /// <summary>The shortest run or wait that counts as significant on the timeline.</summary>
    public const long MinSignificantDurationMs = 60_000;

    /// <summary>
    /// The maximum number of runs to forecast beyond the planned occurrences, shared equally by the schedules. Limited
    /// because the runs are sorted and grouped on the leader's scheduler.
    /// </summary>
    public const int MaxForecastRuns = 50_000;

    private const int RunsPerRead = 1_000;
    private const int RunsPlannedPerYield = 1_000;

    // The maximum number of schedules to forecast beyond their two planned occurrences, because computing more fire
    // times can be slow.
    private const int MaxForecastSchedules = 1_000;

    private readonly long _nowMs = node.Runtime.NowMs;
    private readonly TimelinePlanner _planner = new();
    private readonly Dictionary<uint, (long RunMs, string Reason)> _queueInfoById = [];
    private readonly List<TimelineRun> _leasedRuns = [];
    private readonly List<TimelineRun> _upcomingRuns = [];
    private readonly List<TimelineRun> _skippedRuns = [];
    private readonly List<(TimelineSchedule Schedule, OccurrenceEntry Line)> _finishedOccurrences = [];
    private readonly List<(TimelineSchedule Schedule, long AfterMs, CalendarView? Calendar)> _schedulesToForecast = [];

    /// <param name="runCalendarQuery">Runs one calendar query, scheduled fairly with other callers.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public async Task<ScheduleTimeline> BuildTimelineAsync(
        Func<Func<List<TimelineRun>>, Task<List<TimelineRun>>> runCalendarQuery, long epochUnixMs)
    {
        await groups.Sample.VisitAsync(AddSchedule);
        var definitions = await node.RecordReader.ReadWithoutSpecsAsync(
            [.. _schedulesToForecast.Take(MaxForecastSchedules).Select(static each => each.Schedule.Revision)]);
        var zones = node.TimeZones;
        _upcomingRuns.AddRange(await runCalendarQuery(() => ForecastFireTimes(definitions, zones, epochUnixMs)));
        await PredictStartTimesAsync();
        var runs = await ReadFinishedRunsAsync();
        runs.AddRange(_leasedRuns.Concat(_upcomingRuns).Concat(_skippedRuns).Where(run => IsInWindow(run.DueMs)));
        return await new TimelineMapper(node, epochUnixMs, _nowMs).ToTimelineAsync(runs);
    }

    private void AddSchedule(JobEngine engine, ScheduleView view, int weight)
    {
        if (!_queueInfoById.TryGetValue(view.QueueNumber, out var queue))
        {
            var found = engine.Queues.GetView(view.QueueNumber);

            // The timeline ignores a pause that ends within its window, such as a handler's.
            var isPaused = engine.Keys.GetQueuePauses(view.QueueNumber).Any(pause => pause.UntilMs >= toMs);
            _queueInfoById[view.QueueNumber] = queue = (
                engine.Queues.GetStats(PeriodOwner.Queue, view.QueueNumber).MeanRunUs / 1_000,
                isPaused ? FormatPauseReason($"queue {found.Name}", found.PauseNote) : "");
            if (found.Limits.WholeQueue.MaxConcurrency > 0)
            {
                _planner.SetQueueConcurrency(view.QueueNumber, found.Limits.WholeQueue.MaxConcurrency);
            }
        }

        var runMs = view.TypicalRunMs > 0 ? view.TypicalRunMs : queue.RunMs;
        var schedule = new TimelineSchedule(view.Revision, view.QueueNumber, runMs)
        {
            GroupJobType = groups.JobTypeByRevision.GetValueOrDefault(view.Revision),
            Weight = weight,
            IsPaused = view.IsPaused,
            BlockedReason = view.IsPaused ? FormatPauseReason("it", view.PauseNote) : queue.Reason,
        };

        // A calendar may have moved a run into the window. Only the run's record has its due time.
        _finishedOccurrences.AddRange(view.RecentRuns
            .Where(entry => entry.FinalRunState != RunState.None
                && (view.MovesOccurrences || IsInWindow(entry.FirstFireTimeMs)))
            .Select(entry => (schedule, entry)));
        _skippedRuns.AddRange(view.RecentRuns
            .Where(static entry => entry is { RunSeq: 0, Outcome: not ScheduleOutcome.Merged })
            .Where(entry => IsInWindow(entry.FirstFireTimeMs) || IsInWindow(entry.LastFireTimeMs))
            .Select(entry => ToSkippedRun(schedule, entry)));
        foreach (var seq in view.LiveRunSeqs)
        {
            AddUnfinishedRun(schedule, seq, engine.Runs.Find(seq) ?? default);
        }

        AddUpcomingOccurrences(schedule, view);
    }

    private bool IsInWindow(long timeMs) => timeMs >= fromMs && timeMs < toMs;

    // Of consecutive skipped occurrences, only the first and the last time are recorded.
    private TimelineRun ToSkippedRun(TimelineSchedule schedule, OccurrenceEntry entry) =>
        new(schedule, IsInWindow(entry.FirstFireTimeMs) ? entry.FirstFireTimeMs : entry.LastFireTimeMs)
        {
            Outcome = entry.Outcome,
            Count = IsInWindow(entry.FirstFireTimeMs) && IsInWindow(entry.LastFireTimeMs) ? entry.Count : 1,
        };

    private static string FormatPauseReason(string what, string note) =>
        note.Length == 0 ? $"{what} is paused" : $"{what} is paused: {note}";

    private void AddUnfinishedRun(TimelineSchedule schedule, long seq, in RunView run)
    {
        if (run.State == RunState.Leased)
        {
            _leasedRuns.Add(new TimelineRun(schedule, run.DueMs)
            {
                JobSeq = seq,
                WorkerSession = run.SessionNumber,
                StartMs = run.LeasedAtMs,
                EndMs = Math.Max(_nowMs, run.LeasedAtMs + schedule.TypicalRunMs),
            });
        }
        else if (run.State is RunState.Scheduled or RunState.Ready)
        {
            _upcomingRuns.Add(new TimelineRun(schedule, Math.Max(_nowMs, run.DueMs)) { JobSeq = seq });
        }
    }

    private void AddUpcomingOccurrences(TimelineSchedule schedule, ScheduleView view)
    {
        foreach (var next in view.UpcomingOccurrences)
        {
            _upcomingRuns.Add(new TimelineRun(schedule, ScheduleMapper.GetDisplayDueMs(next.DueMs, next.FireTimeMs)));
        }

        // Compute more fire times only if the schedule's runs take long enough to delay other runs. A schedule with a
        // fixed delay has at most one planned occurrence, and none while a run is live, so it never overlaps itself.
        var needsMoreFireTimes = schedule.TypicalRunMs >= MinSignificantDurationMs
            && view.UpcomingOccurrences.Count > (view.MovesOccurrences ? 0 : 1)
            && view.UpcomingOccurrences[^1].DueMs < toMs;
        if (toMs > _nowMs && (view.IsPaused || needsMoreFireTimes))
        {
            var afterMs = view.UpcomingOccurrences.Count == 0 ? _nowMs
                : view.MovesOccurrences ? view.UpcomingOccurrences[^1].DueMs
                : view.UpcomingOccurrences[^1].FireTimeMs;
            _schedulesToForecast.Add((schedule, afterMs, view.Calendar));
        }
    }

    /// <summary>
    /// Computes the window's fire times, except those already planned by the engine. For a paused schedule, one fire
    /// time is enough to show that it will not run.
    /// </summary>
    private List<TimelineRun> ForecastFireTimes(JobRecord[] definitions, ZoneData zones, long epochUnixMs)
    {
        var (found, budget) = (new List<TimelineRun>(), new StepBudget(ScheduleTimesValidator.MaxCalendarSteps));
        try
        {
            foreach (var ((schedule, afterMs, calendar), record) in _schedulesToForecast.Zip(definitions))
            {
                if (record.ScheduleTemplate is not { } template)
                {
                    continue;
                }

                schedule.OverlapPolicy = template.Policy.Overlap;
                var times = ScheduleTimesCompiler.Compile(
                    ScheduleSpec.Parser.ParseFrom(template.Definition.Span), zones, budget,
                    CalendarCodec.Compile(calendar));
                var maxCount = found.Count + (MaxForecastRuns / definitions.Length);
                for (var unixMs = epochUnixMs + afterMs;
                    found.Count < maxCount && times.TryGetNextMoved(unixMs, out unixMs) && unixMs < epochUnixMs + toMs;)
                {
                    found.Add(new TimelineRun(schedule, unixMs - epochUnixMs));
                    if (schedule.BlockedReason.Length > 0 && unixMs >= epochUnixMs + fromMs)
                    {
                        break;
                    }
                }
            }
        }
        catch (CalendarException) when (budget.RemainingSteps == 0)
        {
            // The step budget ran out. Return the runs found so far.
        }

        return found;
    }

    private async Task PredictStartTimesAsync()
    {
        foreach (var workers in node.Host.Read(static engine => engine.Sessions.List(0, Limits.MaxSessions))
            .Where(session => session.QueueNumbers.Any(_queueInfoById.ContainsKey))
            .GroupBy(static session => string.Join(' ', session.QueueNumbers.Order())))
        {
            var accepting = workers.Select(session => node.Runtime.Workers.FindWorker(session.Number))
                .Where(static worker => worker is { Slots: > 0, UnresponsiveSinceMs: null });
            _planner.AddWorkerGroup(workers.First().QueueNumbers, accepting.Sum(static worker => worker!.Slots));
        }

        _leasedRuns.ForEach(_planner.AddLeasedRun);
        _upcomingRuns.Sort(static (one, other) => one.DueMs.CompareTo(other.DueMs));
        foreach (var chunk in _upcomingRuns.Where(static run => run.Schedule.BlockedReason.Length == 0)
            .Chunk(RunsPlannedPerYield))
        {
            Array.ForEach(chunk, _planner.PlanRun);
            await node.Scheduler.YieldAsync();
        }
    }

    private async Task<List<TimelineRun>> ReadFinishedRunsAsync()
    {
        var runs = new List<TimelineRun>();
        foreach (var chunk in _finishedOccurrences.Chunk(RunsPerRead))
        {
            long[] seqs = Array.ConvertAll(chunk, static each => each.Line.RunSeq);
            var outcomes = await node.RecordReader.ReadOutcomesAsync(seqs);
            var jobs = await node.RecordReader.ReadWithoutSpecsAsync(seqs);
            for (var i = 0; i < chunk.Length; i++)
            {
                // Show a retried run as starting at its due time, because the time spent on earlier attempts would
                // otherwise look like a wait.
                var dueMs = jobs[i].Seq == 0 ? chunk[i].Line.FirstFireTimeMs : jobs[i].DueMs;
                var startMs = outcomes[i].LeasedMs == 0 || outcomes[i].AttemptCount > 1 ? dueMs : outcomes[i].LeasedMs;
                runs.Add(new TimelineRun(chunk[i].Schedule, dueMs)
                {
                    JobSeq = chunk[i].Line.RunSeq,
                    State = chunk[i].Line.FinalRunState,
                    Outcome = chunk[i].Line.Outcome,
                    WorkerSession = outcomes[i].Session,
                    StartMs = startMs,
                    EndMs = outcomes[i].Seq == 0 ? startMs + chunk[i].Line.RunDurationMs : outcomes[i].FinishedMs,
                });
            }
        }

        return runs;
    }
}
