using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>Describes a filter in words: <c>failed jobs of queue 'mail' since 02:10Z</c>.</summary>
internal static class FilterText
{
    public static string Jobs(JobFilter filter, DateTimeOffset now) => Describe(filter, now, "jobs");

    /// <summary>Describes a filter with a job count: <c>1,204 failed jobs of queue 'mail'</c>.</summary>
    public static string Jobs(JobFilter filter, DateTimeOffset now, long count) =>
        $"{NumberText.Count(count)} {Describe(filter, now, count == 1 ? "job" : "jobs")}";

    private static string Describe(JobFilter filter, DateTimeOffset now, string noun)
    {
        string[] words =
        [
            filter.Failed ? "failed" : "",
            StatesOf(filter),
            filter.Running ? "running" : "",
            filter.Prefetched ? "prefetched" : "",
            noun,
            filter.WithoutFailed ? "that have not failed" : "",
            filter.Blocking ? "that block a key" : "",
            filter.MaybeDuplicated ? "that may have run twice" : "",
            Named(filter.DirectChildren ? "among the children of" : "among the descendants of", filter.Parent),
            Named("of batch", filter.Batch),
            Named("with an ID like", filter.IdPrefix is { } id ? $"{id}..." : null),
            Named("with an ID or key containing", filter.IdOrKeyContains),
            Named("of worker", filter.Worker),
            Named("of queue", filter.Queue),
            Named("of type", filter.Type),
            Named("of schedule", filter.Schedule),
            Named("with key", filter.Key),
            .. (filter.Labels ?? new Dictionary<string, string>())
                .Select(static label => $"with label {label.Key}={label.Value}"),
            Named("with the text", filter.Text),
            Named("with error", filter.Fingerprint),
            Named("with the payload", filter.Payload),
            filter.Since is { } since ? $"since {TimeText.Lately(since, now)}" : "",
            filter.Until is { } until ? $"until {TimeText.Lately(until, now)}" : "",
        ];
        return string.Join(' ', words.Where(static word => word.Length > 0));
    }

    private static string StatesOf(JobFilter filter) => filter.States switch
    {
        var states when states.SequenceEqual(JobStates.Live) => "unfinished",
        var states when states.SequenceEqual(JobStates.Waiting) => "waiting",
        var states when states.SequenceEqual(JobStates.Ended) => "finished",
        var states => string.Join(" or ", states.Select(JobOutput.Show)),
    };

    private static string Named(string what, string? name) => name is null ? "" : $"{what} '{name}'";
}
