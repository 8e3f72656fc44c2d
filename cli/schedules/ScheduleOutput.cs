using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Sched.Sdk;
using static Sched.NumberText;

namespace Sched.Cli.Schedules;

/// <summary>The output of <c>schedule list</c> and <c>schedule get</c>.</summary>
internal static class ScheduleOutput
{
    private static readonly Column[] ListColumns =
    [
        new("NAME"), new("STATE"), new("WHEN", MayBeCut: true), new("NEXT"), new("LAST SUCCESS"), new("DURATION"),
        new("LAST FAILURE"), new("RUNNING", IsNumber: true), new("NOTE", MayBeCut: true),
    ];

    private static readonly Column[] NextColumns = [new("NEXT"), new("LOCAL"), new("DUE"), new("REASON")];

    private static readonly Column[] RunColumns =
    [
        new("OCCURRENCE"), new("OUTCOME"), new("COUNT", IsNumber: true), new("RUN"), new("TOOK"), new("JOB"),
        new("ERROR", MayBeCut: true),
    ];

    private static readonly Column[] SkippedColumns = [new("SKIPPED DAY"), new("REASON")];

    private static readonly Column[] DayColumns =
        [new("BAD DAY"), new("WORST"), new("RUNS", IsNumber: true), new("LONGEST")];

    public const string AfterActiveRun = "after the active run";

    private const int MaxBadDays = 10;

    /// <summary>Whether the next run's time is unknown because it depends on the end of the active run.</summary>
    public static bool FollowsActiveRun(ScheduleInfo schedule) =>
        schedule is { State: ScheduleState.Active, Running.Count: > 0, RunsLeft: not 0 }
        && schedule.Request.Times.FixedDelay is not null;

    public static void List(Printer printer, IReadOnlyList<ScheduleInfo> schedules, DateTimeOffset now)
    {
        if (printer.IsJson)
        {
            schedules.ToList().ForEach(schedule => printer.Json(schedule.Proto));
            return;
        }

        printer.Rows(ListColumns, schedules.OrderBy(static schedule => schedule.Name, StringComparer.Ordinal)
            .Select(schedule => new[]
            {
                schedule.Name,
                StateOf(schedule),
                schedule.Description,
                FollowsActiveRun(schedule) ? AfterActiveRun
                    : schedule.Request.Times.Manual ? "manual"
                    : schedule.Next.Count == 0 ? ""
                    : TimeText.Relative(schedule.Next[0].Due, now),
                TimeText.Relative(schedule.LastSuccess, now),
                Took(schedule.TypicalDuration),
                TimeText.Relative(schedule.LastFailure, now),
                Number(schedule.Running.Count),
                NoteOf(schedule),
            }));
    }

    private static string StateOf(ScheduleInfo schedule) =>
        schedule.LateSince is not null ? "LATE"
        : schedule.State != ScheduleState.Active ? JsonFields.Word(schedule.State)
        : schedule.HasLastRunFailed ? "FAILED"
        : IsSkipped(schedule) ? "SKIPPED"
        : JsonFields.Word(schedule.State);

    private static string NoteOf(ScheduleInfo schedule) =>
        schedule.State == ScheduleState.Paused ? schedule.PauseNote
        : schedule.HasLastRunFailed ? ErrorOf(schedule)
        : !IsSkipped(schedule) ? ""
        : schedule.RecentRuns[0].Outcome == OccurrenceOutcome.SkippedMisfire ? "last run was missed during an outage"
        : schedule.RecentRuns[0].Outcome == OccurrenceOutcome.SkippedQuota
            ? $"skipped since {TimeText.Minute(schedule.RecentRuns[0].First)}: the namespace was above twice its quota"
        : schedule.Running.Count == 0 ? "the last run was skipped because an earlier one was active"
        : $"skipped since {TimeText.Minute(schedule.RecentRuns[0].First)}: an earlier run is active";

    /// <summary>Whether the last occurrence was skipped for a reason other than a pause.</summary>
    private static bool IsSkipped(ScheduleInfo schedule) => schedule.RecentRuns is [var newest, ..] && newest.Outcome
        is OccurrenceOutcome.SkippedOverlap or OccurrenceOutcome.SkippedMisfire or OccurrenceOutcome.DroppedBuffer
        or OccurrenceOutcome.SkippedQuota;

