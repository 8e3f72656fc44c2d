using System.Globalization;
using Sched.Store;

namespace Sched.Server.Storage;

/// <summary>
/// Identifies one copy of the store. The first is in the store's directory itself. A rewrite creates the next in a
/// subdirectory, which a manifest shows only in the paths of the store's files.
/// </summary>
/// <param name="Index">The last log entry that was applied when the rewrite began; 0 for the first copy.</param>
internal readonly record struct StoreGeneration(long Index)
{
    private const string NamePrefix = "rewrite-";

    private string PathPrefix => Index == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{NamePrefix}{Index}/");

    /// <summary>Decodes a manifest's metadata. The checkpoint's paths are relative to the generation.</summary>
    public static (StoreGeneration Generation, StoreCheckpoint Checkpoint) Decode(ReadOnlySpan<byte> metadata)
    {
        var checkpoint = StoreCheckpoint.FromBytes(metadata);
        var generation = FromName(checkpoint.Files is [var first, ..] ? first.Path.Split('/')[0] : "");
        return (generation, ChangePaths(checkpoint, path => path[generation.PathPrefix.Length..]));
    }

    /// <summary>The generations that may have files on disk, which always include the first.</summary>
    public static IEnumerable<StoreGeneration> List(string storeDirectory) =>
        (Directory.Exists(storeDirectory) ? Directory.GetDirectories(storeDirectory) : [])
            .Select(static path => FromName(Path.GetFileName(path))).Append(default).Distinct();

    /// <summary>Returns the metadata for a manifest.</summary>
    public byte[] Encode(StoreCheckpoint checkpoint)
    {
        var prefix = PathPrefix;
        return ChangePaths(checkpoint, path => prefix + path).ToBytes();
    }

    public string GetDirectory(string storeDirectory) => Path.Combine(storeDirectory, PathPrefix.TrimEnd('/'));

    /// <summary>Deletes the files of a generation that is not open.</summary>
    public void Delete(string storeDirectory)
    {
        if (Index == 0)
        {
            JobStore.Delete(storeDirectory);
        }
        else if (Directory.Exists(GetDirectory(storeDirectory)))
        {
            Directory.Delete(GetDirectory(storeDirectory), recursive: true);
        }
    }

    private static StoreGeneration FromName(string name) => new(
        name.StartsWith(NamePrefix, StringComparison.Ordinal)
        && long.TryParse(name.AsSpan(NamePrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? index
            : 0);

    private static StoreCheckpoint ChangePaths(StoreCheckpoint checkpoint, Func<string, string> change) =>
        checkpoint with { Files = [.. checkpoint.Files.Select(file => file with { Path = change(file.Path) })] };
}
