using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>A tab of the Jobs view.</summary>
/// <param name="Word">The value of the "state" parameter.</param>
/// <param name="Label">The tab's label.</param>
/// <param name="Description">What the tab lists.</param>
/// <param name="Filter">The conditions that select the tab's jobs.</param>
public sealed record JobTab(string Word, string Label, string Description, JobFilter Filter)
{
    public static JobTab All { get; } = new(
        "", "All", "Unfinished jobs first, then the most recently finished.", new());

    public static JobTab Scheduled { get; } = new(
        "scheduled", "Scheduled", "Due later, or waiting for other jobs. Jobs waiting for a retry are under Retrying.",
        new() { States = [JobState.Scheduled], WithoutFailed = true });

    public static JobTab Prefetched { get; } = new(
        "prefetched", "Prefetched", "Sent to a worker, and waiting there for a free slot.",
        new() { States = [JobState.Leased], Prefetched = true });

    public static JobTab Retrying { get; } = new(
        "retrying", "Retrying", "The last attempt failed. A retry that is due is also under Ready or Running.",
        new() { States = [JobState.Scheduled, JobState.Ready, JobState.Leased], Failed = true });

    public static JobTab Errors { get; } = new(
        "errors", "Errors", "Retrying, dead, unknown and expired jobs, grouped by job type and error.",
        new() { Failed = true });

    /// <summary>The tabs that list jobs by state. Every job is in one of them.</summary>
    public static IReadOnlyList<JobTab> ByState { get; } =
    [
        Scheduled,
        Of(JobState.Ready, "Due, and waiting for a worker or held back by a limit."),
        Prefetched,
        new("running", "Running", "A worker is running them now.",
            new() { States = [JobState.Leased], Running = true }),
        Retrying,
        Of(JobState.Succeeded, "Most recently finished first, within each queue's retention."),
        Of(JobState.Dead, "Out of attempts, or the error was non-retryable. They run again only if you requeue them."),
        Of(JobState.Unknown, "Their worker was lost, so they may or may not have run."),
        Of(JobState.Expired, "They did not start before their start deadline."),
        Of(JobState.Cancelled, "Cancelled, or replaced by a newer job with the same unique key."),
    ];

    public string Title => this == All ? "Jobs" : this == Errors ? "Errors" : $"{Label} jobs";

    /// <summary>Whether the tab has failed jobs that can be requeued.</summary>
    public bool IsFailed => Filter is { Failed: true } or { States: [JobState.Dead or JobState.Unknown] };

    /// <summary>Finds a tab by its "state" parameter; null if there is none.</summary>
    public static JobTab? Find(string word) => ByState.Append(All).Append(Errors)
        .FirstOrDefault(tab => tab.Word.Equals(word, StringComparison.OrdinalIgnoreCase));

    private static JobTab Of(JobState state, string description) =>
        new($"{state}".ToLowerInvariant(), $"{state}", description, new() { States = [state] });
}
