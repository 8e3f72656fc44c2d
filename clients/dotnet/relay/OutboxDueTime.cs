namespace Sched.Sdk.Relay;

/// <summary>Keeps the time that a job spends in the outbox from extending its delay or its start deadline.</summary>
public static class OutboxDueTime
{
    // How far the application's clock may be ahead of the cluster's before a start deadline changes a key's order.
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromSeconds(2);

    // Extending a longer start deadline could exceed the cluster's limit of a year.
    private static readonly TimeSpan MaxExtendedDeadline = TimeSpan.FromDays(364);

    /// <summary>
    /// Returns the due time and start deadline of a job that has no due time. Returns null if it has no delay or start
    /// deadline: it then gets its due time from the cluster, so a skewed local clock cannot delay it.
    /// </summary>
    /// <param name="recorded">When the application recorded the job.</param>
    /// <param name="hasKey">Whether the job has a fairness key.</param>
    public static (DateTimeOffset Due, TimeSpan? StartDeadline)? Fix(
        DateTimeOffset recorded, TimeSpan? delay, TimeSpan? startDeadline, bool hasKey) => (delay, startDeadline) switch
        {
            ({ Ticks: > 0 } span, _) => (recorded + span, startDeadline),
            (_, null) => null,

            // The key's next job would overtake a job that is not yet due on arrival. So the due time is backdated,
            // and the start deadline is extended to end at the same time.
            (_, { Ticks: > 0 } deadline) when hasKey =>
                (recorded - MaxClockSkew, deadline < MaxExtendedDeadline ? deadline + MaxClockSkew : deadline),
            _ => (recorded, startDeadline),
        };
}
