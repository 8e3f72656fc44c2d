using System.Buffers;
using System.Buffers.Binary;
using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>Packs a request's jobs into one block if they differ only in ID, due time and payload.</summary>
internal static class JobBlockBuilder
{
    // The minimum number of jobs in a block. The engine would store the jobs of a smaller block individually anyway.
    private const int CountMin = 64;

    // The size limit for one part of a block. Shared fields count once per job, so that a part fits in a log entry and
    // expands to no more data than an entry of individual jobs.
    private const int BytesPerPart = 200 * 1024;

    /// <summary>Returns the block if it meets the engine's size and alignment requirements, otherwise null.</summary>
    public static JobBlock? Check(JobBlock jobs)
    {
        if (jobs.Count < CountMin || jobs.Position % JobBlock.PartJobs != 0 || !jobs.Holds())
        {
            return null;
        }

        var bytes = 0;
        for (var i = 0; i < jobs.Count; i++)
        {
            bytes = (i % JobBlock.PartJobs == 0 ? 0 : bytes) + jobs.BytesAt(i);
            if (bytes > BytesPerPart)
            {
                return null;
            }
        }

        return jobs;
    }

    /// <summary>
    /// Packs the jobs into a block. Returns null if they are too few, lack consecutive IDs, or differ in more than due
    /// time and payload.
    /// </summary>
    public static JobBlock? TryJoin(ReadOnlySpan<NewJob> jobs)
    {
        if (jobs.Length < CountMin || !JobIds.IsInSeries(jobs[0].Id.Span, out var high, out var low))
        {
            return null;
        }

        var (common, bytes) = (jobs[0].Spec.Body, 0);
        for (var i = 0; i < jobs.Length; i++)
        {
            if (!JobIds.IsInSeries(jobs[i].Id.Span, out var idHigh, out var idLow)
                || idHigh != high || idLow != low + (uint)i || !IsLike(in jobs[i], in jobs[0]))
            {
                return null;
            }

            common = common[..common.Span.CommonPrefixLength(jobs[i].Spec.Body.Span)];
            bytes += jobs[i].Spec.Body.Length;
        }

        bytes -= common.Length * jobs.Length;
        return Join(jobs, jobs[0].Spec with { Body = common }, bytes, (high, low));
    }

    private static JobBlock? Join(ReadOnlySpan<NewJob> jobs, JobSpec common, int bytes, (ulong High, ulong Low) id)
    {
        var (hashes, later) =
            (new byte[jobs.Length * JobBlock.HashBytes], new byte[jobs.Length * JobBlock.DueOffsetBytes]);
        var (lengths, bodies) = (new byte[jobs.Length * JobBlock.LengthBytes], new ArrayBufferWriter<byte>(bytes + 1));
        var isLater = false;
        for (var i = 0; i < jobs.Length; i++)
        {
            var laterMs = jobs[i].DueMs - jobs[0].DueMs;
            var body = jobs[i].Spec.Body.Span[common.Body.Length..];
            if (laterMs is < 0 or > uint.MaxValue || body.Length > ushort.MaxValue)
            {
                return null;
            }

            isLater |= laterMs > 0;
            BinaryPrimitives.WriteUInt64LittleEndian(hashes.AsSpan(i * JobBlock.HashBytes), jobs[i].ContentHash);
            BinaryPrimitives.WriteUInt32LittleEndian(later.AsSpan(i * JobBlock.DueOffsetBytes), (uint)laterMs);
            BinaryPrimitives.WriteUInt16LittleEndian(lengths.AsSpan(i * JobBlock.LengthBytes), (ushort)body.Length);
            bodies.Write(body);
        }

        return Check(new JobBlock
        {
            IdHigh = id.High,
            IdLow = id.Low,
            DueMs = jobs[0].DueMs,
            DueIsDelay = jobs[0].DueIsDelay,
            Spec = common,
            Hashes = hashes,
            DueOffsets = isLater ? later : default,
            Lengths = lengths,
            Bodies = bodies.WrittenMemory,
        });
    }

    private static bool IsLike(in NewJob job, in NewJob first) =>
        job.Queue == first.Queue
        && job.DueIsDelay == first.DueIsDelay
        && job is { Spec.Unique: null, Follows: null, Schedule.IsEmpty: true, Batch.IsEmpty: true }
        && job.Spec.Priority == first.Spec.Priority
        && job.Spec.Policy == first.Spec.Policy
        && job.Spec.StartDeadlineMs == first.Spec.StartDeadlineMs
        && job.Spec.Key.Span.SequenceEqual(first.Spec.Key.Span)
        && job.Spec.OnSuccess.Span.SequenceEqual(first.Spec.OnSuccess.Span)
        && job.Spec.OnDead.Span.SequenceEqual(first.Spec.OnDead.Span);
}
