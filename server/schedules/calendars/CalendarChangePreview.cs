using System.Text;
using Sched.Calendar;
using Sched.Engine;
using Sched.V1;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Finds the occurrences that a calendar change would move, skip or restore.</summary>
/// <param name="before">The current calendar.</param>
/// <param name="after">The new calendar.</param>
/// <param name="zones">The time zone data.</param>
/// <param name="nowUnixMs">The current time.</param>
internal sealed class CalendarChangePreview(
    BusinessCalendar before, BusinessCalendar after, ZoneData zones, long nowUnixMs)
{
    public const int SchedulesMax = 1_000;

    private const int ChangesMax = 100;
    private const long DayMs = 86_400_000;
    private const long HorizonMs = 731 * DayMs;

    private readonly StepBudget _budget = new(ScheduleTimesValidator.StepsMax);

    /// <param name="schedules">Each schedule's revision, and the Unix time up to which it has fired.</param>
    /// <param name="into">Receives the changes.</param>
    public void AddTo(IEnumerable<(JobRecord Revision, long FiredUnixMs)> schedules, PutCalendarResponse into)
    {
        var changes = new List<OccurrenceChange>();
        try
        {
            foreach (var (revision, firedUnixMs) in schedules)
            {
                changes.AddRange(ChangesOf(revision, firedUnixMs).Take(ChangesMax + 1));
            }
        }
        catch (CalendarException) when (_budget.Left == 0)
        {
            into.IsPartial = true;
        }

        into.IsPartial |= changes.Count > ChangesMax;
        into.Changes.Add(changes.OrderBy(static change => change.ScheduledFireTime)
            .ThenBy(static change => change.Schedule, StringComparer.Ordinal).Take(ChangesMax));
    }

    private IEnumerable<OccurrenceChange> ChangesOf(JobRecord revision, long firedUnixMs)
    {
        var stored = ScheduleSpec.Parser.ParseFrom(revision.Template!.Definition.Span);
        var moves = revision.Template.Rules.MovesOccurrences;
        var (plain, old, changed) = (Compile(null), Compile(before), Compile(after));
        for (var ms = moves ? firedUnixMs : nowUnixMs;
            plain.TryNext(ms, out ms) && ms < nowUnixMs + HorizonMs;
            ms = Math.Max(ms, plain.InstantOfLocalMs((plain.DayOf(ms) + 1) * DayMs) - 1))
        {
            var (wasMs, isMs) = (TimeOf(old, before, ms), TimeOf(changed, after, ms));
            if (wasMs != isMs)
            {
                yield return new OccurrenceChange
                {
                    Schedule = Encoding.UTF8.GetString(revision.Id.Span),
                    ScheduledFireTime = Times.FromUnixMs(ms),
                    Before = wasMs is null ? null : Times.FromUnixMs(wasMs.Value),
                    After = isMs is null ? null : Times.FromUnixMs(isMs.Value),
                };
            }
        }

        CompiledSchedule Compile(BusinessCalendar? calendar) =>
            ScheduleTimesReader.Read(stored, zones, _budget, calendar);

        long? TimeOf(CompiledSchedule times, BusinessCalendar calendar, long ms) =>
            moves || calendar.IsBusinessDay(times.DayOf(ms)) ? times.MovedTo(ms) : null;
    }
}
