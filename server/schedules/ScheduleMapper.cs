using System.Globalization;
using Sched.Calendar;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using Sched.Wire.Api;
using Schedule = Sched.V1.Schedule;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Maps stored schedules to API messages.</summary>
internal sealed class ScheduleMapper(long epochUnixMs, string space, ZoneData zones, long nowMs)
{
    private const int NextMax = 10;

    // The maximum number of candidate occurrences examined, because a schedule's exclusions may remove almost all of
    // them.
    private const int LookedAtMax = 20_000;
    private const long EndOfCalendarUnixMs = 7_258_118_400_000;

    /// <param name="revision">The schedule's current revision record.</param>
    public Schedule Of(ScheduleView view, in JobRecord revision, string queue)
    {
        // Build the description before Complete replaces the stored name, which is the hash seed for H in cron
        // patterns.
        var definition = ScheduleSpec.Parser.ParseFrom(revision.Template!.Definition.Span);
        var words = ScheduleTimesReader.Description(definition, epochUnixMs + nowMs);
        var schedule = new Schedule
        {
            Namespace = space,
            Spec = Complete(definition, in revision, queue),
            Etag = ScheduleRequests.EtagOf(view.Revision),
            State = StateOf(view, definition.Times.Manual),
            PauseNote = view.Note,
            PausedBySet = view.IsPausedBySet,
            Description = words,
            Waiting = view.Waiting,
            LastSuccess = view.SucceededMs == 0 ? null : Times.ToTimestamp(epochUnixMs, view.SucceededMs),
            LastFailure = view.FailedMs == 0 ? null : Times.ToTimestamp(epochUnixMs, view.FailedMs),
            LateSince = view.LateSinceMs is { } sinceMs ? Times.ToTimestamp(epochUnixMs, sinceMs) : null,
            LastRunFailed = view.HasLastRunFailed,
            TypicalDuration = view.TypicalRunMs == 0 ? null : Times.ToDuration(view.TypicalRunMs),
            RunsLeft = view.RunsLeft,
            IsBackfill = view.IsBackfill,
        };
        schedule.RecentRuns.Add(view.RecentRuns.Select(Of));
        foreach (var (outcome, count) in view.Totals.Index().Where(static total => total.Item > 0))
        {
            schedule.Totals.Add(new OccurrenceTotal { Outcome = (OccurrenceOutcome)outcome, Count = count });
        }

        return schedule;
    }

    /// <summary>The definition stored in a revision.</summary>
    public static ScheduleSpec SpecOf(in JobRecord revision, string queue) => Complete(
        ScheduleSpec.Parser.ParseFrom(revision.Template!.Definition.Span), in revision, queue);

    private static ScheduleSpec Complete(ScheduleSpec spec, in JobRecord revision, string queue)
    {
        // A backfill has the definition of another schedule, but its own name.
        spec.Name = System.Text.Encoding.UTF8.GetString(revision.Id.Span);
        spec.Policy = ScheduleRequests.ToMessage(revision.Template!.Rules);
        spec.Job = JobMapper.SpecOf(revision.Spec, queue);
        return spec;
    }

    /// <summary>
    /// Returns the schedule's next occurrences, using the engine's due times for those that are already planned.
    /// Returns fewer if the calendar's step budget runs out.
    /// </summary>
    public List<UpcomingOccurrence> NextOf(ScheduleView view, JobRecord revision)
    {
        if (view.IsPaused || (view.IsExhausted && view.Armed.Count == 0))
        {
            return [];
        }

        // With a fixed delay, only a planned occurrence is known.
        var fromMs = view.Armed.Count > 0 ? view.Armed[0].FireTimeMs : view.PlannedUntilMs + 1;
        var next = NextOf(revision.Template!.Definition, CalendarCodec.Compile(view.Calendar), fromMs, view.Armed);
        return view.HasFixedDelay ? [.. next.Take(view.Armed.Count)] : next;
    }

    /// <summary>Previews the fire times of a definition that has not been stored.</summary>
    public (List<UpcomingOccurrence> Next, string Description) Foresee(
        ReadOnlyMemory<byte> definition, BusinessCalendar? calendar)
    {
        var spec = ScheduleSpec.Parser.ParseFrom(definition.Span);
        var next = NextOf(definition, calendar, nowMs + 1, [])
            .FindAll(occurrence => Times.CeilingMs(occurrence.Due) > epochUnixMs + nowMs);
        if (spec.Times.FixedDelay.Length > 0)
        {
            next.ForEach(static occurrence => occurrence.Reason = "earliest");
        }

        return (next, ScheduleTimesReader.Description(spec, epochUnixMs + nowMs));
    }

