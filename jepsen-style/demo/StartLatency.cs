using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.JepsenStyle.Demo;

/// <summary>How long jobs took to start, in milliseconds.</summary>
internal sealed record StartLatency(int Jobs, double P50Ms, double P99Ms, double MaxMs)
{
    /// <summary>From the due time to the first start, for jobs whose due time in microseconds matches.</summary>
    public static StartLatency SinceDue(Observations seen, Func<long, bool> isSelected) => Of(
        from job in seen.Jobs
        where job is { Spec.Due: not null, Runs.Count: > 0 }
        let dueUs = WallClock.UsOf(job.Spec.Due.ToDateTimeOffset())
        where isSelected(dueUs)
        select WallClock.UsOf(job.Runs.Min(static run => run.Start)) - dueUs);

    /// <summary>From a worker's death to the next start of each of its jobs, including the prefetched jobs.</summary>
    /// <param name="deathsUs">The time of death of each killed worker, by name.</param>
    public static StartLatency SinceDeath(Observations seen, IReadOnlyDictionary<string, long> deathsUs) => Of(
        from job in seen.Jobs
        from lease in job.Final?.History ?? []
        where lease.Outcome is AttemptOutcome.WorkerLost or AttemptOutcome.WorkerLostBeforeStart
        let next = job.Runs.Find(run => run.Token > lease.FencingToken)

        // Leases that had expired before the worker died do not count.
        where deathsUs.TryGetValue(lease.Worker, out var deathUs) && next?.Start > WallClock.At(deathUs)
        select WallClock.UsOf(next!.Start) - deathsUs[lease.Worker]);

    private static StartLatency Of(IEnumerable<long> timesUs)
    {
        long[] sorted = [.. timesUs.Order()];
        return new(sorted.Length, Percentile.Ms(sorted, 50), Percentile.Ms(sorted, 99), Percentile.Ms(sorted, 100));
    }
}
