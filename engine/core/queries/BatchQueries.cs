using System.Text;

namespace Sched.Engine;

/// <summary>Queries batches and their jobs.</summary>
public sealed class BatchQueries
{
    private readonly BatchTable _batches;

    internal BatchQueries(BatchTable batches) => _batches = batches;

    /// <summary>Finds a batch by name; null if it does not exist or has expired.</summary>
    public BatchView? Find(uint space, string name) =>
        _batches.Index.Find(space, Encoding.UTF8.GetBytes(name))?.View();

    /// <summary>The batch with this record number; null if it no longer exists.</summary>
    public BatchView? Find(long number) => _batches.Index.Find(number)?.View();

    /// <summary>The name of the batch to which a run belongs; empty for none.</summary>
    public string NameOf(long seq) => _batches.BatchOf(seq)?.Name ?? "";

    /// <summary>Whether a change to a run could start a command job that follows the run's batch.</summary>
    public bool MayStartCommand(long seq) => _batches.BatchOf(seq) is { MayStartCommand: true };

    /// <summary>Counts the batches of a namespace that are neither done nor cancelled.</summary>
    public int CountLive(uint space) => _batches.Index.CountUnfinished(space);

    /// <summary>Lists the batches of a namespace, newest first.</summary>
    /// <param name="space">The namespace.</param>
    /// <param name="before">Lists only batches with a lower sequence number.</param>
    /// <param name="countMax">How many to list.</param>
    public IReadOnlyList<BatchView> List(uint space, long before, int countMax) =>
        [.. _batches.Index.Newest(space, before).Take(countMax).Select(static batch => batch.View())];

    /// <inheritdoc cref="BatchJobs.List"/>
    public long ListJobs(long batch, long afterSeq, bool isDead, int countMax, List<long> into) =>
        _batches.Index.Find(batch) is { } found ? _batches.Members.List(found, afterSeq, isDead, countMax, into) : 0;

    /// <summary>
    /// Lists the oldest open and failed batches of each namespace, up to the maximum number of alerts. A schedule run's
    /// batch is listed only if the batch failed but the run itself succeeded, because a failed run raises its own
    /// alert.
    /// </summary>
    public IReadOnlyList<BatchView> ListOpenOrFailed() =>
        [.. _batches.Index.OpenOrFailed(Limits.AlertsMax).Select(static batch => batch.View())];
}
