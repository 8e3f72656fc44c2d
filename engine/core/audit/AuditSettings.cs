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

    public AuditSetting[] CaptureTimeZoneData() =>
        [new("version", zones.File.Version), new("installation", Text(zones.File.Number))];

    public AuditSetting[] CaptureTimeCorrection() => [new("corrected_by", Duration(entry.SteppedMs))];

    public AuditSetting[] CaptureClusterPause() => [new("held_leases", Text(entry.IsPaused))];

    public AuditSetting[]? CaptureNamespace(string name) => !queues.TryFindNamespace(name, out var space) ? null :
    [
        new("create_queues", Text(space.CreateQueues)),
        new("min_schedule_interval", Duration(space.ScheduleIntervalMs)),
        new("max_queues", UnlessDefault(NamespaceLimits.Default.Queues, space.Quotas.Queues)),
        new("max_schedules", UnlessDefault(NamespaceLimits.Default.Schedules, space.Quotas.Schedules)),
        new("max_jobs", UnlessDefault(NamespaceLimits.Default.Jobs, space.Quotas.Jobs)),
        new("max_bytes", UnlessDefault(NamespaceLimits.Default.PayloadBytes, space.Quotas.PayloadBytes)),
        new("max_submits", UnlessDefault(NamespaceLimits.Default.SubmitsPerSecond, space.Quotas.SubmitsPerSecond)),
    ];

    public AuditSetting[]? CaptureQueue(string spaceName, string name)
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
            new("backoff", Duration(retry.BackoffMs)),
            new("backoff_max", Duration(retry.BackoffMaxMs)),
            new("retry_delays", string.Join(' ', retry.Delays.Ms.ToArray().Select(Duration))),
            new("max_age", Duration(retry.MaxAgeMs)),
            new("run_timeout", retry.RunTimeoutMs == RunPolicy.NoLimitMs ? "none" : Duration(retry.RunTimeoutMs)),
            new("max_concurrency", Count(limits.All.MaxConcurrency)),
            new("rate", Text(limits.All.Rate)),
            new("max_concurrency_per_key", Count(limits.PerKey.MaxConcurrency)),
            new("key_rate", Text(limits.PerKey.Rate)),
            new("declared_limits", Text(queue.Declared)),
            new("retention", Duration(queue.History.SucceededHours * RetentionPolicy.HourMs)),
            new("failed_retention", Duration(queue.History.FailedHours * RetentionPolicy.HourMs)),
            new("aging", Duration(queue.AgingMs)),
            new("ordering", queue.Ordering == KeyOrdering.None ? "" : EnumName(queue.Ordering)),
        ];
    }

    public AuditSetting[]? CaptureBulk(string space, string id) => bulk.Find(space, id) is not { } operation ? null :
    [
        new("change", EnumName(operation.Command.Change.Kind)),
        new("to", operation.Command.Change.Queue),
        new("state", EnumName(operation.State)),
    ];

    private static string Text(Rate rate) => rate.IsSet
        ? $"{Text(rate.Count)}/{Duration(rate.PeriodMs)} burst {Text(rate.Burst)}"
        : "";

    private static string Text(LimitKinds kinds) =>
        string.Join(' ', LimitNames.Where(limit => kinds.HasFlag(limit.Kind)).Select(static limit => limit.Name));

    private static string Text(bool flag) => flag ? "true" : "false";

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string EnumName<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();

    private static string UnlessDefault(long defaultValue, long number) => number == defaultValue ? "" : Text(number);

    private static string Count(int number) => number == 0 ? "" : Text(number);

    // Formats a duration in the largest unit that divides it evenly, such as 90m.
    private static string Duration(long ms) =>
        ms == 0 ? ""
        : ms % 3_600_000 == 0 ? Text(ms / 3_600_000) + "h"
        : ms % 60_000 == 0 ? Text(ms / 60_000) + "m"
        : ms % 1_000 == 0 ? Text(ms / 1_000) + "s"
        : Text(ms) + "ms";
}
