using Microsoft.Extensions.Logging.Abstractions;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// Seeds a data directory so that its node bootstraps a new cluster from another cluster's state. The new log starts
/// after the checkpoint.
/// </summary>
public static class ClusterSeeder
{
    /// <summary>The files of a checkpoint, in the order of <see cref="OpenCheckpoint.Files"/>.</summary>
    /// <exception cref="IOException">
    /// The manifest is corrupt, or names a file outside of the data directory.
    /// </exception>
    public static IReadOnlyList<HashedFile> GetCheckpointFiles(
        ReadOnlySpan<byte> manifest, IReadOnlyList<ICheckpointPart> parts)
    {
        var decoded = CheckpointManifest.Decode(manifest, "The list of files");
        HashedFile[] files = [.. parts.SelectMany(part => part.GetFiles(decoded.GetPart(part)))];
        var outside = Array.Find(
            files, static file => HashedFile.EscapesBaseDirectory(file.Path));
        return outside is null
            ? files
            : throw new IOException($"'{outside.Path}' is not a checkpoint file.");
    }

    /// <summary>The members of the cluster in which a checkpoint was taken.</summary>
    /// <exception cref="IOException">The manifest is corrupt.</exception>
    public static IReadOnlyList<ClusterMember> GetCheckpointMembers(ReadOnlySpan<byte> manifest) =>
        ClusterMember.DecodeList(CheckpointManifest.Decode(manifest, "The list of files").EncodedMembers);

    /// <summary>
    /// Makes a checkpoint the new cluster's initial state. Its files must already be in the data directory.
    /// </summary>
    /// <param name="dataDirectory">The data directory.</param>
    /// <param name="manifest">The checkpoint's manifest.</param>
    /// <param name="change">Transforms a part's saved state and returns its new manifest.</param>
    public static void SeedFromCheckpoint(
        string dataDirectory, ReadOnlySpan<byte> manifest, Func<PartManifest, PartManifest> change)
    {
        var decoded = CheckpointManifest.Decode(manifest, "The list of files");
        var (id, store) = (decoded.Id, new CheckpointStore(dataDirectory, [], NullLogger.Instance));

        // Clear the old cluster's member list, because a node that joins from this checkpoint would reject every node
        // that is not in that list.
        var seedManifest = decoded with
        {
            MembersVersion = 0,
            EncodedMembers = MemberSet.Empty.EncodedBytes,
            Parts = [.. decoded.Parts.Select(change)],
        };
        CheckedFile.WriteAtomically(
            Path.Combine(store.GetDirectory(id), CheckpointManifest.FileName), seedManifest.Encode());

        // The order matters: after a crash between these steps, the node can still be opened and seeding can be
        // retried.
        new CurrentCheckpoints(id, id).Write(store.CurrentFilePath);
        LogRecovery.ResetToCheckpoint(dataDirectory, id);
        File.Delete(Path.Combine(dataDirectory, MemberListStore.FileName));
    }
}
