using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using static Sched.NumberText;

namespace Sched.Cli.Queues;

/// <summary><c>queue stats</c>: job stats for a queue or namespace, per period.</summary>
internal static class QueueStatsCommand
{
    private const int MaxPeriods = 720;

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
            "--by",
            "5s|1m|15m|1h|1d",
            "Period length: 5s (last five minutes), 1m (last hour), 15m (last day), 1h (last two days; default) or 1d "
                + "(last five weeks).",
            ("5s", TimeSpan.FromSeconds(5)), ("1m", TimeSpan.FromMinutes(1)),
            ("15m", TimeSpan.FromMinutes(15)), ("1h", TimeSpan.FromHours(1)), ("1d", TimeSpan.FromDays(1)));
        var count = CheckedOption.Number(
            "--periods", "N", "Number of periods: up to an hour by 5s or 1m, and a week by 15m or 1h.", 1, MaxPeriods);
        var command = new Command("stats", "Shows job stats for a queue over time.")
        {
            name, by, count,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var period = parsed.GetValue(by) ?? TimeSpan.FromHours(1);
            var request = new GetStatsRequest
            {
                Namespace = context.RequestedNamespace,
                Queue = parsed.GetValue(name) ?? "",
                Period = period.ToDuration(),
                PeriodCount = parsed.GetValue(count) ?? 0,
            };
            var answer = await context.CallAsync(context.Queues.GetStatsAsync(request, cancellationToken: stop));
            var from = answer.From.ToDateTimeOffset();
            var periods = answer.Periods.Select((stats, i) =>
                (from + (i * period), stats, isIncomplete: answer.IncompletePeriods.Contains(i)));

            // Omit idle periods, since most queues are idle most of the time.
            Print(
                context.Printer,
                [.. periods.Where(static each => each.isIncomplete || !each.stats.Equals(new JobStats()))]);
        });
        return command;
    }

    private static void Print(Printer printer, (DateTimeOffset From, JobStats Stats, bool IsIncomplete)[] periods)
    {
        if (printer.IsJson)
        {
            foreach (var (from, stats, isIncomplete) in periods)
            {
                var json = JsonFields.Of(stats);
                json.Insert(0, "from", TimeText.Show(from));
                if (isIncomplete)
                {
                    json["incomplete"] = true;
                }

                printer.Json(json);
            }

            return;
        }

        var active = periods.Where(static period => !period.Stats.Equals(new JobStats()));
        printer.Rows(Columns, active.Select(static period => new[]
        {
            TimeText.MinuteOrSecond(period.From), Number(period.Stats.Started), Number(period.Stats.Succeeded),
            Number(period.Stats.FailedAttempts), Number(period.Stats.Dead), Number(period.Stats.Expired),
            Show(period.Stats.Delay), Show(period.Stats.RunTime),
        }));
        printer.Hint(
            "ERRORS counts failed attempts. DELAY is from due time to start.\n"
            + "Times are averages. Idle periods are omitted.");
        if (Array.FindAll(periods, static period => period.IsIncomplete) is [_, ..] incomplete)
        {
            printer.Hint($"Data is missing for {Count(incomplete.Length, "period")}, most recently at "
                + $"{TimeText.MinuteOrSecond(incomplete[^1].From)}.");
        }
    }

    private static string Show(DurationStats? times) => times is null ? "" : TimeText.Show(times.Mean.ToTimeSpan());
}
