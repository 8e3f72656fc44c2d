using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Sched.Sdk.Internal;

/// <summary>A block of leases in columnar format. Each job's fields are decoded on demand.</summary>
internal sealed class LeaseColumns
{
    /// <summary>The capability with which a worker accepts jobs with keys in this format.</summary>
    public const string KeyCapability = "key_column";

    private const int UuidBytes = 16;

    private readonly int[] _starts;

    public LeaseColumns(V1.LeaseBlock block)
    {
        Common = block.Columns;
        (FirstToken, Namespace, Queue) = ((long)block.FirstToken, block.Namespace, block.Queue);
        var lengths = MemoryMarshal.Cast<byte, int>(Common.Lengths.Span);
        _starts = new int[lengths.Length + 1];
        for (var i = 0; i < lengths.Length; i++)
        {
            _starts[i + 1] = _starts[i] + lengths[i];
        }
    }

    public V1.LeaseColumns Common { get; }

    public long FirstToken { get; }

    public string Namespace { get; }

    public string Queue { get; }

    public int Count => _starts.Length - 1;

    public long RunOf(int position) => MemoryMarshal.Cast<byte, long>(Common.JobSeqs.Span)[position];

    public string KeyOf(int position) => Common.Keys.Count == 0 ? "" : Common.Keys[position];

    public ReadOnlyMemory<byte> PayloadOf(int position) =>
        Common.Payloads.Memory[_starts[position].._starts[position + 1]];

    /// <summary>Builds a Lease message for the job at this position.</summary>
    public V1.Lease MessageOf(int position)
    {
        var id = new Guid(Common.Ids.Span.Slice(position * UuidBytes, UuidBytes), bigEndian: true).ToString("D");
        return new V1.Lease
        {
            JobSeq = RunOf(position),
            Attempt = 1,
            Id = id,
            Type = Common.Type,
            ContentType = Common.ContentType,
            Payload = UnsafeByteOperations.UnsafeWrap(PayloadOf(position)),
            DueMs = Common.DueMs,
            LeasedMs = Common.LeasedMs,
            ExecutionId = $"{Namespace}/{id}",
            Priority = Common.Priority,
            Key = KeyOf(position),
            RunTimeoutMs = Common.RunTimeoutMs,
            RemainingMs = Common.RemainingMs,
        };
    }
}
