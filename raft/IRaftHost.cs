namespace Sched.Raft;

/// <summary>The disk and the process in which a Raft node runs.</summary>
public interface IRaftHost
{
    /// <summary>
    /// True when the data directory's disk is not responding. The node then neither proposes nor campaigns.
    /// </summary>
    bool IsDiskHung { get; }

    /// <summary>
    /// The disk space available for checkpoints and downloads, excluding the reserve. Negative if free space is below
    /// the reserve.
    /// </summary>
    long AvailableDiskBytes { get; }

    /// <summary>Terminates the process when the log is no longer usable.</summary>
    void ExitProcess(string reason, int exitCode);
}
