using System.Text;

namespace Sched.Engine;

/// <summary>Queries batches and their jobs.</summary>
public sealed class BatchQueries
{
    private readonly BatchTable _batches;

    internal BatchQueries(BatchTable batches) => _batches = batches;

    /// <summary>Finds a batch by name; null if it does not exist or has expired.</summary>
    public BatchView? Find(uint ns, string name) =>
        _batches.Index.Find(ns, Encoding.UTF8.GetBytes(name))?.ToView();

    /// <summary>The batch with this record number; null if it no longer exists.</summary>
    public BatchView? Find(long number) => _batches.Index.Find(number)?.ToView();

    /// <summary>The name of the batch to which a run belongs; empty for none.</summary>
    public string GetBatchNameOfRun(long seq) => _batches.FindByJob(seq)?.Name ?? "";

    /// <summary>The number of the batch to which a run belongs; 0 for none.</summary>
    public long GetBatchNumberOfRun(long seq) => _batches.FindByJob(seq)?.Number ?? 0;

    /// <summary>Whether a change to a run could start a command job that follows the run's batch.</summary>
    public bool CanRunStartCommandJob(long seq) => _batches.FindByJob(seq) is { CanStartCommandJob: true };

    /// <summary>Counts the batches of a namespace that are neither done nor cancelled.</summary>
    public int CountUnfinished(uint ns) => _batches.Index.CountUnfinished(ns);

    /// <summary>Lists the batches of a namespace, newest first.</summary>
    /// <param name="ns">The namespace.</param>
    /// <param name="before">Lists only batches with a lower sequence number.</param>
    /// <param name="maxCount">How many to list.</param>
    public IReadOnlyList<BatchView> List(uint ns, long before, int maxCount) =>
        [.. _batches.Index.ListNewestFirst(ns, before).Take(maxCount).Select(static batch => batch.ToView())];

    /// <inheritdoc cref="BatchJobs.ListJobSeqs"/>
    public long ListJobs(long batch, long afterSeq, bool deadOnly, int maxCount, List<long> into) =>
        _batches.Index.Find(batch) is { } found
            ? _batches.JobMembership.ListJobSeqs(found, afterSeq, deadOnly, maxCount, into)
            : 0;

    /// <summary>
    /// Lists the oldest open and failed batches of each namespace, up to the maximum number of alerts. A schedule run's
    /// batch is listed only if the batch failed but the run itself succeeded, because a failed run raises its own
    /// alert.
    /// </summary>
    public IReadOnlyList<BatchView> ListOpenOrFailed() =>
        [.. _batches.Index.ListOpenOrFailed(Limits.MaxFiringAlerts).Select(static batch => batch.ToView())];
}
