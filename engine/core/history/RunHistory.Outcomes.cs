using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The outcomes of all runs, in finish order. An outcome's sequence number is its position in this list. Full pages are
/// in the store; the newest outcomes are in memory.
/// </summary>
internal sealed partial class RunHistory
{
    private readonly TicketList _newestOutcomes = new(pool);

    // The sequence numbers of outcomes whose jobs were deleted. They are tracked here because history pages are not
    // rewritten when a job is deleted.
    private readonly SeqBits _deletedOutcomes = new();

    // Each clock rewind starts a new segment of the history. Reads must check every segment, so only this many are
    // tracked; older segments are treated as expired.
    private const int SegmentsMax = 64;

    /// <summary>
    /// The number of the first history page written after each clock rewind, oldest first. Page timestamps are
    /// monotonic only between rewinds.
    /// </summary>
    public List<long> SegmentStarts { get; } = [];

    /// <summary>Starts a new history segment after a clock rewind.</summary>
    public void BeginSegment()
    {
        SegmentStarts.Add(OutcomePage.PageOf(LastOutcome + 1));
        SegmentStarts.RemoveRange(0, Math.Max(0, SegmentStarts.Count - SegmentsMax));
    }

    /// <summary>The outcomes not yet written to a history page, oldest first.</summary>
    public OutcomeRef[] NewestOutcomes()
    {
        var outcomes = new OutcomeRef[_newestOutcomes.Count];
        var i = 0;
        foreach (var (high, low) in _newestOutcomes)
        {
            outcomes[i++] = new OutcomeRef(high, low);
        }

        return outcomes;
    }

    /// <summary>The <c>NumberInCluster</c> of the next outcome whose job was deleted; 0 if there is none.</summary>
    public long NextDeleted(long after) => _deletedOutcomes.Next(after);

    /// <summary>Whether the job was deleted after this outcome was written.</summary>
    public bool WasDeleted(in OutcomeRecord outcome) =>
        outcome is { IsDeleted: false, NumberInCluster: > 0 } && _deletedOutcomes[outcome.NumberInCluster];

    /// <summary>
    /// Deletes a finished job that is not dead. The outcome is retained for at least an hour, so that the job's ID
    /// stays reserved.
    /// </summary>
    public void Delete(in OutcomeRecord outcome)
    {
        Invariant.Holds(!outcome.State.IsFinalFailure());
        _deletedOutcomes.Set(outcome.NumberInCluster);
        queues[outcome.Queue].KeepUntil(entry.SteadyMs + Limits.HistoryKeptMsMin);
        reads.Put(outcome with
        {
            IsDeleted = true,
            Detail = default,
            ExpiresMs = Math.Max(outcome.ExpiresMs, entry.SteadyMs + Limits.HistoryKeptMsMin),
        });
    }

    /// <summary>Whether any outcome on a page may still be retained.</summary>
    /// <param name="number">Sequence number of the page's last outcome.</param>
    /// <param name="endedMs">When the page's last run finished.</param>
    public bool MayBeRetained(long number, long endedMs) =>
        Math.Min(entry.SteadyMs, entry.ClockMs) - endedMs
            < (number > OutcomeFloor ? queues.LongestHistoryMs : Limits.HistoryKeptMsMin);

    private void AppendToPage(in OutcomeRecord outcome, long previous)
    {
        var state = outcome.IsDeleted ? RunState.None : outcome.State;
        var isKeptLonger = outcome.KeptHours > queues[outcome.Queue].History.HoursOf(outcome.State);
        var reference = new OutcomeRef(
            outcome.Seq, state, outcome.Queue, previous == 0 ? 0 : LastOutcome - previous, isKeptLonger);
        _newestOutcomes.Append(new Ticket(reference.High, reference.Low));
        if (LastOutcome % OutcomePage.Size == 0)
        {
            reads.Put(new OutcomePage(OutcomePage.PageOf(LastOutcome), entry.ClockMs, NewestOutcomes()));
            _newestOutcomes.Clear();
        }
    }
}
