using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;

namespace Sched.Server.Schedules;

/// <summary>The failed runs of a schedule since its last success.</summary>
/// <param name="FirstFailure">The oldest of them that is known.</param>
/// <param name="LastSuccess">The run before them; default if it is unknown.</param>
/// <param name="IsComplete">False if there may be older failures.</param>
internal sealed record FailureStreak(FailureStreak.Run FirstFailure, FailureStreak.Run LastSuccess, bool IsComplete)
{
    // Limits the store reads for one schedule to 4 MB. A page holds the cluster's next 1,000 outcomes.
    private const int MaxPagesRead = 250;

    /// <summary>
    /// Combines two sources. The recent occurrences never expire, but they are few and omit triggered runs. The linked
    /// outcomes include every run, but only while it is retained.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="view">A schedule whose last run has failed.</param>
    public static async Task<FailureStreak> FindAsync(Replica node, ScheduleView view)
    {
        var (recent, linked) = (FromRecentOccurrences(view), await FromLinkedOutcomesAsync(node, view));
        return new FailureStreak(
            linked.FirstFailure.AtMs <= recent.FirstFailure.AtMs ? linked.FirstFailure : recent.FirstFailure,
            linked.LastSuccess.Seq != 0 ? linked.LastSuccess : recent.LastSuccess,
            linked.IsComplete || recent.IsComplete);
    }

    private static FailureStreak FromRecentOccurrences(ScheduleView view)
    {
        var failed = view.RecentRuns.LastOrDefault(
            entry => entry.FinalRunState.IsFinalFailure() && entry.FirstFireTimeMs > view.LastSucceededAtMs);
        var succeeded = view.RecentRuns.FirstOrDefault(static entry => entry.FinalRunState == RunState.Succeeded);
        return new FailureStreak(
            new Run(failed.RunSeq, failed.RunSeq == 0 ? view.LastFailedAtMs : failed.FirstFireTimeMs),
            new Run(succeeded.RunSeq, succeeded.FirstFireTimeMs),
            view.RecentRuns.Count < ScheduleView.MaxRecentRuns
                || view.RecentRuns[^1].FirstFireTimeMs <= view.LastSucceededAtMs);
    }

    private static async Task<FailureStreak> FromLinkedOutcomesAsync(Replica node, ScheduleView view)
    {
        var (failed, succeeded, isComplete) = await FollowLinksAsync(node, view);
        var jobs = await node.RecordReader.SelectJobsAsync(
            [failed, succeeded], static job => job.Occurrence?.FireTimeMs);
        var outcomes = await node.RecordReader.ReadOutcomesAsync([failed, succeeded]);
        if (jobs[failed] is not { } fireTimeMs || outcomes[1].FinishedMs > view.LastSucceededAtMs)
        {
            // The failed run has expired, or the success is that of a job whose batch has failed.
            return new FailureStreak(new Run(0, long.MaxValue), default, IsComplete: false);
        }

        // A run that overlapped the last success, or was requeued after it, counts from its failure.
        return new FailureStreak(
            new Run(failed, fireTimeMs >= view.LastSucceededAtMs ? fireTimeMs : outcomes[0].FinishedMs),
            jobs[succeeded] is { } succeededMs ? new Run(succeeded, succeededMs) : default,
            isComplete);
    }

    private static async Task<(long Failed, long Succeeded, bool IsComplete)> FollowLinksAsync(
        Replica node, ScheduleView view)
    {
        var (pages, page, pagesRead, failed) = (new HistoryPages(node), default(OutcomePage), 0, 0L);
        for (var number = node.Host.Read(engine => engine.Schedules.GetNewestOutcomeNumber(view.Seq)); number > 0;)
        {
            if (page.Outcomes is null || page.PageNumber != OutcomePage.GetPageNumber(number))
            {
                await node.Scheduler.YieldAsync();
                page = pagesRead++ < MaxPagesRead
                    ? await pages.ReadPageAsync(OutcomePage.GetPageNumber(number))
                    : default;
            }

            if (page.Outcomes?[number - OutcomePage.GetFirstOutcomeNumber(page.PageNumber)] is not { } outcome)
            {
                return (failed, 0, IsComplete: false);
            }

            // The links continue with the runs of a deleted schedule that had this name.
            if (outcome.RunSeq < view.Seq || outcome.State == RunState.Succeeded)
            {
                return (failed, outcome.RunSeq < view.Seq ? 0 : outcome.RunSeq, IsComplete: true);
            }

            failed = outcome.State.IsFinalFailure() ? outcome.RunSeq : failed;
            number = outcome.PreviousOutcomeDistance == 0 ? 0 : number - outcome.PreviousOutcomeDistance;
        }

        return (failed, 0, IsComplete: true);
    }

    /// <param name="Seq">The run's sequence number; 0 if it is unknown.</param>
    /// <param name="AtMs">Its fire time, or else when it finished.</param>
    internal readonly record struct Run(long Seq, long AtMs);
}
