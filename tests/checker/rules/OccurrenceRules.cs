using System.Globalization;
using Sched.Engine;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks that every schedule occurrence has exactly one outcome, even across leader changes (P13). The expected
/// occurrences are computed independently of the engine, from the schedule's interval alone.
/// <see cref="FixedDelayRules"/> checks the occurrences of a fixed delay, and <see cref="MovedOccurrenceRules"/> those
/// that a calendar moves.
/// </summary>
internal sealed class OccurrenceRules(JobTable jobs, Counts counts)
{
    private readonly Dictionary<long, ScheduleFacts> _schedules = [];

    // Schedules that were redefined and affected by a clock rewind. They may run an occurrence twice: once under the
    // old definition and once under the new. A fixed delay can also lead to the same fire time again.
    private readonly HashSet<string> _redefined = [];
    private long _greatestMs;

    /// <summary>Tracks the highest cluster time so far.</summary>
    public void Advance(long clockMs) => _greatestMs = Math.Max(_greatestMs, clockMs);

    public void Check(RunStarted started)
    {
        var job = jobs[started.Job];
        var isNew = job.Run is null || _redefined.Contains(started.Job.Split('/')[^2]);
        Rule.Hold("P13", isNew, $"{started.Job} has begun twice.");
        job.HasTwoRuns = job.Run is not null;
        job.Ask(0);
        jobs.Add(new RunFacts(job, jobs.QueueOf(started.Queue), started.Seq, started.DueMs));
        counts.Jobs++;
    }

    public void Check(ScheduleDefined defined, long clockMs)
    {
        var isInTime = defined.AfterMs <= clockMs || defined.MovesOccurrences;
        Rule.Hold("P13", isInTime, $"{defined} leaves out what comes after {clockMs}.");
        if (!_schedules.TryGetValue(defined.Schedule, out var schedule))
        {
            _schedules.Add(defined.Schedule, schedule = new ScheduleFacts());
        }

        // Forget occurrences that are later than the start of the new definition. They fired under the old definition,
        // before a clock rewind.
        schedule.Ended.RemoveWhere(occurrence => occurrence > defined.AfterMs);
        if (schedule.Passed.Length > 0)
        {
            _redefined.Add(defined.Schedule.ToString(CultureInfo.InvariantCulture));
        }

        schedule.Passed = [];
        schedule.Definitions.Add((defined.AfterMs, defined.PeriodMs));
        schedule.RunsAllMissed |= defined.RunsAllMissed;
    }

    public void Check(OccurrencesEnded ended, long index, long clockMs)
    {
        var schedule = _schedules[ended.Schedule];
        var (line, count) = (ended.Line, 0);
        if (schedule.HasFixedDelayAt(line.FirstFireTimeMs))
        {
            return;
        }

        // After a clock rewind, an outcome can be for a future occurrence: one that fired before the rewind but had to
        // wait for an earlier run.
        var isAhead = line.LastFireTimeMs > clockMs && line.LastFireTimeMs <= _greatestMs;
        if (line.Count == 1 && (isAhead || schedule.HasPassed(line.LastFireTimeMs)))
        {
            var isNew = !schedule.HasPassed(line.LastFireTimeMs) || schedule.Ended.Add(line.LastFireTimeMs);
            Rule.Hold("P13", isNew, $"Occurrence {line.LastFireTimeMs} ended twice: {ended}.");
            counts.Occurrences++;
            return;
        }

        Rule.Hold("P13", line.LastFireTimeMs <= clockMs, $"{ended} ended at {clockMs}, before it came.");
        foreach (var occurrence in schedule.Between(line.FirstFireTimeMs - 1, line.LastFireTimeMs))
        {
            if (schedule.HasPassed(occurrence))
            {
                continue;
            }

            count++;
            Rule.Hold("P13", schedule.Ended.Add(occurrence), $"Occurrence {occurrence} ended twice: {ended}.");
        }

        Rule.Hold("P13", count == line.Count || line.IsCountLowerBound, $"{ended} are {count} occurrences.");
        Rule.Hold(
            "P13", schedule.Ended.Contains(line.FirstFireTimeMs), $"{ended}: {line.FirstFireTimeMs} is no occurrence.");
        if (line.Outcome == ScheduleOutcome.FiredLate)
        {
            // Two late runs in one log entry are a violation only if their occurrences are consecutive. Otherwise one
            // may be left over from an earlier outage.
            var last = schedule.LastLate;
            var isRow = last.Index == index && !schedule.Between(last.Ms, line.FirstFireTimeMs - 1).Any();
            Rule.Hold("P13", schedule.RunsAllMissed || !isRow, $"{ended}: only the latest missed one was to run.");
            schedule.LastLate = (index, line.FirstFireTimeMs);
        }

        counts.Occurrences += count;
        counts.LateOccurrences += line.Outcome is ScheduleOutcome.FiredLate or ScheduleOutcome.SkippedMisfire
            ? count
            : 0;
    }

