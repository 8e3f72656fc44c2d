using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Binary layout: <c>namespace | id | kind 1 | new queue | spread ms varint | force 1 | queue | states 2 | failed 1 |
/// batch varint | filter | total varint</c>.
/// </summary>
internal static class StartBulkOperationLayout
{
    public static void Write(IBufferWriter<byte> output, StartBulkOperation command)
    {
        output.WriteString(command.Namespace);
        output.WriteString(command.Id);
        output.WriteByte((byte)command.Change.Kind);
        output.WriteString(command.Change.Queue);
        output.WriteVarint64(command.Change.SpreadMs);
        output.WriteBool(command.Change.IsForced);
        output.WriteString(command.Scope.Queue);
        output.WriteUInt16(command.Scope.States);
        output.WriteBool(command.Scope.IsFailed);
        output.WriteVarint64(command.Scope.Batch);
        output.WriteBytes(command.Filter.Span);
        output.WriteVarint64(command.Total);
    }

    public static StartBulkOperation Read(ref ByteReader input) => new(
        input.ReadString("namespace"),
        input.ReadString("id"),
        new BulkAction(
            ReadKind(ref input), input.ReadString("new queue"), input.ReadVarint64("over"), input.ReadBool("force")),
        new BulkScope(
            input.ReadString("queue"), input.ReadUInt16("states"), input.ReadBool("failed"),
            input.ReadVarint64("batch")),
        input.ReadBytes("filter"))
    {
        Total = input.ReadVarint64("total"),
    };

    private static BulkKind ReadKind(ref ByteReader input)
    {
        var kind = (BulkKind)input.ReadByte("kind");
        return Enum.IsDefined(kind) ? kind : throw input.Corrupt("kind", $"unknown value {(byte)kind}");
    }
}

/// <summary>Binary layout: <c>operation varint | step varint | n x run varint | cursor</c>.</summary>
internal static class BulkStepLayout
{
    public static void Write(IBufferWriter<byte> output, BulkStep command)
    {
        output.WriteVarint64(command.Change);
        output.WriteVarint64(command.Step);
        output.WriteVarint((uint)command.Runs.Length);
        foreach (var run in command.Runs)
        {
            output.WriteVarint64(run);
        }

        output.WriteBytes(command.Cursor.Span);
    }

    public static BulkStep Read(ref ByteReader input)
    {
        var (change, step) = (input.ReadVarint64("change"), input.ReadVarint64("step"));
        var runs = new long[input.ReadCount(1, "runs")];
        for (var i = 0; i < runs.Length; i++)
        {
            runs[i] = input.ReadVarint64("run");
        }

        return new BulkStep(change, step, runs, input.ReadBytes("place"));
    }
}

/// <summary>Binary layout: <c>namespace | id</c>.</summary>
internal static class StopBulkOperationLayout
{
    public static void Write(IBufferWriter<byte> output, StopBulkOperation command)
    {
        output.WriteString(command.Namespace);
        output.WriteString(command.Id);
    }

    public static StopBulkOperation Read(ref ByteReader input) =>
        new(input.ReadString("namespace"), input.ReadString("id"));
}
