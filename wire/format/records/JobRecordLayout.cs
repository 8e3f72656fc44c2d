using System.Buffers;
using System.Buffers.Text;
using System.Text;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of a job record: <c>checksum 4 | version 1 | flags 1 | namespace varint | queue varint | due ms varint |
/// submitted ms varint | id</c>. A UUID ID takes 16 bytes. A schedule run adds <c>name | schedule varint | fire time ms
/// varint</c>. A schedule revision adds <c>policy | definition</c>. Any schedule change adds <c>kind 1 | was paused 1 |
/// previous revision varint | author | note</c>. Next comes the 8-byte content hash, which is omitted if the job's name
/// record stores it. The job's spec comes last.
/// </summary>
public static class JobRecordLayout
{
    public const byte Version = 2;

    private const int UuidBytes = 16;
    private const int UuidChars = 36;
    private const int MaxLengthBytes = 5;
    private const int MaxVarintBytes = 10;

    // Maximum size excluding strings: checksum, version, flags, four varints, ID length and hash.
    private const int MaxFixedBytes = RecordChecksum.Bytes + 2 + (4 * MaxVarintBytes) + MaxLengthBytes + sizeof(ulong);
    private const int MaxOccurrenceBytes = MaxLengthBytes + (2 * MaxVarintBytes);
    private const int MaxChangeBytes = 2 + (2 * MaxVarintBytes) + (2 * MaxLengthBytes);

    // A reusable buffer. One per thread is enough, because a thread writes one record at a time.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    [Flags]
    private enum Parts : byte
    {
        None = 0,
        Uuid = 1,
        IdText = 2,
        Occurrence = 4,
        Template = 8,
        Change = 16,
        Delay = 32,
        Hash = 64,
        All = Uuid | IdText | Occurrence | Template | Change | Delay | Hash,
    }

    public static int LengthMax(in JobRecord record) =>
        MaxFixedBytes + record.Id.Length
        + (record.Occurrence is { } occurrence ? MaxOccurrenceBytes + occurrence.ScheduleName.Length : 0)
        + (record.ScheduleTemplate is { } template
            ? SchedulePolicyLayout.BytesOf(template.Policy) + MaxLengthBytes + template.Definition.Length
            : 0)
        + (record.RecordedChange is { } change
            ? MaxChangeBytes + Encoding.UTF8.GetMaxByteCount(change.Author.Name.Length + change.PauseNote.Length)
            : 0)
        + JobSpecLayout.LengthMax(record.Spec);

    /// <summary>Writes a record and returns its length.</summary>
    public static int Write(in JobRecord record, Span<byte> value)
    {
        var output = _buffer ??= new ArrayBufferWriter<byte>();
        output.ResetWrittenCount();
        Write(output, in record);
        var writer = new RecordWriter(value, Version);
        writer.Blob(output.WrittenSpan);
        return writer.Seal(RecordKey.OfJob(record.Seq));
    }

    /// <summary>
    /// Reads a record, and copies its contents. Returns false if it is corrupt or has another version.
    /// </summary>
    public static bool TryRead(RecordKey key, ReadOnlySpan<byte> value, out JobRecord record)
    {
        record = default;
        var parser = new RecordParser(key, value, Version);
        if (parser.IsBroken)
        {
            return false;
        }

        var input = new ByteReader(parser.Blob(parser.BytesLeft).ToArray(), "Job record");
        try
        {
            record = Read(ref input, key.Seq);
            return true;
        }
        catch (FormatException)
        {
            // The checksum is valid but the content does not parse, so a different version must have written the
            // record.
            return false;
        }
    }

    private static void Write(IBufferWriter<byte> output, in JobRecord record)
    {
        var parts = PartsOf(in record);
        output.WriteByte((byte)parts);
        output.WriteVarint32((int)record.NamespaceId);
        output.WriteVarint32((int)record.QueueId);
        output.WriteVarint64(record.DueMs);
        output.WriteVarint64(record.SubmittedMs);
        WriteId(output, parts, record.Id.Span);
        if (record.Occurrence is { } occurrence)
        {
            output.WriteBytes(occurrence.ScheduleName.Span);
            output.WriteVarint64(occurrence.ScheduleId);
            output.WriteVarint64(occurrence.FireTimeMs);
        }

        if (record.ScheduleTemplate is { } template)
        {
            SchedulePolicyLayout.Write(output, template.Policy);
            output.WriteBytes(template.Definition.Span);
        }

        if (record.RecordedChange is { } change)
        {
            output.WriteByte((byte)change.Kind);
            output.WriteByte(change.WasPaused ? (byte)1 : (byte)0);
            output.WriteVarint64(change.PreviousRevision);
            output.WriteString(change.Author.Name);
            output.WriteVarint64(change.Author.RequestId);
            output.WriteString(change.PauseNote);
        }

        if (record.ContentHash != 0)
        {
            output.WriteUInt64(record.ContentHash);
        }

        JobSpecLayout.Write(output, record.Spec);
    }

