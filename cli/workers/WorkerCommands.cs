using System.CommandLine;
using Microsoft.Extensions.Logging;
using Sched.Cli.Import;
using Sched.Platform;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary><c>worker run|list|drain</c>. <c>run</c> runs a command for each job.</summary>
internal sealed class WorkerCommands
{
    // Chosen so that a full shutdown (this timeout, the grace period and the final acks) takes at most 25 s, because
    // Kubernetes kills a container after 30 s.
    private static readonly TimeSpan StopTimeoutDefault = TimeSpan.FromSeconds(10);

    // Added to the grace period, so that the results of killed commands still reach the cluster.
    private static readonly TimeSpan LastErrorLine = TimeSpan.FromSeconds(5);

    private readonly Option<string[]> _queues = new("--queue", "-q")
    {
        Description = $"Queue to take jobs from. Can be repeated, up to {FieldRanges.Hello.QueuesLength.Max} times.",
        HelpName = "NAME",
        Required = true,
    };

    private readonly Option<string[]> _types = new("--type", "-t")
    {
        Description = "Type of jobs to take. Can be repeated. Default: all types.",
        HelpName = "NAME",
    };

    private readonly Option<int?> _slots = CheckedOption.Number(
        "--slots", "N",
        "Number of commands to run concurrently. If more than 1, output lines are prefixed with the job ID. "
        + "Default: 1.", 1, FieldRanges.Credit.Slots.Max);

    // Defaults to 0, because running a command usually takes much longer than fetching the next job, and a prefetched
    // job waits here while another worker might be free.
    private readonly Option<int?> _prefetch = CheckedOption.Number(
        "--prefetch", "N", "Jobs to fetch in advance, for very short commands. Default: 0.", FieldRanges.Credit.Slots);

    private readonly Option<TimeSpan?> _grace = CheckedOption.Span(
        "--grace", "Time between SIGTERM and SIGKILL when a command is stopped. Default: 10s.");

    private readonly Option<TimeSpan?> _stopTimeout = CheckedOption.Span(
        "--stop-timeout", "How long running commands may continue when the worker stops. Default: 10s.");

    private readonly Option<int[]?> _deadOn = CheckedOption.Numbers(
        "--dead-on", "CODE", "Exit code after which a job is not retried. Can be repeated.", 1, 255);

    private readonly Option<int[]?> _snoozeOn = CheckedOption.Numbers(
        "--snooze-on", "CODE", "Exit code after which a job runs again in a minute, with no limit on how often this "
            + "happens. Can be repeated.", 1, 255);

    private readonly Option<RetainedOutput> _keepOutput = CheckedOption.Choice(
        "--keep-output",
        "failures|always",
        "When to store the end of the output with the job: after failures, or always. Default: failures.",
        ("failures", RetainedOutput.Failures),
        ("always", RetainedOutput.Always));

    private readonly Option<bool> _inOrder = new("--in-order")
    {
        Description = "Take jobs from a queue only when earlier queues are empty. Default: round-robin.",
    };

    private readonly Option<bool> _trustJobs = new("--allow-commands")
    {
        Description =
            "Run commands contained in jobs (needed for imported crontabs). Anyone who can submit such jobs can then "
            + "run any command here.",
    };

    private readonly Option<string?> _users = new("--users")
    {
        Description =
            "With --allow-commands on a root worker: the users that jobs may run as. A job with another user, or "
            + "none, is returned to its queue.",
        HelpName = "NAME,...",
    };

    private readonly Argument<string[]> _command = new("command")
    {
        Description = "The command and its arguments, after '--'. With --allow-commands: for jobs without a command.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    // The values of --keep-output.
    private enum RetainedOutput
    {
        Failures,
        Always,
    }

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var options = new WorkerCommands();
        options._slots.Aliases.Add("-s");
        var run = new Command("run", "Takes jobs from queues and runs a command for each.")
        {
            options._queues, options._inOrder, options._types, options._slots, options._prefetch, options._grace,
            options._stopTimeout, options._deadOn, options._snoozeOn, options._keepOutput, options._trustJobs,
            options._users, options._command,
        };
        run.SetAction(globals, environment, (context, _, stop) => options.RunAsync(context, stop));
        return new Command("worker", "Runs, lists and drains workers.")
        {
            run, WorkerHttpCommand.New(globals, environment), WorkerKubernetesCommand.New(globals, environment),
            WorkerListCommand.New(globals, environment), WorkerDrainCommand.New(globals, environment),
        };
    }

