using System.CommandLine;
using System.Globalization;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary><c>job get</c>. With <c>--wait</c>, blocks until the job finishes.</summary>
internal static class GetCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var id = new Argument<string?>("id") { Description = "The job ID.", Arity = ArgumentArity.ZeroOrOne };
        var wait = new Option<bool>("--wait", "-w")
        {
            Description = "Wait until the job finishes. The exit code reflects its final state.",
        };
        var timeout = CheckedOption.Span("--timeout", "With --wait: the maximum time to wait. Default: no limit.");
        var attempts = new Option<string?>("--attempts")
        {
            Description =
                "With --wait: return after N failed attempts. Without --wait and N: list all earlier attempts, not "
                + "only the last 16.",
            HelpName = "N",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var uniqueKey = new Option<string?>("--unique-key")
        {
            Description = "Instead of an ID: show the unfinished job that holds this unique key.",
            HelpName = "UNIQUE-KEY",
        };
        var command = new Command("get", "Shows a job in any state, with its steps, children and chain.")
        {
            id, uniqueKey, wait, timeout, attempts,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var limit = parsed.GetValue(timeout);
            var (job, maxAttempts) = Read(
                await FindIdAsync(context, parsed.GetValue(id), parsed.GetValue(uniqueKey), stop),
                parsed.GetValue(attempts));
            if (!parsed.GetValue(wait) && (limit is not null || maxAttempts is not null))
            {
                throw UsageException.Requires(limit is null ? $"--attempts {maxAttempts}" : "--timeout", "--wait");
            }

            return parsed.GetValue(wait)
                ? await WaitAsync(context, job, limit, maxAttempts, stop)
                : Show(context, await context.CallAsync(
                    _ => GetAsync(context, job, parsed.GetResult(attempts) is not null, stop)));
        });
        return command;
    }

    private static async Task<string?> FindIdAsync(
        CommandContext context, string? id, string? uniqueKey, CancellationToken stop)
    {
        if (uniqueKey is null)
        {
            return id;
        }

        if (id is not null)
        {
            throw new UsageException("--unique-key cannot be combined with a job ID. Remove one.");
        }

        var job = await context.CallAsync(context.Jobs.GetJobByUniqueKeyAsync(
            new() { Namespace = context.RequestedNamespace, UniqueKey = uniqueKey }, cancellationToken: stop));
        return new JobInfo(job).Id;
    }

    // Resolves the job ID and the --attempts count. In 'job get --attempts JOB' the parser takes JOB as the option's
    // value, so that value is used as the job ID if no other ID is given.
    private static (string Id, int? AttemptsMax) Read(string? id, string? attempts)
    {
        if (id is null || attempts is null)
        {
            var job = id ?? attempts;
            return job is not null
                ? (job, null)
                : throw new UsageException("The job ID is missing. See 'schedctl job get --help'.");
        }

        return int.TryParse(attempts, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0
            ? (id, count)
            : throw new UsageException($"--attempts: '{attempts}' is not an integer greater than 0.");
    }

    private static async Task<JobInfo> GetAsync(
        CommandContext context, string id, bool withAttempts, CancellationToken stop)
    {
        var request = new V1.GetJobRequest { Namespace = context.RequestedNamespace, Id = id, WithChain = true };
        var job = await context.Jobs.GetJobAsync(request, cancellationToken: stop);
        if (!withAttempts)
        {
            return new JobInfo(job);
        }

        var message = job.Clone();
        message.History.Clear();
        await foreach (var attempt in context.Client.ListAttemptsAsync(id, stop))
        {
            message.History.Add(attempt.Proto);
        }

        return new JobInfo(message);
    }

    /// <summary>Waits for a job, shows it, and returns the exit code.</summary>
    public static async Task<int> WaitAsync(
        CommandContext context, string id, TimeSpan? limit, int? maxAttempts, CancellationToken stop)
    {
        var job = await new JobWaiter(context, id).WaitAsync(limit, maxAttempts, stop);
        Show(context, job);
        return ExitCodeOf(context, job, limit, maxAttempts);
    }

    /// <summary>
    /// Returns the exit code after waiting for a job. If the job is unfinished, also prints why the wait stopped.
    /// </summary>
    public static int ExitCodeOf(CommandContext context, JobInfo job, TimeSpan? limit, int? maxAttempts)
    {
        if (job.IsFinished)
        {
            return ExitCodes.Of(job.State);
        }

        var failures = JobWaiter.FailuresOf(job);
        var next = job.IsSuspended
            ? "is suspended"
            : $"will be retried {TimeText.Relative(job.DueAt, context.Environment.Time.GetUtcNow())}";
        return new ErrorReport(
            ExitCodes.StillWaiting,
            "STILL_WAITING",
            failures >= maxAttempts
                ? $"Job '{job.Id}' has failed {NumberText.Count(failures, "time")} and {next}. To cancel it: "
                    + context.CommandLine(context.Namespace, "job", "cancel", job.Id)
                : $"Job '{job.Id}' is {JobOutput.Show(job.State)} after {TimeText.Show(limit!.Value)}. Run the command "
                    + "again to wait longer.")
            .Write(context.Environment.Error, context.Printer.IsJson);
    }

    public static int Show(CommandContext context, JobInfo job)
    {
        if (context.Printer.IsJson)
        {
            context.Printer.Json(job.Proto);
        }
        else
        {
            JobOutput.Describe(context, job);
        }

        return ExitCodes.Ok;
    }
}
