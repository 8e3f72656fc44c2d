using Sched.Sdk;

namespace Sched.Cli.Import;

/// <summary>
/// Detects whether cron still runs a line that was migrated to Sched, because the line was not removed or a tool added
/// it again. The worker does this check before each run, because only the worker can read the crontab.
/// </summary>
internal sealed class CronCheck(CliEnvironment environment)
{
    /// <summary>
    /// If cron would also run this command, returns a message explaining why the worker skips it; otherwise null.
    /// </summary>
    /// <param name="job">The run.</param>
    /// <param name="user">The user that the command runs as; empty for the worker's user.</param>
    public async Task<string?> WhyNotAsync(JobContext job, string user)
    {
        // Only check runs of schedules imported from this machine's crontabs. Their names start with the machine name.
        if (job.ScheduledFireTime is not { } fireTime
            || !job.Schedule.StartsWith($"{Environment.MachineName}-", StringComparison.Ordinal))
        {
            return null;
        }

        foreach (var crontab in HostCrontab.AllFor(environment, user.Length > 0 ? user : Environment.UserName))
        {
            if (await FindAsync(crontab, job, fireTime) is { } entry)
            {
                return $"Cron runs this as well: remove line {entry.Number} of {crontab.Name}.\n"
                    + "Sched has left this run to cron, so that the work is not done twice. If a tool such as "
                    + "Ansible, Puppet or Chef manages the line, remove it there. Then 'schedctl cron migrate' "
                    + "comments it out.";
            }
        }

        return null;
    }

    private static async Task<CrontabEntry?> FindAsync(HostCrontab crontab, JobContext job, DateTimeOffset fireTime)
    {
        try
        {
            var text = await crontab.ReadAsync();
            var options = crontab.Options with { Zone = HostZone.Find(), IsModern = true };

            // The schedule follows either meaning of CRON_TZ, depending on how it was imported.
            CronDaemon[] daemons = text.Contains("CRON_TZ", StringComparison.Ordinal) && options.Zone is not null
                ? [CronDaemon.Cronie, CronDaemon.Debian]
                : [CronDaemon.Cronie];
            var same = daemons
                .SelectMany(daemon => CrontabEntry.Of(CrontabReader.Read(text, options with { Daemon = daemon }), text))
                .FirstOrDefault(entry => entry.Name == job.Schedule && entry.RunsAt(fireTime, job.Namespace));

            // Run the job if the crontab changed after the fire time, because cron may have missed it. This happens,
            // for example, if 'cron restore' ran while this run was delayed.
            return same is null || crontab.HasChangedSince(fireTime) || await crontab.WhyIgnoredAsync(text) is not null
                ? null
                : same;
        }
        catch (UsageException)
        {
            // The worker's user cannot read the crontab, or cron cannot read it either.
            return null;
        }
    }
}
