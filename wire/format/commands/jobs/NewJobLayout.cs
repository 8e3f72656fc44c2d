using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of a submitted job: <c>flags 1 | id | content hash 8 | queue varint | due ms varint | spec | follow-up? (seq
/// varint | number varint | kind 1) | schedule? | batch?</c>. With a UUID as the ID, this takes 57 bytes plus the job
/// body.
/// </summary>
internal static class NewJobLayout
{
    /// <summary>The minimum size: flags, an empty ID, hash, queue, due time and an empty spec.</summary>
    public const int BytesMin = 1 + 1 + 8 + 1 + 1 + JobSpecLayout.BytesMin;

    private const int DueIsDelay = 1;
    private const int IsFollowUp = 1 << 1;
    private const int IsOfSchedule = 1 << 2;
    private const int IsForBatch = 1 << 3;
    private const int FlagsInUse = DueIsDelay | IsFollowUp | IsOfSchedule | IsForBatch;

    public static void Write(IBufferWriter<byte> output, in NewJob job, int queues)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)job.Queue, (uint)queues, nameof(job.Queue));

        output.WriteByte((byte)((job.DueIsDelay ? DueIsDelay : 0) | (job.Follows is null ? 0 : IsFollowUp)
            | (job.Schedule.IsEmpty ? 0 : IsOfSchedule) | (job.Batch.IsEmpty ? 0 : IsForBatch)));
        output.WriteBytes(job.Id.Span);
        output.WriteUInt64(job.ContentHash);
        output.WriteVarint32(job.Queue);
        output.WriteVarint64(job.DueMs);
        JobSpecLayout.Write(output, job.Spec);
        if (job.Follows is { } followUp)
        {
            output.WriteVarint64(followUp.Seq);
            output.WriteVarint64(followUp.Number);
            output.WriteByte((byte)followUp.Kind);
        }

        if (!job.Schedule.IsEmpty)
        {
            output.WriteBytes(job.Schedule.Span);
        }

        if (!job.Batch.IsEmpty)
        {
            output.WriteBytes(job.Batch.Span);
        }
    }

    public static NewJob Read(ref ByteReader input, int queues)
    {
        var flags = input.ReadByte("job flags");
        if ((flags & ~FlagsInUse) != 0) { throw input.Corrupt("job flags", $"{flags} has undefined bits set"); }

        // Initializers run top to bottom, so keep these lines in serialization order.
        return new NewJob
        {
            DueIsDelay = (flags & DueIsDelay) != 0,
            Id = input.ReadBytes("job id"),
            ContentHash = input.ReadUInt64("content hash"),
            Queue = ReadQueue(ref input, queues),
            DueMs = input.ReadVarint64("due"),
            Spec = JobSpecLayout.Read(ref input),
            Follows = (flags & IsFollowUp) != 0 ? ReadFollowUp(ref input) : null,
            Schedule = (flags & IsOfSchedule) != 0 ? input.ReadBytes("schedule") : default,
            Batch = (flags & IsForBatch) != 0 ? input.ReadBytes("batch") : default,
        };
    }

    private static int ReadQueue(ref ByteReader input, int queues)
    {
        var queue = input.ReadVarint32("queue");
        return (uint)queue < (uint)queues
            ? queue
            : throw input.Corrupt("queue", $"index {(uint)queue} is out of range ({queues} queues)");
    }

    private static FollowUp ReadFollowUp(ref ByteReader input)
    {
        var followUp = new FollowUp(
            input.ReadVarint64("followed seq"),
            input.ReadVarint64("followed end"),
            (FollowUpKind)input.ReadByte("kind"));
        return Enum.IsDefined(followUp.Kind) ? followUp : throw input.Corrupt("kind", "unknown value");
    }
}
