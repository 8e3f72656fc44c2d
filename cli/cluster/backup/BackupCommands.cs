using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Sched.Store.Disk;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary><c>backup</c>, <c>backup list</c> and <c>backup verify</c>.</summary>
internal static class BackupCommands
{
    private const int MaxKeep = 10_000;

    private static readonly TimeSpan DefaultWindow = TimeSpan.FromDays(7);
    private static readonly TimeSpan MinWindow = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxWindow = TimeSpan.FromDays(3_650);

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var file = new Argument<string>("file")
        {
            Description =
                "The output file, a directory, or - for standard output. In a directory, the file name is based on "
                + "the current time. With --follow: the repository's directory.",
        };
        var follow = new Option<bool>("--follow")
        {
            Description = "Keep running, and archive each change within five seconds, for point-in-time recovery.",
        };
        var keep = new Option<string?>("--keep")
        {
            HelpName = "N|DURATION",
            Description = "Keep the newest N backups in the directory, and delete the others. Default: all. With "
                + "--follow: how far back every point stays restorable. Default: 7d.",
        };
        var copyTo = new EmptyAllowedOption("--copy-to")
        {
            HelpName = "REMOTE:PATH",
            Description = "With --follow: keep an off-site copy at this rclone path. BACKUP_BEHIND then monitors the "
                + "copy. Default, or if empty: no copy.",
        };
        var backup = new Command("backup", "Backs up the whole cluster, using a follower node.")
        {
            file, follow, keep, copyTo, RepositoryCommands.NewBaseCommand(globals, environment),
            NewOffline("list", "Lists the times that a repository can restore.", RepositoryCommands.List),
            NewOffline("verify", "Checks every file and record of a backup or a repository.", Verify),
        };
        backup.SetAction(globals, environment, (context, parsed, stop) => parsed.GetValue(follow)
            ? FollowAsync(
                context, parsed.GetValue(file)!, ParseWindow(parsed.GetValue(keep)), parsed.GetValue(copyTo), stop)
            : parsed.GetValue(copyTo) is not null ? throw new UsageException("--copy-to requires --follow.")
            : RunAsync(context, parsed.GetValue(file)!, ParseCount(parsed.GetValue(keep)), stop));
        return backup;

        Command NewOffline(string name, string description, Action<CommandContext, string> run)
        {
            var path = new Argument<string>("path") { Description = "The backup's file or directory." };
            var command = new Command(name, $"{description} Works offline.") { path };
            command.SetAction(parsed =>
            {
                using var context = new CommandContext(parsed, globals, environment);
                try
                {
                    run(context, parsed.GetValue(path)!);
                    return ExitCodes.Ok;
                }
                catch (NotSupportedException e)
                {
                    return new ErrorReport(ExitCodes.UnsupportedFormat, "UNSUPPORTED_FORMAT", e.Message)
                        .Write(environment.Error, context.Printer.IsJson);
                }
                catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
                {
                    return new ErrorReport(ExitCodes.Rejected, "NO_BACKUP", e.Message)
                        .Write(environment.Error, context.Printer.IsJson);
                }
            });
            return command;
        }
    }

    private static int? ParseCount(string? text) =>
        text is null ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            && count is >= 1 and <= MaxKeep ? count
        : throw new UsageException(
            $"--keep: '{text}' is not a whole number from 1 to {MaxKeep}. A duration requires --follow.");

    private static TimeSpan ParseWindow(string? text) =>
        text is null ? DefaultWindow
        : DurationFormat.TryParse(text, out var window) && window >= MinWindow && window <= MaxWindow ? window
        : throw new UsageException($"--keep: with --follow, use a duration from 1m to 3650d, not '{text}'.");

    private static void Verify(CommandContext context, string path)
    {
        BackupFormatCheck.Run(path);
        if (Directory.Exists(path))
        {
            RepositoryCommands.Verify(context, path);
        }
        else
        {
            Describe(context, path, Check(path));
        }
    }

    private static async Task<int> FollowAsync(
        CommandContext context, string path, TimeSpan window, string? copyTo, CancellationToken stop)
    {
        if (path == "-" || File.Exists(path))
        {
            throw new UsageException($"--follow requires a directory, and '{path}' is not one.");
        }

        try
        {
            await RepositoryCommands.FollowAsync(context, path, window, copyTo, stop);
            return ExitCodes.Ok;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ReportFailure(context, e);
        }
    }

    private static int ReportFailure(CommandContext context, Exception error) =>
        new ErrorReport(ExitCodes.Rejected, "CANNOT_WRITE", $"The backup failed: {error.Message}")
            .Write(context.Environment.Error, context.Printer.IsJson);

    private static async Task<int> RunAsync(CommandContext context, string path, int? keep, CancellationToken stop)
    {
        var directory = Directory.Exists(path) ? new BackupDirectory(path) : null;
        if (keep is not null && directory is null)
        {
            throw new UsageException($"--keep requires a directory, and '{path}' is not one. Create it first.");
        }

        if (path == "-")
        {
            await context.Client.Admin.BackupAsync(context.Environment.RawOut, stop);
            await context.Environment.RawOut.FlushAsync(stop);
            return ExitCodes.Ok;
        }

        path = directory?.NewFile(context.Environment.Time.GetUtcNow()) ?? path;
        try
        {
            var head = await AtomicFile.WriteAsync(
                path, output => context.Client.Admin.BackupAsync(output, stop), Check);
            directory?.Keep(keep, path, head.ClusterId);
            Describe(context, path, head);
            return ExitCodes.Ok;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            return ReportFailure(context, e);
        }
    }

    private static BackupHeader Check(string path)
    {
        using var backup = new BackupReader(path);
        try
        {
            foreach (var file in ManifestFiles.Read(backup.Head.Manifest.Span))
            {
                var check = new CheckpointFileCheck(file);
                backup.ReadBlocks(file.Length, check.Append);
                check.Finish();
            }
        }
        catch (IOException e)
        {
            throw new InvalidDataException($"'{path}' failed its check. {e.Message} Use another backup.", e);
        }

        backup.CheckEnd();
        return backup.Head;
    }

    private static void Describe(CommandContext context, string path, BackupHeader head)
    {
        var bytes = new FileInfo(path).Length;
        var clock = TimeText.Show(head.Clock.ToDateTimeOffset());
        if (context.Printer.IsJson)
        {
            context.Printer.Json(new JsonObject
            {
                ["file"] = path,
                ["cluster"] = head.Cluster,
                ["cluster_id"] = head.ClusterId,
                ["clock"] = clock,
                ["unfinished_jobs"] = head.UnfinishedJobs,
                ["bytes"] = bytes,
                ["version"] = head.Version,
            });
        }
        else
        {
            context.Printer.Facts(
                ("file", path), ("cluster", $"{head.Cluster} ({head.ClusterId})"), ("time", clock),
                ("unfinished jobs", NumberText.Count(head.UnfinishedJobs)), ("size", ClusterOutput.Bytes(bytes)),
                ("version", head.Version), ("excludes", "job output"));
        }
    }
}
