using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>Validates a block of jobs and converts it for the engine.</summary>
internal static class BlockRequestConverter
{
    // The largest payload allowed in a block. Each job's body length is stored in two bytes, and the body also includes
    // the payload's length prefix and the owner ID.
    private const int MaxPayloadBytes = ushort.MaxValue - 16;

    /// <summary>Rejects a block whose columns are inconsistent, or that is too large when expanded into jobs.</summary>
    public static void ThrowIfInvalid(V1.JobBlock block)
    {
        RequestDefaults.ValidateItemCount("block.lengths", block.Lengths.Count);
        var (common, bytes) = (block.Common ?? new V1.JobSpec(), block.Lengths.Sum(static length => (long)length));
        ApiErrors.ThrowIf(!JobIds.IsInSeries(Encoding.UTF8.GetBytes(common.Id), out _, out var low) || low % 1_024 != 0
            ? ApiErrors.InvalidField("block.common.id", "it must be a UUID with the digits 75b1 in the middle, and its "
                + "last ten bits must be 0.")
            : common.Payload.Length > 0 ? ApiErrors.InvalidField("block.common.payload", "it must be empty.")
            : block.Lengths.Any(static length => length < 0) || block.DueOffsetsMs.Any(static ms => ms < 0)
                ? ApiErrors.InvalidField("block", "its numeric fields must not be negative.")
            : bytes != block.Payloads.Length ? ApiErrors.InvalidField(
                "block.lengths", $"they sum to {bytes}, but the payloads total {block.Payloads.Length} bytes.")
            : block.DueOffsetsMs.Count > 0 && block.DueOffsetsMs.Count != block.Lengths.Count ? ApiErrors.InvalidField(
                "block.due_offsets_ms", $"it has {block.DueOffsetsMs.Count} values for {block.Lengths.Count} jobs.")
            : ValidateKeyColumn(block, common) ?? JobRequestConverter.ValidateFollowUpCount("block.common", common));

        // Count the common fields once per job, because they may be stored with each job although they are sent only
        // once.
        RequestDefaults.ValidateSubmitSize(
            bytes + block.Keys.Sum(Encoding.UTF8.GetByteCount) + ((long)common.CalculateSize() * block.Lengths.Count));
    }

    /// <summary>The number of list and map items that <see cref="SplitIntoJobs"/> copies into each job.</summary>
    public static int CountCopiedItems(V1.JobBlock block) =>
        block.Common.Headers.Count + block.Common.Labels.Count + (block.Common.Retry?.Delays.Count ?? 0)
        + (block.Common.After is { } after ? after.Jobs.Count + after.Batches.Count : 0);

    /// <summary>
    /// Lists the jobs of a block that the engine took whole, with only the fields that their results refer to. Such a
    /// block has no batch and no unique key.
    /// </summary>
    public static IEnumerable<V1.JobSpec> ListJobReferences(V1.JobBlock block) =>
        ListJobIds(block).Select(id => new V1.JobSpec { Id = id, Queue = block.Common.Queue });

    /// <summary>Expands a validated block into individual jobs.</summary>
    public static IEnumerable<V1.JobSpec> SplitIntoJobs(V1.JobBlock block)
    {
        // The jobs share their follow-ups, so that a small request does not become a large one.
        var common = block.Common.Clone();
        (common.OnSuccess, common.OnDead) = (null, null);
        var start = 0;
        foreach (var (i, id) in ListJobIds(block).Index())
        {
            var (job, dueOffset) = (common.Clone(), Times.ToDuration(GetDueOffsetMs(block, i)));
            (job.OnSuccess, job.OnDead) = (block.Common.OnSuccess, block.Common.OnDead);
            job.Id = id;
            job.Payload = ByteString.CopyFrom(block.Payloads.Span.Slice(start, block.Lengths[i]));
            start += block.Lengths[i];
            job.Key = block.Keys.Count == 0 ? job.Key : block.Keys[i];
            if (job.Due is { } due)
            {
                // An invalid time is rejected later, by per-job validation.
                job.Due = Times.IsValid(due) ? due + dueOffset : due;
            }
            else if (job.Delay is null || Times.IsValid(job.Delay))
            {
                job.Delay = (job.Delay ?? new Duration()) + dueOffset;
            }

            yield return job;
        }
    }