    public static void Describe(Printer printer, ScheduleInfo schedule)
    {
        if (printer.IsJson)
        {
            printer.Json(schedule.Proto);
            return;
        }

        printer.Facts([
            .. FactsOf(ExportedSchedule.Of(schedule)),
            ("runs", schedule.Description),
            ("state", JsonFields.Word(schedule.State)),
            ("note", schedule.PauseNote),
            ("running", string.Join(", ", schedule.Running)),
            ("next", FollowsActiveRun(schedule) ? AfterActiveRun : ""),
            ("waiting", schedule.Waiting == 0 ? "" : Number(schedule.Waiting)),
            ("runs left", schedule.RunsLeft is { } left ? Number(left) : ""),
            ("last success", TimeText.Show(schedule.LastSuccess)),
            ("last failure", TimeText.Show(schedule.LastFailure)),
            ("late since", TimeText.Show(schedule.LateSince)),
            ("usually takes", Took(schedule.TypicalDuration)),
            ("in total", string.Join(", ", schedule.Totals.Select(
                static total => $"{Number(total.Value)} {JsonFields.Word(total.Key)}"))),
            ("etag", schedule.Etag),
        ]);
        if (schedule.Next.Count > 0)
        {
            printer.Gap();
            printer.Rows(NextColumns, schedule.Next.Select(static next => new[]
            {
                TimeText.Show(next.ScheduledFireTime),
                next.Local,
                next.Due == next.ScheduledFireTime ? "" : TimeText.Show(next.Due),
                next.Reason,
            }));
        }

        if (schedule.RecentRuns.Count > 0)
        {
            printer.Gap();
            printer.Rows(RunColumns, schedule.RecentRuns.Select(RowOf));
        }

        if (schedule.Proto.SkippedDays.Count > 0)
        {
            printer.Gap();
            printer.Rows(SkippedColumns, schedule.Proto.SkippedDays.Select(
                static day => new[] { day.Date, JsonFields.Word(day.Reason) }));
        }

        var badDays = schedule.Days.Where(static day => day.Worst > DayOutcome.Succeeded)
            .Reverse().Take(MaxBadDays).ToList();
        if (badDays.Count > 0)
        {
            printer.Gap();
            printer.Rows(DayColumns, badDays.Select(RowOf));
        }
    }

    private static string[] RowOf(OccurrenceRecord line) =>
    [
        line.First == line.Last
            ? TimeText.Show(line.First)
            : $"{TimeText.Show(line.First)} to {TimeText.Show(line.Last)}",
        JsonFields.Word(line.Outcome),
        line.IsAtLeast ? $"{Number(line.Count)}+" : Number(line.Count),
        line.State is { } state ? JsonFields.Word(state) : line.JobId.Length == 0 ? "" : "ACTIVE",
        Took(line.RunTime),
        line.JobId,
        ErrorText.Headline(line.Error),
    ];

    private static string[] RowOf(ScheduleDay day) =>
        [Date(day), JsonFields.Word(day.Worst!.Value), Number(day.Runs), Took(day.LongestRun)];

    private static string Date(ScheduleDay day) => day.Date.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    // Flattens a schedule definition into name/value lines for display. Keys of the job and its retry policy get the
    // prefix "job".
    private static IEnumerable<(string Name, string Value)> FactsOf(JsonObject definition, string of = "") =>
        definition.SelectMany(pair => pair is { Key: "job" or "retry", Value: JsonObject inner }
            ? FactsOf(inner, "job ")
            : [(of + pair.Key.Replace('_', ' '), Show(pair.Value))]);

    private static string Show(JsonNode? value) => value switch
    {
        JsonObject map => string.Join(", ", map.Select(static pair => $"{pair.Key}={Show(pair.Value)}")),
        JsonArray list => string.Join("; ", list.Select(Show)),
        _ => EncodedValue.Describe(Encoding.UTF8.GetBytes($"{value}")) ?? $"{value}",
    };

    private static string ErrorOf(ScheduleInfo schedule) =>
        ErrorText.Headline(schedule.RecentRuns.FirstOrDefault(static line => line.Error.Length > 0)?.Error ?? "");

    private static string Took(TimeSpan? time) => time is { } known ? TimeText.Show(known) : "";
}