    private static JobRecord Read(ref ByteReader input, long seq)
    {
        var parts = (Parts)input.ReadByte("parts");
        if ((parts & ~Parts.All) != 0) { throw input.Corrupt("parts", $"invalid part flags {(byte)parts}"); }

        // Initializers run top to bottom, so keep these lines in serialization order.
        var record = new JobRecord
        {
            Seq = seq,
            DueIsDelay = parts.HasFlag(Parts.Delay),
            NamespaceId = (uint)input.ReadVarint32("namespace"),
            QueueId = (uint)input.ReadVarint32("queue"),
            DueMs = input.ReadVarint64("due"),
            SubmittedMs = input.ReadVarint64("submitted"),
            Id = ReadId(ref input, parts),
            Occurrence = parts.HasFlag(Parts.Occurrence)
                ? new OccurrenceRef(
                    input.ReadBytes("schedule name"), input.ReadVarint64("schedule"),
                        input.ReadVarint64("fire time"))
                : null,
            ScheduleTemplate = parts.HasFlag(Parts.Template)
                ? new ScheduleTemplate(SchedulePolicyLayout.Read(ref input), input.ReadBytes("definition"))
                : null,
            RecordedChange = parts.HasFlag(Parts.Change) ? ReadChange(ref input) : null,
            ContentHash = parts.HasFlag(Parts.Hash) ? input.ReadUInt64("content hash") : 0,
            Spec = JobSpecLayout.Read(ref input),
        };
        input.ExpectEnd();
        return record;
    }

    private static RecordedChange ReadChange(ref ByteReader input)
    {
        var kind = (ScheduleChangeKind)input.ReadByte("change kind");
        var wasPaused = input.ReadByte("was paused");
        return Enum.IsDefined(kind) && wasPaused <= 1
            ? new RecordedChange(
                kind,
                PreviousRevision: input.ReadVarint64("revision before"),
                Author: new ChangeAuthor(input.ReadString("by"), input.ReadVarint64("call")),
                WasPaused: wasPaused == 1)
            {
                PauseNote = input.ReadString("note"),
            }
            : throw input.Corrupt("change", $"invalid change kind {(byte)kind} or paused flag {wasPaused}");
    }

    private static Parts PartsOf(in JobRecord record) =>
        (record.Id.IsEmpty ? Parts.None : JobIds.IsUuid(record.Id.Span) ? Parts.Uuid : Parts.IdText)
        | (record.Occurrence is null ? Parts.None : Parts.Occurrence)
        | (record.ScheduleTemplate is null ? Parts.None : Parts.Template)
        | (record.RecordedChange is null ? Parts.None : Parts.Change)
        | (record.DueIsDelay ? Parts.Delay : Parts.None)
        | (record.ContentHash == 0 ? Parts.None : Parts.Hash);

    // Stores UUIDs in binary form. Most IDs are UUIDs, and this saves 20 bytes each.
    private static void WriteId(IBufferWriter<byte> output, Parts parts, ReadOnlySpan<byte> id)
    {
        if (parts.HasFlag(Parts.Uuid))
        {
            var isUuid = Utf8Parser.TryParse(id, out Guid uuid, out _);
            if (!isUuid || !uuid.TryWriteBytes(output.GetSpan(UuidBytes), bigEndian: true, out _))
            {
                throw new ArgumentException("The ID is not a valid UUID.", nameof(id));
            }

            output.Advance(UuidBytes);
        }
        else if (parts.HasFlag(Parts.IdText))
        {
            output.WriteBytes(id);
        }
    }

    private static ReadOnlyMemory<byte> ReadId(ref ByteReader input, Parts parts)
    {
        if (!parts.HasFlag(Parts.Uuid))
        {
            return parts.HasFlag(Parts.IdText) ? input.ReadBytes("id") : default;
        }

        var uuid = new Guid(input.ReadBytes(UuidBytes, "id").Span, bigEndian: true);
        var text = new byte[UuidChars];
        return Utf8Formatter.TryFormat(uuid, text, out _) ? text : throw input.Corrupt("id", "it is not a valid UUID");
    }
}
