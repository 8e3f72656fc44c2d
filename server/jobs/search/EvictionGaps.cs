using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Notices when a search misses finished jobs that a limit on their number has removed early.</summary>
internal sealed class EvictionGaps(Replica node, JobCondition condition)
{
    private readonly HistoryPages _pages = new(node);
    private long _checkedPage = -1;

    /// <summary>Jobs that finished until this time may be missing; null if no gap was found.</summary>
    public long? EvictedUntilMs { get; private set; }

    /// <summary>Call this, newest first, for the outcomes on history pages whose jobs are no longer retained.</summary>
    public async ValueTask NoteMissingOutcomeAsync(long number)
    {
        var pageNumber = OutcomePage.GetPageNumber(number);
        if (EvictedUntilMs is not null || pageNumber == _checkedPage
            || await _pages.ReadPageAsync(pageNumber) is not { Outcomes: { } outcomes } page
            || outcomes[number - OutcomePage.GetFirstOutcomeNumber(pageNumber)] is var outcome
                && !node.Host.Read(engine => engine.History.HasEvicted(outcome.QueueNumber))
            || outcome.State.IsFinalFailure()
            || !IsWithinRetention(outcome.QueueNumber, outcome.State, page.LastFinishedAtMs))
        {
            return;
        }

        // The job has finished after the previous page's last. If that is past the retention, so may the job be.
        _checkedPage = pageNumber;
        if (pageNumber == 0 || await _pages.ReadPageAsync(pageNumber - 1) is not { Outcomes: not null } previous
            || IsWithinRetention(outcome.QueueNumber, outcome.State, previous.LastFinishedAtMs))
        {
            EvictedUntilMs = page.LastFinishedAtMs;
        }
    }

    /// <summary>Call this if the search has ended at a history page that no longer exists.</summary>
    public async ValueTask NoteMissingPageAsync(long number)
    {
        var (isUnlisted, queues) = node.Host.Read(engine => (
            OutcomePage.GetFirstOutcomeNumber(number) <= engine.History.LastUnlistedOutcome,
            condition.ListQueues(engine)));
        var state = condition.StateMask == 1 << (int)RunState.Succeeded ? RunState.Succeeded : RunState.Cancelled;
        if (isUnlisted && await _pages.ReadPageAsync(number + 1) is { Outcomes: not null } oldest
            && Array.Exists(queues, queue => IsWithinRetention(queue, state, oldest.LastFinishedAtMs)))
        {
            EvictedUntilMs ??= oldest.LastFinishedAtMs;
        }
    }

    /// <summary>
    /// Returns the time until which a namespace may have retained jobs that no list has; null if it has none.
    /// </summary>
    public static async Task<long?> FindUnlistedUntilAsync(Replica node, string ns)
    {
        var (last, condition) = node.Host.Read(
            engine => (engine.History.LastUnlistedOutcome, JobCondition.FromFilter(null, ns, engine)));
        var gaps = new EvictionGaps(node, condition);
        if (last > 0)
        {
            await gaps.NoteMissingPageAsync(OutcomePage.GetPageNumber(last));
        }

        return gaps.EvictedUntilMs;
    }

    private bool IsWithinRetention(uint queue, RunState state, long finishedMs) => node.Host.Read(engine =>
        engine.Clock.NowMs - finishedMs
            < engine.Queues.GetView(queue).Retention.GetRetentionHours(state) * RetentionPolicy.HourMs);
}
