using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>Leased runs from one queue, with the data their handlers need.</summary>
/// <param name="FirstToken">
/// The fencing token of the first run, which lets the worker ack the block with a bitmap. None if the block is
/// incomplete or redelivered, because the engine would reject a bitmap ack for it.
/// </param>
public sealed record DeliveredBlock(
    uint QueueId, string QueueName, string NamespaceName, FencingToken FirstToken, DeliveredRun[] Runs)
{
    /// <summary>If set, <see cref="Runs"/> is built lazily from these leases.</summary>
    public ColumnarLeases? ColumnarLeases { get; init; }

    public DeliveredRun[] Runs
    {
        get => field.Length == 0 && ColumnarLeases is not null ? field = ColumnarLeases.ToDeliveredRuns() : field;
        init;
    } = Runs;

    /// <summary>Leases omitted because their job records are corrupt.</summary>
    internal LeaseView[] UnreadableLeases { get; init; } = [];

    public int RunCount => ColumnarLeases?.Leases.Length ?? Runs.Length;

    /// <summary>Separates the leases of the jobs that only a worker with a payload codec can read.</summary>
    internal (DeliveredBlock Clear, LeaseView[] Encoded) SplitOffEncodedJobs()
    {
        var mayHaveAny = ColumnarLeases?.JobSlices.Any(static slice =>
                EncodedValue.MayBeIn(slice.Jobs.BodySuffixes.Span)
                || EncodedValue.MayBeIn(slice.Jobs.SharedSpec.Body.Span))
            ?? Array.Exists(Runs, static run => EncodedValue.MayBeIn(run.Job.Spec.Body.Span));
        var runs = mayHaveAny ? Runs.ToLookup(static run => NeedsCodec(run.Job.Spec.Body)) : null;
        return runs?.Contains(true) == true
            ? (this with { FirstToken = FencingToken.None, ColumnarLeases = null, Runs = [.. runs[false]] },
                [.. runs[true].Select(static run => run.Lease)])
            : (this, []);
    }

    /// <summary>
    /// Splits a redelivered block into parts no larger than a normal grant, because workers reject oversized messages.
    /// A first delivery is returned whole.
    /// </summary>
    public IEnumerable<DeliveredBlock> SplitForRedelivery()
    {
        if (!FirstToken.IsNone)
        {
            return [this];
        }

        var parts = new List<List<DeliveredRun>>();
        var bytes = 0L;
        foreach (var run in Runs)
        {
            bytes += run.Job.Spec.VariableFieldBytes;
            if (parts.Count == 0 || bytes > Limits.MaxBytesPerGrant)
            {
                parts.Add([]);
                bytes = run.Job.Spec.VariableFieldBytes;
            }

            parts[^1].Add(run);
        }

        return parts.Select(part => this with { Runs = [.. part] });
    }

    private static bool NeedsCodec(ReadOnlyMemory<byte> body) => JobBody.Read(body) is var read
        && (EncodedValue.IsEncoded(read.Payload.Span) || EncodedValue.IsEncoded(read.PredecessorResult.Span));
}

/// <summary>A leased run and its job.</summary>
/// <param name="LeaseRemainingMs">
/// The time in milliseconds until the lease's deadline. Keep-alives do not extend it.
/// </param>
public sealed record DeliveredRun(LeaseView Lease, JobRecord Job, long LeaseRemainingMs)
{
    /// <summary>The name of the job's batch; empty for none.</summary>
    public string BatchName { get; init; } = "";

    /// <summary>The job's row, with its raw state even if that is in the store; null if it has not saved.</summary>
    public SavedStateView? SavedState { get; init; }

    /// <summary>The number of the last save if this lease made it, before it was redelivered; otherwise 0.</summary>
    public long SaveNumber => SavedState is { } saved && saved.SaveToken == Lease.Token ? saved.SaveNumber : 0;

    /// <summary>Whether the job's last suspension reached its timeout.</summary>
    public bool HasWaitTimedOut { get; init; }

    public static DeliveredRun Create(long nowMs, in LeaseView lease, in JobRecord job, string batch = "") =>
        new(lease, job, Math.Max(0, lease.DeadlineMs - nowMs)) { BatchName = batch };
}
