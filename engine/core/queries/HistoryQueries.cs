namespace Sched.Engine;

/// <summary>Queries finished runs, their follow-ups, and which of their records the store must keep.</summary>
public sealed class HistoryQueries
{
    private readonly ApplyContext _entry;
    private readonly RunHistory _history;
    private readonly BatchTable _batches;

    internal HistoryQueries(ApplyContext entry, RunHistory history, BatchTable batches) =>
        (_entry, _history, _batches) = (entry, history, batches);

    /// <summary>Sequence number of the newest outcome in the cluster.</summary>
    public long LastOutcome => _history.LastOutcome;

    /// <summary>The number of runs that have finished since the last large clock correction.</summary>
    public long FinishedInEra => _history.LastOutcome - _entry.OutcomeBeforeEra;

    /// <inheritdoc cref="RunHistory.SegmentStarts"/>
    public IReadOnlyList<long> SegmentStarts => _history.SegmentStarts;

    /// <inheritdoc cref="RunHistory.RejectedFollowUps"/>
    public IReadOnlyList<RejectedFollowUp> RejectedFollowUps => [.. _history.RejectedFollowUps];

    /// <summary>Whether a run's outcome is still retained.</summary>
    public bool Exists(in OutcomeRecord outcome) => _history.Exists(in outcome);

    /// <summary>
    /// Whether the store must keep the records of a finished job, apart from a large payload: its outcome has not
    /// expired, or its batch still needs its ID.
    /// </summary>
    public bool Retains(in OutcomeRecord outcome) => Exists(in outcome) || _batches.BatchOf(outcome.Seq) is not null;

    /// <summary>Whether a job was deleted after this outcome was written.</summary>
    public bool WasDeleted(in OutcomeRecord outcome) => _history.WasDeleted(in outcome);

    /// <summary>
    /// Returns the first outcome sequence number after the given number whose job was deleted, or 0 if there is none.
    /// Readers need this because history pages are not rewritten when a job is deleted.
    /// </summary>
    public long NextDeleted(long after) => _history.NextDeleted(after);

    /// <summary>
    /// Whether the store must keep a job's record: the job is live, is dead and can still be requeued, or is the
    /// template of a follow-up or schedule. Thread-safe.
    /// </summary>
    public bool NeedsJob(long seq) => _history.NeedsJob(seq);

    /// <summary>Whether the store must keep a job's outcome: the job is dead, or its follow-up is pending.</summary>
    public bool NeedsOutcome(long seq) => _history.NeedsOutcome(seq);

    /// <inheritdoc cref="RunHistory.HasPendingFollowUp"/>
    public bool HasPendingFollowUp(long seq) => _history.HasPendingFollowUp(seq);

    /// <summary>Whether this run is dead, and its payload is kept so that it can run again.</summary>
    public bool HasDeadPayload(long seq) => _history.HasDeadPayload(seq);

    /// <inheritdoc cref="RunHistory.MayBeRetained"/>
    public bool MayBeRetained(long number, long endedMs) => _history.MayBeRetained(number, endedMs);

    /// <summary>The outcomes not yet on an <see cref="OutcomePage"/>, oldest first.</summary>
    public OutcomeRef[] NewestOutcomes() => _history.NewestOutcomes();

    /// <inheritdoc cref="RunHistory.ListDead"/>
    public long ListDead(
        ReadOnlySpan<uint> numbers, long last, bool isOldestFirst, int runsMax, List<(long Seq, long Number)> into) =>
        _history.ListDead(numbers, last, isOldestFirst, runsMax, into);

    /// <inheritdoc cref="RunHistory.ListFollowUps"/>
    public IReadOnlyList<FollowUp> ListFollowUps(int countMax) => _history.ListFollowUps(countMax);
}
