using System.Diagnostics.CodeAnalysis;
using Microsoft.Win32.SafeHandles;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// The log directory on a real disk. It fills the next file with zeros while the current one is in use, because
/// overwriting zeros takes one disk write, whereas growing a file also needs a file system journal write.
/// </summary>
[SuppressMessage("ApiDesign", "RS0030", Justification = "A log file gets its name once it is allocated.")]
internal sealed class LogDirectory(string path) : ILogDirectory
{
    private const string Extension = ".log";
    private const string SpareFileName = "spare";
    private const string OnDemandSpareFileName = "urgent";
    private const int ZeroBytesPerSync = 1 << 20;

    // Zeros are written one page at a time. Larger writes would make Linux cache the file in large folios (groups of
    // pages), which slows down each later sync of a small log entry.
    private const int ZeroBytesPerWrite = 4_096;

    private Task _prepareSpareFileTask = Task.CompletedTask;

    public IReadOnlyList<string> FileNames =>
    [
        .. Directory.GetFiles(path, "*" + Extension).Select(file => Path.GetFileNameWithoutExtension(file)),
    ];

    public ILogFile OpenFile(string name) => new LogFile(GetFilePath(name), FileMode.Open);

    public ILogFile CreateFile(string name, int bytes)
    {
        var spare = Path.Combine(path, SpareFileName);
        var fresh = spare;
        if (!_prepareSpareFileTask.IsCompleted || !File.Exists(spare) || new FileInfo(spare).Length < bytes)
        {
            // The spare file is not ready. Allocate a new file instead of blocking pending entries.
            fresh = Path.Combine(path, OnDemandSpareFileName);
            CreateZeroedFile(fresh, bytes);
        }

        // Rename only after preallocating, because recovery assumes that every log file has its full length.
        CheckedFile.Rename(fresh, GetFilePath(name));
        CheckedFile.FsyncPath(path);
        if (_prepareSpareFileTask.IsCompleted)
        {
            _prepareSpareFileTask = Task.Run(() => PrepareSpareFile(spare, bytes));
        }

        return OpenFile(name);
    }

    public void DeleteFile(string name)
    {
        File.Delete(GetFilePath(name));
        CheckedFile.FsyncPath(path);
    }

    public void Dispose() => _prepareSpareFileTask.Wait();

    private string GetFilePath(string name) => Path.Combine(path, name + Extension);

    private static void CreateZeroedFile(string path, int bytes)
    {
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, preallocationSize: bytes);
        RandomAccess.SetLength(file, bytes);
        CheckedFile.Fsync(file, path);
    }

    // Preallocates the spare file in the background. Errors are ignored: the next Create allocates its own file and
    // reports any error.
    private static void PrepareSpareFile(string spare, int bytes)
    {
        try
        {
            var tempPath = spare + ".tmp";
            using (var file = File.OpenHandle(tempPath, FileMode.Create, FileAccess.Write, preallocationSize: bytes))
            {
                var zeros = new byte[ZeroBytesPerWrite];
                for (var offset = 0; offset < bytes; offset += zeros.Length)
                {
                    RandomAccess.Write(file, zeros.AsSpan(0, Math.Min(zeros.Length, bytes - offset)), offset);

                    // Sync in small steps, so that the log's own flushes do not have to wait long.
                    if ((offset + zeros.Length) % ZeroBytesPerSync == 0)
                    {
                        CheckedFile.Fdatasync(file, tempPath);
                    }
                }

                CheckedFile.Fsync(file, tempPath);
            }

            CheckedFile.Rename(tempPath, spare);
            CheckedFile.FsyncPath(Path.GetDirectoryName(spare)!);
        }
        catch (IOException)
        {
        }
    }

    private sealed class LogFile(string path, FileMode mode) : ILogFile
    {
        private readonly SafeFileHandle _handle = File.OpenHandle(
            path, mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);

        public long Length => RandomAccess.GetLength(_handle);

        public int Read(Span<byte> target, long offset) => RandomAccess.Read(_handle, target, offset);

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long offset) =>
            RandomAccess.Write(_handle, buffers, offset);

        public void Flush() => CheckedFile.Fdatasync(_handle, path);

        public void Dispose() => _handle.Dispose();
    }
}
