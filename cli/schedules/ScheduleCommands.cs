using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.Cli.Import;
using Sched.Cli.Jobs;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

internal static class ScheduleCommands
{
    private const int MaxNamesShown = 20;

    public static Command New(GlobalOptions globals, CliEnvironment environment) => new(
        "schedule", "Manages schedules for recurring jobs.")
    {
        PutScheduleCommand.New(globals, environment),
        PutScheduleCommand.NewUpdate(globals, environment),
        NewList(globals, environment),
        GroupsCommand.New(globals, environment),
        NewGet(globals, environment),
        CheckCommand.New(globals, environment),
        RunsCommand.New(globals, environment),
        HealthCommand.New(globals, environment),
        LogScheduleCommand.New(globals, environment),
        NewPause(globals, environment),
        NewResume(globals, environment),
        TriggerCommand.New(globals, environment),
        NewBackfill(globals, environment),
        NewDelete(globals, environment),
        HistoryCommand.New(globals, environment),
        RevertCommands.NewRevert(globals, environment),
        RevertCommands.NewUndo(globals, environment),
        ExportCommand.New(globals, environment),
        ExplainCommand.New(globals, environment),
    };

    /// <summary>Prints the result for each schedule. Returns the exit code.</summary>
    public static int Print(
        Printer printer, IReadOnlyList<ScheduleResult> results, Func<ScheduleResult, string> wordOf)
    {
        if (printer.IsJson)
        {
            foreach (var result in results)
            {
                printer.Json(new JsonObject
                {
                    ["name"] = result.Name,
                    ["etag"] = result.Etag,
                    ["change"] = result.Change,
                    ["reason"] = result.Error?.Reason,
                    ["message"] = result.Error?.Message,
                });
            }
        }
        else
        {
            printer.Rows([new Column("SCHEDULE"), new Column("RESULT")], results.Select(result => new[]
            {
                result.Name, result.Error is { } error ? ErrorReport.Of(error).ToString() : wordOf(result),
            }));
        }

        return results.Any(static result => result.Error is not null) ? ExitCodes.Rejected : ExitCodes.Ok;
    }

    /// <summary>Joins the names with commas, truncating long lists.</summary>
    public static string FirstOf(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(MaxNamesShown)) + (names.Count > MaxNamesShown ? ", ..." : "");

    private static Command NewList(GlobalOptions globals, CliEnvironment environment)
    {
        var late = new Option<bool>("--late")
        {
            Description = "Show only schedules that have not succeeded within late_after.",
        };
        var failed = new Option<bool>("--failed") { Description = "Show only schedules whose last run failed." };
        var label = NewLabel();
        var text = new Argument<string?>("text")
        {
            Description = "Show only schedules whose name or labels contain this text (case-insensitive).",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("list", "Lists the namespace's schedules, with their next and most recent runs.")
        {
            text, label, late, failed,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var schedules = await context.CallAsync(
                client => client.Schedules.ListAsync(
                    NamedValues.Read(parsed, label), parsed.GetValue(late), parsed.GetValue(failed),
                    parsed.GetValue(text) ?? "", stop)
                    .ToListAsync(stop).AsTask());
            ScheduleOutput.List(context.Printer, schedules, environment.Time.GetUtcNow());
        });
        return command;
    }

    private static Command NewGet(GlobalOptions globals, CliEnvironment environment)
    {
        var name = NewName();
        var command = new Command(
            "get", "Shows a schedule's definition, next runs and recent runs.")
        {
            name,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
            ScheduleOutput.Describe(context.Printer, await context.CallAsync(
                client => client.Schedules.GetAsync(parsed.GetValue(name)!, stop))));
        return command;
    }

    private static Command NewPause(GlobalOptions globals, CliEnvironment environment)
    {
        var note = NewNote();
        return NewChange(
            new Command("pause", "Pauses schedules: no new runs start, existing runs continue.") { note },
            static _ => "paused", globals, environment,
            (client, names, parsed, stop) => client.Schedules.PauseManyAsync(names, parsed.GetValue(note) ?? "", stop));
    }

    /// <summary>The option for a pause note.</summary>
    public static EmptyAllowedOption NewNote() => new("--note")
    {
        Description =
            $"The reason for the pause. Up to {FieldRanges.ChangeSchedulesRequest.NoteLength.Max} characters.",
        HelpName = "TEXT",
    };

    private static Command NewResume(GlobalOptions globals, CliEnvironment environment)
    {
        var catchUp = new Option<bool>("--catch-up")
        {
            Description =
                "Treat the pause as an outage: the schedule's misfire policy decides which missed runs start.",
        };
        var force = new Option<bool>("--force")
        {
            Description = "Also resume schedules that 'cron restore' returned to cron. Remove their lines first.",
        };
        return NewChange(
            new Command("resume", "Resumes paused schedules. Runs missed during the pause are skipped.")
            {
                catchUp, force,
            },
            static _ => "active", globals, environment,
            async (client, names, parsed, stop) =>
            {
                if (!parsed.GetValue(force))
                {
                    await ThrowIfCronRunsAsync(client, names, stop);
                }

                return await client.Schedules.ResumeManyAsync(names, parsed.GetValue(catchUp), stop);
            });
    }

    // Throws if 'cron restore' handed one of the schedules back to cron, because resuming it would make both Sched and
    // cron run the command.
    private static async Task ThrowIfCronRunsAsync(SchedClient client, string[] names, CancellationToken stop)
    {
        var known = await MigrationPlan.FindAsync(client, names, stop);
        if (known.Values.FirstOrDefault(HostCrontab.IsBack) is { } schedule)
        {
            throw new UsageException(
                $"Schedule '{schedule.Name}' would run twice. {schedule.PauseNote} To let Sched run it, run 'schedctl "
                + "cron migrate' on that host. If the line is gone there, add --force.");
        }
    }

