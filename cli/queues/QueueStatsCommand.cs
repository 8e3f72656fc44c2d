using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using static Sched.NumberText;

namespace Sched.Cli.Queues;

/// <summary><c>queue stats</c>: job stats for a queue or namespace, per period.</summary>
internal static class QueueStatsCommand
{
    private static readonly Column[] Columns =
    [
        new("FROM"),
        .. new[] { "STARTED", "SUCCEEDED", "ERRORS", "DEAD", "EXPIRED" }
            .Select(static heading => new Column(heading, IsNumber: true)),
        new("DELAY"),
        new("RUN TIME"),
    ];

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var name = new Argument<string?>("name")
        {
            Description = "The queue's name. Default: all queues in the namespace combined.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var by = CheckedOption.Choice<TimeSpan?>(
            "--by", "15m|1h|1d", "Bucket size: 15m (last day), 1h (last two days; default) or 1d (last five weeks).",
            ("15m", TimeSpan.FromMinutes(15)), ("1h", TimeSpan.FromHours(1)), ("1d", TimeSpan.FromDays(1)));
        var command = new Command("stats", "Shows job stats for a queue, per hour or day.")
        {
            name, by,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var period = parsed.GetValue(by) ?? TimeSpan.FromHours(1);
            var request = new GetStatsRequest
            {
                Namespace = context.RequestedNamespace,
                Queue = parsed.GetValue(name) ?? "",
                Period = period.ToDuration(),
            };
            var answer = await context.CallAsync(context.Queues.GetStatsAsync(request, cancellationToken: stop));
            var from = answer.From.ToDateTimeOffset();
            var periods = answer.Periods.Select((stats, i) => (from + (i * period), stats));

            // Omit idle periods, since most queues are idle most of the time.
            Print(context.Printer, [.. periods.Where(static each => !each.stats.Equals(new JobStats()))]);
        });
        return command;
    }

    private static void Print(Printer printer, (DateTimeOffset From, JobStats Stats)[] periods)
    {
        if (printer.IsJson)
        {
            foreach (var (from, stats) in periods)
            {
                var json = JsonFields.Of(stats);
                json.Insert(0, "from", TimeText.Show(from));
                printer.Json(json);
            }

            return;
        }

        printer.Rows(Columns, periods.Select(static period => new[]
        {
            TimeText.Minute(period.From), Number(period.Stats.Started), Number(period.Stats.Succeeded),
            Number(period.Stats.FailedAttempts), Number(period.Stats.Dead), Number(period.Stats.Expired),
            Show(period.Stats.Delay), Show(period.Stats.RunTime),
        }));
        printer.Hint(
            "ERRORS counts failed attempts. DELAY is from due time to start.\n"
            + "Times are averages. Idle periods are omitted.");
    }

    private static string Show(DurationStats? times) => times is null ? "" : TimeText.Show(times.Mean.ToTimeSpan());
}
