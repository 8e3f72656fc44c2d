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
internal sealed class ScheduleMapper(long epochUnixMs, string ns, ZoneData zones, long nowMs)
{
    private const int MaxUpcomingOccurrences = 10;
    private const int MaxSkippedDays = 100;
    private const long MaxSkippedDayAgeMs = 8 * 7 * 24 * 3_600_000L;

    /// <param name="revision">The schedule's current revision record.</param>
    public Schedule ToMessage(ScheduleView view, in JobRecord revision, string queue)
    {
        // Build the description before Complete replaces the stored name, which is the hash seed for H in cron
        // patterns.
        var definition = ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span);
        var description = ScheduleTimesCompiler.DescribeInEnglish(definition, epochUnixMs + nowMs);
        var schedule = new Schedule
        {
            Namespace = ns,
            Spec = AddNamePolicyAndJob(definition, in revision, queue),
            Etag = ScheduleRequestConverter.FormatEtag(view.Revision),
            State = GetScheduleState(view, definition.Times.Manual),
            PauseNote = view.PauseNote,
            PausedBySet = view.IsPausedAsUndeclared,
            Description = description,
            Waiting = view.WaitingOccurrenceCount,
            LastSuccess = view.LastSucceededAtMs == 0 ? null : Times.ToTimestamp(epochUnixMs, view.LastSucceededAtMs),
            LastFailure = view.LastFailedAtMs == 0 ? null : Times.ToTimestamp(epochUnixMs, view.LastFailedAtMs),
            LateSince = view.LateSinceMs is { } sinceMs ? Times.ToTimestamp(epochUnixMs, sinceMs) : null,
            LastRunFailed = view.HasLastRunFailed,
            TypicalDuration = view.TypicalRunMs == 0 ? null : Times.ToDuration(view.TypicalRunMs),
            RunsLeft = view.RunsLeft,
            IsBackfill = view.IsBackfill,
        };
        schedule.RecentRuns.Add(view.RecentRuns.Select(ToMessage));
        foreach (var (outcome, count) in view.CountsByOutcome.Index().Where(static total => total.Item > 0))
        {
            schedule.Totals.Add(new OccurrenceTotal { Outcome = (OccurrenceOutcome)outcome, Count = count });
        }

