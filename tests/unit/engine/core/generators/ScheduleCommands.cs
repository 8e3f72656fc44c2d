using System.Text;
using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>
/// Generates schedule commands over a small set of names: frequent updates, and occurrences as planned by a current or
/// sometimes a stale leader.
/// </summary>
internal sealed class ScheduleCommands(Random random, ModelState state, JobSpecGenerator specs)
{
    public Command Next(string space, string queue) => random.Next(10) switch
    {
        < 3 => Put(space, queue),
        3 => new ChangeSchedules(space, [Name()], (ScheduleChange)random.Next(1, 8))
        {
            Note = random.Next(2) == 0 ? $"note-{random.Next(3)}" : "",
        },
        5 when random.Next(2) == 0 => random.Next(5) == 0
            ? new DeleteCalendar(space, CalendarName())
            : new PutCalendar(space, CalendarName(), new byte[random.Next(3)])
            {
                Revision = random.Next(4) == 0 ? random.Next(-1, 4) : 0,
            },
        4 when random.Next(3) == 0 => ManualRun(space, queue),
        4 when random.Next(4) == 0 => new ClaimScheduleSet(
            space, random.Next(4) == 0 ? $"set{random.Next(3)}" : "shop", $"{random.Next(4)}")
        {
            Owner = random.Next(9) / 4,
            Process = random.Next(3),
            IsStopping = random.Next(3) == 0,
        },
        4 when random.Next(4) == 0 => new InstallTimeZoneData($"{random.Next(3)}", new byte[] { 1, 2 }),
        4 when random.Next(2) == 0 => new InstallTimeZoneData("parts", new byte[] { 3 })
        {
            Part = new ZonePart(2, random.Next(2), (ulong)random.Next(2)),
        },
        _ => new PlanOccurrences([.. Wanted().Select(Step)]) { Zones = state.Zones.Count - random.Next(30) / 29 },
    };

    private static ReadOnlyMemory<byte> Utf8(string text) => Encoding.UTF8.GetBytes(text);

    private ReadOnlyMemory<byte> Name() => Utf8($"schedule-{random.Next(4)}");

    private string CalendarName() => $"calendar-{random.Next(2)}";

    private PutSchedules Put(string space, string queue)
    {
        var schedules = new ScheduleSpec[random.Next(1, 4)];
        for (var i = 0; i < schedules.Length; i++)
        {
            var next = specs.Next(0, [queue]);
            var job = new NewJob
            {
                ContentHash = next.ContentHash,
                QueueIndex = next.QueueIndex,
                Spec = next.Spec with { Unique = null },
            };
            var kind = random.Next(8);
            var spec = new ScheduleSpec
            {
                Name = Name(),
                Revision = random.Next(5) == 0 ? random.Next(-1, (int)state.LastSeq + 1) : 0,
                Job = job,
                Rules = Rules(hasFixedDelay: kind < 2) with
                {
                    CalendarName = kind >= 5 ? CalendarName() : null,
                    MovesOccurrences = kind >= 6,
                    FireTimesHash = kind == 7 ? 1 : 0,
                },
                Definition = Utf8("daily"),
                IsPaused = random.Next(20) == 0,
                BackfillAfterMs = random.Next(8) == 0 ? random.Next(-5_000, 5_000) : null,
            };
            schedules[i] = spec with { Job = job with { ContentHash = ContentHash.Compute(in spec, queue) } };
        }

        return new PutSchedules(space, [queue], schedules);
    }

    private SubmitJobs ManualRun(string space, string queue)
    {
        var job = specs.Next(0, [queue]) with { DueMs = 0, DueIsDelay = true, TriggeredScheduleName = Name() };
        return new SubmitJobs(space, [queue], [job]);
    }

    private SchedulePolicy Rules(bool hasFixedDelay) => new()
    {
        FixedDelayMs = hasFixedDelay ? random.Next(1, 30_000) : 0,
        Overlap = (ScheduleOverlap)random.Next(hasFixedDelay ? 1 : 6),
        MaxConcurrent = random.Next(hasFixedDelay ? 2 : 3),
        MisfireThresholdMs = random.Next(2) == 0 ? 0 : random.Next(1_000, 5_000),
        LateAfterMs = random.Next(2) == 0 ? 0 : random.Next(1, 5_000),
        MaxRuns = random.Next(5) == 0 ? random.Next(1, 5) : 0,
        PauseAfterFailures = random.Next(4) == 0 ? random.Next(1, 3) : 0,
        CatchesUpOnResume = random.Next(4) == 0,
    };

