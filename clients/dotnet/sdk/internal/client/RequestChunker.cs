using Google.Protobuf;

namespace Sched.Sdk.Internal;

/// <summary>The result for one item of a multi-item request.</summary>
internal interface IItemResult
{
    /// <summary>Why the cluster rejected the item; null if it did not.</summary>
    SchedException? Error { get; }
}

/// <summary>
/// Splits items into requests within the server's limits, and converts a single item's result to a return value or an
/// exception.
/// </summary>
internal static class RequestChunker
{
    /// <summary>The maximum number of items per request.</summary>
    public static readonly int MaxItems = FieldRanges.SubmitJobsRequest.JobsLength.Max;

    // The maximum size of the items in one request: the server's 4 MiB limit, minus room for the request's other
    // fields.
    private const int MaxBytes = (4 << 20) - 4_096;

    // Per-item overhead for the protobuf tag and length prefix.
    private const int FrameBytes = 8;

    public static IEnumerable<ArraySegment<T>> Cut<T>(T[] items, int maxItems)
        where T : IMessage
    {
        var (start, bytes) = (0, 0);
        for (var i = 0; i < items.Length; i++)
        {
            var size = items[i].CalculateSize() + FrameBytes;
            if (i > start && (i - start == maxItems || bytes + size > MaxBytes))
            {
                yield return new ArraySegment<T>(items, start, i - start);
                (start, bytes) = (i, 0);
            }

            bytes += size;
        }

        if (start < items.Length)
        {
            yield return new ArraySegment<T>(items, start, items.Length - start);
        }
    }

    /// <summary>Awaits a call for one item; throws if the item was rejected.</summary>
    public static async Task<T> SingleAsync<T>(Task<IReadOnlyList<T>> call)
        where T : IItemResult
    {
        var result = (await call)[0];
        return result.Error is { } error ? throw error : result;
    }
}
