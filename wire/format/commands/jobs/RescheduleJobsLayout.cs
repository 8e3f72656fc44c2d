using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>Binary layout: <c>namespace | jobs | due ms varint | is delay 1 | flags 1</c>.</summary>
internal static class RescheduleJobsLayout
{
    private const int AllowDuplicateRun = 1;
    private const int IsByOwner = 1 << 1;

    public static void Write(IBufferWriter<byte> output, RescheduleJobs command)
    {
        output.WriteString(command.Namespace);
        JobRefsLayout.Write(output, command.Jobs);
        output.WriteVarint64(command.DueMs);
        output.WriteBool(command.DueIsDelay);
        var flags = (command.AllowDuplicateRun ? AllowDuplicateRun : 0) | (command.IsByOwner ? IsByOwner : 0);
        output.WriteByte((byte)flags);
    }

    public static RescheduleJobs Read(ref ByteReader input)
    {
        var (space, jobs) = (input.ReadString("namespace"), JobRefsLayout.Read(ref input));
        var (dueMs, isDelay) = (input.ReadVarint64("due"), input.ReadBool("delay flag"));
        var flags = input.ReadByte("reschedule flags");
        if ((flags & ~(AllowDuplicateRun | IsByOwner)) != 0)
        {
            throw input.Corrupt("reschedule flags", $"{flags} has undefined bits set");
        }

        return new RescheduleJobs(space, jobs, dueMs, isDelay, (flags & AllowDuplicateRun) != 0)
        {
            IsByOwner = (flags & IsByOwner) != 0,
        };
    }
}
