using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Simulator.Clock;
using JobSpec = Sched.V1.JobSpec;

namespace Sched.Tests.Simulation.World;

/// <summary>
/// A test case for <see cref="BlockSubmitTests"/>: a job, and the rejection that is expected when it is submitted on
/// its own.
/// </summary>
/// <param name="Job">The fields under test, applied on top of a job that has only a type.</param>
/// <param name="Reason">
/// The expected rejection reason; null if all jobs are accepted. At least one of the 64 submitted jobs must get it.
/// </param>
/// <param name="Field">The field whose value is invalid, if any.</param>
internal sealed record BlockSubmitCase(JobSpec Job, string? Reason = null, string? Field = null)
{
    /// <summary>The namespace's settings; null for a namespace that does not exist.</summary>
    public V1.PutNamespaceRequest? Namespace { get; init; } = new();

    /// <summary>Runs before the submit, with a client for the namespace.</summary>
    public Func<SchedClient, Task> Prepare { get; init; } = static _ => Task.CompletedTask;

    /// <summary>The fields of all other jobs in a mixed request, which contains <see cref="Job"/> only once.</summary>
    public JobSpec Others { get; init; } = new();

    /// <summary>False if the SDK's types cannot represent the job's values.</summary>
    public bool FitsSdk { get; init; } = true;
}

/// <summary>
/// The test cases: a valid and an invalid value for each field of a job, plus the rejections that depend on the
/// cluster's state.
/// </summary>
internal static class BlockSubmitCases
{
    /// <summary>The ID of the first job in requests that do not use the SDK.</summary>
    public const string FirstId = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f1800";

    private static readonly Duration Hour = new() { Seconds = 3_600 };
    private static readonly Duration Decade = new() { Seconds = 10 * 365 * 24 * 3_600 };
    private static readonly string TooLong = new('x', 201);

    public static Dictionary<string, BlockSubmitCase> All { get; } =
        Accepted().Select(static each => (each.Name, new BlockSubmitCase(each.Job)))
            .Concat(Invalid().Select(static each =>
                ($"invalid {each.Field}", new BlockSubmitCase(each.Job, ErrorReasons.InvalidField, each.Field)
                {
                    FitsSdk = each.Field is not ("due" or "delay" or "delivery" or "unique.scope"
                        or "unique.on_conflict" or "after.jobs" or "after.batches" or "after.on_failure"
                        or "on_success.after"),
                })))
            .Concat(Others())
            .ToDictionary();

    private static (string Name, JobSpec Job)[] Accepted() =>
    [
        ("no other field", new()),
        ("type", new() { Type = "other" }),
        ("queue", new() { Queue = "other" }),
        ("key", new() { Key = "tenant" }),
        ("future due", new() { Due = At(ProcessClock.Start.AddDays(1).AddTicks(1)) }),
        ("past due", new() { Due = At(ProcessClock.Start.AddMinutes(-1)) }),
        ("due before the cluster's epoch", new() { Due = At(DateTimeOffset.UnixEpoch) }),
        ("delay", new() { Delay = Hour }),
        ("negative delay", new() { Delay = -Hour }),
        ("priority", new() { Priority = 0 }),
        ("largest payload", new() { Payload = Bytes(65_536) }),
        ("large payload", new() { Payload = Bytes(60_000) }),
        ("content type", new() { ContentType = "text/plain" }),
        ("headers", new() { Headers = { ["b"] = "1", ["a"] = "2" } }),
        ("labels", new() { Labels = { ["team"] = "a" } }),
        ("attempts and age", new() { Retry = new() { MaxAttempts = 2, MaxAge = Hour } }),
        ("backoff", new() { Retry = new() { Backoff = Hour, BackoffMax = Hour } }),
        ("retry delays", new() { Retry = new() { Delays = { Hour } } }),
        ("delivery", new() { Delivery = V1.Delivery.AtMostOnce }),
        ("start deadline", new() { StartDeadline = Hour }),
        ("run timeout", new() { RunTimeout = Hour }),
        ("on_success", new() { OnSuccess = new() { Type = "next", Delay = Hour } }),
        ("on_dead", new() { OnDead = new() { Type = "next", Payload = Bytes(5_000) } }),
        ("runbook", new() { Runbook = "https://example.com/runbook" }),
        ("unique key that returns the existing job", Unique(V1.UniqueConflict.ReturnExisting)),
        ("unique key that replaces", Unique(V1.UniqueConflict.Replace)),
        ("unique key with a version", Versioned(V1.UniqueConflict.Latest)),
    ];

