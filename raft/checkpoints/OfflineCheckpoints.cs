namespace Sched.Raft;

/// <summary>Reads the checkpoints of a node that is not running.</summary>
public static class OfflineCheckpoints
{
    /// <summary>Returns the directories of the latest and the previous checkpoint, as far as they exist.</summary>
    /// <exception cref="InvalidDataException">The file that names the checkpoints is corrupt.</exception>
    public static IEnumerable<string> ListDirectories(string dataDirectory)
    {
        var (latest, previous) = CurrentCheckpoints.Read(Path.Combine(dataDirectory, CheckpointStore.CurrentFileName));
        return new[] { latest, previous }.Distinct().Where(static id => !id.IsNone)
            .Select(id => Path.Combine(dataDirectory, CheckpointStore.DirectoryName, id.DirectoryName));
    }

    /// <summary>Returns the parts that a checkpoint's manifest lists.</summary>
    /// <exception cref="IOException">The manifest is corrupt or missing.</exception>
    public static IReadOnlyList<PartManifest> ReadParts(string checkpointDirectory) =>
        CheckpointManifest.Read(checkpointDirectory).Parts;
}
