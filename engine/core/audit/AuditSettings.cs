using System.Globalization;

namespace Sched.Engine;

/// <summary>
/// Captures the settings that a command changes, for a before-and-after diff in the audit log. Settings missing here
/// are not audited.
/// </summary>
internal sealed class AuditSettings(
    ApplyContext entry, QueueTable queues, TimeZoneTable zones, BulkTable bulk, KeySettingsTable keySettings)
{
    private static readonly (LimitKinds Kind, string Name)[] LimitNames =
    [
        (LimitKinds.Concurrency, "max_concurrency"), (LimitKinds.Rate, "rate"),
        (LimitKinds.KeyConcurrency, "max_concurrency_per_key"), (LimitKinds.KeyRate, "key_rate"),
    ];

    public AuditSetting[] CaptureTimeZoneData() =>
    [
        new("version", zones.InstalledFile.Version),
        new("installation", FormatValue(zones.InstalledFile.InstallCount)),
    ];

    public AuditSetting[] CaptureTimeCorrection() => [new("corrected_by", FormatDuration(entry.ClockCorrectionMs))];

    public AuditSetting[] CaptureClusterPause() => [new("held_leases", FormatValue(entry.IsClusterPaused))];

    public AuditSetting[] CaptureMaintenancePause() =>
        entry.MaintenancePause is { } pause ? [new("paused", FormatValue(true)), new("note", pause.Note)] : [];

    public AuditSetting[]? CaptureNamespace(string name) => !queues.TryFindNamespace(name, out var ns) ? null :
    [
        new("create_queues", FormatValue(ns.AutoCreatesQueues)),
        new("min_schedule_interval", FormatDuration(ns.MinScheduleIntervalMs)),
        new("max_queues", FormatUnlessDefault(NamespaceLimits.Default.Queues, ns.Quotas.Queues)),
        new("max_schedules", FormatUnlessDefault(NamespaceLimits.Default.Schedules, ns.Quotas.Schedules)),
        new("max_jobs", FormatUnlessDefault(NamespaceLimits.Default.Jobs, ns.Quotas.Jobs)),
        new("max_bytes", FormatUnlessDefault(NamespaceLimits.Default.PayloadBytes, ns.Quotas.PayloadBytes)),
        new("max_submits", FormatUnlessDefault(NamespaceLimits.Default.SubmitsPerSecond, ns.Quotas.SubmitsPerSecond)),
        new("max_key_overrides", FormatUnlessDefault(NamespaceLimits.Default.KeyOverrides, ns.Quotas.KeyOverrides)),
    ];

    public AuditSetting[]? CaptureQueue(string spaceName, string name)
    {
        if (!queues.TryFindNamespace(spaceName, out var ns) || !ns.QueueNumbersByName.TryGetValue(name, out var number))
        {
            return null;
        }

        var queue = queues[number];
        var (retry, limits) = (queue.DefaultPolicy, queue.Limits);
        return
        [
            new("paused", queue.IsPausedByOperator ? FormatValue(true) : ""),
            new("note", queue.PauseNote),
            new("max_attempts", FormatUnlessZero(retry.MaxAttempts)),
            new("backoff", FormatDuration(retry.BackoffMs)),
            new("backoff_max", FormatDuration(retry.BackoffMaxMs)),
            new("retry_delays", string.Join(' ', retry.Delays.DelaysMs.ToArray().Select(FormatDuration))),
            new("max_age", FormatDuration(retry.MaxAgeMs)),
            new(
                "run_timeout",
                retry.RunTimeoutMs == RunPolicy.NoTimeoutMs ? "none" : FormatDuration(retry.RunTimeoutMs)),
            new("max_concurrency", FormatUnlessZero(limits.WholeQueue.MaxConcurrency)),
            new("rate", FormatValue(limits.WholeQueue.Rate)),
            new("max_concurrency_per_key", FormatUnlessZero(limits.PerKey.MaxConcurrency)),
            new("key_rate", FormatValue(limits.PerKey.Rate)),
            new("declared_limits", FormatValue(queue.DeclaredLimitKinds)),
            new("retention", FormatDuration(queue.Retention.SucceededHours * RetentionPolicy.HourMs)),
            new("failed_retention", FormatDuration(queue.Retention.FailedHours * RetentionPolicy.HourMs)),
            new("aging", FormatDuration(queue.PriorityAgingMs)),
            new("ordering", queue.Ordering == KeyOrdering.None ? "" : FormatEnum(queue.Ordering)),
            new("max_handler_pause", FormatDuration(queue.MaxHandlerPauseMs)),
            .. keySettings.Get(queue, "").Pauses.SelectMany(CapturePause),
        ];
    }

    /// <summary>Never null, so that removing a setting that does not exist is not audited.</summary>
    public AuditSetting[] CaptureKey(string spaceName, string name, string key)
    {
        if (!queues.TryFindNamespace(spaceName, out var ns) || !ns.QueueNumbersByName.TryGetValue(name, out var number))
        {
            return [];
        }

        var row = keySettings.Get(queues[number], key);
        return
        [
            new("max_concurrency", FormatUnlessZero(row.Override.Limit.MaxConcurrency)),
            new("rate", FormatValue(row.Override.Limit.Rate)),
            new("weight", FormatUnlessZero(row.Override.Weight)),
            .. row.Pauses.SelectMany(CapturePause),
        ];
    }

    public AuditSetting[]? CaptureBulkOperation(string ns, string id) => bulk.Find(ns, id) is not { } operation ? null :
    [
        new("change", FormatEnum(
            operation.StartCommand.Change.IsCancel ? BulkKind.Cancel : operation.StartCommand.Change.Kind)),
        operation.StartCommand.Change switch
        {
            { HasCancellationId: true } change => new("of", change.CancellationId),
            { Kind: BulkKind.Erase } change => new("key", change.Key),
            var change => new("to", change.Queue),
        },
        new("state", FormatEnum(operation.State)),
    ];

    // The length is rounded to seconds, because the end was computed shortly before the log entry got its time.
    private AuditSetting[] CapturePause(PauseView pause) =>
    [
        new(
            $"{FormatEnum(pause.Source)}_pause",
            pause.UntilMs == long.MaxValue
                ? "indefinite"
                : FormatDuration(Math.Max(1, (pause.UntilMs - entry.RequestTimeMs + 500) / 1_000) * 1_000)),
        new($"{FormatEnum(pause.Source)}_note", pause.Note),
    ];

    private static string FormatValue(Rate rate) => rate.IsSet
        ? $"{FormatValue(rate.Count)}/{FormatDuration(rate.PeriodMs)} burst {FormatValue(rate.Burst)}"
        : "";

    private static string FormatValue(LimitKinds kinds) =>
        string.Join(' ', LimitNames.Where(limit => kinds.HasFlag(limit.Kind)).Select(static limit => limit.Name));

    private static string FormatValue(bool flag) => flag ? "true" : "false";

    private static string FormatValue(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string FormatEnum<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();

    private static string FormatUnlessDefault(long defaultValue, long number) =>
        number == defaultValue ? "" : FormatValue(number);

    private static string FormatUnlessZero(int number) => number == 0 ? "" : FormatValue(number);

    // Formats a duration in the largest unit that divides it evenly, such as 90m.
    private static string FormatDuration(long ms) =>
        ms == 0 ? ""
        : ms % 3_600_000 == 0 ? FormatValue(ms / 3_600_000) + "h"
        : ms % 60_000 == 0 ? FormatValue(ms / 60_000) + "m"
        : ms % 1_000 == 0 ? FormatValue(ms / 1_000) + "s"
        : FormatValue(ms) + "ms";
}
