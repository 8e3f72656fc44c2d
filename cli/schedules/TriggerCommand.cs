using System.CommandLine;
using Sched.Cli.Jobs;
using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary><c>schedule trigger</c>. With <c>--wait</c>, streams the run's output until it finishes.</summary>
internal static class TriggerCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var name = ScheduleCommands.NewName();
        var operation = ScheduleCommands.NewOperation();
        var payload = new PayloadOptions("The payload for this run, as text. Default: the schedule's payload.");
        var wait = new Option<bool>("--wait", "-w")
        {
            Description =
                "Stream the run's output until it finishes or its first attempt fails. Exit codes are the same as for "
                + "'job get --wait'.",
        };
        var command = new Command("trigger", "Runs a schedule's job immediately. This counts as a run of the schedule.")
        {
            name, payload.Text, payload.File, wait, operation,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var (schedule, id) = (parsed.GetValue(name)!, parsed.GetValue(operation));
            var bytes = payload.Read(parsed, environment);
            var job = await context.CallAsync(client => bytes is null
                ? client.Schedules.TriggerAsync(schedule, id, stop)
                : client.Schedules.TriggerWithPayloadAsync(schedule, bytes, id, stop));
            if (parsed.GetValue(wait))
            {
                return await WaitAsync(context, job.Id, stop);
            }

            if (context.Printer.IsJson)
            {
                context.Printer.Json(SubmitCommand.ToMessage(job));
            }
            else
            {
                var known = job.IsDuplicate ? await DuplicateJobReport.DescribeAsync(context, job.Id, stop) : "";
                context.Printer.Facts(
                    ("id", job.Id), ("duplicate", job.IsDuplicate ? $"yes, it was triggered before.{known}" : ""));
            }

            return ExitCodes.Ok;
        });
        return command;
    }

    // Streams the run's output to standard output. Status messages go to standard error.
    private static async Task<int> WaitAsync(CommandContext context, string id, CancellationToken stop)
    {
        const int MaxAttempts = 1;
        var isJson = context.Printer.IsJson;
        if (!isJson)
        {
            await context.Environment.Error.WriteLineAsync($"Started job '{id}'.");
        }

        var log = new JobLog(context, id);
        var job = await new JobWaiter(context, id).FollowAsync(MaxAttempts, log, stop);
        log.EndLine();
        if (isJson)
        {
            GetCommand.Show(context, job);
        }
        else if (job.IsFinished)
        {
            await context.Environment.Error.WriteLineAsync(PlainText.Line(
                $"Job '{id}' is {JobOutput.Show(job.State)}. {ErrorText.Headline(job.Error)}".TrimEnd()));
        }

        return GetCommand.ExitCodeOf(context, job, limit: null, MaxAttempts);
    }
}
