using System.IO.Compression;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Soak;

/// <summary>Appends a history to its files, whenever and in whatever order it happens. It is thread-safe.</summary>
internal sealed class PartitionWriter(string directory) : IDisposable
{
    // Guards the files and _isClosed.
    private readonly Lock _lock = new();
    private readonly BinaryWriter[] _files =
        [.. Enumerable.Range(0, PartitionFormat.Partitions).Select(i => Create(PartitionFormat.PathOf(directory, i)))];

    private bool _isClosed;

    public void Write(string group, Call call)
    {
        lock (_lock)
        {
            PartitionFormat.WriteCall(Begin(PartitionRecord.Call, group), call);
        }
    }

    /// <param name="line">A line that a driver has printed about a handler.</param>
    public void Write(string group, WorkerProcess worker, string line)
    {
        lock (_lock)
        {
            var file = Begin(PartitionRecord.WorkerLine, group);
            file.Write(worker.Name);
            file.Write(worker.Slots);
            file.Write(line);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return;
            }

            _isClosed = true;
            foreach (var file in _files)
            {
                file.Write((byte)PartitionRecord.End);
                file.Dispose();
            }
        }
    }

    private static BinaryWriter Create(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var compressed = new GZipStream(File.Create(path), CompressionLevel.Fastest);
        return new BinaryWriter(new BufferedStream(compressed, PartitionFormat.BufferBytes));
    }

    // The hash differs between processes, which is harmless because a reader visits every file.
    private BinaryWriter Begin(PartitionRecord kind, string group)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        var file = _files[(group.GetHashCode(StringComparison.Ordinal) & int.MaxValue) % _files.Length];
        file.Write((byte)kind);
        file.Write(group);
        return file;
    }
}
