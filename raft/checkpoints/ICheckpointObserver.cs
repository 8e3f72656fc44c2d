namespace Sched.Raft;

/// <summary>Supplies the digest of each checkpoint, and receives the results of checkpoints and scrubs.</summary>
public interface ICheckpointObserver
{
    /// <summary>Returns the state digest. Never called while an entry is being applied.</summary>
    ReadOnlyMemory<byte> ReadStateDigest();

    /// <summary>Called after each checkpoint attempt, with the exception or null.</summary>
    void OnCheckpointEnded(Exception? failure);

    /// <summary>
    /// Called after the daily scrub, with a message naming a corrupt file in the latest checkpoint, or null if all
    /// files are intact.
    /// </summary>
    void OnScrubEnded(string? corruption);
}