    /// <summary>
    /// Converts a block to the engine's format. Returns null if its jobs must instead be validated and submitted
    /// individually.
    /// </summary>
    /// <param name="block">A validated block.</param>
    /// <param name="common">The first job, without its payload.</param>
    /// <param name="requests">The request's queues and caller.</param>
    public static JobBlock? TryConvertToEngineBlock(V1.JobBlock block, in NewJob common, JobRequestConverter requests)
    {
        // Split the block if it has per-job offsets and its due time was clamped to 0 (the cluster's epoch), because
        // the offsets are relative to the original time.
        var isInSeries = JobIds.IsInSeries(common.Id.Span, out var high, out var low);
        var maxPayloadBytes =
            Math.Min(MaxPayloadBytes, Limits.MaxPayloadBytes - JobRequestConverter.GetTotalPayloadBytes(block.Common));
        if (!isInSeries || common.Spec.Unique is not null || common.DueMs > Limits.MaxDueMs
            || (common.DueMs == 0 && block.DueOffsetsMs.Any(static ms => ms > 0))
            || block.Lengths.Any(length => length > maxPayloadBytes)
            || EncodedValue.MayBeIn(block.Payloads.Span) || JobRequestConverter.HasEncodedPayload(block.Common)
            || block.Keys.Any(static key => FieldValidator.ValidateKey("", key) is not null))
        {
            return null;
        }

        var head = JobBody.BeforePayload(common.Spec.Body, requests.OwnerId);
        var keys = block.Keys.Count == 0 ? null : new KeyColumn(block.Keys.Count);
        var (hashes, lengths, bodies) = BuildColumns(block, in common, requests, keys);
        var dueOffsets = new byte[block.DueOffsetsMs.Count * JobBlock.BytesPerDueOffset];
        for (var i = 0; i < block.DueOffsetsMs.Count; i++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(
                dueOffsets.AsSpan(i * JobBlock.BytesPerDueOffset), block.DueOffsetsMs[i]);
        }

        return JobBlockBuilder.NullIfOverLimits(new JobBlock
        {
            UuidHighBits = high,
            FirstUuidLowBits = low,
            DueMs = common.DueMs,
            DueIsDelay = common.DueIsDelay,
            SharedSpec = common.Spec with { Body = head },
            ContentHashes = hashes,
            DueOffsets = dueOffsets,
            Lengths = lengths,
            BodySuffixes = bodies,
            KeyLengths = keys?.Lengths ?? default,
            Keys = keys?.Keys ?? default,
        });
    }

    private static ApiError? ValidateKeyColumn(V1.JobBlock block, V1.JobSpec common) => block.Keys.Count == 0 ? null
        : block.Keys.Count != block.Lengths.Count
            ? ApiErrors.InvalidField("block.keys", $"it has {block.Keys.Count} values for {block.Lengths.Count} jobs.")
        : common.Key.Length > 0 ? ApiErrors.InvalidField("block.common.key", "it must be empty if block.keys is set.")
        : null;

    private static IEnumerable<string> ListJobIds(V1.JobBlock block)
    {
        JobIds.IsInSeries(Encoding.UTF8.GetBytes(block.Common.Id), out var high, out var low);
        return Enumerable.Range(0, block.Lengths.Count)
            .Select(i => Encoding.UTF8.GetString(JobIds.FormatUuid(high, low + (uint)i)));
    }

    private static long GetDueOffsetMs(V1.JobBlock block, int i) =>
        block.DueOffsetsMs.Count == 0 ? 0 : block.DueOffsetsMs[i];

    private static (byte[] Hashes, byte[] Lengths, ReadOnlyMemory<byte> Bodies) BuildColumns(
        V1.JobBlock block, in NewJob common, JobRequestConverter requests, KeyColumn? keys)
    {
        var head = JobBody.BeforePayload(JobBody.WithoutTraceContext(common.Spec.Body), requests.OwnerId);
        var count = block.Lengths.Count;
        var (hashes, lengths) = (new byte[count * JobBlock.BytesPerHash], new byte[count * JobBlock.BytesPerLength]);
        var bodies = new ArrayBufferWriter<byte>(block.Payloads.Length + (count * 12));
        var body = new ArrayBufferWriter<byte>(1_024);
        var hash = ContentHash.CreateJobHasher(
            requests.WithDefaultAttempts(block.Common, in common), requests.QueueNames[common.QueueIndex]);
        var payloads = block.Payloads.Span;
        for (var (i, start) = (0, 0); i < count; start += block.Lengths[i++])
        {
            var key = keys is null ? common.Spec.Key.Span : Encoding.UTF8.GetBytes(block.Keys[i]);
            keys?.Add(key);

            // The body is hashed without the owner and the trace context.
            var payload = payloads.Slice(start, block.Lengths[i]);
            body.ResetWrittenCount();
            body.Write(head.Span);
            JobBody.WritePayload(body, payload, owner: 0);
            BinaryPrimitives.WriteUInt64LittleEndian(
                hashes.AsSpan(i * JobBlock.BytesPerHash),
                ContentHash.MixInOwner(
                    requests.ContentHashOwnerId, hash(common.DueMs + GetDueOffsetMs(block, i), key, body.WrittenSpan)));

            var before = bodies.WrittenCount;
            JobBody.WritePayload(bodies, payload, requests.OwnerId);
            BinaryPrimitives.WriteUInt16LittleEndian(
                lengths.AsSpan(i * JobBlock.BytesPerLength), (ushort)(bodies.WrittenCount - before));
        }

        return (hashes, lengths, bodies.WrittenMemory);
    }
}
