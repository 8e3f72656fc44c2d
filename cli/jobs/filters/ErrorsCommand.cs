using System.CommandLine;
using Sched.Sdk;
using static Sched.NumberText;

namespace Sched.Cli.Jobs;

/// <summary><c>job errors</c>: failed jobs, grouped by error.</summary>
internal static class ErrorsCommand
{
    private const int LimitDefault = 20;
    private const int MaxLimit = 100_000;

    private static readonly Column[] Columns =
    [
        new("JOBS", IsNumber: true), new("SINCE"), new("RETRY UNTIL"), new("QUEUE", MayBeCut: true),
        new("JOB", MayBeCut: true), new("FINGERPRINT"), new("ERROR", MayBeCut: true, MayBeBelow: true),
    ];

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var filter = new JobFilterOptions(globals);
        var limit = CheckedOption.Number(
            "--limit", "N", $"Maximum number of errors to list. Default: {LimitDefault}.", 1, MaxLimit);
        var command = new Command(
            "errors", "Shows why jobs failed, grouped by error, most frequent first.");
        filter.AddTo(command);
        command.Options.Add(limit);
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var now = environment.Time.GetUtcNow();
            var wanted = filter.Read(parsed, now) with { Failed = true };
            var counts = await JobCountPrinter.RunAsync(context, wanted, withErrors: true, stop);
            var most = parsed.GetValue(limit) ?? LimitDefault;
            if (stop.IsCancellationRequested)
            {
                await environment.Error.WriteLineAsync(context.Printer.IsJson
                    ? Printer.Line(JsonFields.Incomplete(counts.CompleteSince))
                    : $"Counting was interrupted. It covers jobs back to "
                        + $"{TimeText.Minute(counts.CompleteSince ?? now)}.");
            }

            if (context.Printer.IsJson)
            {
                counts.Errors.Take(most).ToList().ForEach(errors => context.Printer.Json(errors.Proto));
            }
            else if (counts.Errors.Count > 0)
            {
                Print(context, counts.Errors, most);
                Advise(context, counts.Errors[0], filter);
            }
            else if (!stop.IsCancellationRequested)
            {
                await environment.Out.WriteLineAsync($"No jobs match. Searched for {FilterText.Jobs(wanted, now)}. "
                    + "Requeued jobs no longer count as failed.");
            }

            return stop.IsCancellationRequested ? ExitCodes.Interrupted : ExitCodes.Ok;
        });
        return command;
    }

    private static void Print(CommandContext context, IReadOnlyList<JobErrors> groups, int most)
    {
        var now = context.Environment.Time.GetUtcNow();
        context.Printer.Rows(Columns, groups.Take(most).Select(errors => new[]
        {
            Count(errors.Count), TimeText.Lately(errors.FirstAt, now), LastAttemptAt(errors, now), errors.Queue,
            JobDisplayName.Of(errors, now), errors.Fingerprint, errors.Error,
        }));
        if (groups.Count > most)
        {
            context.Environment.Out.WriteLine(
                $"... and {Count(groups.Count - most, "rarer error")}. Increase --limit to see them.");
        }
    }

    private static string LastAttemptAt(JobErrors errors, DateTimeOffset now)
    {
        var ended = errors.States.Where(static state => JobStates.Ended.Contains(state.Key))
            .Sum(static state => state.Value);
        return errors.LastAttemptAt is null ? "no retry"
            : ended == 0 ? TimeText.Lately(errors.LastAttemptAt, now)
            : $"{TimeText.Lately(errors.LastAttemptAt, now)}, {Count(ended)} not retried";
    }

    // The hints go to standard error, so that a pipe gets only the table.
    private static void Advise(CommandContext context, JobErrors errors, JobFilterOptions filter)
    {
        (string, string)[] first = [("--queue", errors.Queue), ("--error", errors.Fingerprint)];
        var hints = context.Environment.Error;
        hints.WriteLine();
        hints.WriteLine("For the first line:");
        hints.WriteLine($"  show the jobs     {filter.Again(context.Parsed, "job list", first)}");
        if (errors.States.Keys.Any(static state => state != JobState.Expired))
        {
            hints.WriteLine(
                $"  run them again    "
                + $"{filter.Again(context.Parsed, "job requeue", [.. first, ("--spread-over", "10m")])}");
        }
    }
}
