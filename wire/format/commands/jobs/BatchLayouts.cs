using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layouts of the batch commands. OpenBatch: <c>namespace | job | run varint | has command 1</c>.
/// CloseBatch: <c>namespace | name | has cancel | bulk cancel?</c>. AcceptBatch: <c>namespace | name</c>.
/// </summary>
internal static class BatchLayouts
{
    public static void Write(IBufferWriter<byte> output, OpenBatch open)
    {
        output.WriteString(open.Namespace);
        NewJobLayout.Write(output, open.Batch, queues: 1);
        output.WriteVarint64(open.Run);
        output.WriteBool(open.HasCommand);
    }

    public static OpenBatch ReadOpen(ref ByteReader input) =>
        new(input.ReadString("namespace"), NewJobLayout.Read(ref input, queues: 1))
        {
            Run = input.ReadVarint64("run"),
            HasCommand = input.ReadBool("has command"),
        };

    public static void Write(IBufferWriter<byte> output, CloseBatch close)
    {
        output.WriteString(close.Namespace);
        output.WriteString(close.Name);
        output.WriteBool(close.Cancel is not null);
        if (close.Cancel is { } cancel)
        {
            StartBulkOperationLayout.Write(output, cancel);
        }
    }

    public static CloseBatch ReadClose(ref ByteReader input) =>
        new(input.ReadString("namespace"), input.ReadString("name"))
        {
            Cancel = input.ReadBool("has cancel") ? StartBulkOperationLayout.Read(ref input) : null,
        };

    public static void Write(IBufferWriter<byte> output, AcceptBatch accept)
    {
        output.WriteString(accept.Namespace);
        output.WriteString(accept.Name);
    }

    public static AcceptBatch ReadAccept(ref ByteReader input) =>
        new(input.ReadString("namespace"), input.ReadString("name"));
}
