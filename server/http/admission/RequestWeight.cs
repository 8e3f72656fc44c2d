namespace Sched.Server.Http;

/// <summary>Counts a long-lived request that keeps much memory as several, so that a limit on them bounds it.</summary>
internal static class RequestWeight
{
    private const int HeaderOverheadChars = 32;

    // A character takes two bytes, and the node may hold a copy.
    private const int BytesPerChar = 2 * sizeof(char);

    /// <summary>Returns the number of ordinary requests that this one counts as; at least 1.</summary>
    /// <param name="http">The request, which keeps its URL and headers until it ends.</param>
    /// <param name="ordinaryBytes">The memory that an ordinary request of its kind holds.</param>
    /// <param name="messageBytes">The encoded size of a message that it keeps too.</param>
    public static long Compute(HttpRequest http, int ordinaryBytes, int messageBytes = 0)
    {
        long chars = messageBytes + (http.Path.Value?.Length ?? 0) + (http.QueryString.Value?.Length ?? 0);
        foreach (var (name, values) in http.Headers)
        {
            foreach (var value in values)
            {
                chars += HeaderOverheadChars + name.Length + (value?.Length ?? 0);
            }
        }

        return 1 + (BytesPerChar * chars / ordinaryBytes);
    }
}
