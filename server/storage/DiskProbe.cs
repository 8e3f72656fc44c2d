using System.Diagnostics.CodeAnalysis;
using Sched.Raft;
using Sched.Store.Disk;

namespace Sched.Server.Storage;

/// <summary>
/// Writes and syncs one small block per second, on a dedicated thread, to check that the disk is responsive. The same
/// thread measures free space, the log and file times, so that no other monitor blocks on a hung disk.
/// </summary>
internal sealed class DiskProbe : IDisposable
{
    private const string ProbeFileName = "pulse";
    private const int ProbeWriteBytes = 512;
    private const int ProbesPerWrite = 5;
    private const int ProbesPerLogMeasurement = 50;
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(200);

    private readonly string _dataDirectory;
    private readonly RaftNode _raft;
    private readonly DiskState _diskState;
    private readonly ManualResetEventSlim _stopSignal = new();
    private readonly Thread _thread;

    /// <param name="directory">The data directory.</param>
    /// <param name="raft">Measures the log and the checkpoints.</param>
    /// <param name="state">Receives the results.</param>
    public DiskProbe(string directory, RaftNode raft, DiskState state)
    {
        (_dataDirectory, _raft, _diskState) = (directory, raft, state);
        state.FreeBytes = GetFreeBytes();
        _thread = new Thread(RunProbeLoop) { IsBackground = true, Name = "disk pulse" };
        _thread.Start();
    }

    public void Dispose()
    {
        _stopSignal.Set();
        if (_thread.Join(ProbeInterval * ProbesPerWrite))
        {
            _stopSignal.Dispose();
        }
    }

    private void RunProbeLoop()
    {
        for (var probeCount = 0; !_stopSignal.Wait(ProbeInterval); probeCount++)
        {
            var isWriteDue = probeCount % ProbesPerWrite == 0;
            _diskState.BeginProbe();
            try
            {
                _diskState.FreeBytes = GetFreeBytes();
                if (probeCount % ProbesPerLogMeasurement == 0 || _diskState.LogBytes == 0)
                {
                    _diskState.LogBytes = _raft.MeasureLogBytes();
                }

                if (isWriteDue)
                {
                    _diskState.LastCheckpointAt = GetLastWriteTime(_raft.CurrentCheckpointFilePath);
                    _diskState.LastBackupAt =
                        GetLastWriteTime(Path.Combine(_dataDirectory, DataDirectory.BackupMarkerFileName));
                    WriteAndSyncBlock(Path.Combine(_dataDirectory, ProbeFileName));
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
            {
                // An error still shows that the disk is responsive, so ignore it; a real write will hit the same error
                // and terminate the process. ArgumentOutOfRangeException means that the file size limit was exceeded.
            }

            _diskState.CompleteProbe(isWriteDue);
        }
    }

    // Overwrites the same block each time, so that the sync does not also have to write file system metadata.
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The file is never read.")]
    private static void WriteAndSyncBlock(string path)
    {
        using var file = new FileStream(
            path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        file.Write(stackalloc byte[ProbeWriteBytes]);
        CheckedFile.Fdatasync(file.SafeFileHandle, path);
    }

    private static DateTimeOffset? GetLastWriteTime(string path) =>
        new FileInfo(path) is { Exists: true } file ? file.LastWriteTimeUtc : null;

    private long? GetFreeBytes()
    {
        try
        {
            return new DriveInfo(Path.GetFullPath(_dataDirectory)).AvailableFreeSpace;
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            // DriveInfo rejects the path of a Windows network share.
            return null;
        }
    }
}
