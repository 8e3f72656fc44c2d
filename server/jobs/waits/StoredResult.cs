using Google.Protobuf;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// The stored form of a job's result. The start of a result has one byte more than 4 KiB. A whole result that is longer
/// than 4 KiB gets an extra byte, so no whole result has that length, and none can be mistaken for a truncated one.
/// </summary>
internal static class StoredResult
{
    private const int TruncatedBytes = Limits.MaxInlineResultBytes + 1;

    /// <param name="result">The worker's result.</param>
    /// <param name="keepsLargeResults">Whether the limit is 256 KiB instead of 4 KiB.</param>
    public static ReadOnlyMemory<byte> Encode(ReadOnlyMemory<byte> result, bool keepsLargeResults) =>
        result.Length < TruncatedBytes ? result
        : keepsLargeResults && result.Length <= Limits.MaxResultBytes ? (byte[])[.. result.Span, (byte)' ']
        : result[..TruncatedBytes];

    /// <summary>Returns the result for clients. Truncation does not split a UTF-8 character.</summary>
    public static (ByteString Result, bool IsTruncated) Decode(ReadOnlyMemory<byte> stored) => (
        UnsafeByteOperations.UnsafeWrap(
            stored.Length > TruncatedBytes ? stored[..^1] : Utf8Text.Cut(stored, Limits.MaxInlineResultBytes)),
        stored.Length == TruncatedBytes);
}