    private List<UpcomingOccurrence> NextOf(
        ReadOnlyMemory<byte> definition, BusinessCalendar? calendar, long fromMs,
        IReadOnlyList<PlannedOccurrence> armed)
    {
        var next = new List<UpcomingOccurrence>();
        var budget = new StepBudget(ScheduleTimesValidator.StepsMax);
        try
        {
            next.AddRange(ScheduleTimesReader
                .Read(ScheduleSpec.Parser.ParseFrom(definition.Span), zones, budget, calendar)
                .Explain(epochUnixMs + fromMs, EndOfCalendarUnixMs, all: true)
                .Take(LookedAtMax)
                .Where(static row => row.Fires)
                .Take(NextMax)
                .Select(row => Of(in row, armed)));
        }
        catch (CalendarException) when (budget.Left == 0)
        {
        }

        return next;
    }

    /// <summary>The next occurrences that the engine has already planned.</summary>
    public IEnumerable<UpcomingOccurrence> ArmedOf(ScheduleView view) =>
        view.Armed.Select(armed => new UpcomingOccurrence
        {
            ScheduledFireTime = Times.ToTimestamp(epochUnixMs, armed.FireTimeMs),
            Due = Times.ToTimestamp(epochUnixMs, ShownDueMs(armed.DueMs, armed.FireTimeMs)),
        });

    /// <summary>
    /// Returns the due time to display. A run for an external job becomes due before its fire time so that it can
    /// accept an early ping, but users expect to see the fire time. A run that is due much earlier was moved by its
    /// calendar.
    /// </summary>
    public static long ShownDueMs(long dueMs, long fireTimeMs) =>
        fireTimeMs - dueMs <= PingQueue.Early.TotalMilliseconds ? Math.Max(dueMs, fireTimeMs) : dueMs;

    public static DaySummary Of(ScheduleDay day) => new()
    {
        Date = DateOnly.FromDateTime(DateTime.UnixEpoch).AddDays(day.Day)
            .ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
        Worst = (WorstOutcome)day.Outcome,
        Runs = day.Runs,
        LongestRun = day.LongestMs == 0 ? null : Times.ToDuration(day.LongestMs),
    };

    public static ScheduleState StateOf(ScheduleView view, bool isManual) =>
        view.IsPaused ? ScheduleState.Paused
        : !isManual && view is { IsExhausted: true, Armed.Count: 0, Waiting: 0, Runs.Count: 0 }
            ? ScheduleState.Completed
        : ScheduleState.Active;

    private UpcomingOccurrence Of(in Explanation row, IReadOnlyList<PlannedOccurrence> armed)
    {
        var fireTimeMs = row.FireTimeMs!.Value;
        var known = armed.FirstOrDefault(occurrence => epochUnixMs + occurrence.FireTimeMs == fireTimeMs);
        var local = DateTimeOffset.FromUnixTimeMilliseconds(fireTimeMs)
            .ToOffset(TimeSpan.FromMinutes(row.OffsetSeconds / 60));
        return new UpcomingOccurrence
        {
            ScheduledFireTime = Times.FromUnixMs(fireTimeMs),
            Due = Times.FromUnixMs(
                known == default
                    ? row.MovedToMs ?? fireTimeMs
                    : epochUnixMs + ShownDueMs(known.DueMs, known.FireTimeMs)),
            Local = local.ToString("yyyy-MM-dd'T'HH:mm:sszzz", CultureInfo.InvariantCulture),
            Reason = WordOf(row.Reason),
        };
    }

    private OccurrenceRecord Of(OccurrenceEntry line) => new()
    {
        Outcome = (OccurrenceOutcome)line.Outcome,
        First = Times.ToTimestamp(epochUnixMs, line.FirstMs),
        Last = Times.ToTimestamp(epochUnixMs, line.LastMs),
        Count = line.Count,
        IsAtLeast = line.IsAtLeast,
        JobId = line.Run == 0 ? "" : JobIds.FromSeq(line.Run).ToString(),
        State = (JobState)line.State,
        RunTime = line.RunMs == 0 ? null : Times.ToDuration(line.RunMs),
    };

    private static string WordOf(Reason reason) => reason switch
    {
        Reason.Match => "match",
        Reason.GapNextValid => "gap_next_valid",
        Reason.GapShifted => "gap_shifted",
        Reason.OverlapFirst => "overlap_first",
        Reason.OverlapSecond => "overlap_second",
        Reason.Moved => "moved",
        _ => "",
    };
}
