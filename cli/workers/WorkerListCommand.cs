using System.CommandLine;
using Sched.Cli.Queues;
using Sched.V1;

namespace Sched.Cli.Workers;

internal static class WorkerListCommand
{
    private static readonly int MaxJobsPerWorker = FieldRanges.ListWorkersRequest.JobsPerWorker.Max;

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var queue = new Option<string?>("--queue", "-q")
        {
            Description = "Show only workers that consume this queue.",
            HelpName = "NAME",
        };
        var running = new Option<bool>("--running", "-r")
        {
            Description = $"List the workers' leased jobs, up to {MaxJobsPerWorker} per worker.",
        };
        var text = QueueCommands.NewText("workers");
        var command = new Command("list", "Lists the namespace's workers.") { text, queue, running };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var printer = context.Printer;
            var jobs = printer.IsJson || parsed.GetValue(running) ? MaxJobsPerWorker : 0;
            var request = new ListWorkersRequest
            {
                Queue = parsed.GetValue(queue) ?? "",
                Contains = parsed.GetValue(text) ?? "",
                JobsPerWorker = jobs,
            };
            var workers = await ReadAsync(context, request, stop);
            var now = context.Environment.Time.GetUtcNow();
            if (printer.IsJson)
            {
                workers.ForEach(printer.Json);
            }
            else if (parsed.GetValue(running))
            {
                WorkerOutput.PrintJobs(printer, workers, now);
            }
            else
            {
                WorkerOutput.Print(printer, workers, now);
            }
        });
        return command;
    }

    /// <summary>Lists the workers in the current namespace.</summary>
    public static Task<List<Worker>> ReadAsync(
        CommandContext context, ListWorkersRequest request, CancellationToken stop)
    {
        request.Namespace = context.RequestedNamespace;
        request.PageSize = FieldRanges.ListWorkersRequest.PageSize.Max;
        return context.ListAsync(
            request,
            page => context.Workers.ListWorkersAsync(page, cancellationToken: stop),
            static page => page.Workers,
            stop);
    }
}
