using Sched.Engine;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks that each unmoved occurrence of a moving schedule has exactly one outcome, however its calendar changes
/// (P17). The rule reads no calendar: it knows only the period, and how far an occurrence can move.
/// </summary>
internal sealed class MovedOccurrenceRules(Counts counts)
{
    /// <summary>The length of a simulated calendar's day. A moving schedule fires at the start of each.</summary>
    public const long DayMs = 1_000;

    /// <summary>The most consecutive non-business days of a simulated calendar.</summary>
    public const int MaxGapDays = 3;

    private const long MaxMoveMs = MaxGapDays * DayMs;

    private readonly Dictionary<long, ScheduleFacts> _schedules = [];

    public void Check(EntryApplied entry)
    {
        if (entry.RewindMs > 0)
        {
            foreach (var each in _schedules.Values)
            {
                each.Rewound.Add((entry.ClockMs - MaxMoveMs, entry.LatestMs + MaxMoveMs));
            }
        }

        foreach (var fact in entry.Facts)
        {
            if (fact is ScheduleDefined { MovesOccurrences: true } defined)
            {
                _schedules.TryAdd(defined.Schedule, new ScheduleFacts(entry.LatestMs));
            }
            else if (fact is OccurrencesEnded ended && _schedules.TryGetValue(ended.Schedule, out var schedule))
            {
                Check(schedule, ended);
            }
            else if (fact is ScheduleGone gone && _schedules.Remove(gone.Schedule, out var removed))
            {
                Check(removed, gone);
            }
        }
    }

    private void Check(ScheduleFacts schedule, OccurrencesEnded ended)
    {
        var line = ended.Line;
        Rule.Hold(
            "P17", line.FirstFireTimeMs % DayMs == 0 && line.LastFireTimeMs % DayMs == 0,
            $"{ended} is no unmoved occurrence.");
        for (var ms = line.FirstFireTimeMs; ms <= line.LastFireTimeMs; ms += DayMs)
        {
            Rule.Hold("P17", schedule.Ended.Add(ms) || schedule.IsRewound(ms), $"{ms} ended twice: {ended}.");
        }

        counts.MergedOccurrences += line.Outcome == ScheduleOutcome.Merged ? line.Count : 0;
    }

    // An occurrence that is moved to before the schedule's creation does not exist.
    private static void Check(ScheduleFacts schedule, ScheduleGone gone)
    {
        for (var ms = ((schedule.CreatedMs + MaxMoveMs) / DayMs * DayMs) + DayMs;
            ms <= gone.PlannedUntilMs;
            ms += DayMs)
        {
            var isKnown = schedule.Ended.Contains(ms) || gone.Waiting.Contains(ms) || schedule.IsRewound(ms);
            Rule.Hold("P17", isKnown, $"Occurrence {ms} of schedule {gone.Schedule} has no outcome.");
        }
    }

    private sealed class ScheduleFacts(long createdMs)
    {
        public long CreatedMs => createdMs;

        public HashSet<long> Ended { get; } = [];

        /// <summary>The times that a clock rewind may have repeated. The reference model checks those.</summary>
        public List<(long FromMs, long ToMs)> Rewound { get; } = [];

        public bool IsRewound(long ms) => Rewound.Exists(range => range.FromMs <= ms && ms <= range.ToMs);
    }
}
