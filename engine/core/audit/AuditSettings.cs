using System.Globalization;

namespace Sched.Engine;

/// <summary>
/// Captures the settings that a command changes, for a before-and-after diff in the audit log. Settings missing here
/// are not audited.
/// </summary>
internal sealed class AuditSettings(ApplyContext entry, QueueTable queues, ZoneTable zones, BulkTable bulk)
{
    private static readonly (LimitKinds Kind, string Name)[] LimitNames =
    [
        (LimitKinds.Concurrency, "max_concurrency"), (LimitKinds.Rate, "rate"),
        (LimitKinds.KeyConcurrency, "max_concurrency_per_key"), (LimitKinds.KeyRate, "key_rate"),
    ];

    /// <summary>Returns null if the command changes no settings or its target does not exist.</summary>
    public AuditSetting[]? Of(Command command) =>
        AllOf(command) is { } all ? [.. all.Where(static setting => setting.Value.Length > 0)] : null;

    private AuditSetting[]? AllOf(Command command) => command switch
    {
        PutNamespace put => OfNamespace(put.Name),
        PutQueue put => OfQueue(put.Namespace, put.Name),
        PauseQueue pause => OfQueue(pause.Namespace, pause.Name),
        StartBulkOperation start => OfBulkOperation(start.Namespace, start.Id),
        StopBulkOperation stop => OfBulkOperation(stop.Namespace, stop.Id),
        InstallTimeZoneData => [new("version", zones.File.Version), new("installation", Text(zones.File.Number))],
        StepTime or RewindTime => [new("corrected_by", Span(entry.SteppedMs))],
        ResumeCluster => [new("held_leases", Text(entry.IsPaused))],
        _ => null,
    };

    private AuditSetting[]? OfNamespace(string name) => !queues.TryFindNamespace(name, out var space) ? null :
    [
        new("create_queues", Text(space.CreateQueues)),
        new("min_schedule_interval", Span(space.ScheduleIntervalMs)),
        new("max_queues", Unless(NamespaceLimits.Default.Queues, space.MayHave.Queues)),
        new("max_schedules", Unless(NamespaceLimits.Default.Schedules, space.MayHave.Schedules)),
        new("max_jobs", Unless(NamespaceLimits.Default.Jobs, space.MayHave.Jobs)),
        new("max_bytes", Unless(NamespaceLimits.Default.PayloadBytes, space.MayHave.PayloadBytes)),
        new("max_submits", Unless(NamespaceLimits.Default.SubmitsPerSecond, space.MayHave.SubmitsPerSecond)),
    ];

    private AuditSetting[]? OfQueue(string spaceName, string name)
    {
        if (!queues.TryFindNamespace(spaceName, out var space) || !space.Queues.TryGetValue(name, out var number))
        {
            return null;
        }

        var queue = queues[number];
        var (retry, limits) = (queue.Defaults, queue.Limits);
        return
        [
            new("paused", queue.IsPaused ? Text(true) : ""),
            new("note", queue.Note),
            new("max_attempts", Count(retry.MaxAttempts)),
            new("backoff", Span(retry.BackoffMs)),
            new("backoff_max", Span(retry.BackoffMaxMs)),
            new("retry_delays", string.Join(' ', retry.Delays.Ms.ToArray().Select(Span))),
            new("max_age", Span(retry.MaxAgeMs)),
            new("run_timeout", retry.RunTimeoutMs == RunPolicy.NoLimitMs ? "none" : Span(retry.RunTimeoutMs)),
            new("max_concurrency", Count(limits.All.MaxConcurrency)),
            new("rate", Text(limits.All.Rate)),
            new("max_concurrency_per_key", Count(limits.PerKey.MaxConcurrency)),
            new("key_rate", Text(limits.PerKey.Rate)),
            new("declared_limits", Text(queue.Declared)),
            new("retention", Span(queue.History.SucceededHours * RetentionPolicy.HourMs)),
            new("failed_retention", Span(queue.History.FailedHours * RetentionPolicy.HourMs)),
            new("aging", Span(queue.AgingMs)),
            new("ordering", queue.Ordering == KeyOrdering.None ? "" : Word(queue.Ordering)),
        ];
    }

    private AuditSetting[]? OfBulkOperation(string space, string id) => bulk.Find(space, id) is not { } change ? null :
    [
        new("change", Word(change.Command.Change.Kind)),
        new("to", change.Command.Change.Queue),
        new("state", Word(change.State)),
    ];

    private static string Text(Rate rate) => rate.IsSet
        ? $"{Text(rate.Count)}/{Span(rate.PeriodMs)} burst {Text(rate.Burst)}"
        : "";

    private static string Text(LimitKinds kinds) =>
        string.Join(' ', LimitNames.Where(limit => kinds.HasFlag(limit.Kind)).Select(static limit => limit.Name));

    private static string Text(bool flag) => flag ? "true" : "false";

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Word<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();

    private static string Unless(long usual, long number) => number == usual ? "" : Text(number);

    private static string Count(int number) => number == 0 ? "" : Text(number);

    // Formats a duration in the largest unit that divides it evenly, such as 90m.
    private static string Span(long ms) =>
        ms == 0 ? ""
        : ms % 3_600_000 == 0 ? Text(ms / 3_600_000) + "h"
        : ms % 60_000 == 0 ? Text(ms / 60_000) + "m"
        : ms % 1_000 == 0 ? Text(ms / 1_000) + "s"
        : Text(ms) + "ms";
}
