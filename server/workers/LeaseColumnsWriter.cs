using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.InteropServices;
using Sched.Engine;
using Sched.Leader;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Format;
using LeaseBlock = Sched.V1.LeaseBlock;

namespace Sched.Server.Workers;

/// <summary>
/// Encodes first-attempt leases as <see cref="LeaseColumns"/>, if they differ only in job ID, sequence number and
/// payload.
/// </summary>
internal sealed class LeaseColumnsWriter(DeliveredRun first, int count) : IDisposable
{
    private const int UuidBytes = 16;

    private readonly long[] _runs = new long[count];
    private readonly int[] _lengths = new int[count];
    private readonly byte[] _ids = new byte[count * UuidBytes];
    private readonly ProtobufOutput _payloads = new();
    private readonly ReadOnlyMemory<byte> _firstBody = first.Job.Spec.Body;
    private int _added;

    /// <summary>Writes nothing and returns false if the leases do not fit into columns.</summary>
    public static bool TryWrite(ProtobufOutput output, DeliveredBlock block, long epochUnixMs)
    {
        if (block.FirstToken.IsNone || block.Count < ColumnarLeases.CountMin)
        {
            return false;
        }

        using var columns = new LeaseColumnsWriter(block.Columnar?.First ?? block.Runs[0], block.Count);
        var fits = block.Columnar is { } columnar ? columns.TryAdd(columnar) : block.Runs.All(columns.TryAdd);
        if (fits)
        {
            columns.Write(output, epochUnixMs);
        }

        return fits;
    }

    public void Dispose() => _payloads.Dispose();

    private bool TryAdd(DeliveredRun run)
    {
        var job = run.Job;
        return job.Occurrence is null
            && Fits(job.Spec)
            && JobIds.IsUuid(job.Id.Span)
            && Utf8Parser.TryParse(job.Id.Span, out Guid id, out _)
            && id.TryWriteBytes(NextId, bigEndian: true, out _)
            && TryAdd(run.Lease, job.DueMs, job.Spec.Body.Span);
    }

    private bool TryAdd(ColumnarLeases columnar)
    {
        Span<byte> body = stackalloc byte[JobBody.KeptPayloadMax];
        foreach (ref readonly var slice in columnar.Slices.AsSpan())
        {
            var (jobs, shared) = (slice.Jobs, slice.Jobs.Spec.Body.Length);
            if (!Fits(jobs.Spec) || !jobs.Spec.Body.Span.TryCopyTo(body))
            {
                return false;
            }

            for (var i = 0; i < jobs.Count; i++)
            {
                BinaryPrimitives.WriteUInt64BigEndian(NextId, jobs.IdHigh);
                BinaryPrimitives.WriteUInt64BigEndian(NextId[sizeof(ulong)..], jobs.IdLow + (uint)i);
                var own = jobs.BodySuffixAt(i);
                if (!own.TryCopyTo(body[shared..])
                    || !TryAdd(
                        columnar.Leases[_added], slice.DueMs + jobs.DueOffsetAt(i), body[..(shared + own.Length)]))
                {
                    return false;
                }
            }
        }

        return true;
    }

    private Span<byte> NextId => _ids.AsSpan(_added * UuidBytes);

    private bool Fits(in Engine.JobSpec spec) => spec.Priority == first.Job.Spec.Priority && spec.Key.IsEmpty;

    private bool TryAdd(in LeaseView lease, long dueMs, ReadOnlySpan<byte> body)
    {
        if (lease.Run is not { Attempt: 1, IsCancelling: false }
            || lease.RunTimeoutMs != first.Lease.RunTimeoutMs
            || dueMs != first.Job.DueMs
            || !JobBody.TryReadPlain(body, out var type, out var contentType, out var payload)
            || !JobBody.TryReadPlain(_firstBody.Span, out var firstType, out var firstContentType, out _)
            || !type.SequenceEqual(firstType)
            || !contentType.SequenceEqual(firstContentType))
        {
            return false;
        }

        (_runs[_added], _lengths[_added]) = (lease.Run.Seq, payload.Length);
        _payloads.Append(payload);
        _added++;
        return true;
    }

    private void Write(ProtobufOutput output, long epochUnixMs)
    {
        _ = JobBody.TryReadPlain(_firstBody.Span, out var type, out var contentType, out _);
        var columns = output.Begin(LeaseBlock.ColumnsFieldNumber);
        output.Write(LeaseColumns.TypeFieldNumber, type);
        output.Write(LeaseColumns.ContentTypeFieldNumber, contentType);
        output.Write(LeaseColumns.PriorityFieldNumber, first.Job.Spec.Priority);
        output.Write(LeaseColumns.DueMsFieldNumber, epochUnixMs + first.Job.DueMs);
        output.Write(LeaseColumns.LeasedMsFieldNumber, epochUnixMs + first.Lease.Run.LeasedMs);
        if (first.Lease.RunTimeoutMs != RunPolicy.NoLimitMs)
        {
            output.Write(LeaseColumns.RunTimeoutMsFieldNumber, first.Lease.RunTimeoutMs);
            output.Write(LeaseColumns.RemainingMsFieldNumber, first.RemainingMs);
        }

        output.Write(LeaseColumns.JobSeqsFieldNumber, MemoryMarshal.AsBytes(_runs.AsSpan()));
        output.Write(LeaseColumns.IdsFieldNumber, _ids);
        output.Write(LeaseColumns.LengthsFieldNumber, MemoryMarshal.AsBytes(_lengths.AsSpan()));
        output.Write(LeaseColumns.PayloadsFieldNumber, _payloads.Written);
        output.End(columns);
    }
}
