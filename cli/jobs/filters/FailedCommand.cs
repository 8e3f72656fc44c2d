using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary><c>failed</c>: a summary of overnight failures, one line per schedule.</summary>
internal static class FailedCommand
{
    private const int MaxJobs = 10_000;
    private const int EveningHour = 18;

    private static readonly Column[] Columns =
    [
        new("JOB", MayBeCut: true), new("QUEUE", MayBeCut: true), new("FAILED", IsNumber: true), new("LAST"),
        new("WHY", MayBeCut: true, MayBeBelow: true),
    ];

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var back = CheckedOption.Span(
            "--since", "How far to look back. Default: since 18:00 yesterday.", TimeSpan.FromSeconds(1));
        var failed = new Command(
            "failed", "Shows failures since yesterday evening, with the count, time and error for each schedule.")
        {
            back,
        };
        failed.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var now = environment.Time.GetUtcNow();
            var since = parsed.GetValue(back) is { } span ? now - span : LastEvening(environment.Time);
            var search = new JobSearch(context.Client, new JobFilter { Failed = true, Since = since }, MaxJobs);
            var jobs = new List<JobInfo>();
            await foreach (var page in search.ReadPagesAsync(stop))
            {
                jobs.AddRange(page);
            }

            var groups = jobs
                .GroupBy(static job => (Name: job.Schedule.Length > 0 ? job.Schedule : job.Type, job.Queue))
                .Select(static group => (group.Key.Name, Jobs: group.ToArray(), Last: group.MaxBy(EndOf)!))
                .OrderByDescending(static group => group.Jobs.Length).ToArray();
            if (context.Printer.IsJson)
            {
                Array.ForEach(groups, group => context.Printer.Json(ToJson(group.Name, group.Jobs.Length, group.Last)));
            }
            else if (groups.Length == 0)
            {
                await environment.Out.WriteLineAsync($"Nothing has failed since {TimeText.Lately(since, now)}.");
            }
            else
            {
                context.Printer.Rows(Columns, groups.Select(group => (string[])
                [
                    group.Name, group.Last.Queue, NumberText.Number(group.Jobs.Length),
                    TimeText.Lately(EndOf(group.Last), now), ErrorText.Headline(group.Last.Error),
                ]));
            }
        });
        return failed;
    }

    private static DateTimeOffset LastEvening(TimeProvider time)
    {
        var now = time.GetLocalNow();
        return new DateTimeOffset(now.Date.AddDays(-1).AddHours(EveningHour), now.Offset);
    }

    private static DateTimeOffset? EndOf(JobInfo job) => job.FinishedAt ?? job.FailedAt;

    private static JsonObject ToJson(string name, int failed, JobInfo last) => new()
    {
        ["name"] = name,
        ["queue"] = last.Queue,
        ["failed"] = failed,
        ["last_at"] = TimeText.Show(EndOf(last)),
        ["last_id"] = last.Id,
        ["why"] = ErrorText.Headline(last.Error),
    };
}
