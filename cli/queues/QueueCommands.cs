using System.CommandLine;
using Sched.Cli.Schedules;
using Sched.Sdk;

namespace Sched.Cli.Queues;

/// <summary><c>queue list|get|put|pause|resume|stats|keys|delete</c>.</summary>
internal static class QueueCommands
{
    public static Command New(GlobalOptions globals, CliEnvironment environment) =>
        new("queue", "Lists, creates, updates and deletes queues.")
    {
        NewList(globals, environment),
        NewGet(globals, environment),
        QueuePutCommand.New(globals, environment),
        NewPause(globals, environment),
        NewSwitch(
            new Command("resume", "Resumes a paused queue."),
            static (client, name, _, stop) => client.Admin.ResumeQueueAsync(name, stop),
            globals,
            environment),
        QueueStatsCommand.New(globals, environment),
        QueueKeysCommand.New(globals, environment),
        DeleteCommand.NewForQueue(globals, environment),
    };

    private static Command NewList(GlobalOptions globals, CliEnvironment environment)
    {
        var text = NewText("queues");
        var command = new Command("list", "Lists the namespace's queues with their counters and limits.") { text };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
            QueueOutput.Print(context.Printer, await context.CallAsync(
                client => client.Admin.FindQueuesAsync(parsed.GetValue(text) ?? "", stop))));
        return command;
    }

    /// <summary>The substring filter argument of list commands.</summary>
    public static Argument<string?> NewText(string what) => new("text")
    {
        Description = $"Show only {what} whose name contains this text (case-insensitive).",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static Command NewGet(GlobalOptions globals, CliEnvironment environment)
    {
        var name = new Argument<string>("name") { Description = "The queue's name." };
        var command = new Command(
            "get", "Shows a queue: why its jobs are waiting, its last error and its policy.") { name };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var wanted = parsed.GetValue(name)!;
            var queues = await context.CallAsync(client => client.Admin.FindQueuesAsync(wanted, stop));
            if (queues.FirstOrDefault(queue => queue.Name == wanted) is not { } found)
            {
                return new ErrorReport(
                    ExitCodes.Rejected, ErrorReasons.QueueNotFound,
                    $"There is no queue '{wanted}'. To list the queues, run: schedctl queue list.")
                    .Write(environment.Error, context.Printer.IsJson);
            }

            QueueOutput.Describe(context.Printer, found, environment.Time.GetUtcNow());
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command NewPause(GlobalOptions globals, CliEnvironment environment)
    {
        var note = ScheduleCommands.NewNote();
        return NewSwitch(
            new Command("pause", "Pauses a queue. It still accepts jobs but does not dispatch them.") { note },
            (client, name, parsed, stop) => client.Admin.PauseQueueAsync(name, parsed.GetValue(note) ?? "", stop),
            globals,
            environment);
    }

    private static Command NewSwitch(
        Command command,
        Func<SchedClient, string, ParseResult, CancellationToken, Task<long>> change,
        GlobalOptions globals,
        CliEnvironment environment)
    {
        var name = new Argument<string>("name") { Description = "The queue's name." };
        command.Arguments.Add(name);
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var queue = parsed.GetValue(name)!;
            PutResultPrinter.Print(
                context.Printer, queue, await context.CallAsync(client => change(client, queue, parsed, stop)));
        });
        return command;
    }
}
