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

    /// <summary>
    /// Whether a restore should rewrite the store, which doubles its time and disk space. The threshold is well below
    /// the alert's, because a backup may come from a node that has written less than the one that raised it.
    /// </summary>
    public static bool ShouldReset(long bytesWritten) => bytesWritten / BytesPerTb >= AlertTb / 2;

    public static void UpdateAlert(NodeAlerts alerts, long bytesWritten)
    {
        var writtenTb = bytesWritten / BytesPerTb;
        alerts.RaiseOrResolve(
            NodeAlerts.StoreWriteLimit,
            writtenTb < AlertTb ? null
                : $"This node's store has written {writtenTb} TB. Submissions are rejected from {RejectionTb} TB. "
                    + "Plan a backup and restore, which resets the count.",
            writtenTb < RejectionTb ? null : ApiErrors.StoreWriteLimitReached(RejectionTb));
    }
}
