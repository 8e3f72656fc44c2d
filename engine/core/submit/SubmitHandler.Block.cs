using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Submission of job blocks.</summary>
internal sealed partial class SubmitHandler
{
    /// <summary>Submits a block of jobs as a whole. If that is not possible, submits the jobs one by one.</summary>
    public Result Submit(SubmitBlock submit) =>
        TryAccept(submit) is { } results ? new Result(ResultCode.Done, results, []) : Submit(submit.Split());

    // Accepts the whole block, or returns null without changing any state.
    private ItemResult[]? TryAccept(SubmitBlock submit)
    {
        var (jobs, policy) = (submit.Jobs, -1);
        if (!CommandBounds.IsValid(jobs)
            || !queues.TryFindNamespace(submit.Namespace, out var space)
            || !HasCapacityFor(space, jobs)
            || lookup.IsAnyIdInUse(space.Number, jobs, out var firstName)
            || queues.FindOrCreate(space, submit.Queue, out var queue) != ResultCode.Done
            || (jobs.Spec.Policy is { } requested && !runs.Policies.TryAcquire(space.Number, requested, out policy)))
        {
            return null;
        }

        space.CountSubmits(entry.SteadyMs, jobs.Count);
        return runFactory.Accept(queues[queue], jobs, firstName, policy);
    }

    private bool HasCapacityFor(NamespaceState space, JobBlock jobs)
    {
        var (bytes, lastMs) = (0L, 0L);
        for (var i = 0; i < jobs.Count; i++)
        {
            bytes += 1L << Ticket.SizeClassOf(jobs.BytesAt(i));
            lastMs = Math.Max(lastMs, jobs.DueOffsetAt(i));
        }

        return jobs.DueMs is >= 0 and <= Limits.DueMsMax
            && entry.DueOf(jobs.DueMs, jobs.DueIsDelay) + lastMs <= Limits.DueMsMax
            && runs.Live.Count + jobs.Count <= Limits.JobsMax
            && space.HasCapacityFor(jobs.Count, bytes, entry.SteadyMs);
    }
}
