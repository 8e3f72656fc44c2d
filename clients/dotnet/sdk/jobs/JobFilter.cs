namespace Sched.Sdk;

/// <summary>Selects jobs. A job must match every condition that is set; an empty filter matches all jobs.</summary>
public sealed record JobFilter
{
    /// <summary>Jobs of this queue. Default: all queues.</summary>
    public string? Queue { get; init; }

    /// <summary>Jobs of this type. Default: all types.</summary>
    public string? Type { get; init; }

    /// <summary>Jobs with this <see cref="JobRequest.Key"/>. Default: all keys.</summary>
    public string? Key { get; init; }

    /// <summary>Runs of this schedule. Default: all jobs.</summary>
    public string? Schedule { get; init; }

    /// <summary>Jobs of this batch. Default: all jobs.</summary>
    public string? Batch { get; init; }

    /// <summary>The descendants of the job with this ID: its children, theirs, and so on. Default: all jobs.</summary>
    public string? Parent { get; init; }

    /// <summary>With <see cref="Parent"/>: only that job's own children. Default: false, all descendants.</summary>
    public bool DirectChildren { get; init; }

    /// <summary>Jobs in any of these states. Default: all states.</summary>
    public IReadOnlyList<JobState> States { get; init; } = [];

    /// <summary>
    /// Only <see cref="JobState.Dead"/>, <see cref="JobState.Unknown"/>, <see cref="JobState.Expired"/> and retrying
    /// jobs. Default: false, all jobs.
    /// </summary>
    public bool Failed { get; init; }

    /// <summary>Excludes the jobs that <see cref="Failed"/> selects. Default: false, all jobs.</summary>
    public bool WithoutFailed { get; init; }

    /// <summary>Only leased jobs that are not prefetched. Default: false, all jobs.</summary>
    public bool Running { get; init; }

    /// <summary>Only jobs whose <see cref="JobInfo.IsPrefetched"/> is true. Default: false, all jobs.</summary>
    public bool Prefetched { get; init; }

    /// <summary>Only failed jobs that block their key in an ordered queue. Default: false, all jobs.</summary>
    public bool Blocking { get; init; }

    /// <summary>
    /// Jobs that finished, or last failed, at or after this time. Excludes unfinished jobs that have not failed.
    /// Default: all retained jobs.
    /// </summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>
    /// Jobs that finished, or last failed, before this time. Excludes unfinished jobs that have not failed. Default:
    /// until now.
    /// </summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Jobs whose last error or result contains this string (case-insensitive). Default: all jobs.</summary>
    public string? Text { get; init; }

    /// <summary>Jobs whose payload contains this string (case-sensitive). Default: all jobs.</summary>
    public string? Payload { get; init; }

    /// <summary>
    /// Matches jobs whose ID starts with this string. IDs have no prefix index, so add a queue or a state to shorten
    /// the scan. Default: all jobs.
    /// </summary>
    public string? IdPrefix { get; init; }

    /// <summary>Jobs whose ID or fairness key contains this string (case-insensitive). Default: all jobs.</summary>
    public string? IdOrKeyContains { get; init; }

    /// <summary>Jobs currently or last leased to this worker. Default: all jobs.</summary>
    public string? Worker { get; init; }

    /// <summary>Jobs whose <see cref="JobInfo.MayHaveRunTwice"/> is true. Default: false, all jobs.</summary>
    public bool MaybeDuplicated { get; init; }

    /// <summary>
    /// Jobs with this error, identified by its <see cref="JobErrors.Fingerprint"/>. Default: all jobs.
    /// </summary>
    public string? Fingerprint { get; init; }

    /// <summary>Jobs that have all these labels. Default: all jobs.</summary>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}
