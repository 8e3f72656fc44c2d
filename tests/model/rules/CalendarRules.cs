using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for named calendars. The model has few schedules, so a calendar change replans all of them at once.
/// </summary>
internal sealed class CalendarRules(ModelState state)
{
    private long _lastRevision;

    public void Check(Command command, Result result)
    {
        if (command is PutCalendar put)
        {
            Put(put, result);
        }
        else
        {
            Delete((DeleteCalendar)command, result);
        }
    }

    private void Put(PutCalendar put, Result result)
    {
        if (!state.Namespaces.TryGetValue(put.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        var data = Convert.ToHexString(put.Data.Span);
        var exists = space.Calendars.TryGetValue(put.Name, out var known);
        var code = exists && known.Data == data ? ResultCode.Duplicate
            : put.Revision == 0 || put.Revision == (exists ? known.Revision : -1) ? ResultCode.Done
            : ResultCode.RevisionConflict;
        Expect.Code(result, code);
        if (code != ResultCode.Done)
        {
            return;
        }

        space.Calendars[put.Name] = (++_lastRevision, data);
        foreach (var schedule in UsersOf(put.Namespace, put.Name).Where(static schedule => !schedule.IsBackfill))
        {
            // Days that have passed since a completed schedule's last occurrence stay excluded.
            if (schedule is { IsExhausted: true, Armed.Count: 0, Moves: false })
            {
                schedule.PlannedUntilMs = Math.Max(schedule.PlannedUntilMs, state.ClockMs);
            }

            ScheduleTransitions.Disarm(schedule, state.ClockMs);
            schedule.IsExhausted = schedule.HasReachedRunLimit;
        }
    }

    private void Delete(DeleteCalendar delete, Result result) => Expect.Code(
        result,
        !state.Namespaces.TryGetValue(delete.Namespace, out var space) ? ResultCode.NamespaceNotFound
        : UsersOf(delete.Namespace, delete.Name).Any() ? ResultCode.CalendarInUse
        : space.Calendars.Remove(delete.Name) ? ResultCode.Done
        : ResultCode.CalendarNotFound);

    private IEnumerable<ModelSchedule> UsersOf(string space, string name) =>
        state.Schedules.Values
            .Where(schedule => schedule.Namespace == space && schedule.Spec.Rules.CalendarName == name);
}
