using System.Text.Json.Nodes;
using Sched.Sdk;
using JobRow = Sched.Tests.Integration.Options.OptionCase<Sched.Sdk.JobRequest>;

namespace Sched.Tests.Integration.Options;

/// <summary>Test cases for every job option and for invalid combinations.</summary>
internal static class JobOptionCases
{
    /// <summary>An open batch that exists in every test namespace.</summary>
    public const string Batch = "open";

    /// <summary>A closed batch that exists in every test namespace.</summary>
    public const string DependencyBatch = "closed";

    /// <summary>The ID of a job that exists in every test namespace.</summary>
    public const string DependencyJob = "earlier";

    public static DateTimeOffset Future { get; } = new(2040, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static JobRequest Plain { get; } = new() { Type = "plain" };

    public static JobRow[] All { get; } =
    [
        new("id", """{"id": "chosen"}""", "--id chosen", job => job with { Id = "chosen" }),
        new("type", """{"type": "other"}""", "--type other", job => job with { Type = "other" }),
        new("queue", """{"queue": "mail"}""", "--queue mail", job => job with { Queue = "mail" }),
        new("key", """{"key": "tenant"}""", "--key tenant", job => job with { Key = "tenant" }),
        new("due", """{"due": "2040-01-01T09:00:00+09:00"}""", "--due 2040-01-01T09:00:00+09:00",
            job => job with { Due = Future.ToOffset(Hours(9)) }),
        new("delay", """{"delay": "2h"}""", "--due +2h", job => job with { Delay = Hours(2) }),
        new("priority", """{"priority": 0}""", "--priority 0", job => job with { Priority = 0 }),
        new("payload", """{"payload": "héllo"}""", "--payload héllo",
            job => job with { Payload = "héllo"u8.ToArray() }),
        new("content_type", """{"content_type": "text/csv"}""", null, job => job with { ContentType = "text/csv" }),
        new("headers", """{"headers": {"h": "a=b"}}""", "--header h=a=b",
            job => job with { Headers = new Dictionary<string, string> { ["h"] = "a=b" } }),
        new("labels", """{"labels": {"l": "1"}}""", "--label l=1",
            job => job with { Labels = new Dictionary<string, string> { ["l"] = "1" } }),
        new("retry.max_attempts", """{"retry": {"max_attempts": 3}}""", "--max-attempts 3",
            job => job with { Retry = new() { MaxAttempts = 3 } }),
        new("retry.backoff", """{"retry": {"backoff": "1500ms"}}""", "--backoff 1500ms",
            job => job with { Retry = new() { Backoff = TimeSpan.FromSeconds(1.5) } }),
        new("retry.backoff_max", """{"retry": {"backoff_max": "3h"}}""", "--backoff-max 3h",
            job => job with { Retry = new() { BackoffMax = Hours(3) } }),
        new("retry.delays", """{"retry": {"delays": ["2h", "1h"]}}""", "--retry-delays 2h,1h",
            job => job with { Retry = new() { Delays = [Hours(2), Hours(1)] } }),
        new("retry.max_age", """{"retry": {"max_age": "2d"}}""", "--max-age 2d",
            job => job with { Retry = new() { MaxAge = Hours(48) } }),
        new("delivery", """{"delivery": "AT_MOST_ONCE"}""", "--delivery at-most-once",
            job => job with { Delivery = Delivery.AtMostOnce }),
        new("start_deadline", """{"start_deadline": "4h"}""", "--start-deadline 4h",
            job => job with { StartDeadline = Hours(4) }),
        new("run_timeout", """{"run_timeout": "5h"}""", "--run-timeout 5h", job => job with { RunTimeout = Hours(5) }),
        new("on_success.type", """{"on_success": "next"}""", "--on-success next",
            job => job with { OnSuccess = new() { Type = "next" } }),
        new("on_dead.type", """{"on_dead": "alert"}""", "--on-dead alert",
            job => job with { OnDead = new() { Type = "alert" } }),
        new("unique.key", """{"unique": "a"}""", "--unique-key a", job => job with { Unique = new() { Key = "a" } }),
        new("unique.scope", """{"unique": {"key": "b", "scope": "WHILE_PENDING"}}""",
            "--unique-key b --unique-scope while-pending",
            job => job with { Unique = new() { Key = "b", Scope = UniqueScope.WhilePending } }),
        new("unique.on_conflict", """{"unique": {"key": "c", "on_conflict": "RETURN_EXISTING"}}""",
            "--unique-key c --unique-conflict return-existing",
            job => job with { Unique = new() { Key = "c", OnConflict = UniqueConflict.ReturnExisting } }),
        new("unique.version", """{"unique": {"key": "d", "on_conflict": "LATEST", "version": 7}}""", null,
            job => job with { Unique = new() { Key = "d", OnConflict = UniqueConflict.Latest, Version = 7 } }),
        new("runbook", """{"runbook": "wiki/job"}""", "--runbook wiki/job", job => job with { Runbook = "wiki/job" }),
        new("batch", """{"batch": "open", "id": "member"}""", "--batch open --id member",
            job => job with { Batch = Batch, Id = "member" }),
        new("after.jobs", """{"after": {"jobs": ["earlier"]}}""", "--after earlier",
            job => job with { After = WaitTargets.ForJobs(DependencyJob) }),
        new("after.batches", """{"after": {"batches": ["closed"]}}""", "--after-batch closed",
            job => job with { After = WaitTargets.ForBatch(DependencyBatch) }),
        new("after.on_failure", """{"after": {"jobs": ["earlier"], "on_failure": "RUN"}}""",
            "--after earlier --on-dependency-failure run",
            job => job with
            {
                After = WaitTargets.ForJobs(DependencyJob),
                OnDependencyFailure = DependencyFailure.Run,
            }),

        Invalid("unknown option", """{"dealy": "5m"}""", "--dealy 5m", null),
        Invalid("unknown nested option", """{"retry": {"attempts": 3}}""", null, null),
        Invalid("unknown delivery", """{"delivery": "ONCE"}""", "--delivery once",
            job => job with { Delivery = (Delivery)2 }),
        Invalid("no attempts", """{"retry": {"max_attempts": 0}}""", "--max-attempts 0",
            job => job with { Retry = new() { MaxAttempts = 0 } }),
        Invalid("due and delay", """{"due": "2040-01-01T00:00:00Z", "delay": "2h"}""", null,
            job => job with { Due = Future, Delay = Hours(2) }),
        Invalid(
            "pauses and backoff", """{"retry": {"delays": "1h", "backoff": "2h"}}""", "--retry-delays 1h --backoff 2h",
            job => job with { Retry = new() { Delays = [Hours(1)], Backoff = Hours(2) } }),
        Invalid("no dependencies", """{"after": {"on_failure": "RUN"}}""", "--on-dependency-failure run",
            job => job with { OnDependencyFailure = DependencyFailure.Run }),
        Invalid("header twice", """{"headers": {"h": ["a", "b"]}}""", "--header h=a --header h=b", null),
    ];

    public static TimeSpan Hours(int hours) => TimeSpan.FromHours(hours);

    /// <summary>Builds a complete job with the case's option set.</summary>
    public static JsonObject ToJob(this JobRow optionCase) => optionCase.AddTo(new() { ["type"] = Plain.Type });

    private static JobRow Invalid(string name, string json, string? flags, Func<JobRequest, JobRequest>? set) =>
        new(name, json, flags, set) { IsInvalid = true };
}
