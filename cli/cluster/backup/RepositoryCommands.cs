using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>The forms of <c>backup</c> for a repository: <c>--follow</c> and its subcommands.</summary>
internal static class RepositoryCommands
{
    private const int MaxProblemsShown = 20;

    private static readonly TimeSpan RequestPollInterval = TimeSpan.FromMilliseconds(500);

    public static async Task FollowAsync(
        CommandContext context, string path, TimeSpan keep, string? copyTo, CancellationToken stop)
    {
        var time = context.Environment.Time;
        using var writer = new RepositoryWriter(new BackupRepository(path));
        using var baseClient = context.NewClient();
        var progress = new BackupProgress(context.Printer, context.Environment.Error);
        var copy = copyTo is null or ""
            ? null
            : new OffsiteCopy(writer.Repository, new RcloneTarget(path, copyTo), keep, time);
        try
        {
            await new ContinuousBackup(context.Client, baseClient, writer, copy, keep, progress, time).RunAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // This is the normal way for the command to end.
        }
    }

    public static Command NewBaseCommand(GlobalOptions globals, CliEnvironment environment)
    {
        var path = new Argument<string>("path") { Description = "The repository's directory." };
        var command = new Command("new-base", "Makes a running continuous backup take a base now, and waits for it.")
        {
            path,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            try
            {
                await RequestBaseAsync(context, new BackupRepository(parsed.GetValue(path)!), stop);
                return ExitCodes.Ok;
            }
            catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
            {
                return new ErrorReport(ExitCodes.Rejected, "NO_BACKUP", e.Message)
                    .Write(environment.Error, context.Printer.IsJson);
            }
        });
        return command;
    }

    /// <exception cref="InvalidDataException">Nothing can be restored.</exception>
    public static void List(CommandContext context, string path)
    {
        var problems = new List<string>();
        var ranges = new BackupRepository(path).ListRanges(problems.Add);
        Describe(context, path, ranges, problems);
    }

    /// <exception cref="InvalidDataException">A file is missing or corrupt, or nothing can be restored.</exception>
    public static void Verify(CommandContext context, string path)
    {
        var problems = new List<string>();
        var ranges = RepositoryCheck.Run(new BackupRepository(path), problems.Add);
        Describe(context, path, ranges, [.. problems.Distinct()]);
        if (problems.Count > 0)
        {
            throw new InvalidDataException(
                $"'{path}' has missing or corrupt files. Copy them again if you can. Otherwise 'schedd restore' still "
                + "restores what precedes them, and 'schedctl backup new-base' makes the latest state restorable.");
        }
    }

    private static async Task RequestBaseAsync(
        CommandContext context, BackupRepository repository, CancellationToken stop)
    {
        var request = new BaseRequest(repository);
        request.Send();
        if (!context.Printer.IsJson)
        {
            await context.Environment.Error.WriteLineAsync(
                "Waiting for the base. The backup's log shows any errors, and Ctrl-C does not cancel the request.");
        }

        while (request.IsPending)
        {
            await Task.Delay(RequestPollInterval, context.Environment.Time, stop);
        }

        if (repository.ReadBases() is [.., (var range, { } archived)])
        {
            new BackupProgress(context.Printer, context.Environment.Error).BaseArchived(range, archived);
        }
    }

    private static void Describe(
        CommandContext context, string path, IReadOnlyList<RestorableRange> ranges, List<string> problems)
    {
        var progress = new BackupProgress(context.Printer, context.Environment.Error);
        problems.Take(MaxProblemsShown).ToList().ForEach(progress.Warn);
        if (problems.Count > MaxProblemsShown)
        {
            progress.Warn($"{NumberText.Count(problems.Count - MaxProblemsShown)} more problems are not shown.");
        }

        if (ranges.Count == 0)
        {
            throw new InvalidDataException($"'{path}' has no complete base yet, so nothing can be restored.");
        }

        var rows = ranges.Select((range, i) => (Range: range, FollowsGap: i > 0
            && ranges[i - 1].ClusterId == range.ClusterId)).ToList();
        if (context.Printer.IsJson)
        {
            rows.ForEach(row => context.Printer.Json(ToJson(row.Range, row.FollowsGap)));
            return;
        }

        context.Printer.Rows(
            [new("RANGE"), new("CLUSTER"), new("FROM"), new("UNTIL"), new("ENTRIES"), new("BASES"), new("NOTE")],
            rows.Select(static row => ToCells(row.Range, row.FollowsGap)));
    }

    private static string[] ToCells(RestorableRange range, bool followsGap) =>
    [
        range.Name, range.ClusterId[..8], TimeText.Show(range.From), TimeText.Show(range.Until),
        $"{range.FirstIndex}-{range.LastIndex}", $"{range.Bases.Count}", followsGap ? "after a gap" : "",
    ];

    private static JsonObject ToJson(RestorableRange range, bool followsGap) => new()
    {
        ["range"] = range.Name,
        ["cluster_id"] = range.ClusterId,
        ["from"] = TimeText.Show(range.From),
        ["until"] = TimeText.Show(range.Until),
        ["first_index"] = range.FirstIndex,
        ["last_index"] = range.LastIndex,
        ["bases"] = range.Bases.Count,
        ["follows_gap"] = followsGap,
    };
}
