using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>Submits numbered jobs in large requests, in the order of their numbers.</summary>
internal static class BulkLoad
{
    public const int JobsPerRequest = 1_000;

    private const int Callers = 4;

    /// <summary>Submits the jobs with the numbers 0 to <paramref name="jobs"/> - 1.</summary>
    /// <param name="duration">The time over which the requests are spread; zero for as fast as possible.</param>
    /// <exception cref="SchedException">A job was rejected.</exception>
    public static Task SubmitAsync(
        SchedClient client, int jobs, Func<int, JobRequest> newJob, TimeSpan duration, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        return Parallel.ForEachAsync(
            Enumerable.Range(0, jobs).Chunk(JobsPerRequest),
            new ParallelOptions { MaxDegreeOfParallelism = Callers, CancellationToken = cancellation },
            async (numbers, stop) =>
            {
                var wait = (duration * numbers[0] / jobs) - TimeProvider.System.GetElapsedTime(start);
                await Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, stop);
                var results = await client.TrySubmitManyAsync([.. numbers.Select(newJob)], stop);
                if (results.FirstOrDefault(static result => result.Error is not null)?.Error is { } rejected)
                {
                    throw rejected;
                }
            });
    }
}
