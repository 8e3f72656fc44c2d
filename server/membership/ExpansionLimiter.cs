using Sched.Server.Platform;

namespace Sched.Server.Membership;

/// <summary>
/// Limits the memory of the jobs into which the leader copies shared fields: the jobs of a block, and children, which
/// inherit their parent's headers. A request of a few kilobytes can need megabytes for them.
/// </summary>
internal sealed class ExpansionLimiter(MemoryBudget budget)
{
    private const long MaxBytes = 500L << 20;

    // A job without its lists, and one item of a list or map.
    private const int BytesPerJob = 1_024;
    private const int BytesPerItem = 128;

    private readonly PerClientQuota _quota = new(budget.ScaleToMemoryLimit(MaxBytes));

    /// <summary>Reserves memory for a namespace. Its only request always fits into its share.</summary>
    /// <param name="held">Receives the reservation.</param>
    /// <param name="jobs">The number of copies.</param>
    /// <param name="items">The number of headers, labels and other list items in each copy.</param>
    /// <param name="bytes">The encoded size of each copy.</param>
    /// <exception cref="Grpc.Core.RpcException">The request must be retried later.</exception>
    public void Reserve(MemoryReservation held, string ns, int jobs, int items, int bytes)
    {
        var total = Math.Min(_quota.MaxPerClient, jobs * (BytesPerJob + ((long)BytesPerItem * items) + bytes));
        ApiErrors.ThrowIf(held.TryReserve(_quota, ns, total)
            ? null
            : ApiErrors.Throttled(
                $"Namespace '{ns}' has {_quota.MaxPerClient >> 20} MB of pending blocks and children, or all "
                + "namespaces together have four times as much."));
    }
}
