using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Sched.Server.Http;

/// <summary>
/// Charges the data that arrives on a stream while its handler does not read, for example because it waits for a seat.
/// The web server buffers a whole flow control window for each stream, and does not report that.
/// </summary>
internal sealed class WatchedRequestReader : PipeReader, IDisposable
{
    // At 10 Gbit/s, a client can send 60 MB between two checks.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    private readonly PipeReader _reader;
    private readonly Func<MemoryReservation, long, bool> _tryReserve;
    private readonly Action _abort;
    private readonly ITimer _timer;

    // Guards the fields below, and keeps a check from using the reader during a read.
    private readonly Lock _readLock = new();
    private readonly MemoryReservation _reservation = new();
    private bool _isReading;
    private bool _isTimerSet = true;
    private bool _isDisposed;

    // The buffer of the current read, and how much of what the last read has left was examined.
    private ReadOnlySequence<byte> _buffer;
    private long _examinedBytes;

    /// <param name="reader">Reads what the client sends.</param>
    /// <param name="tryReserve">Charges this many unread bytes. Returns false if they exceed the quota.</param>
    /// <param name="abort">Closes the connection.</param>
    /// <param name="time">The clock.</param>
    public WatchedRequestReader(
        PipeReader reader, Func<MemoryReservation, long, bool> tryReserve, Action abort, TimeProvider time)
    {
        (_reader, _tryReserve, _abort) = (reader, tryReserve, abort);
        lock (_readLock)
        {
            _timer = time.CreateTimer(_ => CheckUnreadData(), null, CheckInterval, Timeout.InfiniteTimeSpan);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        BeginRead();
        try
        {
            var result = await _reader.ReadAsync(cancellationToken);
            _buffer = result.Buffer;
            return result;
        }
        catch (OperationCanceledException)
        {
            EndRead();
            throw;
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        BeginRead();
        var hasData = _reader.TryRead(out result);
        _buffer = result.Buffer;
        if (!hasData)
        {
            EndRead();
        }

        return hasData;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _examinedBytes = _buffer.Slice(consumed, examined).Length;
        _reader.AdvanceTo(consumed, examined);
        EndRead();
    }

    public override void CancelPendingRead() => _reader.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _reader.Complete(exception);

    public void Dispose()
    {
        lock (_readLock)
        {
            _isDisposed = true;
            _timer.Dispose();
            _reservation.Dispose();
        }
    }

    // Whoever reads is charged for what it receives.
    private void BeginRead()
    {
        lock (_readLock)
        {
            _isReading = true;
            _reservation.Dispose();
        }
    }

    private void EndRead()
    {
        lock (_readLock)
        {
            _isReading = false;
            if (!_isTimerSet && !_isDisposed)
            {
                _isTimerSet = _timer.Change(CheckInterval, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void CheckUnreadData()
    {
        lock (_readLock)
        {
            _isTimerSet = false;
            if (_isReading || _isDisposed)
            {
                return;
            }

            if (CountUnreadBytes() is var bytes && bytes > 0 && !_tryReserve(_reservation, bytes))
            {
                _abort();
                return;
            }

            _isTimerSet = _timer.Change(CheckInterval, Timeout.InfiniteTimeSpan);
        }
    }

    // Examines nothing new, because that would open the flow control window.
    private long CountUnreadBytes()
    {
        try
        {
            if (!_reader.TryRead(out var part))
            {
                return 0;
            }

            var bytes = part.Buffer.Length;
            _reader.AdvanceTo(part.Buffer.Start, part.Buffer.GetPosition(_examinedBytes));
            if (part.IsCanceled)
            {
                _reader.CancelPendingRead();
            }

            return bytes > RequestMemoryGuard.MaxSmallRequestBytes ? bytes : 0;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or InvalidOperationException)
        {
            // The stream has been aborted, so no more data arrives.
            return 0;
        }
    }
}
