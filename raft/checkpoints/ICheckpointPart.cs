using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// A part of the replicated state that checkpoints save: the engine or the store. Startup calls <see cref="Verify"/>,
/// <see cref="Prepare"/>, <see cref="Open"/>. Each checkpoint calls <see cref="BeginAt"/>, <see cref="CompleteAsync"/>,
/// <see cref="Verify"/>, <see cref="Release"/>.
/// </summary>
public interface ICheckpointPart
{
    /// <summary>The part's name in the manifest. It must never change.</summary>
    string Name { get; }

    /// <summary>
    /// Captures the state after the entry at <paramref name="index"/>. Must be fast: it blocks applying entries.
    /// </summary>
    void BeginAt(long index);

    /// <summary>
    /// Writes the state captured by <see cref="BeginAt"/> while further entries are applied. Files may be written to
    /// <paramref name="checkpointDirectory"/> or elsewhere. The directory is renamed afterwards, but the returned
    /// manifest must use the paths from before the rename.
    /// </summary>
    Task<PartManifest> CompleteAsync(string checkpointDirectory, CancellationToken token);

    /// <summary>
    /// Called when the checkpoint has failed, possibly in another part. Frees what <see cref="BeginAt"/> captured.
    /// </summary>
    void Abort()
    {
    }

    /// <summary>Starts prefetching the data for <see cref="Open"/> while other parts are being opened.</summary>
    void Prepare(PartManifest manifest, string checkpointDirectory)
    {
    }

    /// <summary>
    /// Replaces the current state with the saved state; null means the empty state. Can be called again after a
    /// failure.
    /// </summary>
    void Open(PartManifest? manifest, string? checkpointDirectory);

    /// <summary>Returns a copy of a manifest, updated for any files that <see cref="Open"/> rewrote.</summary>
    /// <param name="manifest">The manifest to bring up to date.</param>
    /// <param name="opened">The manifest of the checkpoint that was opened.</param>
    PartManifest AfterOpening(PartManifest manifest, PartManifest opened);

    /// <summary>Checks the saved files without opening them.</summary>
    /// <exception cref="IOException">A file is corrupt; the message names it.</exception>
    void Verify(PartManifest manifest, string checkpointDirectory);

    /// <summary>
    /// All files that another node needs to open the saved state. Paths are relative to the data directory.
    /// </summary>
    IReadOnlyList<HashedFile> FilesOf(PartManifest manifest);

    /// <summary>
    /// Deletes this part's files outside the checkpoint directories. Called only while the part is closed.
    /// </summary>
    void Delete()
    {
    }

    /// <summary>Closes the state, because its files are about to be replaced. <see cref="Open"/> follows.</summary>
    void Close();

    /// <summary>Deletes the files that none of the given manifests references.</summary>
    void Release(IReadOnlyList<PartManifest> kept);
}
