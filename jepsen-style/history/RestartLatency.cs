using Sched.Sdk;

namespace Sched.JepsenStyle.History;

/// <summary>Measures how soon the jobs of killed workers start again.</summary>
internal static class RestartLatency
{
    /// <summary>
    /// Returns how long after a worker's death each of its jobs started again, in ascending order. Includes prefetched
    /// jobs.
    /// </summary>
    /// <param name="deathsUs">The time of death of each killed worker, by name.</param>
    public static long[] TimesUs(RunHistories histories, IReadOnlyDictionary<string, long> deathsUs)
    {
        var times = new List<long>();
        foreach (var run in histories.All)
        {
            foreach (var lease in run.Stored?.History.Where(HasVanished) ?? [])
            {
                // Leases that had expired before the worker died do not count.
                if (deathsUs.TryGetValue(lease.Worker, out var deathUs)
                    && run.NextStart(lease.FencingToken) is { } next
                    && next.WallUs > deathUs)
                {
                    times.Add(next.WallUs - deathUs);
                }
            }
        }

        return [.. times.Order()];
    }

    private static bool HasVanished(JobAttempt lease) =>
        lease.Outcome is AttemptOutcome.WorkerLost or AttemptOutcome.WorkerLostBeforeStart;
}
