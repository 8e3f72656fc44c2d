using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// A part of the replicated state that checkpoints save: the engine or the store. Startup calls
/// <see cref="VerifyFiles"/>, <see cref="PrefetchState"/>, <see cref="LoadState"/>. Each checkpoint calls
/// <see cref="CaptureState"/>, <see cref="WriteStateAsync"/>, <see cref="VerifyNewFiles"/>,
/// <see cref="DeleteUnreferencedFiles"/>.
/// </summary>
public interface ICheckpointPart
{
    /// <summary>The part's name in the manifest. It must never change.</summary>
    string Name { get; }

    /// <summary>
    /// Captures the state after the entry at <paramref name="index"/>. Must be fast: it blocks applying entries.
    /// </summary>
    void CaptureState(long index);

    /// <summary>
    /// Writes the state captured by <see cref="CaptureState"/> while further entries are applied. Files may be written
    /// to
    /// <paramref name="checkpointDirectory"/> or elsewhere. The directory is renamed afterwards, but the returned
    /// manifest must use the paths from before the rename.
    /// </summary>
    Task<PartManifest> WriteStateAsync(string checkpointDirectory, CancellationToken token);

    /// <summary>
    /// Called when the checkpoint has failed, possibly in another part. Frees what <see cref="CaptureState"/> captured.
    /// </summary>
    void DiscardCapturedState()
    {
    }

    /// <summary>Starts prefetching the data for <see cref="LoadState"/> while other parts are being opened.</summary>
    void PrefetchState(PartManifest manifest, string checkpointDirectory)
    {
    }

    /// <summary>Waits for <see cref="PrefetchState"/>, and throws its error.</summary>
    void WaitForPrefetch()
    {
    }

    /// <summary>
    /// Replaces the current state with the saved state; null means the empty state. Can be called again after a
    /// failure. It must not change the saved bytes, because their hashes are never computed again.
    /// </summary>
    void LoadState(PartManifest? manifest, string? checkpointDirectory);

    /// <summary>Checks the saved files without opening them.</summary>
    /// <exception cref="IOException">A file is corrupt; the message names it.</exception>
    void VerifyFiles(PartManifest manifest, string checkpointDirectory);

    /// <summary>
    /// Checks a checkpoint that was just written. It competes with deliveries for the disk, so a part should skip what
    /// it has just read back, and what <paramref name="previous"/> shares, which the scrub verifies.
    /// </summary>
    /// <param name="manifest">The new checkpoint.</param>
    /// <param name="checkpointDirectory">Its directory.</param>
    /// <param name="previous">The oldest checkpoint that the node keeps; null if there is none.</param>
    /// <exception cref="IOException">A file is corrupt; the message names it.</exception>
    void VerifyNewFiles(PartManifest manifest, string checkpointDirectory, PartManifest? previous) =>
        VerifyFiles(manifest, checkpointDirectory);

    /// <summary>
    /// All files that another node needs to open the saved state. Paths are relative to the data directory.
    /// </summary>
    IReadOnlyList<HashedFile> GetFiles(PartManifest manifest);

    /// <summary>
    /// Deletes this part's files outside the checkpoint directories. Called only while the part is closed.
    /// </summary>
    void DeleteExternalFiles()
    {
    }

    /// <summary>
    /// Closes the state, because its files are about to be replaced. <see cref="LoadState"/> follows.
    /// </summary>
    void CloseState();

    /// <summary>Deletes the files that none of the given manifests references.</summary>
    void DeleteUnreferencedFiles(IReadOnlyList<PartManifest> kept);
}
