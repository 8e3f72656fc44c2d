using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;
using Sched.Cli.Access;
using Sched.Cli.Alerts;
using Sched.Cli.Calendars;
using Sched.Cli.Cluster;
using Sched.Cli.Import;
using Sched.Cli.Jobs;
using Sched.Cli.Keys;
using Sched.Cli.Outbox;
using Sched.Cli.Queues;
using Sched.Cli.Schedules;
using Sched.Cli.Workers;
using Sched.Sdk;

namespace Sched.Cli;

/// <summary>
/// The root of the command line: builds the commands, runs one, and turns exceptions into messages and exit codes.
/// </summary>
internal static class Application
{
    /// <summary>Runs one command line with the given writers instead of the console.</summary>
    public static int Run(string[] args, TextWriter stdout, TextWriter stderr) =>
        RunAsync(args, new CliEnvironment { Out = stdout, Error = stderr }, CancellationToken.None)
            .GetAwaiter().GetResult();

    public static async Task<int> RunAsync(string[] args, CliEnvironment environment, CancellationToken stop)
    {
        using var errors = new RedactingWriter(environment.Error);
        environment = environment with { Error = errors };
        var globals = new GlobalOptions();
        var root = NewRoot(globals, environment);

        // Reject arguments that are not valid UTF-8. .NET has already replaced the invalid bytes with U+FFFD, so the
        // command would not receive what was typed.
        if (Array.Find(args, static argument => argument.Contains('\uFFFD', StringComparison.Ordinal)) is { } corrupt)
        {
            await environment.Error.WriteLineAsync($"'{corrupt}' is not UTF-8 text. Use a file in UTF-8 instead.");
            return ExitCodes.Usage;
        }

        // Disable response files: by default '@name' would read arguments from a file, but '@daily' is a cron pattern.
        var parsed = root.Parse(
            [.. UsageError.SplitEmpty(args)], new ParserConfiguration { ResponseFileTokenReplacer = null });
        var isMisused = parsed.Errors.Count > 0
            || UsageError.UnknownOptionOf(parsed) is not null
            || UsageError.EmptyOf(parsed) is not null;
        if (isMisused && parsed.Action is not HelpWithExamples && !IsSuggest(parsed, root))
        {
            await environment.Error.WriteLineAsync(UsageError.Describe(parsed));
            return ExitCodes.Usage;
        }

        try
        {
            return await parsed.InvokeAsync(
                new InvocationConfiguration
                {
                    Output = environment.Out,
                    Error = environment.Error,
                    EnableDefaultExceptionHandler = false,
                    ProcessTerminationTimeout = null,
                },
                stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCodes.Interrupted;
        }
        catch (IOException error)
        {
            // Input file errors are handled elsewhere, so this is a failure to write the output after the command
            // succeeded.
            return new ErrorReport(
                    ExitCodes.Rejected, "CANNOT_WRITE", $"The command succeeded, but its output could not be written: "
                    + error.Message)
                .Write(environment.Error, parsed.GetValue(globals.Output) == OutputFormat.Json);
        }
        catch (Exception error) when (ReportOf(error) is { } report)
        {
            return report.Write(environment.Error, parsed.GetValue(globals.Output) == OutputFormat.Json);
        }
    }

    // True for a shell completion request, where an incomplete command line is not a usage error.
    private static bool IsSuggest(ParseResult parsed, RootCommand root) =>
        root.Directives.OfType<SuggestDirective>().Any(directive => parsed.GetResult(directive) is not null);

    private static ErrorReport? ReportOf(Exception error) => error switch
    {
        UsageException => new ErrorReport(ExitCodes.Usage, "INVALID_USAGE", error.Message),
        SchedException rejected => ErrorReport.Of(rejected),

        // An ArgumentException is a usage error, because the client library throws it for invalid input before it sends
        // a request.
        ArgumentException rejection =>
            new ErrorReport(ExitCodes.Usage, "INVALID_USAGE", CommandContext.SentenceOf(rejection)),
        _ => null,
    };

    public static RootCommand NewRoot(GlobalOptions globals, CliEnvironment environment)
    {
        var root = new RootCommand("Manages a Sched cluster: its jobs, schedules, queues, workers and nodes.")
        {
            JobCommands.New(globals, environment),
            BatchCommands.New(globals, environment),
            BulkCommands.New(globals, environment),
            QueueCommands.New(globals, environment),
            KeyCommands.New(globals, environment),
            NamespaceCommands.New(globals, environment),
            WorkerCommands.New(globals, environment),
            OutboxCommands.New(globals, environment),
            ClusterCommands.New(globals, environment),
            BackupCommands.New(globals, environment),
            StatusCommand.New("status", globals, environment),
            AlertCommands.New(globals, environment),
            FailedCommand.New(globals, environment),
            AuditCommand.New(globals, environment),
            ForecastCommand.New(globals, environment),
            ScheduleCommands.New(globals, environment),
            CalendarCommands.New(globals, environment),
            ApplyCommand.New(globals, environment),
            ZoneCommands.New(globals, environment),
            ImportCommands.New(environment),
            CronCommands.New(globals, environment),
            TokenCommands.New(globals, environment),
            DashboardCommands.New(globals, environment),
            NotifyCommands.New(globals, environment),
            LoginCommands.NewLogin(globals, environment),
            LoginCommands.NewLogout(environment),
            LoginCommands.NewWhoAmI(globals, environment),
            CompletionCommand.New(environment),
        };
        globals.AddTo(root);
        foreach (var help in root.Options.OfType<HelpOption>())
        {
            help.Action = new HelpWithExamples((HelpAction)help.Action!);
        }

        return root;
    }
}
