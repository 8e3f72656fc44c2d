using System.Globalization;
using Sched.JepsenStyle.Workers;
using Sched.Sdk;
using Spectre.Console;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// The result of checking that each schedule occurrence had exactly one outcome, based on the schedules' totals and the
/// workers' histories.
/// </summary>
internal sealed record SchedulesCheckResult(IReadOnlyList<ScheduleKindResult> Kinds)
{
    public ScheduleKindResult Total => ScheduleKindResult.Sum("all", Kinds);

    public bool Holds => Kinds.All(static kind => kind.Holds);

    public static SchedulesCheckResult Of(
        IReadOnlyList<TimedSchedule> schedules, IReadOnlyList<ScheduleInfo> ended, IReadOnlyList<OccurrenceRun> runs)
    {
        var ranBy = runs.ToLookup(static run => run.Schedule);
        var rows = schedules.Zip(
            ended, (schedule, info) => ScheduleKindResult.Of(schedule, info, ranBy[schedule.Name]));
        return new SchedulesCheckResult(
            [.. rows.GroupBy(static row => row.Kind).Select(static kind => ScheduleKindResult.Sum(kind.Key, kind))]);
    }

    public Table ToTable()
    {
        var table = new Table { Border = TableBorder.Simple }
            .AddColumns("Schedules", "occurrences", "fired", "skipped", "dropped", "missing", "doubled");
        foreach (var column in table.Columns)
        {
            column.NoWrap();
        }

        foreach (var kind in Kinds)
        {
            int[] numbers = [kind.Occurrences, kind.Fired, kind.Skipped, kind.Dropped, kind.Missing, kind.Doubled];
            table.AddRow([
                Markup.Escape(kind.Kind),
                .. numbers.Select(static number => number.ToString("N0", CultureInfo.InvariantCulture)),
            ]);
        }

        return table;
    }
}

/// <summary>Occurrence outcomes for one kind of schedule.</summary>
internal sealed record ScheduleKindResult(string Kind)
{
    /// <summary>The expected number of occurrences, computed from the clock.</summary>
    public int Occurrences { get; init; }

    public int Fired { get; init; }

    public int Skipped { get; init; }

    public int Dropped { get; init; }

    /// <summary>The number of occurrences that have no outcome, or that fired but were not run by any worker.</summary>
    public int Missing { get; init; }

    /// <summary>The number of occurrences that had more than one run, plus the number of surplus outcomes.</summary>
    public int Doubled { get; init; }

    /// <summary>The number of runs whose fire time is not an occurrence of the schedule.</summary>
    public int Strange { get; init; }

    public bool Holds => Occurrences > 0 && Missing + Doubled + Strange == 0;

    public static ScheduleKindResult Of(TimedSchedule schedule, ScheduleInfo ended, IEnumerable<OccurrenceRun> runs)
    {
        var occurrences = schedule.Occurrences().ToHashSet();
        var jobs = runs.GroupBy(static run => run.FireTimeMs).ToDictionary(
            static occurrence => occurrence.Key, static occurrence =>
                occurrence.Select(static run => run.Job).Distinct().Count());
        var fired = Count(OccurrenceOutcome.Fired) + Count(OccurrenceOutcome.FiredLate);

        // Under CancelOther a run may be cancelled before it reaches a worker, so do not count unseen runs as missing.
        var unseen = schedule.Request.Policy.Overlap == Overlap.CancelOther ? 0 : Math.Max(0, fired - jobs.Count);
        var accounted = (int)ended.Totals.Values.Sum();
        return new ScheduleKindResult(schedule.Kind)
        {
            Occurrences = occurrences.Count,
            Fired = fired,
            Skipped = Count(OccurrenceOutcome.SkippedOverlap) + Count(OccurrenceOutcome.SkippedMisfire),
            Dropped = Count(OccurrenceOutcome.DroppedBuffer),
            Missing = Math.Max(0, occurrences.Count - accounted) + unseen,
            Doubled = Math.Max(0, accounted - occurrences.Count) + jobs.Values.Count(static count => count > 1),
            Strange = jobs.Keys.Count(fireTime => !occurrences.Contains(fireTime)),
        };

        int Count(OccurrenceOutcome outcome) => (int)ended.Totals.GetValueOrDefault(outcome);
    }

    public static ScheduleKindResult Sum(string kind, IEnumerable<ScheduleKindResult> rows) =>
        rows.Aggregate(new ScheduleKindResult(kind), static (sum, row) => sum with
        {
            Occurrences = sum.Occurrences + row.Occurrences,
            Fired = sum.Fired + row.Fired,
            Skipped = sum.Skipped + row.Skipped,
            Dropped = sum.Dropped + row.Dropped,
            Missing = sum.Missing + row.Missing,
            Doubled = sum.Doubled + row.Doubled,
            Strange = sum.Strange + row.Strange,
        });
}
