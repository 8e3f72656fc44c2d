using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;

namespace Sched.Raft;

/// <summary>
/// Passes complete, validated messages to the Raft library. Also flushes the pending outgoing message before each read:
/// the library writes a message in parts, and its next read is the sign that the message is complete.
/// </summary>
/// <param name="frames">The connection.</param>
/// <param name="validate">Returns why a message is rejected; null when it is accepted.</param>
/// <param name="beforeSend">Called before a message is sent.</param>
internal sealed class MessageReader(
    FramedStream frames, Func<Memory<byte>, string?> validate, Func<CancellationToken, ValueTask> beforeSend)
    : PipeReader
{
    // The part of the last message that the library has not read yet.
    private ReadOnlyMemory<byte> _unreadBytes;
    private ReadOnlySequence<byte> _buffer;
    private bool _hasResponded = true;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (frames.OutgoingFrame.HasUnsentMessage)
        {
            (_unreadBytes, _hasResponded) = (default, true);
            await beforeSend(cancellationToken).ConfigureAwait(false);
            await frames.SendAsync(cancellationToken).ConfigureAwait(false);
        }

        var isCompleted = _unreadBytes.IsEmpty && !await ReceiveAsync(cancellationToken).ConfigureAwait(false);
        _buffer = new ReadOnlySequence<byte>(_unreadBytes);
        return new ReadResult(_buffer, isCanceled: false, isCompleted);
    }

    public override void AdvanceTo(SequencePosition consumed) =>
        _unreadBytes = _unreadBytes[(int)_buffer.Slice(_buffer.Start, consumed).Length..];

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => AdvanceTo(consumed);

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return false;
    }

    public override void CancelPendingRead()
    {
    }

    public override void Complete(Exception? exception = null)
    {
    }

    // The whole message is already buffered, so there is nothing to wait for.
    protected override ValueTask<ReadResult> ReadAtLeastAsyncCore(int minimumSize, CancellationToken cancellationToken)
        => ReadAsync(cancellationToken);

    private async ValueTask<bool> ReceiveAsync(CancellationToken token)
    {
        if (!_hasResponded)
        {
            throw new InvalidDataException("A message is truncated in the middle of its entries.");
        }

        var message = await frames.ReceiveAsync(token).ConfigureAwait(false);
        if (message.IsEmpty)
        {
            return false;
        }

        if (validate(message) is { } fault)
        {
            throw new InvalidDataException(fault);
        }

        MemoryMarshal.TryGetArray<byte>(message, out var bytes);
        _unreadBytes = bytes.Array.AsMemory(bytes.Offset, bytes.Count + FrameReader.PaddingBytes);
        _hasResponded = false;
        return true;
    }
}
