using Sched.Engine;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks submits and cancels in the log: an ID identifies one job as long as its record exists (P6).
/// </summary>
internal sealed class SubmitRules(JobTable jobs, Counts counts)
{
    public void Check(JobSubmitted submitted, long index, long clockMs)
    {
        var job = jobs[submitted.Job];
        var known = job.Run;
        if (submitted.Predecessor > 0)
        {
            Follow(job, submitted);
        }

        if (submitted.Child is not null)
        {
            job.Ask(0);
        }

        Rule.Hold("P1", job.DueAt is not null, $"Nobody submitted {job.Name}.");
        job.Submits.Add((index, submitted.Code));
        switch (submitted.Code)
        {
            case ResultCode.Done:
                var isNew = known is null || known.HasExpired(clockMs);
                Rule.Hold("P6", isNew, $"Job {job.Name} was taken again; there is {known}.");
                jobs.Add(new RunFacts(job, jobs.QueueOf(submitted.Queue), submitted.Seq, submitted.DueMs));
                counts.Jobs++;
                counts.Dependents += submitted.HasDependencies ? 1 : 0;
                break;
            case ResultCode.Duplicate:
                Rule.Hold("P6", known?.Seq == submitted.Seq, $"Job {job.Name} is {submitted.Seq}; there is {known}.");
                counts.DuplicateSubmits++;
                break;
            case ResultCode.JobIdReused:
                Rule.Hold("P6", known is not null, $"Job {job.Name} was rejected as another, and there is none.");
                counts.ReusedIds++;
                break;
            case ResultCode.UniqueConflict or ResultCode.ReturnedExisting:
                counts.UniqueConflicts++;
                break;
        }
    }

    public void Check(JobChanged changed, long index)
    {
        var job = jobs[changed.Job];
        job.Changes.Add((index, changed.Code, changed.State));
        if (changed.Code == ResultCode.Done && changed.DueMs is { } dueMs)
        {
            // For a suspended run, this is only the timeout.
            var run = job.Run!;
            run.DueMs = run.Lease is { HasSuspended: true } ? Math.Min(run.DueMs, dueMs) : dueMs;
        }
    }

    public void Check(RunRequeued requeued, long clockMs)
    {
        // A run that was never leased has not failed, so it keeps its due time.
        var run = jobs.RunOf(requeued.Seq);
        run.DueMs = run.Lease is null ? run.DueMs : Math.Min(run.DueMs, clockMs);
    }

    // Records a follow-up job. No client submitted it, so the reference model checks instead that its predecessor's
    // outcome should have triggered it.
    private void Follow(JobFacts job, JobSubmitted submitted)
    {
        var isNew = submitted.FollowsBatch || jobs.RunOf(submitted.Predecessor).Job != job;
        Rule.Hold("P1", isNew, $"Job {job.Name} follows itself.");
        job.Ask(0);
        counts.FollowUps += submitted.Code == ResultCode.Done ? 1 : 0;
    }

    public void Check(JobCancelled cancelled, long index)
    {
        var job = jobs[cancelled.Job];
        job.Cancels.Add((index, cancelled.Code, cancelled.State));
        if (cancelled.State == RunState.Cancelled && job.Run?.Lease is { } lease)
        {
            lease.IsOver = true;
        }
    }
}
