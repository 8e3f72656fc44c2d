using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>The part of a history that concerns one fairness key in <see cref="Queues.Plain"/>.</summary>
internal sealed class KeyHistory
{
    private KeyHistory(Observations seen, string name, JobHistory[] jobs)
    {
        (Name, Jobs) = (name, jobs);
        var put = seen.CallsOf<PutKeyOverrideRequest>().FirstOrDefault(each => each.Request.Key == name);
        (Override, OverrideRequested) = (put.Request?.Limits, put.Call?.Start ?? DateTimeOffset.MaxValue);
        var queue = seen.CallsOf<PutQueueRequest>().FirstOrDefault(static each => each.Request.Name == Queues.Plain);
        MaxConcurrency = Override is { MaxConcurrency: > 0 }
            ? Override.MaxConcurrency
            : queue.Request?.Limits?.MaxConcurrencyPerKey ?? 0;
    }

    public string Name { get; }

    /// <summary>The jobs with this key that a read found, in any queue.</summary>
    public JobHistory[] Jobs { get; }

    public KeyLimits? Override { get; }

    public DateTimeOffset OverrideRequested { get; }

    /// <summary>The effective limit; 0 for none.</summary>
    public int MaxConcurrency { get; }

    public IEnumerable<(JobHistory Job, HandlerRun Run)> Runs =>
        from job in Jobs from run in job.Runs where run.Queue == Queues.Plain select (job, run);

    public static IEnumerable<KeyHistory> AllOf(Observations seen) =>
        from job in seen.Jobs
        where job.Final is { Spec.Key.Length: > 0 }
        group job by job.Final!.Spec.Key into jobs
        select new KeyHistory(seen, jobs.Key, [.. jobs]);
}