    private async Task<int> RunAsync(CommandContext context, CancellationToken stop)
    {
        var parsed = context.Parsed;
        var command = parsed.GetValue(_command) ?? [];
        if (command.Length == 0 && !parsed.GetValue(_trustJobs))
        {
            throw new UsageException(
                "The command for each job is missing. Add it at the end: "
                + "schedctl worker run --queue mail -- ./send-mail");
        }

        var path = Environment.GetEnvironmentVariable("PATH");
        if (command.Length > 0 && HostSystem.Current.WhyCannotStart(command[0], path) is { } whyNot)
        {
            return CannotStart(context, command[0], whyNot);
        }

        var logger = new LineLogger(context.Environment.Error, context.Printer.IsJson);
        var rules = ReadRules(context, logger);
        var options = context.WorkerOptions(ReadOptions(context, rules, logger));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var _ = stop.Register(() => logger.Write(
            LogLevel.Information,
            $"Stopping: no new jobs; running commands have {TimeText.Show(options.ShutdownTimeout)} to finish. "
            + "Press Ctrl-C again to stop them now."));
        using var handler = new ExecJobHandler(command, rules, ended, context.Environment.ForceStop);
        await NewWorker(options, parsed.GetValue(_types) ?? [], handler).RunAsync(ended.Token);
        return handler.StartError is { } startError
            ? CannotStart(context, command[0], $"{startError} Its jobs went back to the queue.")
            : ExitCodes.Ok;
    }

    private static int CannotStart(CommandContext context, string command, string why) =>
        new ErrorReport(
            ExitCodes.CannotStart, "CANNOT_START", $"'{command}': {why} Check the file and its permissions.")
            .Write(context.Environment.Error, context.Printer.IsJson);

    private CommandOptions ReadRules(CommandContext context, LineLogger logger) => new()
    {
        Grace = context.Parsed.GetValue(_grace) ?? CommandOptions.GraceDefault,
        DeadOn = context.Parsed.GetValue(_deadOn) ?? [],
        SnoozeOn = context.Parsed.GetValue(_snoozeOn) ?? [],
        KeepsOutput = context.Parsed.GetValue(_keepOutput) == RetainedOutput.Always,
        TrustsJobs = context.Parsed.GetValue(_trustJobs),
        Users = ReadUsers(context),
        WhyNot = new CronCheck(context.Environment).WhyNotAsync,
        NamesJobs = context.Parsed.GetValue(_slots) > 1,
        Out = context.Environment.RawOut,
        Error = context.Environment.RawError,
        Report = text => logger.Write(LogLevel.Warning, text),
    };

    private string[]? ReadUsers(CommandContext context)
    {
        var users = context.Parsed.GetValue(_users);
        return context.Parsed.GetValue(_trustJobs) ? RunAsUserResolver.Read(users, context.Environment.IsRoot)
            : users is null ? null
            : throw new UsageException(
                "--users requires --allow-commands: a command after '--' runs as the worker's user.");
    }

    private JobWorkerOptions ReadOptions(CommandContext context, CommandOptions rules, LineLogger logger) => new()
    {
        Queues = context.Parsed.GetValue(_queues)!,
        StrictQueueOrder = context.Parsed.GetValue(_inOrder),
        Slots = context.Parsed.GetValue(_slots) ?? 1,
        Prefetch = context.Parsed.GetValue(_prefetch) ?? 0,
        ShutdownTimeout = context.Parsed.GetValue(_stopTimeout) ?? StopTimeoutDefault,
        ShutdownGrace = rules.Grace + LastErrorLine,
        StopGrace = rules.Grace + LastErrorLine,
        Logger = logger,
        ReadsSteps = false,

        // A command that survives SIGKILL is stuck in the kernel, and the next command would probably be, too.
        MaxLostSlots = 0,
    };

    private static JobWorker NewWorker(JobWorkerOptions options, string[] types, ExecJobHandler handler)
    {
        try
        {
            return types.Length == 0
                ? new JobWorker(options, handler.HandleAsync)
                : types.Distinct().Aggregate(
                    new JobWorker(options), (worker, type) => worker.On(type, handler.HandleAsync));
        }
        catch (ArgumentException error)
        {
            throw new UsageException(CommandContext.SentenceOf(error), error);
        }
    }
}
