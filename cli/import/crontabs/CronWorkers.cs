using Sched.Cli.Workers;
using Sched.Sdk;

namespace Sched.Cli.Import;

/// <summary>Checks for the workers that run migrated crontab lines, one per user.</summary>
internal static class CronWorkers
{
    private const string Unit = "systemd/system/sched-cron@.service";

    private static bool IsUnitInstalled => File.Exists($"/usr/lib/{Unit}") || File.Exists($"/etc/{Unit}");

    /// <summary>Lists the queues that have no worker, each with a command to start a worker.</summary>
    public static async Task<IReadOnlyList<string>> MissingAsync(
        CommandContext context, IEnumerable<ImportedSchedule> schedules, CancellationToken stop)
    {
        var missing = new List<string>();
        foreach (var schedule in schedules.DistinctBy(static schedule => schedule.Queue))
        {
            if (!await HasWorkerAsync(context, schedule.Queue, stop))
            {
                missing.Add(
                    $"{schedule.Queue}: as {(IsUnitInstalled ? "root" : schedule.User)} run "
                    + CommandOf(context, schedule));
            }
        }

        return missing;
    }

    private static string CommandOf(CommandContext context, ImportedSchedule schedule) => IsUnitInstalled
        ? $"systemctl enable --now sched-cron@{schedule.User}"
        : context.CommandLine(context.Namespace, ["worker", "run", .. CrontabReader.WorkerOptions(schedule)]);

    private static async Task<bool> HasWorkerAsync(CommandContext context, string queue, CancellationToken stop)
    {
        try
        {
            var workers = await WorkerListCommand.ReadAsync(context, new V1.ListWorkersRequest { Queue = queue }, stop);
            return workers.Exists(static worker => worker.UnresponsiveSince is null);
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.QueueNotFound)
        {
            return false;
        }
    }
}
