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
/// <param name="receive">Waits for the rest of a message, enforcing the timeout and memory quota.</param>
/// <param name="reservation">
/// The memory reserved for the previous message. It is released on the next read, because the message may be in use
/// until then.
/// </param>
internal sealed class MessageReader(
    PipeReader reader, Func<PipeReader, ValueTask> receive, MemoryReservation reservation)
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

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        reservation.Dispose();
        var part = await reader.ReadAsync(cancellationToken);
        if (part.IsCanceled || part.Buffer.IsEmpty
            || GetMessageLength(part.Buffer) <= Math.Min(RequestMemoryGuard.MaxSmallRequestBytes, part.Buffer.Length))
        {
            return part;
        }

        reader.AdvanceTo(part.Buffer.Start);
        await receive(reader);
        return await reader.ReadAsync(cancellationToken);
    }

    public override bool TryRead(out ReadResult result) => reader.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => reader.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        reader.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => reader.CancelPendingRead();

    public override void Complete(Exception? exception = null) => reader.Complete(exception);
}
