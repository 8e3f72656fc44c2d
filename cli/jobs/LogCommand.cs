using System.CommandLine;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary><c>job log</c>: shows a job's output.</summary>
internal static class LogCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var id = new Argument<string>("id") { Description = "The job ID." };
        var follow = NewFollow();
        var attempt = CheckedOption.Number(
            "--attempt", "N", "The attempt to show, starting at 1. Default: the latest.", 1, 100_000);
        var command = new Command("log", "Shows the output of a running or finished job.") { id, follow, attempt };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            if (parsed.GetValue(attempt) is not { } number)
            {
                return await ShowAsync(context, parsed.GetValue(id)!, parsed.GetValue(follow), stop);
            }

            return parsed.GetValue(follow)
                ? throw new UsageException("--attempt and --follow cannot be combined. Remove one.")
                : await ShowAttemptAsync(context, parsed.GetValue(id)!, number, stop);
        });
        return command;
    }

    public static Option<bool> NewFollow() => new("--follow", "-f")
    {
        Description = "Stream new output until the job finishes.",
    };

    /// <summary>
    /// Shows the output of a job's last attempt, and with <paramref name="follows"/> streams new output.
    /// </summary>
    public static async Task<int> ShowAsync(CommandContext context, string id, bool follows, CancellationToken stop)
    {
        var log = new JobLog(context, id);
        var job = await context.CallAsync(client => client.GetAsync(id, stop));
        await log.ShowAsync(job, JobLog.LastLeaseOf(job), stop);
        if (!log.HasPrinted && !(follows && JobLog.LastLeaseOf(job) > 0))
        {
            await ExplainEmptyAsync(context, job);
        }

        if (follows && !job.IsFinished)
        {
            await new JobWaiter(context, id).FollowAsync(maxAttempts: null, log, stop);
        }

        log.EndLine();
        return ExitCodes.Ok;
    }

    private static async Task<int> ShowAttemptAsync(
        CommandContext context, string id, int number, CancellationToken stop)
    {
        var job = await context.CallAsync(client => client.GetAsync(id, stop));
        var earlier = await context.Client.ListAttemptsAsync(id, stop).ToListAsync(stop);
        long[] attempts =
        [
            .. earlier.Where(static lease => !lease.IsFreeReturn)
                .Select(static lease => lease.FencingToken).Append(job.FencingToken)
                .Where(static lease => lease > 0).Distinct().Order(),
        ];
        if (number > attempts.Length)
        {
            throw new UsageException($"--attempt: job '{id}' has had {NumberText.Count(attempts.Length, "attempt")}.");
        }

        var log = new JobLog(context, id);
        if (!await log.ShowAsync(attempts[number - 1], stop))
        {
            await ExplainEmptyAsync(context, job);
        }

        log.EndLine();
        return ExitCodes.Ok;
    }

    private static Task ExplainEmptyAsync(CommandContext context, JobInfo job) =>
        context.Environment.Error.WriteLineAsync(PlainText.Line(
            job.IsDeleted ? $"Job '{job.Id}' was deleted along with its output."
            : JobLog.LastLeaseOf(job) == 0 ? $"Job '{job.Id}' has not started. {job.WaitReason}".TrimEnd()
            : job.State == JobState.Leased
                ? $"Job '{job.Id}' has no output yet. To wait for it: "
                    + context.CommandLine(context.Namespace, "job", "log", job.Id, "--follow")
            : $"Job '{job.Id}' produced no output, or its output was deleted to free disk space."));
}
