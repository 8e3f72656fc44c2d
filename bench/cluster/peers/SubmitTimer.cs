namespace Sched.ClusterBench.Peers;

/// <summary>Times the submissions of a single caller.</summary>
internal static class SubmitTimer
{
    /// <param name="submitAsync">Submits the job with the given number.</param>
    public static async Task<SubmitStats> RunAsync(double seconds, Func<int, Task> submitAsync)
    {
        List<double> timesMs = [];
        var first = TimeProvider.System.GetTimestamp();
        do
        {
            var start = TimeProvider.System.GetTimestamp();
            await submitAsync(timesMs.Count);
            timesMs.Add(TimeProvider.System.GetElapsedTime(start).TotalMilliseconds);
        }
        while (TimeProvider.System.GetElapsedTime(first).TotalSeconds < seconds);

        return new SubmitStats(timesMs.Count, Summary.Of(timesMs).Median);
    }
}
