using Sched.Server.Health;
using Sched.Store;

namespace Sched.Server.Storage;

/// <summary>
/// Keeps the store from reaching <see cref="StoreFormat.MaxBytesWritten"/>, beyond which new records cannot be read.
/// </summary>
internal static class StoreWriteLimit
{
    private const long BytesPerTb = 1_000_000_000_000;

    // A month before the limit, at 10,000 jobs of 1 KB per second.
    private const long AlertTb = 100;

    // The remaining 10 TB let the accepted jobs finish.
    private const long RejectionTb = (StoreFormat.MaxBytesWritten / BytesPerTb) - 10;

    public static void UpdateAlert(NodeAlerts alerts, long bytesWritten)
    {
        var writtenTb = bytesWritten / BytesPerTb;
        alerts.RaiseOrResolve(
            NodeAlerts.StoreWriteLimit,
            writtenTb < AlertTb ? null
                : $"This node's store has written {writtenTb} TB in its lifetime. Submissions are rejected from "
                    + $"{RejectionTb} TB. Move to a new cluster.",
            writtenTb < RejectionTb ? null : ApiErrors.StoreWriteLimitReached(RejectionTb));
    }
}
