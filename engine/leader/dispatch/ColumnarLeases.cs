using Sched.Engine;

namespace Sched.Leader;

/// <summary>
/// Leases whose jobs are still in the store's columnar form, so that delivering them needs no object per job.
/// </summary>
/// <param name="JobSlices">The jobs, in the order of <paramref name="Leases"/>.</param>
/// <param name="ReadAtMs">The cluster time when the jobs were read.</param>
public sealed record ColumnarLeases(LeaseView[] Leases, BlockRecord[] JobSlices, long ReadAtMs)
{
    /// <summary>Below this many leases, the columnar form is not worthwhile.</summary>
    public const int MinLeaseCount = 8;

    public DeliveredRun FirstRun => DeliveredRun.Create(ReadAtMs, Leases[0], JobSlices[0].GetJobRecord(0));

    /// <summary>Creates a record for each job.</summary>
    public DeliveredRun[] ToDeliveredRuns() =>
    [
        .. JobSlices.SelectMany(static slice => Enumerable.Range(0, slice.JobCount).Select(i => slice.GetJobRecord(i)))
            .Zip(Leases, (job, lease) => DeliveredRun.Create(ReadAtMs, lease, job)),
    ];
}