        return schedule;
    }

    /// <summary>The definition stored in a revision.</summary>
    public static ScheduleSpec ReadStoredSpec(in JobRecord revision, string queue) => AddNamePolicyAndJob(
        ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span), in revision, queue);

    private static ScheduleSpec AddNamePolicyAndJob(ScheduleSpec spec, in JobRecord revision, string queue)
    {
        // A backfill has the definition of another schedule, but its own name.
        spec.Name = System.Text.Encoding.UTF8.GetString(revision.Id.Span);
        spec.Policy = ScheduleRequestConverter.ToPolicyMessage(revision.ScheduleTemplate!.Policy);
        spec.Job = JobMapper.ToSpecMessage(revision.Spec, queue);
        return spec;
    }

    /// <summary>
    /// Returns the schedule's next occurrences, using the engine's due times for those that are already planned.
    /// Returns fewer if the calendar's step budget runs out, or the definition cannot be planned.
    /// </summary>
    public List<UpcomingOccurrence> ListUpcomingOccurrences(ScheduleView view, JobRecord revision)
    {
        if (view.IsPaused || (view.IsExhausted && view.UpcomingOccurrences.Count == 0))
        {
            return [];
        }

        // With a fixed delay, only a planned occurrence is known.
        var fromMs =
            view.UpcomingOccurrences.Count > 0 ? view.UpcomingOccurrences[0].FireTimeMs : view.PlannedUntilMs + 1;
        var next = ListUpcomingOccurrences(
            revision.ScheduleTemplate!.Definition, CalendarCodec.Compile(view.Calendar), fromMs,
            view.UpcomingOccurrences);
        return view.HasFixedDelay ? [.. next.Take(view.UpcomingOccurrences.Count)] : next;
    }

    /// <summary>Lists the days without runs among the schedule's recent and upcoming occurrences.</summary>
    public List<V1.SkippedDay> ListSkippedDays(ScheduleView view, JobRecord revision, Schedule schedule)
    {
        var last = schedule.Next.LastOrDefault()?.ScheduledFireTime ?? schedule.RecentRuns.FirstOrDefault()?.Last;
        if (last is null || schedule.Spec.Times is { Calendar: "", Exclude: [], DstGap: not DstGapPolicy.Skip })
        {
            return [];
        }

        // Before its last change, the definition or the calendar may have skipped other days.
        var fromMs = new[]
        {
            nowMs - MaxSkippedDayAgeMs, revision.SubmittedMs, view.Calendar?.UpdatedAtMs ?? 0,
            view.RecentRuns.Count == ScheduleView.MaxRecentRuns ? view.RecentRuns[^1].FirstFireTimeMs : 0,
        }.Max();
        try
        {
            var times = ScheduleTimesCompiler.Compile(
                ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span), zones,
                new StepBudget(ScheduleTimesValidator.MaxCalendarSteps), CalendarCodec.Compile(view.Calendar));
            var days = times.ListSkippedDays(epochUnixMs + fromMs, Times.ToMsRoundedUp(last));
            return [.. days.Take(MaxSkippedDays).Select(ToMessage)];
        }
        catch (CalendarException)
        {
            // The schedule must stay readable, as with its upcoming occurrences.
            return [];
        }
    }

    /// <summary>Previews the fire times of a definition that has not been stored.</summary>
    public (List<UpcomingOccurrence> Next, string Description) PreviewOccurrences(
        ReadOnlyMemory<byte> definition, BusinessCalendar? calendar)
    {
        var spec = ScheduleSpec.Parser.ParseFrom(definition.Span);
        var next = ListUpcomingOccurrences(definition, calendar, nowMs + 1, [])
            .FindAll(occurrence => Times.ToMsRoundedUp(occurrence.Due) > epochUnixMs + nowMs);
        if (spec.Times.FixedDelay.Length > 0)
        {
            next.ForEach(static occurrence => occurrence.Reason = "earliest");
        }

        return (next, ScheduleTimesCompiler.DescribeInEnglish(spec, epochUnixMs + nowMs));
    }

    private List<UpcomingOccurrence> ListUpcomingOccurrences(
        ReadOnlyMemory<byte> definition, BusinessCalendar? calendar, long fromMs,
        IReadOnlyList<PlannedOccurrence> planned)
    {
        var next = new List<UpcomingOccurrence>();
        var budget = new StepBudget(ScheduleTimesValidator.MaxCalendarSteps);
        try
        {
            next.AddRange(ScheduleTimesCompiler
                .Compile(ScheduleSpec.Parser.ParseFrom(definition.Span), zones, budget, calendar)
                .ListRuns(epochUnixMs + fromMs)
                .Take(MaxUpcomingOccurrences)
                .Select(row => ToMessage(in row, planned)));
        }
        catch (CalendarException)
        {
            // The schedule must stay readable, so that it can be corrected. An alert reports why it cannot be planned.
        }

        return next;
    }

    /// <summary>The next occurrences that the engine has already planned.</summary>
    public IEnumerable<UpcomingOccurrence> ListPlannedOccurrences(ScheduleView view) =>
        view.UpcomingOccurrences.Select(planned => new UpcomingOccurrence
        {
            ScheduledFireTime = Times.ToTimestamp(epochUnixMs, planned.FireTimeMs),
            Due = Times.ToTimestamp(epochUnixMs, GetDisplayDueMs(planned.DueMs, planned.FireTimeMs)),
        });

    /// <summary>
    /// Returns the due time to display. A run for an external job becomes due before its fire time so that it can
    /// accept an early ping, but users expect to see the fire time. A run that is due much earlier was moved by its
    /// calendar.
    /// </summary>
    public static long GetDisplayDueMs(long dueMs, long fireTimeMs) =>
        fireTimeMs - dueMs <= PingQueue.Early.TotalMilliseconds ? Math.Max(dueMs, fireTimeMs) : dueMs;

    public static DaySummary ToMessage(ScheduleDay day) => new()
    {
        Date = FormatDate(day.EpochDay),
        Worst = (WorstOutcome)day.Outcome,
        Runs = day.Runs,
        LongestRun = day.LongestRunMs == 0 ? null : Times.ToDuration(day.LongestRunMs),
    };

    public static ScheduleState GetScheduleState(ScheduleView view, bool isManual) =>
        view.IsPaused ? ScheduleState.Paused
        : !isManual && view is
        { IsExhausted: true, UpcomingOccurrences.Count: 0, WaitingOccurrenceCount: 0, LiveRunSeqs.Count: 0 }
            ? ScheduleState.Completed
        : ScheduleState.Active;

    private UpcomingOccurrence ToMessage(in Explanation row, IReadOnlyList<PlannedOccurrence> planned)
    {
        var fireTimeMs = row.FireTimeMs!.Value;
        var known = planned.FirstOrDefault(occurrence => epochUnixMs + occurrence.FireTimeMs == fireTimeMs);
        var local = DateTimeOffset.FromUnixTimeMilliseconds(fireTimeMs)
            .ToOffset(TimeSpan.FromMinutes(row.OffsetSeconds / 60));
        return new UpcomingOccurrence
        {
            ScheduledFireTime = Times.FromUnixMs(fireTimeMs),
            Due = Times.FromUnixMs(
                known == default
                    ? row.MovedToMs ?? fireTimeMs
                    : epochUnixMs + GetDisplayDueMs(known.DueMs, known.FireTimeMs)),
            Local = local.ToString("yyyy-MM-dd'T'HH:mm:sszzz", CultureInfo.InvariantCulture),
            Reason = FormatReason(row.Reason),
        };
    }

    private OccurrenceRecord ToMessage(OccurrenceEntry entry) => new()
    {
        Outcome = (OccurrenceOutcome)entry.Outcome,
        First = Times.ToTimestamp(epochUnixMs, entry.FirstFireTimeMs),
        Last = Times.ToTimestamp(epochUnixMs, entry.LastFireTimeMs),
        Count = entry.Count,
        IsAtLeast = entry.IsCountLowerBound,
        JobId = entry.RunSeq == 0 ? "" : JobIds.FromSeq(entry.RunSeq).ToString(),
        State = (JobState)entry.FinalRunState,
        RunTime = entry.RunDurationMs == 0 ? null : Times.ToDuration(entry.RunDurationMs),
    };

    private static V1.SkippedDay ToMessage(Sched.Calendar.SkippedDay day) =>
        new() { Date = FormatDate(day.Day), First = Times.FromUnixMs(day.FirstMs), Reason = (V1.SkipReason)day.Reason };

    private static string FormatDate(int epochDay) => DateOnly.FromDateTime(DateTime.UnixEpoch).AddDays(epochDay)
        .ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    private static string FormatReason(Reason reason) => reason switch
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
