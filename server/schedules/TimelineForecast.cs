using Sched.Calendar;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Finds the past and predicted runs of a namespace's schedules in a time window, such as a night.</summary>
/// <param name="node">The leader.</param>
/// <param name="space">The namespace.</param>
/// <param name="groups">The namespace's schedule groups.</param>
/// <param name="fromMs">The start of the window, in cluster milliseconds.</param>
/// <param name="toMs">The end of the window, exclusive.</param>
internal sealed class TimelineForecast(Replica node, string space, ScheduleGroups groups, long fromMs, long toMs)
{
    /// <summary>The shortest run or wait that counts as significant on the timeline.</summary>
    public const long LongMs = 60_000;

    /// <summary>
    /// The maximum number of runs to forecast beyond the planned occurrences, shared equally by the schedules. Limited
    /// because the runs are sorted and grouped on the leader's scheduler.
    /// </summary>
    public const int ForecastRunsMax = 50_000;

    // The number of schedules scanned each time the engine lock is taken, which is about a millisecond of work.
    private const int LookedAtTogether = 500;

    private const int ReadTogether = 1_000;
    private const int PlannedTogether = 1_000;

    // The maximum number of schedules to forecast beyond their two planned occurrences, because computing more fire
    // times can be slow.
    private const int AskedMax = 1_000;

    private readonly long _nowMs = node.Runtime.NowMs;
    private readonly TimelinePlanner _plan = new();
    private readonly Dictionary<uint, (long RunMs, string Reason)> _queues = [];
    private readonly List<TimelineRun> _running = [];
    private readonly List<TimelineRun> _coming = [];
    private readonly List<(TimelineSchedule Schedule, OccurrenceEntry Line)> _ended = [];
    private readonly List<(TimelineSchedule Schedule, long AfterMs, CalendarView? Calendar)> _asked = [];

