using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Layout of a job's spec in log entries and records: <c>head 1 | policy? | key? | rare? | body</c>. The head byte
/// holds the priority in its top three bits, plus flags for the optional fields. <c>rare</c> holds rarely used options:
/// <c>flags 1 | start deadline ms varint? | (unique key | scope 1 | on conflict 1 | version varint? | owner 8?)? |
/// on-success template? | on-dead template? | after?</c>.
/// </summary>
internal static class JobSpecLayout
{
    /// <summary>The minimum size: the head byte and an empty body.</summary>
    public const int MinBytes = 1 + 1;

    private const int HasPolicy = 1;
    private const int HasKey = 1 << 1;
    private const int HasRare = 1 << 2;
    private const int PriorityShift = 5;
    private const int BitsInUse = HasPolicy | HasKey | HasRare | ((Limits.PriorityCount - 1) << PriorityShift);

    // The maximum size without the variable-length data: the head byte, policy, length prefixes, flags, start deadline,
    // and the unique key's scope, conflict policy, version and owner.
    private const int MaxFixedBytes = 1 + RunPolicyLayout.MaxBytes + (6 * 5) + 1 + 10 + 2 + 10 + 8;

    [Flags]
    private enum OptionalFields : byte
    {
        None = 0,
        StartDeadline = 1,
        Unique = 2,
        OnSuccess = 4,
        OnDead = 8,
        KeyVersion = 16,
        KeyOwner = 32,
        After = 64,
        All = StartDeadline | Unique | OnSuccess | OnDead | KeyVersion | KeyOwner | After,
    }

    public static int LengthMax(in JobSpec job) =>
        MaxFixedBytes + job.Key.Length + (job.Unique?.Key.Length ?? 0) + job.OnSuccess.Length + job.OnDead.Length
        + job.After.Length + job.Body.Length;

    public static void Write(IBufferWriter<byte> output, in JobSpec job)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(job.Priority, Limits.PriorityCount, nameof(job.Priority));

        var fields = RareOf(in job);
        output.WriteByte((byte)(
            (job.Policy is null ? 0 : HasPolicy) | (job.Key.IsEmpty ? 0 : HasKey)
                | (fields == OptionalFields.None ? 0 : HasRare)
            | (job.Priority << PriorityShift)));
        if (job.Policy is { } policy) { RunPolicyLayout.Write(output, policy); }
        if (!job.Key.IsEmpty) { output.WriteBytes(job.Key.Span); }
        if (fields != OptionalFields.None) { WriteRare(output, in job, fields); }
        output.WriteBytes(job.Body.Span);
    }

    public static JobSpec Read(ref ByteReader input)
    {
        var head = input.ReadByte("job head");
        if ((head & ~BitsInUse) != 0) { throw input.Corrupt("job head", $"{head} has undefined bits set"); }

        // Initializers run top to bottom, so keep these lines in serialization order.
        var job = new JobSpec
        {
            Priority = (byte)(head >> PriorityShift),
            Policy = (head & HasPolicy) != 0 ? RunPolicyLayout.Read(ref input) : null,
            Key = (head & HasKey) != 0 ? ReadKey(ref input) : default,
        };
        job = (head & HasRare) != 0 ? ReadRare(ref input, in job) : job;
        return job with { Body = input.ReadBytes("job body") };
    }

    private static void WriteRare(IBufferWriter<byte> output, in JobSpec job, OptionalFields optionalFields)
    {
        output.WriteByte((byte)optionalFields);
        if (optionalFields.HasFlag(OptionalFields.StartDeadline)) { output.WriteVarint64(job.StartDeadlineMs); }
        if (job.Unique is { } unique)
        {
            output.WriteBytes(unique.Key.Span);
            output.WriteByte((byte)unique.Scope);
            output.WriteByte((byte)unique.OnConflict);
            if (unique.Version != 0) { output.WriteVarint64(unique.Version); }
            if (unique.Owner != 0) { output.WriteInt64(unique.Owner); }
        }

        if (optionalFields.HasFlag(OptionalFields.OnSuccess)) { output.WriteBytes(job.OnSuccess.Span); }
        if (optionalFields.HasFlag(OptionalFields.OnDead)) { output.WriteBytes(job.OnDead.Span); }
        if (optionalFields.HasFlag(OptionalFields.After)) { output.WriteBytes(job.After.Span); }
    }

    private static JobSpec ReadRare(ref ByteReader input, in JobSpec job)
    {
        var fields = (OptionalFields)input.ReadByte("job parts");
        if (fields == OptionalFields.None || (fields & ~OptionalFields.All) != 0)
        {
            throw input.Corrupt("job parts", $"invalid part flags {(byte)fields}");
        }

        var read = job with
        {
            StartDeadlineMs = fields.HasFlag(OptionalFields.StartDeadline) ? input.ReadVarint64("start deadline") : 0,
            Unique = fields.HasFlag(OptionalFields.Unique) ? ReadUnique(ref input, fields) : null,
            OnSuccess = fields.HasFlag(OptionalFields.OnSuccess) ? input.ReadBytes("template after success") : default,
            OnDead = fields.HasFlag(OptionalFields.OnDead) ? input.ReadBytes("template after death") : default,
            After = fields.HasFlag(OptionalFields.After) ? input.ReadBytes("dependencies") : default,
        };
        return RareOf(in read) == fields ? read : throw input.Corrupt("job parts", "a declared part is empty");
    }

    private static ReadOnlyMemory<byte> ReadKey(ref ByteReader input)
    {
        var key = input.ReadBytes("key");
        return !key.IsEmpty ? key : throw input.Corrupt("key", "flagged as present but empty");
    }

    private static UniqueRule ReadUnique(ref ByteReader input, OptionalFields fields)
    {
        var rule = new UniqueRule(
            input.ReadBytes("unique key"),
            (UniqueScope)input.ReadByte("scope"),
            (UniqueConflict)input.ReadByte("on conflict"))
        {
            Version = fields.HasFlag(OptionalFields.KeyVersion) ? input.ReadVarint64("key version") : 0,
            Owner = fields.HasFlag(OptionalFields.KeyOwner) ? input.ReadInt64("key owner") : 0,
        };
        return Enum.IsDefined(rule.Scope) && Enum.IsDefined(rule.OnConflict)
            ? rule
            : throw input.Corrupt("unique key", "its policy is unknown");
    }

    private static OptionalFields RareOf(in JobSpec job) =>
        (job.StartDeadlineMs == 0 ? OptionalFields.None : OptionalFields.StartDeadline)
        | (job.Unique is null ? OptionalFields.None : OptionalFields.Unique)
        | (job.Unique is null or { Version: 0 } ? OptionalFields.None : OptionalFields.KeyVersion)
        | (job.Unique is null or { Owner: 0 } ? OptionalFields.None : OptionalFields.KeyOwner)
        | (job.OnSuccess.IsEmpty ? OptionalFields.None : OptionalFields.OnSuccess)
        | (job.OnDead.IsEmpty ? OptionalFields.None : OptionalFields.OnDead)
        | (job.After.IsEmpty ? OptionalFields.None : OptionalFields.After);
}