    private List<ModelSchedule> Wanted() =>
        [.. state.Schedules.Values.Where(schedule => schedule.NeedsOccurrences || random.Next(8) == 0)];

    private ScheduleStep Step(ModelSchedule schedule)
    {
        var isStale = random.Next(20) == 0;
        var replacesMs = schedule.Armed.Count > 0 && random.Next(5) == 0 ? schedule.Armed[0].FireTimeMs : (long?)null;
        var lastMs = replacesMs is { } armedMs && !schedule.Moves
            ? Math.Min(armedMs - 1, state.ClockMs)
            : schedule.PlannedUntilMs;
        lastMs -= isStale ? 1 : 0;
        SkippedOccurrences? skipped = null;
        if (random.Next(4) == 0 && state.ClockMs > lastMs + 1)
        {
            var toMs = random.NextInt64(lastMs + 1, state.ClockMs + 1);
            skipped = new SkippedOccurrences(lastMs + 1, toMs, random.Next(1, 9), random.Next(5) == 0);
        }

        int[]? days = skipped is { } range
            ? [.. new SortedSet<int> { DayOf(range.FirstMs), DayOf(range.LastMs) }]
            : null;

        var step = new ScheduleStep(schedule.Seq, schedule.Revision, lastMs, skipped, [], random.Next(20) == 0);
        lastMs = skipped?.LastMs ?? lastMs;
        var occurrences = new PlannedOccurrence[random.Next(schedule.IsSettling ? 2 : 4)];
        var merged = new SkippedOccurrences[occurrences.Length];
        for (var i = 0; i < occurrences.Length; i++)
        {
            var gapMs = random.Next(3) == 0 ? random.Next(1, 20_000) : random.Next(1, 500);
            var dueMs = lastMs + gapMs + (random.Next(3) == 0 ? random.Next(300) : 0);
            dueMs += schedule.Moves ? random.Next(-2_000, 2_000) : 0;
            lastMs += gapMs;
            var kind = dueMs <= state.ClockMs ? (OccurrenceKind)random.Next(3) : OccurrenceKind.OnTime;

            // Catch-up runs may be spaced by a minimum interval.
            dueMs = kind == OccurrenceKind.CatchUp && random.Next(2) == 0 ? state.ClockMs + random.Next(500) : dueMs;
            occurrences[i] = new PlannedOccurrence(lastMs, dueMs, kind) { LocalEpochDay = DayOf(lastMs) };
            if (schedule.Moves && random.Next(2) == 0)
            {
                var firstMs = lastMs + (random.Next(2) == 0 ? 1 : -2);
                merged[i] = new SkippedOccurrences(firstMs, firstMs + 1, 2, IsAtLeast: false);
                lastMs = Math.Max(lastMs, firstMs + 1);
            }
        }

        return step with
        {
            Occurrences = occurrences,
            ReplacedFireTimeMs = replacesMs,
            SkippedDays = days,
            Calendar = PlanOf(schedule, merged),
            Job = schedule.Spec.Job with { Id = schedule.Spec.Name },
        };
    }

    private CalendarPlan? PlanOf(ModelSchedule schedule, SkippedOccurrences[] merged)
    {
        ScheduleOutcome[] outcomes =
            [ScheduleOutcome.None, ScheduleOutcome.SkippedMisfire, ScheduleOutcome.SkippedPaused];
        return schedule.Spec.Rules.CalendarName is not { } name ? null : new CalendarPlan(
            state.Namespaces[schedule.Namespace].Calendars[name].Revision - (random.Next(20) / 19))
        {
            SkippedOutcome = outcomes[random.Next(outcomes.Length)],
            MergedOccurrences = merged,
        };
    }

    // A day lasts one second here, so that a test covers many days.
    private static int DayOf(long ms) => 1 + (int)Math.Clamp(ms / 1_000, 0, ScheduleDay.MaxEpochDay - 2);
}
