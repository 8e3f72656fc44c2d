namespace Sched.Engine;

/// <summary>Queries finished runs, their follow-ups, and which of their records the store must keep.</summary>
public sealed class HistoryQueries
{
    private readonly ApplyContext _applyContext;
    private readonly RunHistory _history;

    internal HistoryQueries(ApplyContext entry, RunHistory history) => (_applyContext, _history) = (entry, history);

    /// <summary>Sequence number of the newest outcome in the cluster.</summary>
    public long LastOutcomeNumber => _history.LastOutcomeNumber;

    /// <summary>The number of runs that have finished since the last large clock correction.</summary>
    public long FinishedInClockEraCount => _history.LastOutcomeNumber - _applyContext.LastOutcomeBeforeEra;

    /// <inheritdoc cref="RunHistory.RewindSegmentStartPages"/>
    public IReadOnlyList<long> RewindSegmentStartPages => _history.RewindSegmentStartPages;

    /// <inheritdoc cref="RunHistory.RejectedFollowUps"/>
    public IReadOnlyList<RejectedFollowUp> RejectedFollowUps => [.. _history.RejectedFollowUps];

    /// <inheritdoc cref="RunHistory.LastUnlistedOutcome"/>
    public long LastUnlistedOutcome => _history.LastUnlistedOutcome;

    /// <inheritdoc cref="RunHistory.HasEvicted"/>
    public bool HasEvicted(uint queue) => _history.HasEvicted(queue);

    /// <summary>Whether a run's outcome is still retained.</summary>
    public bool IsRetained(in OutcomeRecord outcome) => _history.IsRetained(in outcome);

    /// <summary>
    /// Whether the store must keep the records of a finished job, apart from a large payload: its outcome has not
    /// expired, or it is pinned, or its batch still needs its ID.
    /// </summary>
    public bool MustKeepFinishedJob(in OutcomeRecord outcome) =>
        IsRetained(in outcome) || _history.IsIdReserved(outcome.Seq);

    /// <inheritdoc cref="RunHistory.MayDeletionHaveExtended"/>
    public bool MayDeletionHaveExtended(in OutcomeRecord outcome) => _history.MayDeletionHaveExtended(in outcome);

    /// <summary>
    /// Returns the first outcome sequence number after the given number whose job was deleted, or 0 if there is none.
    /// Readers need this because history pages are not rewritten when a job is deleted.
    /// </summary>
    public long FindNextDeletedOutcome(long after) => _history.FindNextDeletedOutcome(after);

    /// <summary>
    /// Whether the store must keep a job's record: the job is live, can still be requeued or restored, or is the
    /// template of a follow-up or schedule. Thread-safe.
    /// </summary>
    public bool MustKeepJobRecord(long seq) => _history.MustKeepJobRecord(seq);

    /// <inheritdoc cref="RunHistory.FindNextKeptRecord"/>
    public long FindNextKeptRecord(long afterSeq) => _history.FindNextKeptRecord(afterSeq);

    /// <inheritdoc cref="RunHistory.MustKeepOutcome"/>
    public bool MustKeepOutcome(long seq) => _history.MustKeepOutcome(seq);

    /// <inheritdoc cref="RunHistory.HasPendingFollowUp"/>
    public bool HasPendingFollowUp(long seq) => _history.HasPendingFollowUp(seq);

    /// <summary>Whether this run is dead, and its payload is kept so that it can run again.</summary>
    public bool HasDeadPayload(long seq) => _history.HasDeadPayload(seq);

    /// <inheritdoc cref="RunHistory.MayPageBeRetained"/>
    public bool MayPageBeRetained(long number, long endedMs) => _history.MayPageBeRetained(number, endedMs);

    /// <summary>The outcomes not yet on an <see cref="OutcomePage"/>, oldest first.</summary>
    public OutcomeRef[] GetOpenPageOutcomes() => _history.GetOpenPageOutcomes();

    /// <inheritdoc cref="RunHistory.ListDeadRuns"/>
    public long ListDeadRuns(
        ReadOnlySpan<uint> queueNumbers, long cursor, bool isOldestFirst, int maxRuns,
        List<(long Seq, long Number)> into) =>
        _history.ListDeadRuns(queueNumbers, cursor, isOldestFirst, maxRuns, into);

    /// <inheritdoc cref="RunHistory.ListPendingFollowUps"/>
    public IReadOnlyList<FollowUp> ListPendingFollowUps(int maxCount) => _history.ListPendingFollowUps(maxCount);
}
