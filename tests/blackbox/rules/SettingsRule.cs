using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>No put and no job changes the queues' number of attempts by omitting it.</summary>
internal static class SettingsRule
{
    public static IEnumerable<Finding> Inherited(Observations seen) => CheckQueues(seen).Concat(
        from job in seen.Jobs
        where job.Spec.Retry is { MaxAttempts: 0 } && job.Runs.Exists(static run => run.Attempt > Queues.MaxAttempts)
        select new Finding($"The job {job.Id} had more attempts than its queue allows.", job));

    private static IEnumerable<Finding> CheckQueues(Observations seen) =>
        from list in seen.CallsOf<ListQueuesRequest>()
        from queue in (list.Call.Response as ListQueuesResponse)?.Queues ?? []
        where Queues.Shared.Contains(queue.Name) && queue.Retry?.MaxAttempts != Queues.MaxAttempts
        select new Finding(
            $"The queue {queue.Name} has lost its retry policy.",
            seen.CallsOf<PutQueueRequest>().Select(static put => (put.Call.Start, put.Call.Describe())));
}
