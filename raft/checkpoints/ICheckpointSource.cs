namespace Sched.Raft;

/// <summary>Downloads a checkpoint's files from another node.</summary>
public interface ICheckpointSource
{
    /// <summary>
    /// Reads a file from <paramref name="offset"/> up to <paramref name="length"/>, in order. If this throws or ends
    /// early, the caller tries again later from where it stopped.
    /// </summary>
    /// <param name="address">The other node's <see cref="RaftOptions.FileDownloadAddress"/>.</param>
    /// <param name="checkpointIndex">The index of the checkpoint that the file belongs to.</param>
    /// <param name="path">The file's path, relative to the data directory.</param>
    IAsyncEnumerable<ReadOnlyMemory<byte>> DownloadFileAsync(
        string address, long checkpointIndex, string path, long offset, long length, CancellationToken token);
}
