using System.CommandLine;

namespace Sched.Cli.Import;

/// <summary>
/// <c>cron migrate</c>: shows the lines to migrate and the behavior differences, confirms, and migrates them.
/// </summary>
internal static class CronMigrateCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var zone = ImportCommands.NewZone();
        zone.Description = "Time zone for lines that do not specify one. Default: this machine's time zone.";
        var daemon = ImportCommands.NewDaemon("Default: this machine's cron.");
        var command = new Command("migrate", "(Preview) Converts crontab lines to schedules and comments them out.")
        {
            zone, daemon,
        };
        var options = CronCommands.AddTo(command);
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var crontab = options.CrontabOf(context);
            var asks = options.Asks(context);
            await context.ResolveNamespaceAsync(stop);
            var plan = await MigrationPlan.MakeAsync(
                context, crontab, ImportCommands.KnownZone(parsed.GetValue(zone) ?? HostZone.Find()),
                parsed.GetValue(daemon), stop);
            var lines = await ShowAsync(context, crontab, plan, stop);
            if (lines.Length + plan.Unfinished.Count == 0 || options.IsDryRun(context))
            {
                CronOutput.Result(context, lines, plan.Stays, from: null);
                return ExitCodes.Ok;
            }

            if (asks && !await CronCommands.ConfirmAsync(context, stop))
            {
                return ExitCodes.Rejected;
            }

            var from = await new CronMigration(context, crontab, plan).RunAsync(stop);
            CronOutput.Result(context, lines, plan.Stays, from);
            context.Printer.Hint(
                $"Sched runs these lines from {TimeText.Minute(from)} on. To undo this: "
                + options.Opposite(context, "restore"));
            await ShowWorkersAsync(context, plan, isAfter: true, stop);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task<MigratedLine[]> ShowAsync(
        CommandContext context, HostCrontab crontab, MigrationPlan plan, CancellationToken stop)
    {
        var now = context.Environment.Time.GetUtcNow();
        MigratedLine[] lines =
        [
            .. plan.Entries.Select(entry => new MigratedLine(
                entry.Number, entry.Text, entry.Next(now, context.Namespace), entry.Name)),
        ];
        CronOutput.Lines(
            context, lines.Length > 0 ? $"From {crontab.Name} to Sched:" : "No lines to migrate.", lines);
        CronOutput.List(context, "These lines stay in the crontab:", plan.Stays);
        CronOutput.List(
            context,
            "Other tools manage this crontab. Remove the lines there too, or they will come back and cron will run "
            + "them:",
            plan.Entries.Count > 0 ? SystemCrontabs.WritersOf(plan.Text) : []);
        CronOutput.List(context, "Differences from cron:", plan.Differences);
        CronOutput.List(
            context, "These schedules were paused by an interrupted command and will be resumed:", plan.Unfinished);
        await ShowWorkersAsync(context, plan, isAfter: false, stop);
        return lines;
    }

    private static async Task ShowWorkersAsync(
        CommandContext context, MigrationPlan plan, bool isAfter, CancellationToken stop)
    {
        var missing = await CronWorkers.MissingAsync(
            context, plan.Entries.Select(static entry => entry.Schedule), stop);
        CronOutput.List(
            context, "These queues have no worker, so their jobs will not run. Start one for each:", missing);
        if (missing.Count == 0 && plan.Entries.Count > 0 && !isAfter)
        {
            context.Printer.Hint("All of these lines have a worker.");
        }
    }
}