    public void Check(TimeRewound back, long clockMs)
    {
        var schedule = _schedules[back.Schedule];
        schedule.Passed = back.Passed;
        if (schedule.Definitions is not [{ PeriodMs: > 0 }])
        {
            _redefined.Add(back.Schedule.ToString(CultureInfo.InvariantCulture));
        }

        schedule.Ended.RemoveWhere(occurrence => occurrence > clockMs && !schedule.HasPassed(occurrence));
        for (var i = 0; i < schedule.Definitions.Count; i++)
        {
            var (afterMs, periodMs) = schedule.Definitions[i];
            schedule.Definitions[i] = (Math.Min(afterMs, clockMs), periodMs);
        }
    }

    public void Check(ScheduleGone gone)
    {
        _schedules.Remove(gone.Schedule, out var schedule);
        foreach (var occurrence in schedule!.Between(schedule.Definitions[0].AfterMs, gone.PlannedUntilMs))
        {
            var isKnown = schedule.Ended.Contains(occurrence) || gone.Waiting.Contains(occurrence);
            Rule.Hold("P13", isKnown, $"Occurrence {occurrence} of schedule {gone.Schedule} has no outcome.");
        }
    }

    private sealed class ScheduleFacts
    {
        public List<(long AfterMs, long PeriodMs)> Definitions { get; } = [];

        public HashSet<long> Ended { get; } = [];

        /// <summary>
        /// The time ranges of the occurrences that fired before a clock rewind. These occurrences must not fire again.
        /// </summary>
        public (long FromMs, long ToMs)[] Passed { get; set; } = [];

        public bool HasFixedDelayAt(long occurrence) =>
            Definitions[Math.Max(0, Definitions.FindLastIndex(each => each.AfterMs < occurrence))].PeriodMs == 0;

        public bool HasPassed(long occurrence) =>
            Array.Exists(Passed, range => range.FromMs <= occurrence && occurrence <= range.ToMs);

        /// <summary>
        /// True if the schedule's misfire policy has ever been to run all missed occurrences. Never reset, because runs
        /// created under that policy may still be waiting.
        /// </summary>
        public bool RunsAllMissed { get; set; }

        /// <summary>The last missed occurrence that started a run, and its log index.</summary>
        public (long Index, long Ms) LastLate { get; set; }

        /// <summary>
        /// Returns the expected occurrences in the range (after, until], using the definition in effect at each time.
        /// Fire times are multiples of the interval, because the cluster epoch is a midnight and all intervals divide a
        /// day evenly.
        /// </summary>
        public IEnumerable<long> Between(long afterMs, long untilMs)
        {
            for (var i = 0; i < Definitions.Count; i++)
            {
                var period = Definitions[i].PeriodMs;
                if (period == 0)
                {
                    continue;
                }

                var last = i + 1 < Definitions.Count ? Math.Min(untilMs, Definitions[i + 1].AfterMs) : untilMs;
                var first = ((Math.Max(afterMs, Definitions[i].AfterMs) / period) + 1) * period;
                for (var occurrence = first; occurrence <= last; occurrence += period)
                {
                    yield return occurrence;
                }
            }
        }
    }
}