    private static Command NewDelete(GlobalOptions globals, CliEnvironment environment)
    {
        var cancel = new Option<bool>("--cancel-running")
        {
            Description = "Also ask running handlers to stop. By default they run to completion.",
        };
        return NewChange(
            new Command("delete", "Deletes schedules and cancels their waiting runs.") { cancel },
            static result => result.Existed ? "deleted" : "not found", globals, environment,
            (client, names, parsed, stop) => client.Schedules.DeleteManyAsync(names, parsed.GetValue(cancel), stop),
            ConfirmationPrompt.NewYes());
    }

    private static Command NewBackfill(GlobalOptions globals, CliEnvironment environment)
    {
        var name = NewName();
        var from = NewOccurrence("--from", "Start of the time range (inclusive), such as 2026-03-01T00:00:00Z.");
        var to = NewOccurrence("--to", "End of the time range (exclusive). It must not be in the future.");
        var concurrent = CheckedOption.Number(
            "--max-concurrency", "N",
            $"How many runs may be active at the same time, {FieldRanges.BackfillScheduleRequest.MaxConcurrency}. "
            + "Default: 1.",
            FieldRanges.BackfillScheduleRequest.MaxConcurrency);
        var operation = NewOperation();
        var command = new Command("backfill", "Runs a schedule for a past time range, oldest run first.")
        {
            name, from, to, concurrent, operation,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var schedule = await context.CallAsync(client => client.Schedules.BackfillAsync(
                parsed.GetValue(name)!, Occurrence(parsed, from), Occurrence(parsed, to), parsed.GetValue(operation),
                parsed.GetValue(concurrent) ?? 1, stop));
            context.Printer.Result(
                new JsonObject { ["name"] = schedule },
                ("name", schedule), ("progress", $"schedctl schedule get {schedule}"));
        });
        return command;
    }

    private static Command NewChange(
        Command command, Func<ScheduleResult, string> done, GlobalOptions globals, CliEnvironment environment,
        Func<SchedClient, string[], ParseResult, CancellationToken, Task<IReadOnlyList<ScheduleResult>>> change,
        Option<bool>? yes = null)
    {
        var names = new Argument<string[]>("name")
        {
            Description = "The schedule names.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var (label, dryRun) = (NewLabel(), DryRun.NewOption());
        command.Arguments.Add(names);
        command.AddOptions(label, dryRun);
        if (yes is not null)
        {
            command.Options.Add(yes);
        }

        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var asks = yes is not null && parsed.GetValue(label) is { Length: > 0 } && !parsed.GetValue(dryRun)
                && ConfirmationPrompt.IsNeeded(context, yes, "a deletion by label");
            var meant = await FindAsync(context, parsed.GetValue(names) ?? [], NamedValues.Read(parsed, label), stop);
            if (parsed.GetValue(dryRun))
            {
                return await DryRun.ShowSchedulesAsync(context, meant, stop);
            }

            if (yes is not null)
            {
                await context.PrintNamespaceAsync(stop);
            }

            if (asks && !await ConfirmAsync(context, meant, stop))
            {
                return ExitCodes.Rejected;
            }

            var results = await context.CallAsync(client => change(client, meant, parsed, stop));
            var code = Print(context.Printer, results, done);
            ChangeRange.PrintUndo(context, context.Namespace, results);
            return code;
        });
        return command;
    }

    private static async Task<bool> ConfirmAsync(CommandContext context, string[] names, CancellationToken stop)
    {
        await context.Environment.Error.WriteLineAsync(
            $"This will delete {NumberText.Count(names.Length, "schedule")}: {FirstOf(names)}.");
        return await ConfirmationPrompt.AskAsync(context, stop);
    }

    // Returns the schedule names given, or the names of the schedules that match the labels. Exactly one of the two
    // must be specified.
    private static async Task<string[]> FindAsync(
        CommandContext context, string[] names, Dictionary<string, string> labels, CancellationToken stop)
    {
        if (names.Length > 0 == labels.Count > 0)
        {
            throw new UsageException(
                "Specify schedule names, or use --label NAME=VALUE for all schedules with that label.");
        }

        if (names.Length > 0)
        {
            return names;
        }

        var found = await context.CallAsync(
            client => client.Schedules.ListAsync(labels, cancellationToken: stop).ToListAsync(stop).AsTask());
        return found.Count > 0
            ? [.. found.Select(static schedule => schedule.Name).Order(StringComparer.Ordinal)]
            : throw new UsageException(
                "--label: no schedule has this label, so nothing was changed. See 'schedule list'.");
    }

    private static Option<string[]> NewLabel() => NamedValues.NewOption(
        "--label", "All schedules with this label. If repeated, schedules must have all the labels.");

    public static Argument<string> NewName() => new("name") { Description = "The schedule's name." };

    public static Option<string?> NewOperation() => new("--operation")
    {
        Description = "For idempotency: repeating the command with the same ID starts nothing. Default: a new ID.",
        HelpName = "ID",
    };

    private static Option<string> NewOccurrence(string name, string description) =>
        new(name) { Description = description, HelpName = "TIME", Required = true };

    private static DateTimeOffset Occurrence(ParseResult parsed, Option<string> option) =>
        TimeText.TryParseDue(parsed.GetValue(option)!, out var occurrence, out _) && occurrence is { } time
            ? time
            : throw new UsageException(
                $"{option.Name}: '{parsed.GetValue(option)}' is not a valid time. Example: 2026-03-01T00:00:00Z.");
}
