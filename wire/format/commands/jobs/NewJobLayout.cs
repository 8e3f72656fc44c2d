using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of a submitted job: <c>flags 1 | id | content hash 8 | queue varint | due ms varint | spec | follow-up? (seq
/// varint | number varint | kind 1) | schedule? | batch? | dependencies? | child?</c>. With a UUID as the ID, this
/// takes 57 bytes plus the job body.
/// </summary>
internal static class NewJobLayout
{
    /// <summary>The minimum size: flags, an empty ID, hash, queue, due time and an empty spec.</summary>
    public const int MinBytes = 1 + 1 + 8 + 1 + 1 + JobSpecLayout.MinBytes;

    private const int DueIsDelay = 1;
    private const int IsFollowUp = 1 << 1;
    private const int IsOfSchedule = 1 << 2;
    private const int IsForBatch = 1 << 3;
    private const int HasDependencies = 1 << 4;
    private const int IsChild = 1 << 5;
    private const int FlagsInUse = DueIsDelay | IsFollowUp | IsOfSchedule | IsForBatch | HasDependencies | IsChild;

    public static void Write(IBufferWriter<byte> output, in NewJob job, int queues)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(
            (uint)job.QueueIndex, (uint)queues, nameof(job.QueueIndex));

        output.WriteByte((byte)((job.DueIsDelay ? DueIsDelay : 0) | (job.SourceFollowUp is null ? 0 : IsFollowUp)
            | (job.TriggeredScheduleName.IsEmpty ? 0 : IsOfSchedule) | (job.BatchName.IsEmpty ? 0 : IsForBatch)
            | (job.Dependencies is null ? 0 : HasDependencies) | (job.Child is null ? 0 : IsChild)));
        output.WriteBytes(job.Id.Span);
        output.WriteUInt64(job.ContentHash);
        output.WriteVarint32(job.QueueIndex);
        output.WriteVarint64(job.DueMs);
        JobSpecLayout.Write(output, job.Spec);
        if (job.SourceFollowUp is { } followUp)
        {
            output.WriteVarint64(followUp.ParentSeq);
            output.WriteVarint64(followUp.OutcomeNumber);
            output.WriteByte((byte)followUp.Kind);
        }

        if (!job.TriggeredScheduleName.IsEmpty)
        {
            output.WriteBytes(job.TriggeredScheduleName.Span);
        }

        if (!job.BatchName.IsEmpty)
        {
            output.WriteBytes(job.BatchName.Span);
        }

        if (job.Dependencies is { } after) { LayoutFields.Write(output, after, WaitLayouts.SerializeDependencies); }
        if (job.Child is { } child) { LayoutFields.Write(output, child, ChildLayouts.SerializeChild); }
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
            QueueIndex = ReadQueue(ref input, queues),
            DueMs = input.ReadVarint64("due"),
            Spec = JobSpecLayout.Read(ref input),
            SourceFollowUp = (flags & IsFollowUp) != 0 ? ReadFollowUp(ref input) : null,
            TriggeredScheduleName = (flags & IsOfSchedule) != 0 ? input.ReadBytes("schedule") : default,
            BatchName = (flags & IsForBatch) != 0 ? input.ReadBytes("batch") : default,
            Dependencies = (flags & HasDependencies) != 0
                ? LayoutFields.Read(ref input, WaitLayouts.BlankDependencies, WaitLayouts.SerializeDependencies)
                : null,
            Child = (flags & IsChild) != 0
                ? LayoutFields.Read(ref input, ChildLayouts.BlankChild, ChildLayouts.SerializeChild)
                : null,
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
