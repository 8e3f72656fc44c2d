using System.Globalization;

namespace Sched.Tests.BlackBox;

/// <summary>Something that a rule forbids, and the events that show it.</summary>
internal sealed record Finding(string Message, IEnumerable<(DateTimeOffset At, string Text)> Events)
{
    public Finding(string message, params JobHistory[] jobs)
        : this(message, jobs.Distinct().SelectMany(static job => job.Describe()))
    {
    }
}

/// <summary>Checks one row of <c>docs/concepts/guarantees.md</c>.</summary>
/// <param name="Row">The words with which the row starts.</param>
internal sealed record GuaranteeRule(string Name, string Row, Func<Observations, IEnumerable<Finding>> Check);

/// <summary>A rule's first finding.</summary>
/// <param name="Count">The number of all its findings.</param>
internal sealed record Violation(string Rule, Finding Finding, int Count)
{
    private const int MaxEvents = 40;

    public override string ToString() => string.Join(
        '\n',
        Finding.Events.OrderBy(static each => each.At).TakeLast(MaxEvents)
            .Select(static each => string.Create(
                CultureInfo.InvariantCulture, $"    {each.At:MM-dd HH:mm:ss.fff} {each.Text}"))
            .Prepend($"{Rule} ({Count}): {Finding.Message}"));
}

/// <summary>Checks a history against the guarantees page, with one rule for each row.</summary>
internal static class GuaranteeChecker
{
    /// <summary>The rules, in the order of the rows.</summary>
    public static IReadOnlyList<GuaranteeRule> Rules { get; } =
    [
        new("durable", "An acknowledged submission", SubmissionRules.Durable),
        new("idempotent", "Resubmitting the same job ID", SubmissionRules.Idempotent),
        new("transactional", "A job enqueued in your database transaction", OutboxRules.Transactional),
        new("commit-order", "Outbox operations on one unique key", OutboxRules.CommitOrder),
        new("accounted", "An accepted job exists", LifecycleRules.Accounted),
        new("exclusive-lease", "Only one worker at a time", LeaseRules.ExclusiveLease),
        new("single-success", "Only one success counts", LeaseRules.SingleSuccess),
        new("visible-rerun", "A repeated run is visible", RerunRules.Visible),
        new("at-most-once", "An `AT_MOST_ONCE` job", RerunRules.AtMostOnce),
        new("single-attempt", "A job with `max_attempts: 1`", RerunRules.SingleAttempt),
        new("not-early", "No job starts before", DueTimeRule.NotEarly),
        new("one-outcome", "Every occurrence of a schedule", OccurrenceRule.OneOutcome),
        new("fixed-delay", "Runs with a [fixed delay]", ScheduleRules.FixedDelay),
        new("quota", "Job, byte and submission [quotas]", QuotaRule.SkipsNothing),
        new("key-order", "In an [ordered queue]", KeyOrderRule.InOrder),
        new("key-limits", "A key's leases never exceed", KeyLimitRule.WithinLimits),
        new("paused", "A paused key or queue", PauseRules.Paused),
        new("rate-limited", "A rate-limited ack", PauseRules.RateLimited),
        new("saved-state", "An attempt receives", SavedStateRules.Latest),
        new("fenced-save", "No save is accepted", SavedStateRules.Fenced),
        new("dependency", "A [dependent]", DependencyRules.NotBeforeParents),
        new("not-stranded", "A dependent is released", DependencyRules.NotStranded),
        new("suspension", "A suspended job", SuspensionRules.Resumed),
        new("one-child", "A parent has one child", SuspensionRules.OneChildPerName),
        new("restorable", "An overwritten or deleted schedule", ScheduleRules.Restorable),
        new("follow-up", "A follow-up", FollowUpRules.ExactlyOnce),
        new("batch-success", "A batch's `on_success`", FollowUpRules.BatchSuccess),
        new("batch-idempotent", "Adding a job ID to the same batch", SubmissionRules.BatchIdempotent),
        new("fresh-read", "`GetJob` reflects", ReadRule.Fresh),
        new("liveness", "Every job finishes", LifecycleRules.Liveness),
    ];

    /// <summary>Checks a history that ends with the workload's final reads.</summary>
    public static Violation[] Check(History history)
    {
        var seen = new Observations(history);
        return
        [
            .. from rule in Rules
               let findings = rule.Check(seen).ToArray()
               where findings.Length > 0
               select new Violation(rule.Name, findings[0], findings.Length),
        ];
    }
}
