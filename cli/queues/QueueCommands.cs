using System.CommandLine;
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
        NewResume(globals, environment),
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
        var name = new Argument<string>("name") { Description = "The queue's name." };
        var options = new PauseOptions();
        var command = new Command("pause", "Pauses a queue. It still accepts jobs but does not dispatch them.")
        {
            name,
        };
        command.AddOptions(options.All);
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var request = options.ReadForQueue(context, parsed.GetValue(name)!);
            var response = await context.CallAsync(context.Queues.PauseQueueAsync(request, cancellationToken: stop));
            PutResultPrinter.Print(context.Printer, request.Name, response);
        });
        return command;
    }

    private static Command NewResume(GlobalOptions globals, CliEnvironment environment)
    {
        var name = new Argument<string>("name") { Description = "The queue's name." };
        var source = PauseOptions.NewResumeSource();
        var command = new Command("resume", "Ends one pause of a queue, and lists the pauses that remain.")
        {
            name, source,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var request = new V1.PauseQueueRequest
            {
                Namespace = context.RequestedNamespace,
                Name = parsed.GetValue(name)!,
                Source = parsed.GetValue(source) ?? V1.PauseSource.Operator,
            };
            var response = await context.CallAsync(context.Queues.ResumeQueueAsync(request, cancellationToken: stop));
            PutResultPrinter.Print(context.Printer, request.Name, response);
            PauseText.PrintRemaining(context, request.Name, response.Pauses);
        });
        return command;
    }
}
