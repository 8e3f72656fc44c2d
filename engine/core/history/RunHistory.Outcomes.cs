using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The outcomes of all runs, in finish order. An outcome's sequence number is its position in this list. Full pages are
/// in the store; the newest outcomes are in memory.
/// </summary>
internal sealed partial class RunHistory
{
    private readonly TicketList _openPageOutcomes = new(pool);

    // The sequence numbers of outcomes whose jobs were deleted. They are tracked here because history pages are not
    // rewritten when a job is deleted.
    private readonly SeqBits _deletedOutcomes = new();

    // Each clock rewind starts a new segment of the history. Reads must check every segment, so only this many are
    // tracked; older segments are treated as expired.
    private const int MaxRewindSegments = 64;

    /// <summary>
    /// The number of the first history page written after each clock rewind, oldest first. Page timestamps are
    /// monotonic only between rewinds.
    /// </summary>
    public List<long> RewindSegmentStartPages { get; } = [];

    /// <summary>Starts a new history segment after a clock rewind.</summary>
    public void BeginRewindSegment()
    {
        RewindSegmentStartPages.Add(OutcomePage.GetPageNumber(LastOutcomeNumber + 1));
        RewindSegmentStartPages.RemoveRange(0, Math.Max(0, RewindSegmentStartPages.Count - MaxRewindSegments));
    }

    /// <summary>The outcomes not yet written to a history page, oldest first.</summary>
    public OutcomeRef[] GetOpenPageOutcomes()
    {
        var outcomes = new OutcomeRef[_openPageOutcomes.Count];
        var i = 0;
        foreach (var (high, low) in _openPageOutcomes)
        {
            outcomes[i++] = new OutcomeRef(high, low);
        }

        return outcomes;
    }

    /// <summary>The <c>NumberInCluster</c> of the next outcome whose job was deleted; 0 if there is none.</summary>
    public long FindNextDeletedOutcome(long after) => _deletedOutcomes.Next(after);

    /// <summary>Whether a deletion may have replaced this outcome with one that is retained for longer.</summary>
    /// <remarks>
    /// An unlisted outcome has lost the mark of its deletion. Eviction takes all but one hour off the retention, which
    /// cancels the deletion's extension unless the retention is only one hour.
    /// </remarks>
    public bool MayDeletionHaveExtended(in OutcomeRecord outcome) => outcome.ClusterOutcomeSeq > LastUnlistedOutcome
        ? _deletedOutcomes[outcome.ClusterOutcomeSeq]
        : outcome.RetentionHours * RetentionPolicy.HourMs == Limits.MinRetentionMs
            || (outcome.Seq != 0 && outcome.ClusterOutcomeSeq > GetLastEvictedOutcome(outcome.QueueId));

    /// <summary>
    /// Deletes a finished job that is not dead. The outcome is retained for at least an hour, so that the job's ID
    /// stays reserved.
    /// </summary>
    public void DeleteFinishedJob(in OutcomeRecord outcome)
    {
        Invariant.Holds(!outcome.State.IsFinalFailure());
        if (outcome.ClusterOutcomeSeq > LastUnlistedOutcome || !entry.Rules.HasNamespaceHistories)
        {
            _deletedOutcomes.Set(outcome.ClusterOutcomeSeq);
        }

        queues[outcome.QueueId].ExtendRetentionTo(entry.SteadyMs + Limits.MinRetentionMs);
        reads.Put(outcome with
        {
            IsDeleted = true,
            ResultOrError = default,
            ExpiresMs = Math.Max(outcome.ExpiresMs, entry.SteadyMs + Limits.MinRetentionMs),
        });
    }

    /// <summary>Deletes the result or error of a job that is past its retention, but pinned or in a batch.</summary>
    public void DeleteReservedJob(in OutcomeRecord outcome)
    {
        Invariant.Holds(IsIdReserved(outcome.Seq));
        reads.Put(outcome with { IsDeleted = true, ResultOrError = default });
    }

    /// <summary>
    /// Deletes a job that is past its retention, but undoable. Nothing else keeps its ID reserved afterward, so its
    /// outcome gets a new retention of one hour, which no eviction shortens.
    /// </summary>
    public void DeleteUndoableJob(in OutcomeRecord outcome)
    {
        Invariant.Holds(undo.IsRetained(outcome.Seq));
        MarkDeletedUnlessEvicted(in outcome);
        var expiresMs = entry.SteadyMs + RetentionPolicy.HourMs;
        queues[outcome.QueueId].ExtendRetentionTo(expiresMs);
        reads.Put(outcome with { IsDeleted = true, RetentionHours = 1, ExpiresMs = expiresMs });
    }

    /// <summary>Invalidates the outcome of a cancelled job that is restored, as if it had been deleted.</summary>
    public void InvalidateCancellation(in OutcomeRecord outcome)
    {
        Invariant.Holds(outcome.State == RunState.Cancelled);
        queues[outcome.QueueId].AdjustRunCount(RunState.Cancelled, -1);
        MarkDeletedUnlessEvicted(in outcome);
    }

    /// <summary>Whether any outcome on a page may still be retained.</summary>
    /// <param name="number">Sequence number of the page's last outcome.</param>
    /// <param name="endedMs">When the page's last run finished.</param>
    public bool MayPageBeRetained(long number, long endedMs) =>
        Math.Min(entry.SteadyMs, entry.ClockMs) - endedMs
            < (number > LastUnlistedOutcome ? queues.LongestRetentionMs : Limits.MinRetentionMs);

    private void MarkDeletedUnlessEvicted(in OutcomeRecord outcome)
    {
        if (outcome.ClusterOutcomeSeq > LastUnlistedOutcome)
        {
            _deletedOutcomes.Set(outcome.ClusterOutcomeSeq);
        }
    }

    private void AppendToPage(in OutcomeRecord outcome, long previous, int? keyTag)
    {
        var state = outcome.IsDeleted ? RunState.None : outcome.State;
        var isKeptLonger = outcome.RetentionHours > queues[outcome.QueueId].Retention.GetRetentionHours(outcome.State);
        var reference = new OutcomeRef(
            outcome.Seq, state, outcome.QueueId, previous == 0 ? 0 : LastOutcomeNumber - previous, isKeptLonger);
        reference = entry.Rules.IndexesKeysAndChildren ? reference.WithKeyTag(keyTag) : reference;
        _openPageOutcomes.Append(new Ticket(reference.High, reference.Low));
        if (LastOutcomeNumber % OutcomePage.OutcomesPerPage == 0)
        {
            reads.Put(
                new OutcomePage(OutcomePage.GetPageNumber(LastOutcomeNumber), entry.ClockMs, GetOpenPageOutcomes()));
            _openPageOutcomes.Clear();
        }
    }
}