    /// <param name="askCalendar">Runs one calendar query, scheduled fairly with other callers.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public async Task<ScheduleTimeline> ReadAsync(
        Func<Func<List<TimelineRun>>, Task<List<TimelineRun>>> askCalendar, long epochUnixMs)
    {
        for (var place = 0; (place = node.Host.Read(engine => Collect(engine, place))) != 0;)
        {
            await Task.Yield();
        }

        var definitions = await node.Readers.ReadJobsAsync(
            [.. _asked.Take(AskedMax).Select(static each => each.Schedule.Revision)]);
        var zones = node.Zones;
        _coming.AddRange(await askCalendar(() => FindTimes(definitions, zones, epochUnixMs)));
        await PlanAsync();
        var runs = await ReadEndedAsync();
        runs.AddRange(_running.Concat(_coming).Where(run => run.DueMs >= fromMs && run.DueMs < toMs));
        return await new TimelineMapper(node, epochUnixMs, _nowMs).OfAsync(runs);
    }

    /// <summary>Scans the next chunk of schedules.</summary>
    /// <returns>The position to continue from; 0 at the end.</returns>
    private int Collect(JobEngine engine, int place)
    {
        var views = new List<ScheduleView>();
        var next = engine.Schedules.List(
            RequestDefaults.NumberOf(engine, space), ScheduleFilter.All, place, LookedAtTogether, views);
        foreach (var view in views)
        {
            if (!_queues.TryGetValue(view.Queue, out var queue))
            {
                var found = engine.Queues.Get(view.Queue);
                _queues[view.Queue] = queue = (
                    engine.Queues.StatsOf(PeriodOwner.Queue, view.Queue).TypicalRunUs / 1_000,
                    found.IsPaused ? Paused($"queue {found.Name}", found.Note) : "");
                if (found.Limits.All.MaxConcurrency > 0)
                {
                    _plan.Limit(view.Queue, found.Limits.All.MaxConcurrency);
                }
            }

            var runMs = view.TypicalRunMs > 0 ? view.TypicalRunMs : queue.RunMs;
            var schedule = new TimelineSchedule(view.Revision, view.Queue, runMs)
            {
                Group = groups.Types.GetValueOrDefault(view.Revision),
                IsPaused = view.IsPaused,
                Reason = view.IsPaused ? Paused("it", view.Note) : queue.Reason,
            };

            // A calendar may have moved a run into the window. Only the run's record has its due time.
            _ended.AddRange(view.RecentRuns
                .Where(line => line.State != RunState.None
                    && (view.MovesOccurrences || (line.FirstMs >= fromMs && line.FirstMs < toMs)))
                .Select(line => (schedule, line)));
            foreach (var seq in view.Runs)
            {
                AddLive(schedule, seq, engine.Runs.Find(seq) ?? default);
            }

            AddNext(schedule, view);
        }

        return next;
    }

    private static string Paused(string what, string note) =>
        note.Length == 0 ? $"{what} is paused" : $"{what} is paused: {note}";

    private void AddLive(TimelineSchedule schedule, long seq, in RunView run)
    {
        if (run.State == RunState.Leased)
        {
            _running.Add(new TimelineRun(schedule, run.DueMs)
            {
                Job = seq,
                Session = run.Session,
                StartMs = run.LeasedMs,
                EndMs = Math.Max(_nowMs, run.LeasedMs + schedule.RunMs),
            });
        }
        else if (run.State is RunState.Scheduled or RunState.Ready)
        {
            _coming.Add(new TimelineRun(schedule, Math.Max(_nowMs, run.DueMs)) { Job = seq });
        }
    }

    private void AddNext(TimelineSchedule schedule, ScheduleView view)
    {
        foreach (var next in view.Armed)
        {
            _coming.Add(new TimelineRun(schedule, ScheduleMapper.ShownDueMs(next.DueMs, next.FireTimeMs)));
        }

        // Compute more fire times only if the schedule's runs take long enough to delay other runs. A schedule with a
        // fixed delay has at most one planned occurrence, and none while a run is live, so it never overlaps itself.
        var comesOften = schedule.RunMs >= LongMs && view.Armed.Count > (view.MovesOccurrences ? 0 : 1)
            && view.Armed[^1].DueMs < toMs;
        if (toMs > _nowMs && (view.IsPaused || comesOften))
        {
            var afterMs = view.Armed.Count == 0 ? _nowMs
                : view.MovesOccurrences ? view.Armed[^1].DueMs
                : view.Armed[^1].FireTimeMs;
            _asked.Add((schedule, afterMs, view.Calendar));
        }
    }

    /// <summary>
    /// Computes the window's fire times, except those already planned by the engine. For a paused schedule, one fire
    /// time is enough to show that it will not run.
    /// </summary>
    private List<TimelineRun> FindTimes(JobRecord[] definitions, ZoneData zones, long epochUnixMs)
    {
        var (found, budget) = (new List<TimelineRun>(), new StepBudget(ScheduleTimesValidator.StepsMax));
        try
        {
            foreach (var ((schedule, afterMs, calendar), record) in _asked.Zip(definitions))
            {
                if (record.Template is not { } template)
                {
                    continue;
                }

                schedule.Overlap = template.Rules.Overlap;
                var times = ScheduleTimesReader.Read(
                    ScheduleSpec.Parser.ParseFrom(template.Definition.Span), zones, budget,
                    CalendarCodec.Compile(calendar));
                var countMax = found.Count + (ForecastRunsMax / definitions.Length);
                for (var unixMs = epochUnixMs + afterMs;
                    found.Count < countMax && times.TryNextMoved(unixMs, out unixMs) && unixMs < epochUnixMs + toMs;)
                {
                    found.Add(new TimelineRun(schedule, unixMs - epochUnixMs));
                    if (schedule.Reason.Length > 0 && unixMs >= epochUnixMs + fromMs)
                    {
                        break;
                    }
                }
            }
        }
        catch (CalendarException) when (budget.Left == 0)
        {
            // The step budget ran out. Return the runs found so far.
        }

        return found;
    }

    private async Task PlanAsync()
    {
        foreach (var workers in node.Host.Read(static engine => engine.Sessions.List(0, Limits.SessionsMax))
            .Where(session => session.Queues.Any(_queues.ContainsKey))
            .GroupBy(static session => string.Join(' ', session.Queues.Order())))
        {
            var able = workers.Select(session => node.Runtime.FindWorker(session.Number))
                .Where(static worker => worker is { Slots: > 0, UnresponsiveSinceMs: null });
            _plan.AddWorkers(workers.First().Queues, able.Sum(static worker => worker!.Slots));
        }

        _running.ForEach(_plan.AddRunning);
        _coming.Sort(static (one, other) => one.DueMs.CompareTo(other.DueMs));
        foreach (var some in _coming.Where(static run => run.Schedule.Reason.Length == 0).Chunk(PlannedTogether))
        {
            Array.ForEach(some, _plan.Add);
            await Task.Yield();
        }
    }

    private async Task<List<TimelineRun>> ReadEndedAsync()
    {
        var runs = new List<TimelineRun>();
        foreach (var some in _ended.Chunk(ReadTogether))
        {
            long[] seqs = Array.ConvertAll(some, static each => each.Line.Run);
            var ends = await node.Readers.ReadOutcomesAsync(seqs);
            var jobs = await node.Readers.ReadJobsAsync(seqs);
            for (var i = 0; i < some.Length; i++)
            {
                // Show a retried run as starting at its due time, because the time spent on earlier attempts would
                // otherwise look like a wait.
                var dueMs = jobs[i].Seq == 0 ? some[i].Line.FirstMs : jobs[i].DueMs;
                var startMs = ends[i].LeasedMs == 0 || ends[i].Attempts > 1 ? dueMs : ends[i].LeasedMs;
                runs.Add(new TimelineRun(some[i].Schedule, dueMs)
                {
                    Job = some[i].Line.Run,
                    State = some[i].Line.State,
                    Session = ends[i].Session,
                    StartMs = startMs,
                    EndMs = ends[i].Seq == 0 ? startMs + some[i].Line.RunMs : ends[i].FinishedMs,
                });
            }
        }

        return runs;
    }
}
