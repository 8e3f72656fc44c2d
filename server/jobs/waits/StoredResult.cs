using Google.Protobuf;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// The stored form of a job's result. An oversized result is stored with one byte more than the limit. No complete
/// result has that length, so no result can be mistaken for a truncated one.
/// </summary>
internal static class StoredResult
{
    public static ReadOnlyMemory<byte> Encode(ReadOnlyMemory<byte> result) =>
        result[..Math.Min(result.Length, Limits.MaxResultBytes + 1)];

    /// <summary>Returns the result for clients. Truncation does not split a UTF-8 character.</summary>
    public static (ByteString Result, bool IsTruncated) Decode(ReadOnlyMemory<byte> stored) => (
        UnsafeByteOperations.UnsafeWrap(Utf8Text.Cut(stored, Limits.MaxResultBytes)),
        stored.Length > Limits.MaxResultBytes);
}
