using System.Globalization;
using System.Text.RegularExpressions;
using Sched.V1;

namespace Sched.Wire.Api;

/// <summary>
/// Reads the directory of a continuous backup. Its files never change, and any of them may be missing from a copy.
/// <code>
/// files/NAME-LENGTH-HASH     the files of all bases
/// ranges/TIME/INDEX.base     a base, named after its last log entry
/// ranges/TIME/INDEX.log      log entries, named after the last one
/// </code>
/// A range's directory is named after the time of its creation, so the names sort chronologically.
/// </summary>
public sealed partial class BackupRepository(string path)
{
    /// <summary>The format of a range's name.</summary>
    public const string RangeNameFormat = "yyyyMMdd'T'HHmmss'Z'";

    public const string BaseExtension = ".base";
    public const string LogExtension = ".log";

    public string Root => path;

    public string FilesDirectory => Path.Combine(path, "files");

    public string RangesDirectory => Path.Combine(path, "ranges");

    /// <summary>The name in <see cref="FilesDirectory"/> of a checkpoint's file. It depends on the content.</summary>
    public static string GetFileName(ArchivedFile file) => string.Create(
        CultureInfo.InvariantCulture, $"{file.Path.Split('/', '\\')[^1]}-{file.Length}-{file.Hash:x16}");

    /// <summary>Whether a file is named like a base, a log file or a file of a base. No other may be deleted.</summary>
    public static bool IsOwnFile(string file) => OwnFileName().IsMatch(Path.GetFileName(file));

    /// <summary>When a range's directory was created; null if the name is not that of a range.</summary>
    public static DateTimeOffset? ParseRangeName(string name) => DateTimeOffset.TryParseExact(
        name, RangeNameFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        ? time
        : null;

    public string GetPath(ArchivedFile file) => Path.Combine(FilesDirectory, GetFileName(file));

    /// <summary>The path of a base or a log file.</summary>
    public string GetPath(string range, long index, string extension) => Path.Combine(
        RangesDirectory, range, index.ToString("D16", CultureInfo.InvariantCulture) + extension);

    /// <summary>The names of the ranges' directories, oldest first.</summary>
    /// <exception cref="InvalidDataException">The directory is not a repository.</exception>
    public IReadOnlyList<string> ListRangeNames() => Directory.Exists(RangesDirectory)
        ?
        [
            .. new DirectoryInfo(RangesDirectory).EnumerateDirectories().Select(static range => range.Name)
                .Where(static name => ParseRangeName(name) is not null).Order(StringComparer.Ordinal),
        ]
        : throw new InvalidDataException(
            $"'{path}' is not a backup repository: it has no directory 'ranges'. Specify the directory of "
            + "'schedctl backup --follow', or, to verify or restore, one backup file.");

    /// <summary>The paths of a range's bases or log files, oldest first.</summary>
    public IReadOnlyList<string> ListPaths(string range, string extension)
    {
        // A listing may miss a file that is added meanwhile, but contain the next one. So it only sets the end.
        var directory = Path.Combine(RangesDirectory, range);
        var last = Directory.EnumerateFiles(directory, $"*{extension}").Max(StringComparer.Ordinal);
        return
        [
            .. Directory.EnumerateFiles(directory, $"*{extension}").Where(IsOwnFile)
                .Where(file => string.CompareOrdinal(file, last) <= 0).Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>Reads the headers of all bases, oldest first. A base is null if its header is corrupt.</summary>
    public List<(string Range, ArchivedBase? Base)> ReadBases() =>
    [
        .. from range in ListRangeNames()
           from file in ListPaths(range, BaseExtension)
           select (range, TryReadBase(file)),
    ];

    /// <summary>Reads the headers of all files, and returns what can be restored, oldest first.</summary>
    /// <param name="report">Receives a sentence for each file that is missing, incomplete or unreadable.</param>
    /// <exception cref="InvalidDataException">The directory is not a repository.</exception>
    public IReadOnlyList<RestorableRange> ListRanges(Action<string> report)
    {
        var names = ListRangeNames();
        RestorableRange[] ranges = [.. names.SelectMany(name => ListRanges(name, report))];
        if (ranges is [.., var last] && last.Name != names[^1])
        {
            report($"The newest range, {names[^1]}, has no complete base, so it cannot be restored.");
        }

        return ranges;
    }

    /// <summary>Like <see cref="ListRanges(Action{string})"/>, for one directory.</summary>
    public IReadOnlyList<RestorableRange> ListRanges(string name, Action<string> report)
    {
        var bases = ReadHeaders(ListPaths(name, BaseExtension), ReadCompleteBase, report);
        var logs = ReadHeaders(ListPaths(name, LogExtension), ArchivedLog.Read, report);
        var index = Math.Min(
            bases.FirstOrDefault()?.Index ?? long.MaxValue, logs.FirstOrDefault()?.Header.AfterIndex ?? 0);
        foreach (var log in logs)
        {
            if (log.Header.AfterIndex > index)
            {
                report($"The log entries {index + 1} to {log.Header.AfterIndex} are missing before '{log.Path}'.");
            }

            index = log.LastIndex;
        }

        return RestorableRange.Group(name, bases, logs);
    }

    private static List<T> ReadHeaders<T>(IEnumerable<string> paths, Func<string, T> read, Action<string> report)
    {
        var headers = new List<T>();
        foreach (var file in paths)
        {
            try
            {
                headers.Add(read(file));
            }
            catch (FileNotFoundException)
            {
                // The file has just expired.
            }
            catch (Exception e) when (e is InvalidDataException or IOException)
            {
                report(e.Message);
            }
        }

        return headers;
    }

    private static ArchivedBase? TryReadBase(string file)
    {
        try
        {
            return ArchivedBase.Read(file);
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            return null;
        }
    }

    private ArchivedBase ReadCompleteBase(string file)
    {
        var archived = ArchivedBase.Read(file);
        var missing = archived.Header.Files.FirstOrDefault(
            each => new FileInfo(GetPath(each)) is var found && (!found.Exists || found.Length != each.Length));
        return missing is null
            ? archived
            : throw new InvalidDataException($"'{file}' needs '{GetPath(missing)}', which is missing or incomplete.");
    }

    [GeneratedRegex(@"^([0-9]{16}\.(base|log)|.+-[0-9]+-[0-9a-f]{16})$")]
    private static partial Regex OwnFileName();
}
