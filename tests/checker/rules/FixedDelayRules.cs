using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks that the runs of a schedule with a fixed delay do not overlap, keep the delay, and do not stop (P16). The
/// finish times come from the log entries in which runs stop being live, not from the engine's record of them.
/// </summary>
internal sealed class FixedDelayRules(Counts counts)
{
    // A run may be overdue for this long under one leader. Each entry counts for at most MaxStepMs, so that an outage
    // or a clock correction does not count as time in which the leader could have planned the run.
    private const long MaxOverdueMs = 5_000;
    private const long MaxStepMs = 250;

    private readonly Dictionary<long, ScheduleFacts> _schedules = [];
    private long _term;
    private long _clockMs;

    public void Check(EntryApplied entry)
    {
        foreach (var fact in entry.Facts)
        {
            if (fact is ScheduleSeen seen)
            {
                Check(seen, entry);
            }
            else if (fact is ScheduleGone gone)
            {
                _schedules.Remove(gone.Schedule);
            }
        }

        (_term, _clockMs) = (entry.Term, entry.ClockMs);
    }

    private void Check(ScheduleSeen seen, EntryApplied entry)
    {
        if (!_schedules.TryGetValue(seen.Schedule, out var schedule))
        {
            _schedules.Add(seen.Schedule, new ScheduleFacts { Seen = seen });
            return;
        }

        // A clock rewind moves a finish time back to the new time.
        schedule.FinishedMs = schedule.FinishedMs > entry.ClockMs ? entry.ClockMs : schedule.FinishedMs;
        schedule.EarliestFinishMs = Math.Min(schedule.EarliestFinishMs, entry.ClockMs);

        // In the entry that changes the definition, runs may still start under the old definition.
        var before = schedule.Seen;
        var applies = seen.DelayMs > 0 && seen.Revision == before.Revision;
        if (applies)
        {
            CheckStarts(schedule, seen, entry);
        }

        if (before.Live.Except(seen.Live).Any())
        {
            (schedule.EarliestFinishMs, schedule.FinishedMs) = (entry.ClockMs - entry.StepMs, entry.ClockMs);
        }

        schedule.Seen = seen;
        var isOverdue = applies && seen is { Live: [], IsPaused: false } && entry.Term == _term && entry.RewindMs == 0
            && (schedule.FinishedMs is null || entry.ClockMs >= schedule.FinishedMs + seen.DelayMs);
        schedule.OverdueMs = isOverdue ? schedule.OverdueMs + Math.Min(entry.ClockMs - _clockMs, MaxStepMs) : 0;
        Rule.Hold("P16", schedule.OverdueMs <= MaxOverdueMs, $"Schedule {seen.Schedule} has stopped.");
    }

    private void CheckStarts(ScheduleFacts schedule, ScheduleSeen seen, EntryApplied entry)
    {
        var before = schedule.Seen;
        var isAlone = seen.Live.Length == 1 || !seen.Live.Except(before.Live).Any();
        Rule.Hold("P16", isAlone, $"Runs {string.Join(", ", seen.Live)} of schedule {seen.Schedule} overlap.");
        foreach (var ended in entry.Facts.OfType<OccurrencesEnded>())
        {
            if (ended.Schedule == seen.Schedule && ended.Line.RunSeq != 0)
            {
                var endMs = schedule.EarliestFinishMs;
                var isEarly = before.Live.Length > 0 || ended.Line.FirstFireTimeMs < endMs + seen.DelayMs;
                Rule.Hold("P16", !isEarly, $"{ended} is less than {seen.DelayMs} ms after the end at {endMs}.");
                counts.DelayedRuns += schedule.FinishedMs is null ? 0 : 1;
            }
        }
    }

    private sealed class ScheduleFacts
    {
        public required ScheduleSeen Seen { get; set; }

        /// <summary>When a run last finished; null for never.</summary>
        public long? FinishedMs { get; set; }

        /// <summary>Earlier than <see cref="FinishedMs"/> if that entry also stepped the clock forward.</summary>
        public long EarliestFinishMs { get; set; } = long.MinValue;

        public long OverdueMs { get; set; }
    }
}
