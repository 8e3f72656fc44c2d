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
    private const string FileName = "pulse";
    private const int BlockBytes = 512;
    private const int LooksPerWrite = 5;
    private const int LooksPerMeasure = 50;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly string _directory;
    private readonly RaftNode _raft;
    private readonly DiskState _state;
    private readonly ManualResetEventSlim _stopped = new();
    private readonly Thread _thread;

    /// <param name="directory">The data directory.</param>
    /// <param name="raft">Measures the log and the checkpoints.</param>
    /// <param name="state">Receives the results.</param>
    public DiskProbe(string directory, RaftNode raft, DiskState state)
    {
        (_directory, _raft, _state) = (directory, raft, state);
        state.FreeBytes = FindFreeBytes();
        _thread = new Thread(Run) { IsBackground = true, Name = "disk pulse" };
        _thread.Start();
    }

    public void Dispose()
    {
        _stopped.Set();
        if (_thread.Join(Interval * LooksPerWrite))
        {
            _stopped.Dispose();
        }
    }

    private void Run()
    {
        for (var look = 0; !_stopped.Wait(Interval); look++)
        {
            var isWriteDue = look % LooksPerWrite == 0;
            _state.Ask();
            try
            {
                _state.FreeBytes = FindFreeBytes();
                if (look % LooksPerMeasure == 0 || _state.LogBytes == 0)
                {
                    _state.LogBytes = _raft.MeasureLogBytes();
                }

                if (isWriteDue)
                {
                    _state.CheckpointAt = WriteTimeOf(_raft.CheckpointMarkerPath);
                    _state.BackupAt = WriteTimeOf(Path.Combine(_directory, DataDirectory.BackupMarkerName));
                    Write(Path.Combine(_directory, FileName));
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
            {
                // An error still shows that the disk is responsive, so ignore it; a real write will hit the same error
                // and terminate the process. ArgumentOutOfRangeException means that the file size limit was exceeded.
            }

            _state.CompleteProbe(isWriteDue);
        }
    }

    // Overwrites the same block each time, so that the sync does not also have to write file system metadata.
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The file is never read.")]
    private static void Write(string path)
    {
        using var file = new FileStream(
            path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        file.Write(stackalloc byte[BlockBytes]);
        CheckedFile.Fdatasync(file.SafeFileHandle, path);
    }

    private static DateTimeOffset? WriteTimeOf(string path) =>
        new FileInfo(path) is { Exists: true } file ? file.LastWriteTimeUtc : null;

    private long? FindFreeBytes()
    {
        try
        {
            return new DriveInfo(Path.GetFullPath(_directory)).AvailableFreeSpace;
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            // DriveInfo rejects the path of a Windows network share.
            return null;
        }
    }
}
