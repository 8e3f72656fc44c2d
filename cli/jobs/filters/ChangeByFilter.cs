using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.Sdk;
using static Sched.NumberText;

namespace Sched.Cli.Jobs;

/// <summary>
/// Runs a bulk operation: counts the matching jobs, confirms, starts the operation and shows its progress.
/// </summary>
internal sealed class ChangeByFilter(CommandContext context, JobChange change, JobFilter filter)
{
    private const int Examples = 10;
    private const string ExpiredHint = "EXPIRED jobs never started, and their start deadline has passed.";

    private readonly DateTimeOffset _now = context.Environment.Time.GetUtcNow();

    // A filter for failed jobs matches EXPIRED jobs in lists and counts, but not in bulk operations.
    private readonly JobState[] _changeable =
        [.. change.Changeable.Where(state => !filter.Failed || state != JobState.Expired)];

    /// <summary>Shows how many jobs would be changed, and a few of them.</summary>
    public async Task<int> TryAsync(CancellationToken stop)
    {
        var counts = await CountAsync(stop);
        var search = new JobSearch(context.Client, OnlyChangeable(), Examples);
        var jobs = CountChangeable(counts) == 0
            ? []
            : await search.ReadPagesAsync(stop).SelectMany(static page => page).ToListAsync(stop);
        if (context.Printer.IsJson)
        {
            context.Printer.Json(ToJson(counts, jobs));
            return ExitCodes.Ok;
        }

        await context.Environment.Out.WriteLineAsync(Announce("would", counts));
        if (jobs.Count > 0)
        {
            context.Printer.Gap();
            JobTable.Print(context.Printer, jobs, _now);
        }

        return ExitCodes.Ok;
    }

    public async Task<int> RunAsync(Option<bool> yes, CancellationToken stop)
    {
        var asks = ConfirmationPrompt.IsNeeded(context, yes, "a bulk operation");
        await context.PrintNamespaceAsync(stop);

        // Skip counting the jobs in advance if there is no prompt and the output is JSON, because the final result
        // contains the counts.
        if (asks || !context.Printer.IsJson)
        {
            var counts = await CountAsync(stop);
            await context.Environment.Error.WriteLineAsync(Announce("will", counts));
            if (CountChangeable(counts) == 0)
            {
                if (!change.IsDestructive || !await MayUndoRestoreJobsAsync(stop))
                {
                    return ExitCodes.Ok;
                }

                await context.Environment.Error.WriteLineAsync(
                    "An earlier bulk cancel can still be undone. This keeps its undo from restoring matching jobs.");
            }
        }

        if (asks && !await ConfirmationPrompt.AskAsync(context, stop))
        {
            return ExitCodes.Rejected;
        }

        return await new BulkProgress(context).RunAsync(
            id => change.ByFilter(context.Client.BulkOperations, filter, id, stop), stop);
    }

    private async Task<bool> MayUndoRestoreJobsAsync(CancellationToken stop) =>
        (await context.CallAsync(client => client.BulkOperations.ListAsync(stop)))
            .Any(static operation => operation.Proto.Undoable > 0);

    private async Task<JobCounts> CountAsync(CancellationToken stop)
    {
        var counts = await JobCountPrinter.RunAsync(context, filter, withErrors: false, stop);
        stop.ThrowIfCancellationRequested();
        if (filter.Schedule is null || OnlyChangeable() is not { States.Count: > 0 } changeable)
        {
            return counts;
        }

        // Count the states that the operation searches. Unlike a wider search, a search for dead jobs also finds those
        // of a deleted schedule with the same name.
        var selected = await context.Client.CountAsync(changeable, progress: null, stop);
        var unchanged = counts.States.Where(state => !selected.States.ContainsKey(state.Key));
        return counts with { States = unchanged.Concat(selected.States).ToDictionary() };
    }

    private JobFilter OnlyChangeable() => filter with
    {
        States = filter.States.Count == 0 ? _changeable : [.. filter.States.Intersect(_changeable)],
    };

    private long CountChangeable(JobCounts counts) =>
        counts.States.Where(state => _changeable.Contains(state.Key)).Sum(static state => state.Value);

    private string Announce(string verb, JobCounts counts)
    {
        var count = CountChangeable(counts);
        var jobs = FilterText.Jobs(filter, _now, count);
        var first = counts.Total == 0 ? $"No jobs match. Searched for {FilterText.Jobs(filter, _now)}."
            : count == 0 ? "None of the matching jobs can be changed."
            : $"This {verb} {change.Sentence(jobs)}: {States(counts, isChangeable: true)}. {change.FamilyHint}"
                .TrimEnd();
        var others = States(counts, isChangeable: false);
        var hint = HintOf(JobState.Unknown, change.UnknownHint) + HintOf(JobState.Expired, ExpiredHint);
        first = filter.Schedule is null || count == 0 ? first : $"{first} {change.ScheduleHint}".TrimEnd();
        return others.Length == 0 ? first : $"{first} Other matching jobs are left unchanged: {others}.{hint}";

        string HintOf(JobState state, string text) =>
            text.Length > 0 && counts.States.ContainsKey(state) && !_changeable.Contains(state) ? $" {text}" : "";
    }

    private string States(JobCounts counts, bool isChangeable) => string.Join(", ", counts.States
        .Where(state => _changeable.Contains(state.Key) == isChangeable)
        .OrderBy(static state => state.Key)
        .Select(static state => $"{Count(state.Value)} {JobOutput.Show(state.Key)}"));

    private JsonObject ToJson(JobCounts counts, IEnumerable<JobInfo> jobs) => new()
    {
        ["jobs"] = FilterText.Jobs(filter, _now),
        ["count"] = CountChangeable(counts),
        ["states"] = new JsonObject(counts.States.Select(
            static state => KeyValuePair.Create(JobOutput.Show(state.Key), (JsonNode?)state.Value))),
        ["examples"] = new JsonArray([.. jobs.Select(static job => (JsonNode)job.Id)]),
        ["dry_run"] = true,
    };
}
