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

    /// <summary>Whether a rewrite is due. One that is blocked has months until the alert.</summary>
    public static bool ShouldRewrite(long bytesWritten) =>
        bytesWritten >= (StorageTestHooks.BytesBeforeRewrite ?? AlertTb / 2 * BytesPerTb);

    public static void UpdateAlert(NodeAlerts alerts, long bytesWritten)
    {
        var writtenTb = bytesWritten / BytesPerTb;
        alerts.RaiseOrResolve(
            NodeAlerts.StoreWriteLimit,
            writtenTb < AlertTb ? null
                : $"This node's store has written {writtenTb} TB. Submissions are rejected from {RejectionTb} TB. "
                    + "A rewrite resets the count. To see why it has not run: schedctl cluster status",
            writtenTb < RejectionTb ? null : ApiErrors.StoreWriteLimitReached(RejectionTb));
    }
}
