using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>A count of jobs whose cost is bounded, so it may be a lower bound.</summary>
/// <param name="Counts">The jobs counted.</param>
/// <param name="IsComplete">False if the count stopped before it had seen all jobs.</param>
public sealed record JobTally(JobCounts Counts, bool IsComplete)
{
    public long Total => Counts.Total;

    /// <summary>Whether it is certain that no job matches.</summary>
    public bool IsEmpty => IsComplete && Total == 0;

    /// <summary>The count in a sentence: <c>12 jobs</c> or <c>at least 12,000 jobs</c>.</summary>
    public string Text => $"{(IsComplete ? "" : "at least ")}{NumberText.Count(Total, "job")}";

    /// <summary>Counts the jobs that match a filter.</summary>
    /// <param name="view">The page.</param>
    /// <param name="filter">Which jobs to count.</param>
    /// <param name="callsMax">The maximum number of requests. The server limits the work of each.</param>
    /// <param name="withErrors">Whether to group the errors too.</param>
    public static Task<JobTally> ReadAsync(
        PageContext view, JobFilter filter, int callsMax = 1, bool withErrors = false) =>
        ReadAsync(view, filter, withErrors, (calls, _) => calls >= callsMax);

    /// <summary>Counts all jobs that match a filter, but stops once there are more than a limit.</summary>
    public static Task<JobTally> ReadUpToAsync(PageContext view, JobFilter filter, long limit) =>
        ReadAsync(view, filter, withErrors: false, (_, total) => total > limit);

    private static async Task<JobTally> ReadAsync(
        PageContext view, JobFilter filter, bool withErrors, Func<int, long, bool> isEnough)
    {
        ArgumentNullException.ThrowIfNull(view);
        using var stop = new CancellationTokenSource();
        var limit = new CountLimit(isEnough, stop);
        try
        {
            var counts = withErrors
                ? await view.Client.CountErrorsAsync(filter, limit, stop.Token)
                : await view.Client.CountAsync(filter, limit, stop.Token);
            return new JobTally(counts, IsComplete: true);
        }
        catch (OperationCanceledException) when (limit.SoFar is { } counts)
        {
            return new JobTally(counts, IsComplete: false);
        }
    }

    /// <summary>Counts the jobs of each tab that lists jobs.</summary>
    public static async Task<IReadOnlyDictionary<JobTab, JobTally>> ReadTabsAsync(PageContext view, JobListQuery query)
    {
        var counted = await Task.WhenAll(JobTab.ByState.Select(tab => ReadAsync(view, query.FilterOf(tab))));
        var tabs = JobTab.ByState.Zip(counted).ToDictionary();

        // A retry that is due or running has been counted in another tab too.
        var states = tabs.SelectMany(static tab => tab.Value.Counts.States
                .Where(state => tab.Key != JobTab.Retrying || state.Key == JobState.Scheduled))
            .GroupBy(static state => state.Key, static state => state.Value)
            .ToDictionary(static state => state.Key, static state => state.Sum());
        tabs[JobTab.All] = new JobTally(new JobCounts { States = states }, counted.All(static tab => tab.IsComplete));
        return tabs;
    }

    private sealed class CountLimit(Func<int, long, bool> isEnough, CancellationTokenSource stop)
        : IProgress<JobCounts>
    {
        private int _calls;

        public JobCounts? SoFar { get; private set; }

        public void Report(JobCounts value)
        {
            if (isEnough(++_calls, value.Total))
            {
                SoFar = value;
                stop.Cancel();
            }
        }
    }
}
