using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Sched.Sdk.Internal;

/// <summary>
/// Buffers the output of one attempt. Like the cluster, it keeps only the first 64 KiB and the most recent output.
/// Uploaded data stays buffered until the attempt finishes, because a new leader may need it to be resent. Thread-safe.
/// </summary>
internal sealed class RunOutput(long run, long token)
{
    private const int PartBytes = 64 * 1_024;

    private readonly Lock _lock = new();
    private readonly List<byte> _beginning = [];
    private readonly List<byte> _end = [];
    private TaskCompletionSource? _kept;
    private long _length;
    private long _sent;
    private bool _isQueued;
    private bool _isClosed;

    /// <summary>True if the handler has finished and the job's ack is waiting for this output to be uploaded.</summary>
    public bool IsAwaited
    {
        get
        {
            lock (_lock)
            {
                return _kept is { Task.IsCompleted: false };
            }
        }
    }

    /// <summary>When OutputSender first saw that the job's ack was blocked on this output; 0 until then.</summary>
    public long AwaitedAt { get; set; }

    /// <summary>Appends bytes. Returns true if the sender must be notified.</summary>
    public bool Add(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            // Ignore output after the handler has finished, such as from an orphaned child process.
            if (_isClosed || _kept is not null || bytes.IsEmpty)
            {
                return false;
            }

            var first = Math.Min(bytes.Length, PartBytes - _beginning.Count);
            _beginning.AddRange(bytes[..first]);
            AddToEnd(bytes[first..]);
            _length += bytes.Length;
            var isNews = !_isQueued;
            _isQueued = true;
            return isNews;
        }
    }

    /// <summary>
    /// Returns the next bytes to send; null if there are none. After this call, <see cref="Add"/> signals new data
    /// again.
    /// </summary>
    public V1.OutputPiece? Next()
    {
        lock (_lock)
        {
            _isQueued = false;
            if (_isClosed)
            {
                return null;
            }

            var endFrom = _length - _end.Count;
            var isFirstPart = _sent < _beginning.Count;

            // After the attempt has finished, skip ahead to the last 64 KiB, because the cluster would discard the
            // output before that.
            var offset = isFirstPart ? _sent : Math.Max(_sent, _kept is null ? endFrom : _length - PartBytes);
            var left = isFirstPart
                ? CollectionsMarshal.AsSpan(_beginning)[(int)offset..]
                : CollectionsMarshal.AsSpan(_end)[(int)(offset - endFrom)..];
            return left.IsEmpty ? null : new V1.OutputPiece
            {
                JobSeq = run,
                FencingToken = token,
                Offset = offset,
                Skipped = offset - _sent,
                Data = ByteString.CopyFrom(left[..Math.Min(left.Length, PartBytes)]),
            };
        }
    }

    /// <summary>
    /// Handles an upload response, which gives the number of bytes the cluster has received, or a negative number if
    /// the lease is lost. Returns false if there is more to send.
    /// </summary>
    public bool Acknowledge(long length)
    {
        lock (_lock)
        {
            if (length < 0)
            {
                CloseNow();
                return true;
            }

            _sent = Math.Min(length, _length);
            if (_sent < _length)
            {
                return false;
            }

            _kept?.TrySetResult();
            return true;
        }
    }

    /// <summary>Completes when all output is uploaded, or when <see cref="Close"/> is called.</summary>
    public Task WhenKeptAsync()
    {
        lock (_lock)
        {
            _kept ??= new TaskCompletionSource();
            if (_isClosed || _sent == _length)
            {
                _kept.TrySetResult();
            }

            return _kept.Task;
        }
    }

    /// <summary>Accepts output again after <see cref="WhenKeptAsync"/>, for a handler that may continue.</summary>
    public void Reopen()
    {
        lock (_lock)
        {
            if (_kept is { Task.IsCompleted: true })
            {
                (_kept, AwaitedAt) = (null, 0);
            }
        }
    }

    /// <summary>Stops sending output.</summary>
    public void Close()
    {
        lock (_lock)
        {
            CloseNow();
        }
    }

    private void CloseNow()
    {
        _isClosed = true;
        _beginning.Clear();
        _end.Clear();
        _kept?.TrySetResult();
    }

    private void AddToEnd(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length >= PartBytes)
        {
            _end.Clear();
            bytes = bytes[^PartBytes..];
        }

        _end.AddRange(bytes);

        // Let the buffer grow to twice the retained size before trimming it, so that the bytes are moved only once per
        // 64 KiB of output.
        if (_end.Count > 2 * PartBytes)
        {
            _end.RemoveRange(0, _end.Count - PartBytes);
        }
    }
}
