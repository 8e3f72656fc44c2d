using Sched.Cli.Calendars;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary>
/// Creates or updates the schedules in an applied file. Refuses to overwrite a schedule from a different set, because
/// another file manages it.
/// </summary>
internal sealed class ScheduleSetGuard(CommandContext context, bool takesOver)
{
    private const string OwnedByOtherSet = "OWNED_BY_OTHER_SET";

    /// <summary>
    /// Validates the requests, then writes the schedules using the etags read during validation, so that concurrent
    /// changes to a set are detected.
    /// </summary>
    public async Task<ScheduleResult[]> PutAsync(
        string space, ScheduleRequest[] requests, bool isDryRun, CancellationToken stop)
    {
        Task<IReadOnlyList<ScheduleResult>> Put(IReadOnlyList<ScheduleRequest> some, bool validateOnly) =>
            context.CallAsync(client => client.InNamespace(space).Schedules.PutManyAsync(some, validateOnly, stop));

        ScheduleResult[] results = [.. await Put(requests, validateOnly: true)];
        for (var i = 0; i < results.Length; i++)
        {
            if (requests[i].IsPaused && results[i] is { Error: null, IsCreated: false })
            {
                results[i] = await CheckPausedAsync(space, results[i], stop);
            }

            if (!takesOver && results[i] is { Error: null, IsUnchanged: false })
            {
                (requests[i], results[i]) = await CheckAsync(space, requests[i], results[i], stop);
            }
        }

        if (!isDryRun)
        {
            int[] sound = [.. Enumerable.Range(0, results.Length).Where(i => results[i].Error is null)];
            var put = await Put([.. sound.Select(i => requests[i])], validateOnly: false);
            foreach (var (place, i) in sound.Index())
            {
                results[i] = put[place];
            }
        }

        return results;
    }

    /// <summary>
    /// Rejects the change of a calendar that a schedule of another set uses, because that set's file may have its own
    /// copy of the calendar. A file without schedules may change any calendar.
    /// </summary>
    public async Task CheckCalendarAsync(Manifest manifest, ManifestCalendar calendar, CancellationToken stop)
    {
        var sets = manifest.Schedules.Select(static each => SetOf(each.Request)).ToHashSet();
        var name = calendar.Spec.Name;
        var other = takesOver || sets.Count == 0 ? null : await context.CallAsync(client => client
            .InNamespace(calendar.Namespace).Schedules.ListAsync(cancellationToken: stop)
            .FirstOrDefaultAsync(
                each => each.Request.Times.Calendar == name && !each.IsBackfill && !sets.Contains(SetOf(each.Request)),
                stop)
            .AsTask());
        if (other is not null)
        {
            throw new SchedException(
                ErrorCode.FailedPrecondition, OwnedByOtherSet,
                $"Schedule '{other.Name}' uses calendar '{name}' and is not in this file's set. Move the calendar to a "
                + "file of its own, or add --take-over to change it.");
        }
    }

    // Returns an error if the file says 'paused' but the existing schedule is active. An update never pauses a
    // schedule, so it would otherwise report success while the schedule keeps running.
    private async Task<ScheduleResult> CheckPausedAsync(string space, ScheduleResult result, CancellationToken stop)
    {
        var there = await context.CallAsync(client => client.InNamespace(space).Schedules.GetAsync(result.Name, stop));
        return there.State != ScheduleState.Active ? result : result with
        {
            Error = new SchedException(
                ErrorCode.FailedPrecondition, ErrorReasons.InvalidState,
                $"Schedule '{result.Name}' is active, and 'paused' applies only to a new schedule. Remove 'paused', or "
                + $"pause it first: {context.CommandLine(space, "schedule", "pause", result.Name)}"),
        };
    }

    private async Task<(ScheduleRequest Request, ScheduleResult Result)> CheckAsync(
        string space, ScheduleRequest request, ScheduleResult result, CancellationToken stop)
    {
        if (result.IsCreated)
        {
            return (request with { Etag = ScheduleRequest.NoEtag }, result);
        }

        var there = await context.CallAsync(
            client => client.InNamespace(space).Schedules.GetAsync(request.Name, stop));
        var set = SetOf(there.Request);
        if (set == SetOf(request))
        {
            // Without a set, the schedule may be an application's. An etag would make this put an edit, after which the
            // application could read the file's payload.
            return (set.Length == 0 ? request : request with { Etag = there.Etag }, result);
        }

        var owner = set.Length > 0 ? $"belongs to set '{set}'" : "exists and belongs to no set";
        return (request, result with
        {
            Error = new SchedException(
                ErrorCode.FailedPrecondition, OwnedByOtherSet,
                $"Schedule '{request.Name}' {owner}. Choose another name, or add --take-over to replace it."),
        });
    }

    public static string SetOf(ScheduleRequest request) =>
        request.Labels?.GetValueOrDefault(ScheduleRequest.SetLabel) ?? "";
}
