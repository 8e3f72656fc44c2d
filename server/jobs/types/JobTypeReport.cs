using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// Computes stats per job type from retained jobs. The engine does not know job types, so it has no counters for them.
/// </summary>
internal static class JobTypeReport
{
    public const long DefaultWindowMs = 3_600_000;

    // Retrying jobs are read in this many steps of this many jobs.
    private const int MaxRetryingScanSteps = 10;
    private const int RetryingJobsPerStep = 100;

    /// <summary>Selects the retrying jobs of a queue, or of all queues if the name is empty.</summary>
    public static JobFilter CreateRetryingFilter(string queue) => new()
    {
        Queue = queue,
        Failed = true,
        States = { JobState.Scheduled, JobState.Ready, JobState.Leased },
    };

    /// <param name="node">The node.</param>
    /// <param name="condition">
    /// The condition for <see cref="CreateRetryingFilter"/>, which also selects the queues.
    /// </param>
    /// <param name="windowMs">The length of each window.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public static async Task<GetJobTypeStatsResponse> ComputeStatsAsync(
        Replica node, JobCondition condition, long windowMs, long epochUnixMs)
    {
        var (queues, newest) =
            node.Host.Read(engine => (condition.ListQueues(engine), engine.History.LastOutcomeNumber));
        var sampler = new WindowSampler(node, [.. queues], epochUnixMs);
        var end = new HistoryPosition(node.Runtime.NowMs, newest + 1);
        var middle = await sampler.FindHistoryPositionAsync(end.TimeMs - windowMs);
        var current = await sampler.SampleWindowAsync(middle, end);
        var previous = await sampler.SampleWindowAsync(
            await sampler.FindHistoryPositionAsync(middle.TimeMs - windowMs), middle);
        var (retrying, isPartial) = await CountRetryingAsync(node, condition);
        var (currentByType, previousByType) = (SummarizeByType(current.Jobs), SummarizeByType(previous.Jobs));
        return new GetJobTypeStatsResponse
        {
            Current = current.Window,
            Previous = previous.Window,
            IsRetryingPartial = isPartial,
            JobTypes =
            {
                currentByType.Keys.Union(previousByType.Keys).Union(retrying.Keys)
                    .Select(type => new JobTypeStats
                    {
                        Type = type,
                        Current = currentByType.GetValueOrDefault(type),
                        Previous = previousByType.GetValueOrDefault(type),
                        Retrying = retrying.GetValueOrDefault(type),
                    })
                    .OrderByDescending(static type => type.Current?.Succeeded + type.Current?.Dead)
                    .ThenBy(static type => type.Type, StringComparer.Ordinal),
            },
        };
    }

    private static Dictionary<string, JobTypeWindow> SummarizeByType(SampledJob[] jobs) => jobs
        .GroupBy(static job => job.Type)
        .ToDictionary(static type => type.Key, static type => JobTypeSummary.Summarize([.. type]));

    private static async Task<(Dictionary<string, long> Counts, bool IsPartial)> CountRetryingAsync(
        Replica node, JobCondition condition)
    {
        var (search, counts) = (new JobSearch(node, condition, default), new Dictionary<string, long>());
        for (var step = 0; step < MaxRetryingScanSteps && search.ResumeCursor is not null; step++)
        {
            foreach (var job in await search.FindNextMatchesAsync(RetryingJobsPerStep))
            {
                var type = JobBody.Read(job.Job.Spec.Body).Type;
                counts[type] = counts.GetValueOrDefault(type) + 1;
            }
        }

        return (counts, search.ResumeCursor is not null);
    }
}
