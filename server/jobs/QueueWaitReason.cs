using Sched.Engine;
using Sched.Wire.Api;
using static Sched.NumberText;

namespace Sched.Server.Jobs;

/// <summary>
/// Explains why a queue's ready jobs are waiting and what the user can do. Used for both the queue and its individual
/// jobs.
/// </summary>
/// <param name="space">The queue's namespace.</param>
/// <param name="name">The queue's name.</param>
/// <param name="times">Formats times relative to now.</param>
internal readonly record struct QueueWaitReason(string space, string name, RelativeTimes times)
{
    /// <summary>
    /// Explains why the queue's jobs are waiting. Returns an empty string if no job is waiting or nothing is holding
    /// the jobs back.
    /// </summary>
    public string Of(in QueueView queue, in BlockedRun hold, QueueWorkerCounts counts, ThrottledKeys keys)
    {
        if (queue is { Ready: 0, IsPaused: false })
        {
            return "";
        }

        var limit = queue.Limits.PerKey;
        if (OfHold(in hold, queue.Limits.All) is { } reason)
        {
            return reason;
        }

        if (keys.Jobs == 0)
        {
            var limits = LimitsOf(limit, limit.MaxConcurrency > 0, limit.Rate.IsSet);
            return OfWorkers(counts, contentType: "", limits.Length == 0 ? "" : $"Each key has {limits}. ") ?? "";
        }

        var held = queue.BlockedKeys == 0 ? OfKeys(keys, limit)
            : $"{OfKeys(keys, limit)} Dead or unknown jobs block {Count(queue.BlockedKeys, "key")} until they are "
                + "requeued or cancelled.";
        return keys.Jobs < queue.Ready && OfWorkers(counts, contentType: "", "") is { } workers
            ? $"{held} The other jobs are waiting for a worker. {workers}"
            : $"{held} More workers would not start them sooner. {HowToChange(keys)}".TrimEnd();
    }

    /// <summary>Explains that a key is at a limit or waits for an earlier job. Returns null otherwise.</summary>
    public string? OfKey(string key, in BlockedRun hold, RunLimit limit) => hold.Kind switch
    {
        BlockReason.MaxConcurrencyPerKey =>
            $"Key '{key}' is at its concurrency limit: {hold.Leased} of {limit.MaxConcurrency} jobs are leased. "
            + "The next job starts when one finishes. To change the limit, use 'schedctl queue put' with "
            + "--key-max-concurrency.",
        BlockReason.KeyRate =>
            $"Key '{key}' is at its rate limit of {RateOf(limit.Rate)}. The next job with this key may start "
            + $"{times.Until(hold.UntilMs)}. To change the limit, use 'schedctl queue put' with --key-rate.",
        BlockReason.KeyOrder =>
            $"Key '{key}' runs one job at a time, in order. The next job starts when the current job has finished, "
            + "including its retries.",
        BlockReason.KeyBlocked =>
            $"Key '{key}' is blocked by a dead or unknown job. Requeue or cancel that job. To find it: "
            + ShellCommand.Of(space, "job list --blocking", ("--queue", name), ("--key", key)),
        _ => null,
    };

    /// <summary>
    /// Explains that the queue is paused or at its concurrency or rate limit. Returns null if none of these applies.
    /// </summary>
    public string? OfHold(in BlockedRun hold, RunLimit limit) => hold.Kind switch
    {
        BlockReason.Paused =>
            $"Queue '{name}' is paused. To resume it: {ShellCommand.For(name, space, "queue resume")}",
        BlockReason.QueueConcurrency =>
            $"Queue '{name}' is at its concurrency limit: {hold.Leased} of {limit.MaxConcurrency} jobs are leased. "
            + "The next job starts when one finishes. To change the limit, use 'schedctl queue put' with "
            + "--max-concurrency.",
        BlockReason.QueueRate =>
            $"Queue '{name}' is at its rate limit. The next job may start {times.Until(hold.UntilMs)}. To change "
            + "the limit, use 'schedctl queue put' with --rate.",
        _ => null,
    };

    /// <summary>Explains why no worker is taking the jobs. Returns null if a worker could start a job now.</summary>
    /// <param name="counts">The queue's worker counts.</param>
    /// <param name="contentType">The job's content type, which determines the kind of worker to suggest.</param>
    /// <param name="ahead">A sentence about the jobs ahead, with a trailing space; or empty.</param>
    public string? OfWorkers(QueueWorkerCounts counts, string contentType, string ahead)
    {
        var list = ShellCommand.Of(space, "worker list", ("--queue", name));
        return counts switch
        {
            _ when PingQueue.ScheduleOf(name) is not null =>
                "The job runs externally and has not reported completion yet.",
            { Workers: 0 } => $"{WaitReasons.NoWorker(name)} Start one, for example: {WorkerCommand(contentType)}",
            { Able: 0 } => $"Queue '{name}' has {Count(counts.Workers, "worker")}, but none is accepting jobs: all "
                + $"are unresponsive or shutting down. To see them: {list}",
            { HasQuarantined: true } =>
                $"{ahead}A worker on queue '{name}' is failing while others succeed, so it is quarantined and "
                + $"gets one job at a time. To see it: {list}",
            { HasFreeSlot: false } => $"All workers on queue '{name}' are busy: {Count(counts.Able, "worker")} with "
                + $"{Count(counts.Slots, "slot")}. {ahead}Start another worker, or give them more slots.",
            _ => null,
        };
    }

    private static string OfKeys(ThrottledKeys keys, RunLimit limit)
    {
        var others = keys.Count - keys.Names.Count;
        var which = keys.Names.Count == 0 ? ""
            : $": {string.Join(", ", keys.Names.Select(static key => $"'{key}'"))}"
                + (others > 0 ? $" and {(keys.IsSample ? "at least " : "")}{Count(others, "other key")}" : "");
        var limits = LimitsOf(limit, keys.HasConcurrencyLimit, keys.HasRateLimit);
        var cause = !keys.IsOrdered ? limits : limits.Length == 0 ? "strict order" : $"strict order and {limits}";
        return $"{Count(keys.Jobs, "job")} {(keys.Jobs == 1 ? "is" : "are")} held back by {cause} for each key{which}.";
    }

    private static string LimitsOf(RunLimit limit, bool hasConcurrency, bool hasRate) => string.Join(" and ", new[]
    {
        hasConcurrency ? $"a concurrency limit of {Count(limit.MaxConcurrency)}" : null,
        hasRate ? $"a rate limit of {RateOf(limit.Rate)}" : null,
    }.OfType<string>());

    private static string RateOf(Engine.Rate rate) =>
        $"{Count(rate.Count, "job")} in {DurationFormat.Of(TimeSpan.FromMilliseconds(rate.PeriodMs))}";

    private static string HowToChange(ThrottledKeys keys) => !keys.HasConcurrencyLimit && !keys.HasRateLimit
        ? ""
        : "To change the limit, use 'schedctl queue put' with " + (!keys.HasRateLimit ? "--key-max-concurrency."
            : keys.HasConcurrencyLimit ? "--key-max-concurrency or --key-rate."
            : "--key-rate.");

    private string WorkerCommand(string contentType) => contentType == ShellJobDetector.KubernetesContentType
        ? ShellCommand.Of(space, "worker kubernetes", ("--queue", name))
            + " --allow-namespace NAMESPACE --allow-service-account NAMESPACE/NAME"
        : ShellCommand.Of(space, "worker run", ("--queue", name))
            + (contentType == ShellJobDetector.ContentType ? " --allow-commands" : " -- COMMAND");
}
