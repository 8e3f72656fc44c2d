using System.Text;
using Sched.Calendar;
using Sched.Engine;
using Sched.V1;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>
/// Finds the occurrences that a calendar change would move, skip or restore, and the schedules that it would leave
/// without runs.
/// </summary>
/// <param name="before">The current calendar.</param>
/// <param name="after">The new calendar.</param>
/// <param name="zones">The time zone data.</param>
/// <param name="nowUnixMs">The current time.</param>
internal sealed class CalendarChangePreview(
    BusinessCalendar before, BusinessCalendar after, ZoneData zones, long nowUnixMs)
{
    public const int MaxPreviewedSchedules = 1_000;

    private const int MaxReportedChanges = 100;
    private const long DayMs = 86_400_000;
    private const long LookaheadMs = 731 * DayMs;

    private readonly StepBudget _stepBudget = new(ScheduleTimesValidator.MaxCalendarSteps);

    /// <param name="revisions">Each schedule's revision.</param>
    /// <param name="into">Receives the names of the schedules whose future runs the change removes.</param>
    public void AddSchedulesWithoutRunsToResponse(IEnumerable<JobRecord> revisions, PutCalendarResponse into)
    {
        foreach (var revision in revisions)
        {
            var stored = ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span);
            try
            {
                if (WouldLoseAllFutureRuns(stored))
                {
                    into.SchedulesWithoutRuns.Add(Encoding.UTF8.GetString(revision.Id.Span));
                }
            }
            catch (CalendarException)
            {
                // A schedule that cannot be evaluated must not prevent the change.
                into.IsPartial = true;
            }
        }
    }

    /// <summary>Whether a schedule has a future run with the current calendar, but not with the new one.</summary>
    public bool WouldLoseAllFutureRuns(ScheduleSpec stored) =>
        !HasFutureRun(stored, after) && HasFutureRun(stored, before);

    /// <param name="schedules">Each schedule's revision, and the Unix time up to which it has fired.</param>
    /// <param name="into">Receives the changes.</param>
    public void AddChangesToResponse(
        IEnumerable<(JobRecord Revision, long FiredUnixMs)> schedules, PutCalendarResponse into)
    {
        var changes = new List<OccurrenceChange>();
        try
        {
            foreach (var (revision, firedUnixMs) in schedules)
            {
                changes.AddRange(FindOccurrenceChanges(revision, firedUnixMs).Take(MaxReportedChanges + 1));
            }
        }
        catch (CalendarException) when (_stepBudget.RemainingSteps == 0)
        {
            into.IsPartial = true;
        }

        into.IsPartial |= changes.Count > MaxReportedChanges;
        into.Changes.Add(changes.OrderBy(static change => change.ScheduledFireTime)
            .ThenBy(static change => change.Schedule, StringComparer.Ordinal).Take(MaxReportedChanges));
    }

    private bool HasFutureRun(ScheduleSpec stored, BusinessCalendar calendar) =>
        ScheduleTimesCompiler.Compile(stored, zones, _stepBudget, calendar).TryGetNextMoved(nowUnixMs, out _);

    private IEnumerable<OccurrenceChange> FindOccurrenceChanges(JobRecord revision, long firedUnixMs)
    {
        var stored = ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span);
        var movesOccurrences = revision.ScheduleTemplate.Policy.MovesOccurrences;
        var (plain, old, changed) = (Compile(null), Compile(before), Compile(after));
        for (var ms = movesOccurrences ? firedUnixMs : nowUnixMs;
            plain.TryGetNext(ms, out ms) && ms < nowUnixMs + LookaheadMs;
            ms = Math.Max(ms, plain.LocalToUnixMs((plain.GetLocalDay(ms) + 1) * DayMs) - 1))
        {
            var (oldMs, newMs) = (TimeOf(old, before, ms), TimeOf(changed, after, ms));
            if (oldMs != newMs)
            {
                yield return new OccurrenceChange
                {
                    Schedule = Encoding.UTF8.GetString(revision.Id.Span),
                    ScheduledFireTime = Times.FromUnixMs(ms),
                    Before = oldMs is null ? null : Times.FromUnixMs(oldMs.Value),
                    After = newMs is null ? null : Times.FromUnixMs(newMs.Value),
                };
            }
        }

        CompiledSchedule Compile(BusinessCalendar? calendar) =>
            ScheduleTimesCompiler.Compile(stored, zones, _stepBudget, calendar);

        long? TimeOf(CompiledSchedule times, BusinessCalendar calendar, long ms) =>
            movesOccurrences || calendar.IsBusinessDay(times.GetLocalDay(ms)) ? times.GetMovedTimeMs(ms) : null;
    }
}
