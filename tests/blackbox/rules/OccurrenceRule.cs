using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>
/// Computes each schedule's occurrences from its definitions, and compares them with its runs and its totals.
/// </summary>
internal static class OccurrenceRule
{
    public static IEnumerable<Finding> OneOutcome(Observations seen) => seen.Schedules.SelectMany(schedule =>
        FindRepeated(schedule, seen).Concat(schedule.Final is null ? [] : CompareTotals(schedule, seen)));

    // After time was set back, a new definition applies to the repeated times.
    private static IEnumerable<Finding> FindRepeated(ScheduleHistory schedule, Observations seen) =>
        from job in schedule.Occurrences
        let definition = seen.Clocks.MayReorder(job.Final!.ScheduledFireTime) ? OriginOf(job, schedule) : ""
        let deletes = schedule.Changes.Count(
            change => change.Kind == ScheduleChangeKind.Delete && change.At < job.Final!.SubmittedAt)
        group job by (Time: ScheduleHistory.FireTimeOf(job), definition, deletes) into runs
        where runs.Count() > 1
        select new Finding(
            $"The occurrence of {schedule.Name} at {runs.Key.Time:HH:mm:ss.fff} ran twice.",
            runs.SelectMany(static job => job.Describe()).Concat(schedule.Describe()));

    // The put that an occurrence came from is unknown if it waited across a later put, or if a revert repeated it.
    private static string OriginOf(JobHistory job, ScheduleHistory schedule)
    {
        var definition = ScheduleHistory.DefinitionOf(job.Spec);
        var puts = schedule.Changes.Where(change => change.Kind == ScheduleChangeKind.Put
            && ScheduleHistory.DefinitionOf(change.After?.Job) == definition).ToArray();
        return puts.Length > 1 || puts.FirstOrDefault()?.At > job.Final!.ScheduledFireTime ? job.Id : definition;
    }

    private static IEnumerable<Finding> CompareTotals(ScheduleHistory schedule, Observations seen)
    {
        // The totals of a recreated schedule start at zero, and only timestamps tell its runs from the earlier ones.
        ScheduleChange[] changes =
            [.. schedule.Changes.Reverse().TakeWhile(static each => each.Kind != ScheduleChangeKind.Delete).Reverse()];
        var isRecreated = changes.Length < schedule.Changes.Count();
        if (changes.Length == 0 || (isRecreated && seen.Clocks.MayReorder(changes[0].At)))
        {
            yield break;
        }

        DateTimeOffset[] runs =
        [
            .. schedule.Occurrences.Where(job => !isRecreated || job.Final!.SubmittedAt >= changes[0].At)
                .Select(ScheduleHistory.FireTimeOf),
        ];
        if (schedule.TotalOf(OccurrenceOutcome.Fired, OccurrenceOutcome.FiredLate) is var fired && fired != runs.Length)
        {
            yield return new Finding(
                $"{schedule.Name} fired {fired} times, but has {runs.Length} runs.", schedule.Describe());
        }

        // A pause or a waiting occurrence defers outcomes. After time was set back, a new definition repeats times.
        if (schedule.Final is { State: ScheduleState.Paused } or { Waiting: > 0 }
            || seen.Clocks.MayReorder(changes[0].At, Timestamp.FromDateTimeOffset(schedule.FinalRead!.Start)))
        {
            yield break;
        }

        var periods = PeriodsOf(changes, schedule.FinalRead.Start);
        var expected = periods.Sum(period => period.Count(runs, seen.History.CalendarDay));
        var (fewer, more) = UncertaintyOf(periods, seen.History.CalendarDay);

        // Skipped runs with a fixed delay have no fire time that the application could compute.
        more += periods.Exists(static period => period.Times.FixedDelay.Length > 0)
            ? schedule.TotalOf(OccurrenceOutcome.SkippedQuota)
            : 0;

        // A ping can arrive early, so the next occurrence may have fired before the schedule was changed.
        more += schedule.Name == PingActor.Schedule ? 1 : 0;
        var total = schedule.Final!.Totals.Sum(static each => each.Count);
        if (total < expected - fewer || total > expected + more)
        {
            yield return new Finding(
                $"{schedule.Name} had {expected} occurrences, but has the outcomes {schedule.Final.Totals}.",
                schedule.Describe());
        }
    }

    // A pause has the occurrences of the definition with which it ends.
    private static List<Period> PeriodsOf(ScheduleChange[] changes, DateTimeOffset end)
    {
        var (periods, isPaused) = (new List<Period>(), changes[0].After.Paused);
        var current = new Period(changes[0].At.ToDateTimeOffset(), end, changes[0].After.Times);
        foreach (var change in changes.Skip(1))
        {
            var at = change.At.ToDateTimeOffset();
            if (!isPaused)
            {
                periods.Add(current with { To = at });
                current = current with { From = at };
            }

            current = current with { Times = change.After?.Times ?? current.Times };
            isPaused = change.Kind == ScheduleChangeKind.Put ? isPaused : change.Kind == ScheduleChangeKind.Pause;
        }

        return [.. periods, current];
    }

    // Without the calendar's history, the checker cannot tell which occurrences ran ahead of their time. That matters
    // only if the schedule did not exist yet, or if its fire times change before those occurrences' own time.
    private static (long Fewer, long More) UncertaintyOf(List<Period> periods, TimeSpan day)
    {
        const int Days = ScheduleActor.MaxHolidaysInRow;
        var changes = periods.Count(period => period.MovesEarlier
            && periods.Exists(next =>
                next.From >= period.To && next.From <= period.To + (Days * day) && next.IntervalOf(day) != day));
        var isNew = periods.Exists(period => period.MovesEarlier && period.From == periods[0].From);
        return ((changes + (isNew ? 1 : 0)) * Days, changes * Days);
    }

    // The time after From, up to and including To, in which a schedule had these fire times.
    private sealed record Period(DateTimeOffset From, DateTimeOffset To, ScheduleTimes Times)
    {
        public bool MovesEarlier => Times.NonBusinessDay == NonBusinessDayPolicy.Previous;

        public TimeSpan? IntervalOf(TimeSpan day) => Times switch
        {
            { Calendar.Length: > 0 } => day,
            { Every: [var seconds] } => ScheduleActor.Parse(seconds),
            { Cron: [ScheduleActor.EveryOtherSecond] } => TimeSpan.FromSeconds(2),
            _ => null,
        };

        public long Count(DateTimeOffset[] runs, TimeSpan day) =>
            IntervalOf(day) is { } interval ? IntervalsUntil(To, interval) - IntervalsUntil(From, interval)
            : (Times.FixedDelay.Length > 0 ? runs : Times.At.Select(ParseTime))
                .Count(time => From < time && time <= To);

        private static long IntervalsUntil(DateTimeOffset time, TimeSpan interval) =>
            (time - DateTimeOffset.UnixEpoch).Ticks / interval.Ticks;

        private static DateTimeOffset ParseTime(string text) =>
            DateTimeOffset.Parse(text, System.Globalization.CultureInfo.InvariantCulture);
    }
}
