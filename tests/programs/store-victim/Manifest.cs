using Sched.Store;

namespace Sched.Tests.StoreVictim;

/// <summary>
/// Stores the two current checkpoints, newest first, in place of the node's manifest. The OS keeps written data after a
/// kill, so a rename is safe without flushing.
/// </summary>
internal static class Manifest
{
    public static List<StoreCheckpoint> Read(string directory) =>
        File.Exists(PathIn(directory))
            ? [.. from line in File.ReadAllLines(PathIn(directory))
                  select StoreCheckpoint.FromBytes(Convert.FromBase64String(line))]
            : [];

    public static void Write(string directory, IEnumerable<StoreCheckpoint> kept)
    {
        var next = PathIn(directory) + ".tmp";
        File.WriteAllLines(next, kept.Select(checkpoint => Convert.ToBase64String(checkpoint.ToBytes())));
        File.Move(next, PathIn(directory), overwrite: true);
    }

    private static string PathIn(string directory) => Path.Combine(directory, "MANIFEST");
}
