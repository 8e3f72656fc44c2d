namespace Sched.Engine;

/// <summary>
/// Replaces the error of an interrupted attempt, whose handler has caught the interruption. The result is
/// <see cref="ResultCode.LeaseLost"/> if the session has had no such attempt, or the job is not retained.
/// </summary>
/// <param name="Lease">The attempt's lease.</param>
/// <param name="Error">The new error, of at most <see cref="Limits.MaxErrorBytes"/>.</param>
public sealed record RecordCaughtInterruption(LeaseRef Lease, ReadOnlyMemory<byte> Error) : Command
{
    public override int MinFeatureLevel => FeatureLevels.Version1Rc3;

    internal override Result Apply(JobEngine engine) => engine.AttemptAnnotator.Record(this);

    internal override void Prefetch(RecordPrefetcher prefetcher) => prefetcher.RequestRecords(this);
}

/// <summary>Handles <see cref="RecordCaughtInterruption"/>.</summary>
internal sealed class AttemptAnnotator(EntryRecordCache reads, RunTable runs, RunHistory history)
{
    public Result Record(RecordCaughtInterruption report)
    {
        if (report.Error.Length > Limits.MaxErrorBytes)
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        // Some nodes may have compacted the attempts of a job that is no longer retained.
        var lease = report.Lease;
        if (!(runs.IsLive(lease.Seq) || history.TryFindOutcome(lease.Seq, out _))
            || !reads.TryGetAttempt(lease.Token, out var attempt)
            || (attempt.RunSeq, attempt.Session) != (lease.Seq, lease.Session)
            || attempt.Outcome
                is not (AttemptOutcome.Suspended or AttemptOutcome.Released or AttemptOutcome.Unsupported))
        {
            return Result.FromCode(ResultCode.LeaseLost);
        }

        reads.Put(attempt with { ErrorMessage = report.Error });
        return Result.FromCode(ResultCode.Done);
    }
}
