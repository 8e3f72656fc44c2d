using System.CommandLine;
using Sched.Sdk;
using static Sched.NumberText;

namespace Sched.Cli.Jobs;

/// <summary>Finds jobs, prints them, and shows how to continue if there may be more.</summary>
internal sealed class JobListPrinter(CommandContext context, JobFilter filter, long limit, string cursor)
{
    // A longer list is printed as several tables, so that it is not held in memory.
    private const int RowsPerTable = 10_000;

    private readonly DateTimeOffset _now = context.Environment.Time.GetUtcNow();
    private readonly JobSearch _search = new(context.Client, filter, limit, cursor);

    public long Found => _search.Found;

    public static Option<string?> NewCursorOption() => new("--cursor")
    {
        HelpName = "CURSOR",
        Description = "Continue an incomplete list that had the same filter, from the cursor that it has printed.",
    };

    /// <param name="print">Prints the jobs as a table. Not called if there are none.</param>
    /// <param name="again">
    /// Builds the current command line with the given option and value added, to suggest how to continue the search.
    /// </param>
    /// <param name="stop">Cancels the search. The jobs found so far are printed.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> ShowAsync(
        Action<IReadOnlyList<JobInfo>> print, Func<string, string, string> again, CancellationToken stop)
    {
        try
        {
            await PrintAsync(print, stop);
        }
        catch (SchedException) when (context.Printer.IsJson && _search.Cursor != cursor)
        {
            await context.Environment.Error.WriteLineAsync(IncompleteAsJson());

            // A list that continues from this cursor would not report the skipped records.
            _search.Skipped.ThrowIfAny();
            throw;
        }

        if (Found == 0)
        {
            await ScheduleCheck.RunAsync(context, filter, stop);
        }

        if (Found == 0 && !context.Printer.IsJson)
        {
            await context.Environment.Out.WriteLineAsync(
                $"No jobs match{(_search.IsComplete ? "" : " so far")}. Looked for {FilterText.Jobs(filter, _now)} in "
                + $"{Count(_search.Scanned, "job")}.");
        }

        if (_search.EvictedUntil is { } evicted)
        {
            await context.Environment.Error.WriteLineAsync(context.Printer.IsJson
                ? Printer.Line(new System.Text.Json.Nodes.JsonObject { ["evicted_until"] = TimeText.Show(evicted) })
                : $"Jobs that finished until {TimeText.Show(evicted)} may be missing, because a limit on the number of "
                    + "finished jobs has removed them.");
        }

        if (!_search.IsComplete)
        {
            await context.Environment.Error.WriteLineAsync(context.Printer.IsJson ? IncompleteAsJson() : Rest(again));
        }

        _search.Skipped.ThrowIfAny();
        return stop.IsCancellationRequested ? ExitCodes.Interrupted : ExitCodes.Ok;
    }

    private async Task PrintAsync(Action<IReadOnlyList<JobInfo>> print, CancellationToken stop)
    {
        List<JobInfo> rows;
        do
        {
            rows = await Spinner.ShowAsync(context, "Searching", report => ReadAsync(report, stop));
            if (rows.Count > 0)
            {
                print(rows);
            }
        }
        while (rows.Count >= RowsPerTable);
    }

    // Continues the search and returns the jobs for the next table. JSON output is printed page by page instead.
    private async Task<List<JobInfo>> ReadAsync(Action<string> report, CancellationToken stop)
    {
        var found = new List<JobInfo>();
        await foreach (var page in _search.ReadPagesAsync(stop))
        {
            if (context.Printer.IsJson)
            {
                page.ToList().ForEach(job => context.Printer.Json(job.Proto));
            }
            else
            {
                found.AddRange(page);
            }

            report(
                $"{Count(_search.Found)} found in {Count(_search.Scanned, "job")}{Back()}. Ctrl-C stops the search.");
            if (found.Count >= RowsPerTable)
            {
                break;
            }
        }

        return found;
    }

    private string IncompleteAsJson()
    {
        var json = JsonFields.Incomplete(_search.CompleteSince);
        json["cursor"] = _search.Cursor;
        return Printer.Line(json);
    }

    private string Back() =>
        _search.CompleteSince is { } since ? $" since {TimeText.Lately(since, _now)}" : "";

    // Returns a hint on how to continue an incomplete search. --until is exclusive, so add 1 ms to include any
    // unscanned jobs with the same timestamp.
    private string Rest(Func<string, string, string> again) => _search.CompleteSince is { } since
        ? $"Scanned {Count(_search.Scanned, "job")}{Back()}. For older jobs: "
            + again("--until", TimeText.Show(since.AddMilliseconds(1)))
        : _search.Cursor.Length == 0 ? "The search was interrupted before all unfinished jobs were scanned."
        : "There may be more jobs. To see them: " + again("--cursor", _search.Cursor);
}
