using System.CommandLine;
using System.Text.Json.Nodes;
using Grpc.Core;
using Sched.V1;

namespace Sched.Cli.Queues;

/// <summary><c>queue delete</c> and <c>namespace delete</c>: show what is affected, confirm, and delete.</summary>
internal sealed class DeleteCommand
{
    private readonly Option<bool> _force = new("--force", "-f")
    {
        Description = "Also delete its schedules and cancel its jobs. Running jobs are stopped.",
    };

    private readonly Option<bool> _yes = ConfirmationPrompt.NewYes();

    private readonly Argument<string> _name;
    private readonly string _what;
    private readonly Call _delete;

    private DeleteCommand(string what, Call delete)
    {
        (_what, _delete) = (what, delete);
        _name = new Argument<string>("name") { Description = $"The {what}'s name." };
    }

    private delegate AsyncUnaryCall<Deletion> Call(
        CommandContext context, string name, bool force, bool validateOnly, CancellationToken stop);

    public static Command NewForQueue(GlobalOptions globals, CliEnvironment environment) => new DeleteCommand(
        "queue",
        static (context, name, force, validateOnly, stop) => context.Queues.DeleteQueueAsync(
            new DeleteQueueRequest
            {
                Namespace = context.RequestedNamespace,
                Name = name,
                Force = force,
                ValidateOnly = validateOnly,
            },
            cancellationToken: stop))
        .New("Deletes a queue. Its finished jobs remain visible for the retention period.", globals, environment);

    public static Command NewForNamespace(GlobalOptions globals, CliEnvironment environment) => new DeleteCommand(
        "namespace",
        static (context, name, force, validateOnly, stop) => context.Queues.DeleteNamespaceAsync(
            new DeleteNamespaceRequest { Name = name, Force = force, ValidateOnly = validateOnly },
            cancellationToken: stop))
        .New("Deletes a namespace along with its queues and job history.", globals, environment);

    private Command New(string description, GlobalOptions globals, CliEnvironment environment)
    {
        var command = new Command("delete", description) { _name, _force, _yes };
        command.SetAction(globals, environment, (context, parsed, stop) =>
            RunAsync(context, parsed.GetValue(_name)!, parsed.GetValue(_force), stop));
        return command;
    }

    private async Task<int> RunAsync(CommandContext context, string name, bool force, CancellationToken stop)
    {
        var asks = ConfirmationPrompt.IsNeeded(context, _yes, "the deletion");
        if (_what != "namespace")
        {
            await context.PrintNamespaceAsync(stop);
        }

        if (asks)
        {
            var found = await context.CallAsync(_delete(context, name, force, validateOnly: true, stop));
            if (!found.Existed)
            {
                return Report(context, name, found);
            }

            await context.Environment.Error.WriteLineAsync($"This will delete the {_what} '{name}'{Show(found)}.");
            if (!await ConfirmationPrompt.AskAsync(context, stop))
            {
                return ExitCodes.Rejected;
            }
        }

        var deletion = await LongRunningOperation.FinishAsync(
            () => _delete(context, name, force, validateOnly: false, stop),
            left =>
            {
                if (context.Environment.IsErrorTerminal)
                {
                    context.Environment.Error.WriteLine($"{NumberText.Count(left.Jobs, "job")} left.");
                }
            },
            context.Environment.Time,
            stop);
        return Report(context, name, deletion);
    }

    private int Report(CommandContext context, string name, Deletion deletion)
    {
        context.Printer.Result(
            new JsonObject { ["deleted"] = name, ["existed"] = deletion.Existed },
            $"The {_what} '{name}' {(deletion.Existed ? "was deleted" : "does not exist")}.");
        return ExitCodes.Ok;
    }

    private static string Show(Deletion found)
    {
        var more = found.Schedules > found.ScheduleNames.Count ? ", ..." : "";
        var names = string.Join(", ", found.ScheduleNames);
        var schedules = found.Schedules == 0
            ? ""
            : $", with {NumberText.Count(found.Schedules, "schedule")} ({names}{more})";
        return found.Jobs == 0 ? schedules : $"{schedules}, and cancel {NumberText.Count(found.Jobs, "job")}";
    }
}
