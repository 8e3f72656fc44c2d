using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Submission of job blocks.</summary>
internal sealed partial class SubmitHandler
{
    /// <summary>Submits a block of jobs as a whole. If that is not possible, submits the jobs one by one.</summary>
    public Result Submit(SubmitBlock submit) =>
        TryAcceptBlock(submit) is { } results ? new Result(ResultCode.Done, results, []) : Submit(submit.Split());

    // Accepts the whole block, or returns null without changing any state.
    private ItemResult[]? TryAcceptBlock(SubmitBlock submit)
    {
        var (jobs, policy) = (submit.Jobs, -1);
        if (!CommandBounds.IsValid(jobs)
            || MayExpireOnArrival(jobs)
            || !queues.TryFindNamespace(submit.Namespace, out var ns)
            || !HasCapacityFor(ns, jobs)
            || answers.HasAny(ns.Number, submit.Call, jobs)
            || lookup.IsAnyIdInUse(ns.Number, jobs, out var firstName)
            || queues.FindOrCreateQueue(ns, submit.Queue, out var queue) != ResultCode.Done
            || (jobs.SharedSpec.Policy is { } requested
                && !runs.Policies.TryInternPolicy(ns.Number, requested, out policy)))
        {
            return null;
        }

        ns.ChargeSubmitRate(entry.SteadyMs, jobs.Count);
        return runFactory.CreateRuns(queues[queue], jobs, firstName, policy);
    }

    // No job of a block is due before the block's due time.
    private bool MayExpireOnArrival(JobBlock jobs) =>
        entry.Rules.ExpiresLateArrivals && !jobs.DueIsDelay && jobs.SharedSpec.StartDeadlineMs > 0
        && jobs.DueMs <= entry.ClockMs - jobs.SharedSpec.StartDeadlineMs;

    private bool HasCapacityFor(NamespaceState ns, JobBlock jobs)
    {
        var (bytes, maxOffsetMs) = (0L, 0L);
        for (var i = 0; i < jobs.Count; i++)
        {
            bytes += 1L << Ticket.SizeClassOf(jobs.GetJobBytes(i));
            maxOffsetMs = Math.Max(maxOffsetMs, jobs.GetDueOffsetMs(i));
        }

        return jobs.DueMs is >= 0 and <= Limits.MaxDueMs
            && entry.ResolveDueMs(jobs.DueMs, jobs.DueIsDelay) + maxOffsetMs <= Limits.MaxDueMs
            && HasClusterCapacity(ns, jobs.Count)
            && ns.HasCapacityForJobs(jobs.Count, bytes, entry.SteadyMs);
    }
}
