using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Quotas reject submissions, but not the jobs that the cluster creates.</summary>
internal static class QuotaRule
{
    public static IEnumerable<Finding> SkipsNothing(Observations seen)
    {
        if (seen.CallsOf<PutNamespaceRequest>().FirstOrDefault().Request?.Limits is not { } limits)
        {
            return [];
        }

        var peak = PeakOfUnfinished(seen);
        return FollowUpRules.FindMissing(seen).Concat(
            from schedule in seen.Schedules
            where schedule.Final is not null && schedule.TotalOf(OccurrenceOutcome.SkippedQuota) > 0
                && (limits.Jobs == 0 || peak <= 2 * limits.Jobs)
            select new Finding(
                $"{schedule.Name} skipped a run with at most {peak} unfinished jobs, and the quotas {limits}.",
                schedule.Describe()));
    }

    // An upper bound for the jobs that count against the quota at any time. Each batch reserves two.
    private static int PeakOfUnfinished(Observations seen)
    {
        Job[] jobs = [.. seen.Jobs.Select(static job => job.Final).OfType<Job>()];
        var batches = seen.CallsOf<OpenBatchRequest>().DistinctBy(static each => each.Request.Name).Count();
        var (count, peak) = (2 * batches, 0);
        var steps = jobs.Select(static job => (At: job.SubmittedAt, Change: 1)).Concat(
            from job in jobs
            where job.FinishedAt is not null && !seen.HadWrongClocks
            select (At: job.FinishedAt, Change: -1));
        foreach (var step in steps.OrderBy(static each => each.At))
        {
            peak = Math.Max(peak, count += step.Change);
        }

        return peak;
    }
}
