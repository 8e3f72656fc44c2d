using Sched.Cli.Calendars;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary>
/// Checks a file's namespaces and calendars before changing anything, so that all missing namespaces are reported
/// together and the file is not partially applied.
/// </summary>
internal static class NamespacePreflight
{
    public static async Task<IReadOnlyList<string>> FindAsync(
        CommandContext context, Manifest manifest, CancellationToken stop)
    {
        var missing = new List<string>();
        foreach (var first in manifest.Schedules.DistinctBy(static schedule => schedule.Namespace))
        {
            if (!await ExistsAsync(context, first, stop))
            {
                missing.Add(first.Namespace);
            }
        }

        foreach (var calendar in manifest.Calendars)
        {
            try
            {
                await CalendarCommands.PutAsync(
                    context, calendar.Namespace, calendar.Spec, etag: "", isDryRun: true, stop);
            }
            catch (SchedException error) when (error.Reason == ErrorReasons.NamespaceNotFound)
            {
                missing.Add(calendar.Namespace);
            }
        }

        var preview = new ManifestApplier(context, isDryRun: true, takesOver: false);
        foreach (var queue in manifest.Queues.DistinctBy(static each => each.Namespace))
        {
            if (await preview.DeclareQueueAsync(queue, stop) is { Reason: ErrorReasons.NamespaceNotFound })
            {
                missing.Add(queue.Namespace);
            }
        }

        return [.. missing.Distinct()];
    }

    public static SchedException Reject(IReadOnlyList<string> missing) => new(
        ErrorCode.NotFound,
        ErrorReasons.NamespaceNotFound,
        $"These namespaces do not exist, or your token has no access to them: {string.Join(", ", missing)}. Add "
            + "--create-namespaces, or create each one: schedctl namespace put NAME.");

    public static async Task CreateAsync(CommandContext context, IReadOnlyList<string> missing, CancellationToken stop)
    {
        foreach (var name in missing)
        {
            await context.CallAsync(context.Queues.PutNamespaceAsync(new() { Name = name }, cancellationToken: stop));
        }
    }

    // Checks whether a namespace exists by sending a validate-only put of one of its schedules, because the API token
    // may lack permission to list namespaces.
    private static async Task<bool> ExistsAsync(
        CommandContext context, ManifestSchedule schedule, CancellationToken stop)
    {
        try
        {
            var results = await context.CallAsync(client => client.InNamespace(schedule.Namespace).Schedules
                .PutManyAsync([schedule.Request], validateOnly: true, stop));
            return results[0].Error?.Reason != ErrorReasons.NamespaceNotFound;
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.NamespaceNotFound)
        {
            return false;
        }
    }
}
