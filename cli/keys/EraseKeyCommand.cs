using System.CommandLine;
using Sched.Cli.Jobs;

namespace Sched.Cli.Keys;

/// <summary><c>key erase</c>.</summary>
internal static class EraseKeyCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var key = new Argument<string>("key") { Description = "The fairness key." };
        var yes = ConfirmationPrompt.NewYes();
        var command = new Command(
            "erase",
            "Erases a key in all queues of the namespace: its jobs in every state with their descendants and "
            + "follow-ups, and its schedules with their old definitions. Running jobs are cancelled.")
        {
            key, yes,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var name = parsed.GetValue(key) is { Length: > 0 } given
                ? given
                : throw new UsageException("The key is empty. Specify the fairness key to erase.");
            var asks = ConfirmationPrompt.IsNeeded(context, yes, "the erasure");
            await context.PrintNamespaceAsync(stop);
            if (asks)
            {
                await environment.Error.WriteLineAsync(PlainText.Line(
                    $"This will erase all jobs and schedules of key '{name}'. It cannot be undone."));
            }

            return asks && !await ConfirmationPrompt.AskAsync(context, stop)
                ? ExitCodes.Rejected
                : await new BulkProgress(context).RunAsync(
                    id => context.Client.BulkOperations.EraseAsync(name, id, stop), stop);
        });
        return command;
    }
}
