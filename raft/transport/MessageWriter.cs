using System.IO.Pipelines;

namespace Sched.Raft;

/// <summary>Collects what the Raft library writes, until <see cref="MessageReader"/> sends it as one message.</summary>
internal sealed class MessageWriter(FramedStream frames) : PipeWriter
{
    // A shared dummy buffer. The library only reads its length, to size its own buffer, and never writes to it.
    private static readonly byte[] DummyBuffer = new byte[1 << 16];

    public override Memory<byte> GetMemory(int sizeHint = 0) => DummyBuffer;

    public override Span<byte> GetSpan(int sizeHint = 0) => DummyBuffer;

    public override void Advance(int bytes) => throw new NotSupportedException();

    public override ValueTask<FlushResult> WriteAsync(
        ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        frames.OutgoingFrame.Write(source.Span);
        return ValueTask.FromResult(default(FlushResult));
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        ValueTask.FromResult(default(FlushResult));

    public override void CancelPendingFlush()
    {
    }

    public override void Complete(Exception? exception = null)
    {
    }
}
