using Microsoft.Win32.SafeHandles;

namespace Sched.Store.Disk;

/// <summary>
/// A rate-limited file stream that syncs in small steps, so that it does not stall the replicated log on the same disk.
/// </summary>
public sealed class ThrottledStream : Stream
{
    private const int BytesPerStep = 16 << 20;

    private readonly string _path;
    private readonly IoThrottle _throttle;
    private readonly Func<bool> _isUrgent;
    private readonly CancellationToken _token;
    private readonly SafeFileHandle _file;
    private long _stepBytes;

    private ThrottledStream(
        string path, FileAccess access, long bytesPerSecond, Func<bool> isUrgent, CancellationToken token)
    {
        (_path, _throttle, _isUrgent, _token) = (path, new IoThrottle(bytesPerSecond), isUrgent, token);
        _file = File.OpenHandle(path, access == FileAccess.Write ? FileMode.Create : FileMode.Open, access);
        CanWrite = access == FileAccess.Write;
    }

    public override bool CanRead => !CanWrite;

    public override bool CanSeek => false;

    public override bool CanWrite { get; }

    public override long Length => _throttle.Bytes;

    public override long Position
    {
        get => _throttle.Bytes;
        set => throw new NotSupportedException();
    }

    /// <summary>Creates a file to write.</summary>
    /// <param name="path">The new file.</param>
    /// <param name="bytesPerSecond">The speed limit.</param>
    /// <param name="isUrgent">
    /// Called after every 16 MB written. If it returns true, the stream does not pause to enforce the speed limit.
    /// </param>
    /// <param name="token">Cancels the next write.</param>
    public static ThrottledStream Create(
        string path, long bytesPerSecond, Func<bool> isUrgent, CancellationToken token) =>
        new(path, FileAccess.Write, bytesPerSecond, isUrgent, token);

    /// <summary>Opens a file for reading from disk rather than the page cache.</summary>
    public static ThrottledStream OpenRead(string path, long bytesPerSecond, CancellationToken token)
    {
        var file = new ThrottledStream(path, FileAccess.Read, bytesPerSecond, static () => false, token);
        CheckedFile.EvictFromCache(file._file);
        return file;
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        RandomAccess.Write(_file, buffer, Position);
        if (IsStepDone(buffer.Length))
        {
            Flush();
            Wait();
        }
    }

    public override int Read(Span<byte> buffer)
    {
        var read = RandomAccess.Read(_file, buffer, Position);
        if (IsStepDone(read))
        {
            Wait();
        }

        return read;
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Waits until all bytes are on the disk.</summary>
    public override void Flush() => CheckedFile.Fsync(_file, _path);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _file.Dispose();
        }

        base.Dispose(disposing);
    }

    private bool IsStepDone(int bytes)
    {
        _throttle.Add(bytes);
        _stepBytes += bytes;
        var isDone = _stepBytes >= BytesPerStep;
        _stepBytes = isDone ? 0 : _stepBytes;
        return isDone;
    }

    private void Wait()
    {
        _token.ThrowIfCancellationRequested();
        if (_throttle.Wait is var wait && wait > TimeSpan.Zero && !_isUrgent())
        {
            Thread.Sleep(wait);
        }
    }
}
