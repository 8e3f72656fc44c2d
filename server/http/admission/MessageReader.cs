using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http.Features;

namespace Sched.Server.Http;

/// <summary>
/// Buffers each message of a streaming RPC until it is complete, then passes it to the gRPC library. Small messages
/// that arrive in one piece are passed straight through.
/// </summary>
/// <param name="reader">Reads what the client sends.</param>
/// <param name="isFree">Whether a buffer that starts with a complete message needs no memory quota.</param>
/// <param name="receive">Reads a whole message, enforcing the timeout and memory quota.</param>
/// <param name="reservation">
/// The memory reserved for the previous message. It is released on the next read, because the message may be in use
/// until then.
/// </param>
internal sealed class MessageReader(
    PipeReader reader, Func<ReadOnlySequence<byte>, bool> isFree, Func<PipeReader, ValueTask<ReadResult>> receive,
    MemoryReservation reservation)
    : PipeReader, IRequestBodyPipeFeature
{
    /// <summary>The gRPC message header: a compression flag and a four-byte length.</summary>
    public const int GrpcHeaderBytes = 5;

    public PipeReader Reader => this;

    /// <summary>
    /// The first message's length including its header; more than the buffer length if the header is incomplete.
    /// </summary>
    public static long GetMessageLength(in ReadOnlySequence<byte> buffer)
    {
        if (buffer.Length < GrpcHeaderBytes)
        {
            return GrpcHeaderBytes;
        }

        Span<byte> head = stackalloc byte[GrpcHeaderBytes];
        buffer.Slice(0, GrpcHeaderBytes).CopyTo(head);
        return GrpcHeaderBytes + BinaryPrimitives.ReadUInt32BigEndian(head[1..]);
    }

    /// <summary>The first message without its header; empty if it is incomplete, and so cannot be parsed.</summary>
    public static ReadOnlySequence<byte> GetFirstMessage(in ReadOnlySequence<byte> buffer) =>
        GetMessageLength(buffer) is var length && length <= buffer.Length
            ? buffer.Slice(GrpcHeaderBytes, length - GrpcHeaderBytes)
            : ReadOnlySequence<byte>.Empty;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        reservation.Dispose();
        var part = await reader.ReadAsync(cancellationToken);
        var (buffer, length) = (part.Buffer, GetMessageLength(part.Buffer));
        if (part.IsCanceled || buffer.IsEmpty
            || (length <= buffer.Length && buffer.Length <= RequestMemoryGuard.MaxSmallRequestBytes && isFree(buffer)))
        {
            return part;
        }

        reader.AdvanceTo(buffer.Start);
        return await receive(reader);
    }

    // Every message must pass the checks in ReadAsync.
    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => reader.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        reader.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => reader.CancelPendingRead();

    public override void Complete(Exception? exception = null) => reader.Complete(exception);
}
