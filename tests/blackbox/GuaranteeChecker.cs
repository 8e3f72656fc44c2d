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

/// <summary>Checks one guarantee of the documentation.</summary>
/// <param name="Page">The page that states it, relative to <c>docs</c> and without its extension.</param>
/// <param name="Words">The words with which the guarantee starts.</param>
internal sealed record GuaranteeRule(
    string Name, string Page, string Words, Func<Observations, IEnumerable<Finding>> Check);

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

/// <summary>Checks a history against the documentation, with one rule for each guarantee.</summary>
internal static class GuaranteeChecker
{
    private const string Core = "concepts/guarantees";
    private const string Schedules = "develop/recurring-jobs";
    private const string Combining = "develop/combining-jobs";
    private const string Children = "develop/children";

    public static IReadOnlyList<GuaranteeRule> Rules { get; } =
    [
        new("durable", Core, "An acknowledged submission", SubmissionRules.Durable),
        new("accounted", Core, "An accepted job exists", LifecycleRules.Accounted),
        new("idempotent", Core, "Resubmitting the same job ID", SubmissionRules.Idempotent),
        new("first-answer", Core, "A retried call", SubmissionRules.FirstAnswer),
        new("transactional", Core, "A job enqueued in your database transaction", OutboxRules.Transactional),
        new("exclusive-lease", Core, "Only one worker at a time", LeaseRules.ExclusiveLease),
        new("single-success", Core, "Only one success counts", LeaseRules.SingleSuccess),
        new("visible-rerun", Core, "A repeated run is visible", RerunRules.Visible),
        new("at-most-once", Core, "A job with one attempt", RerunRules.AtMostOnce),
        new("not-early", Core, "No job starts before", DueTimeRule.NotEarly),
        new("one-outcome", Core, "Every occurrence of a schedule", OccurrenceRule.OneOutcome),
        new("key-order", Core, "In an ordered queue", KeyOrderRule.InOrder),
        new("commit-order", "develop/outbox", "Outbox operations on one unique key", OutboxRules.CommitOrder),
        new("fresh-read", "develop/delayed-jobs", "`GetJob` reflects", ReadRule.Fresh),
        new("changes", "develop/delayed-jobs", "A confirmed cancel", ChangeRule.TakesEffect),
        new("removal", "develop/delayed-jobs", "A bulk cancel or delete starts", ChangeRule.StartsNothing),
        new("dead-jobs", "develop/retries", "A dead job can be requeued", AcceptedWorkRules.DeadJobsStay),
        new("inherited", "develop/retries", "An omitted setting", SettingsRule.Inherited),
        new("begun", "develop/unique-jobs", "A job that has begun", AcceptedWorkRules.BegunJobsFinish),
        new("liveness", "develop/delayed-jobs", "Every job finishes", LifecycleRules.Liveness),
        new("fixed-delay", Schedules, "Runs with a fixed delay", ScheduleRules.FixedDelay),
        new("restorable", Schedules, "An overwritten or deleted schedule", ScheduleRules.Restorable),
        new("schedule-set", Schedules, "A schedule set", ScheduleSetRule.FollowsNewestBuild),
        new("key-limits", "develop/concurrency", "A key's leases never exceed", KeyLimitRule.WithinLimits),
        new("paused", "develop/tenant-plans", "A paused key or queue", PauseRules.Paused),
        new("rate-limited", "develop/tenant-plans", "A rate-limited ack", PauseRules.RateLimited),
        new("saved-state", "develop/resumable-jobs", "An attempt receives", SavedStateRules.Latest),
        new("fenced-save", "develop/resumable-jobs", "No save is accepted", SavedStateRules.Fenced),
        new("step", "develop/resumable-jobs", "A finished step", StepRule.NotRepeated),
        new("signal", "develop/signals", "A wait has one answer", SignalRules.OneAnswer),
        new("sleep", "develop/signals", "A sleep or a timeout", SignalRules.NotEarly),
        new("dependency", Combining, "A dependent does not start", DependencyRules.NotBeforeDependencies),
        new("not-stranded", Combining, "A dependent is released", DependencyRules.NotStranded),
        new("suspension", Combining, "A suspended job", SuspensionRule.Resumed),
        new("one-child", Children, "Each child is created once", ChildRules.CreatedOnce),
        new("child-outcomes", Children, "A parent receives", ChildRules.Outcomes),
        new("cascade", Children, "The descendants of a cancelled parent", ChildRules.Cascade),
        new("capacity", Children, "A full namespace", CapacityRule.Drains),
        new("follow-up", Combining, "A follow-up", FollowUpRules.ExactlyOnce),
        new("batch-success", "develop/batches", "A batch's `on_success`", FollowUpRules.BatchSuccess),
        new("batch-idempotent", "develop/batches", "Adding a job ID", SubmissionRules.BatchIdempotent),
        new("quota", "operate/namespaces", "Job, byte and submission quotas", QuotaRule.SkipsNothing),
        new("deletion", "operate/namespaces", "A queue or namespace", DeletionRule.LeavesNoJob),
        new("identity", "operate/namespaces", "A new namespace inherits nothing", DeletionRule.InheritsNothing),
        new("isolation", "operate/namespaces", "A namespace is rejected only", AcceptedWorkRules.Isolated),
        new("erasure", "operate/erasure", "A complete erasure", ErasureRule.LeavesNothing),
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