    private static (string Field, JobSpec Job)[] Invalid() =>
    [
        ("id", new() { Id = TooLong }),
        ("type", new() { Type = TooLong }),
        ("queue", new() { Queue = TooLong }),
        ("key", new() { Key = TooLong }),
        ("due", new() { Due = new Timestamp { Nanos = -1 } }),
        ("delay", new() { Delay = new Duration { Seconds = long.MaxValue } }),
        ("priority", new() { Priority = 8 }),
        ("content_type", new() { ContentType = TooLong }),
        ("headers", new() { Headers = { [""] = "1" } }),
        ("labels", new() { Labels = { ["a"] = new string('x', 4_097) } }),
        ("retry.max_attempts", new() { Retry = new() { MaxAttempts = 1_001 } }),
        ("retry.backoff", new() { Retry = new() { Backoff = Decade } }),
        ("retry.backoff_max", new() { Retry = new() { BackoffMax = Decade } }),
        ("retry.delays", new() { Retry = new() { Delays = { Enumerable.Repeat(Hour, 17) } } }),
        ("retry.max_age", new() { Retry = new() { MaxAge = Decade } }),
        ("delivery", new() { Delivery = (V1.Delivery)9 }),
        ("start_deadline", new() { StartDeadline = Decade }),
        ("run_timeout", new() { RunTimeout = Decade }),
        ("on_success.id", new() { OnSuccess = new() { Type = "next", Id = "mine" } }),
        ("on_dead.type", new() { OnDead = new() { Type = TooLong } }),
        ("unique.key", new() { Unique = new() { Key = TooLong } }),
        ("unique.scope", new() { Unique = new() { Key = "k", Scope = (V1.UniqueScope)9 } }),
        ("unique.on_conflict", new() { Unique = new() { Key = "k", OnConflict = (V1.UniqueConflict)9 } }),
        ("unique.version", Versioned(V1.UniqueConflict.Replace)),
        ("on_dead.unique.version", new() { OnDead = new(Versioned(V1.UniqueConflict.Latest)) { Type = "next" } }),
        ("runbook", new() { Runbook = TooLong }),
        ("after.jobs", new() { After = new() { Jobs = { "a", "a" } } }),
        ("after.batches", new() { After = new() { Batches = { TooLong } } }),
        ("after.on_failure", new() { After = new() { Jobs = { "a" }, OnFailure = (V1.DependencyFailure)9 } }),
        ("on_success.after", new() { OnSuccess = new() { Type = "next", After = new() { Jobs = { "a" } } } }),
    ];

    private static (string Name, BlockSubmitCase Case)[] Others() =>
    [
        ("id", new(new() { Id = "mine" }, ErrorReasons.JobIdReused)),
        ("priority of a follow-up", new(new() { OnDead = new() { Type = "next", Priority = 0 } })
        {
            Others = new() { OnDead = new() { Type = "next" } },
        }),
        ("payload too large", new(new() { Payload = Bytes(262_145) }, ErrorReasons.PayloadTooLarge, "payload")),
        ("payload too large with its follow-up", new(
            new() { Payload = Bytes(261_000), OnDead = new() { Type = "next", Payload = Bytes(2_000) } },
            ErrorReasons.PayloadTooLarge, "payload")),
        ("due out of range", new(new() { Delay = Decade + Decade + Decade + Decade }, ErrorReasons.DueOutOfRange)),
        ("dues that pass the last timestamp", new(
            new() { Due = At(DateTimeOffset.MaxValue.AddMilliseconds(-100)) }, ErrorReasons.InvalidField, "due")
        {
            FitsSdk = false,
        }),
        ("unique conflict", new(Unique(V1.UniqueConflict.Reject), ErrorReasons.UniqueConflict)),
        ("open batch", new(new() { Batch = "bills" }) { Prepare = static client => client.Batches.OpenAsync("bills") }),
        ("unknown batch", new(new() { Batch = "bills" }, ErrorReasons.BatchNotFound, "batch")),
        ("finished batch", new(new() { Batch = "bills" }, ErrorReasons.BatchDone)
        {
            Prepare = static async client =>
            {
                await client.Batches.OpenAsync("bills");
                await client.Batches.CloseAsync("bills");
            },
        }),
        ("dependencies", new(
            new() { After = new() { Jobs = { "first" }, Batches = { "bills" }, OnFailure = V1.DependencyFailure.Run } })
        {
            Prepare = static async client =>
            {
                await client.SubmitAsync(new JobRequest { Id = "first", Type = "other" });
                await client.Batches.OpenAsync("bills");
                await client.Batches.CloseAsync("bills");
            },
        }),
        ("unknown dependency", new(new() { After = new() { Jobs = { "first" } } }, ErrorReasons.JobNotFound)),
        ("id of another job", new(new(), ErrorReasons.JobIdReused)
        {
            Prepare = static client => client.SubmitAsync(new JobRequest { Id = $"{FirstId[..^1]}9", Type = "other" }),
        }),
        ("unknown namespace", new(new(), ErrorReasons.NamespaceNotFound) { Namespace = null }),
        ("unknown queue", new(new() { Queue = "other" }, ErrorReasons.QueueNotFound)
        {
            Namespace = new() { CreateQueues = false },
        }),
        ("job quota", Quota(new(), new() { Jobs = 20 })),
        ("submit quota", Quota(new(), new() { Submits = 5 })),
        ("byte quota", Quota(new(), new() { Bytes = 100 })),
        ("byte quota with follow-ups", Quota(
            new() { OnSuccess = new() { Type = "next", Payload = Bytes(1_500) } }, new() { Bytes = 50_000 })),
    ];

    private static BlockSubmitCase Quota(JobSpec job, V1.NamespaceLimits limits) =>
        new(job, ErrorReasons.QuotaExceeded) { Namespace = new() { Limits = limits } };

    private static JobSpec Unique(V1.UniqueConflict onConflict) =>
        new() { Unique = new() { Key = "k", Scope = V1.UniqueScope.WhilePending, OnConflict = onConflict } };

    private static JobSpec Versioned(V1.UniqueConflict onConflict) =>
        new() { Unique = new() { Key = "k", OnConflict = onConflict, Version = 7 } };

    private static Timestamp At(DateTimeOffset time) => Timestamp.FromDateTimeOffset(time);

    private static ByteString Bytes(int count) => ByteString.CopyFrom(new byte[count]);
}
