using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using ScheduleChange = Sched.Engine.ScheduleChange;
using ScheduleSpec = Sched.Engine.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <content>Pauses or resumes the existing schedules of a put.</content>
internal sealed partial class ScheduleEndpoint
{
    /// <summary>
    /// Follows the puts with pauses and resumes, and updates their results. These are proposed even if a schedule seems
    /// to be in the right state, because an earlier put's change may still be under way.
    /// </summary>
    /// <param name="isSet">Whether the puts apply a schedule set, which keeps each schedule's state.</param>
    private async Task SetPausedAsync(
        PutSchedulesRequest request, Dictionary<int, ScheduleSpec> specs, ScheduleResult[] results, bool isSet,
        ServerCallContext context)
    {
        var (ns, caller) = (RequestDefaults.NamespaceOrDefault(request.Namespace), Caller.FromContext(context));
        string NameOf(int i) => request.Schedules[i].Schedule.Name;
        var existing = specs.Keys.Where(i =>
            !isSet && (specs[i].IsPaused || request.Schedules[i].Resume) && results[i].Changed is { Created: false });
        foreach (var group in existing.Order().ToLookup(i => specs[i].IsPaused))
        {
            if (request.ValidateOnly)
            {
                foreach (var i in group)
                {
                    var view = _scheduleLookup.FindScheduleView(ns, NameOf(i));
                    results[i].Changed.Unchanged &= view?.IsPaused == group.Key;
                }

                continue;
            }

            var changes = Array.ConvertAll(results, static _ => new ScheduleResult());
            var change = group.Key ? ScheduleChange.Pause : ScheduleChange.Resume;
            await ProposeWithRetriesAsync(
                changes, [.. group], ns, NameOf, context, canRun: !group.Key,
                positions => new ChangeSchedules(ns, [.. positions.Select(i => specs[i].Name)], change)
                {
                    Call = caller.RequestNumber,
                },
                isObsolete: i => !IsLatestPut(ns, specs[i]));
            foreach (var i in group.Where(i => changes[i].Error is null || IsLatestPut(ns, specs[i])))
            {
                results[i] = Combine(results[i], changes[i]);
            }
        }
    }

    // Whether the schedule has this definition and no higher version. Its own version does not count, because the
    // leader may have crashed between the two commands of an earlier attempt.
    private bool IsLatestPut(string ns, ScheduleSpec spec)
    {
        var successor = spec with { Version = spec.Version is 0 or long.MaxValue ? 0 : spec.Version + 1 };
        return node.Host.Read(engine => engine.Schedules.ValidatePut(ns, in successor, 0, 0).Code)
            == ResultCode.Duplicate;
    }

    private static ScheduleResult Combine(ScheduleResult put, ScheduleResult state)
    {
        if (state.Changed is { Change.Length: > 0 } changed && put.Changed.Change.Length == 0)
        {
            (put.Changed.Unchanged, put.Changed.Superseded, put.Changed.Change) = (false, false, changed.Change);
        }

        return state.Error is null ? put : state;
    }
}
