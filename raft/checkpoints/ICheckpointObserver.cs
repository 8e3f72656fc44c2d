namespace Sched.Raft;

/// <summary>Supplies the digest of each checkpoint, and receives the results of checkpoints and scrubs.</summary>
public interface ICheckpointObserver
{
    /// <summary>Whether a corrupt file has been found, in any way, since the last scrub that found none.</summary>
    bool IsCorruptionKnown => false;

    /// <summary>Returns the state digest. Never called while an entry is being applied.</summary>
    ReadOnlyMemory<byte> ReadStateDigest();

    /// <summary>Called after each checkpoint attempt, with the exception or null.</summary>
    void OnCheckpointEnded(Exception? failure);

    /// <summary>
    /// Called with a message that names a corrupt file, when a checkpoint or the daily scrub finds one. Called with
    /// null after a scrub that found none.
    /// </summary>
    void OnFilesChecked(string? corruption);
}
