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
    private const string SpareName = "spare";
    private const string UrgentName = "urgent";
    private const int ZeroBytesPerSync = 1 << 20;

    // Zeros are written one page at a time. Larger writes would make Linux cache the file in large folios (groups of
    // pages), which slows down each later sync of a small log entry.
    private const int ZeroBytesPerWrite = 4_096;

    private Task _preparing = Task.CompletedTask;

    public IReadOnlyList<string> Names =>
    [
        .. Directory.GetFiles(path, "*" + Extension).Select(file => Path.GetFileNameWithoutExtension(file)),
    ];

    public ILogFile Open(string name) => new LogFile(PathOf(name), FileMode.Open);

    public ILogFile Create(string name, int bytes)
    {
        var spare = Path.Combine(path, SpareName);
        var fresh = spare;
        if (!_preparing.IsCompleted || !File.Exists(spare) || new FileInfo(spare).Length < bytes)
        {
            // The spare file is not ready. Allocate a new file instead of blocking pending entries.
            fresh = Path.Combine(path, UrgentName);
            Allocate(fresh, bytes);
        }

        // Rename only after preallocating, because recovery assumes that every log file has its full length.
        CheckedFile.Rename(fresh, PathOf(name));
        CheckedFile.FsyncPath(path);
        if (_preparing.IsCompleted)
        {
            _preparing = Task.Run(() => Prepare(spare, bytes));
        }

        return Open(name);
    }

    public void Delete(string name)
    {
        File.Delete(PathOf(name));
        CheckedFile.FsyncPath(path);
    }

    public void Dispose() => _preparing.Wait();

    private string PathOf(string name) => Path.Combine(path, name + Extension);

    private static void Allocate(string path, int bytes)
    {
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, preallocationSize: bytes);
        RandomAccess.SetLength(file, bytes);
        CheckedFile.Fsync(file, path);
    }

    // Preallocates the spare file in the background. Errors are ignored: the next Create allocates its own file and
    // reports any error.
    private static void Prepare(string spare, int bytes)
    {
        try
        {
            var unfinished = spare + ".tmp";
            using (var file = File.OpenHandle(unfinished, FileMode.Create, FileAccess.Write, preallocationSize: bytes))
            {
                var zeros = new byte[ZeroBytesPerWrite];
                for (var at = 0; at < bytes; at += zeros.Length)
                {
                    RandomAccess.Write(file, zeros.AsSpan(0, Math.Min(zeros.Length, bytes - at)), at);

                    // Sync in small steps, so that the log's own flushes do not have to wait long.
                    if ((at + zeros.Length) % ZeroBytesPerSync == 0)
                    {
                        CheckedFile.Fdatasync(file, unfinished);
                    }
                }

                CheckedFile.Fsync(file, unfinished);
            }

            CheckedFile.Rename(unfinished, spare);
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
