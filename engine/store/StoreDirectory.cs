using System.Globalization;

namespace Sched.Store;

/// <summary>The names of FASTER's files in the store's directory.</summary>
internal static class StoreDirectory
{
    public const string LogName = "hlog";

    private const string CheckpointsName = "checkpoints";
    private const string LogTokensName = "cpr-checkpoints";
    private const string IndexTokensName = "index-checkpoints";

    public static string Log(string directory) => Path.Combine(directory, LogName);

    public static string Checkpoints(string directory) => Path.Combine(directory, CheckpointsName);

    public static string LogTokens(string directory) => Path.Combine(Checkpoints(directory), LogTokensName);

    public static string IndexTokens(string directory) => Path.Combine(Checkpoints(directory), IndexTokensName);

    public static string LogToken(string directory, Guid token) => Path.Combine(LogTokens(directory), token.ToString());

    public static string IndexToken(string directory, Guid token) =>
        Path.Combine(IndexTokens(directory), token.ToString());

    /// <summary>The path prefix of the files of a FASTER index checkpoint.</summary>
    public static string IndexPrefix(Guid token) => $"{CheckpointsName}/{IndexTokensName}/{token}/";

    public static string SegmentName(long number) => string.Create(CultureInfo.InvariantCulture, $"{LogName}.{number}");

    public static bool IsLogSegment(string name) => name.StartsWith(LogName + ".", StringComparison.Ordinal);

    /// <summary>The number of a log segment; -1 for other files.</summary>
    public static long SegmentOf(string name) => IsLogSegment(name)
        ? long.Parse(name.AsSpan(LogName.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture)
        : -1;

    /// <summary>The log segments between two addresses, each with its first address.</summary>
    public static IEnumerable<(string Name, long Start)> Segments(long begin, long end)
    {
        if (begin == end)
        {
            // Nothing was ever stored.
            yield break;
        }

        for (var segment = begin >> StoreFormat.SegmentBits; segment <= (end - 1) >> StoreFormat.SegmentBits; segment++)
        {
            yield return (SegmentName(segment), segment << StoreFormat.SegmentBits);
        }
    }

    /// <summary>
    /// Deletes the store's files and leaves other files in the directory alone. Call this only if no checkpoint needs
    /// the store.
    /// </summary>
    public static void Clear(string directory)
    {
        foreach (var segment in Directory.GetFiles(directory, LogName + ".*"))
        {
            File.Delete(segment);
        }

        if (Directory.Exists(Checkpoints(directory)))
        {
            Directory.Delete(Checkpoints(directory), recursive: true);
        }
    }

    /// <summary>Deletes the checkpoint token directories that no retained checkpoint uses.</summary>
    public static void DeleteTokensExcept(string directory, HashSet<Guid> kept)
    {
        foreach (var tokens in new[] { LogTokens(directory), IndexTokens(directory) }.Where(Directory.Exists))
        {
            foreach (var path in Directory.GetDirectories(tokens))
            {
                if (!Guid.TryParse(Path.GetFileName(path), out var token) || !kept.Contains(token))
                {
                    Directory.Delete(path, recursive: true);
                }
            }
        }
    }
}
