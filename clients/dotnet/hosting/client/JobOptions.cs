using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// The options of one job: <c>jobs.EnqueueAsync(message, new() { Priority = 0 })</c>. An option that is set overrides
/// the message's <see cref="JobAttribute"/>.
/// </summary>
public sealed record JobOptions
{
    /// <inheritdoc cref="JobRequest.Id"/>
    public string? Id { get; init; }

    /// <summary>
    /// The job's queue. Default: the message's queue, or else <see cref="SchedOptions.Queue"/> or a child's parent's.
    /// </summary>
    public string? Queue { get; init; }

    /// <inheritdoc cref="JobRequest.Key"/>
    public string? Key { get; init; }

    /// <summary>
    /// A string of 1 to 128 characters that only one unfinished job in the namespace may hold, such as
    /// <c>invoice-17</c>. Default: none.
    /// </summary>
    public string? UniqueKey { get; init; }

    /// <summary>
    /// What happens while another job holds the <see cref="UniqueKey"/>. Default: <see cref="UniqueConflict.Reject"/>.
    /// </summary>
    public UniqueConflict? OnConflict { get; init; }

    /// <summary>How long the job holds its <see cref="UniqueKey"/>. Default: until it finishes.</summary>
    public UniqueScope? UniqueScope { get; init; }

    /// <summary>
    /// How long to wait before the job runs. In a transaction it counts from the call, not the commit. Set this or
    /// <see cref="Due"/>, not both. Default: zero.
    /// </summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>When to run the job. A time in the past means now. Default: now.</summary>
    public DateTimeOffset? Due { get; init; }

    /// <inheritdoc cref="JobRequest.Priority"/>
    public int? Priority { get; init; }

    /// <summary>
    /// The number of attempts, including the first, 1 to 1,000. Default: the attribute's, or else the queue's.
    /// </summary>
    public int? MaxAttempts { get; init; }

    /// <summary>
    /// The exact delay after each failure: up to 16 delays, each 1 ms to 30 days. The last delay repeats. Set this or a
    /// backoff, not both. Default: the attribute's delays.
    /// </summary>
    public IReadOnlyList<TimeSpan>? RetryDelays { get; init; }

    /// <summary>
    /// The maximum delay before the first retry, which doubles with each attempt; see
    /// <see cref="RetryPolicy.Backoff"/>. It replaces the attribute's delays. Default: none.
    /// </summary>
    public TimeSpan? RetryBackoff { get; init; }

    /// <summary>The upper limit of <see cref="RetryBackoff"/>, up to 30 days. Default: 1 h.</summary>
    public TimeSpan? RetryBackoffMax { get; init; }

    /// <inheritdoc cref="RetryPolicy.MaxAge"/>
    public TimeSpan? RetryMaxAge { get; init; }

    /// <inheritdoc cref="JobRequest.RunTimeout"/>
    public TimeSpan? RunTimeout { get; init; }

    /// <inheritdoc cref="JobRequest.StartDeadline"/>
    public TimeSpan? StartDeadline { get; init; }

    /// <inheritdoc cref="JobRequest.Delivery"/>
    public Delivery? Delivery { get; init; }

    /// <inheritdoc cref="JobRequest.Headers"/>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <inheritdoc cref="JobRequest.Labels"/>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <inheritdoc cref="JobRequest.Runbook"/>
    public string? Runbook { get; init; }

    /// <summary>
    /// The message of a follow-up job (continuation) to run after this job has succeeded; see
    /// <see cref="JobRequest.OnSuccess"/>. For a follow-up with options, such as its own follow-up, use
    /// <see cref="IJobClient.JobFor"/>.
    /// </summary>
    public object? OnSuccess { get; init; }

    /// <summary>The message of a job to run if this job dies; see <see cref="JobRequest.OnDead"/>.</summary>
    public object? OnDead { get; init; }

    /// <inheritdoc cref="JobRequest.After"/>
    public WaitTargets? After { get; init; }

    /// <inheritdoc cref="JobRequest.OnDependencyFailure"/>
    public DependencyFailure? OnDependencyFailure { get; init; }

    internal static JobOptions WithDelay(JobOptions? options, TimeSpan delay) =>
        Untimed(options) with { Delay = delay };

    internal static JobOptions WithDue(JobOptions? options, DateTimeOffset due) => Untimed(options) with { Due = due };

    /// <summary>Gives every message the same options, which therefore must not identify one job.</summary>
    internal static Func<T, JobOptions?> ForAll<T>(JobOptions? options)
    {
        if (options is { Id: not null } or { UniqueKey: not null })
        {
            throw new ArgumentException(
                "Jobs cannot share an Id or a UniqueKey. Pass a function: message => new() { Id = ... }.",
                nameof(options));
        }

        return _ => options;
    }

    internal JobRequest ApplyTo(JobRequest job, Func<object, JobRequest> followUpFor)
    {
        var changed = job with
        {
            Id = Id ?? job.Id,
            Key = Key ?? job.Key,
            Unique = ToUniqueKey() ?? job.Unique,
            Delay = Delay ?? job.Delay,
            Due = Due ?? job.Due,
            Priority = Priority ?? job.Priority,
            Retry = ApplyTo(job.Retry),
            RunTimeout = RunTimeout ?? job.RunTimeout,
            StartDeadline = StartDeadline ?? job.StartDeadline,
            Labels = Labels ?? job.Labels,
            Runbook = Runbook ?? job.Runbook,
            OnDead = OnDead is null ? job.OnDead : followUpFor(OnDead),
        };
        if (Delivery is { } delivery)
        {
            changed = changed with { Delivery = delivery };
        }

        if (After is not null || OnDependencyFailure is not null)
        {
            changed = changed with
            {
                After = After ?? job.After,
                OnDependencyFailure = OnDependencyFailure ?? job.OnDependencyFailure,
            };
        }

        // An unset queue must stay unset, because a child inherits its parent's.
        if (Queue is not null)
        {
            changed = changed with { Queue = Queue };
        }

        // Headers are added, because a method-call job already has headers for its culture.
        changed = Headers?.Aggregate(changed, static (each, header) => each.With(header.Key, header.Value)) ?? changed;
        return OnSuccess is null ? changed : changed.Then(followUpFor(OnSuccess));
    }

    private RetryPolicy? ApplyTo(RetryPolicy? inherited)
    {
        var setsDelays = RetryDelays is not null;
        var setsBackoff = RetryBackoff is not null || RetryBackoffMax is not null;
        if (!setsDelays && !setsBackoff && MaxAttempts is null && RetryMaxAge is null)
        {
            return inherited;
        }

        // Delays and backoff exclude each other, so setting one discards the other if it is inherited.
        var retry = inherited ?? new RetryPolicy();
        return (MaxAttempts is { } attempts ? retry with { MaxAttempts = attempts } : retry) with
        {
            Delays = RetryDelays ?? (setsBackoff ? [] : retry.Delays),
            Backoff = RetryBackoff ?? (setsDelays ? null : retry.Backoff),
            BackoffMax = RetryBackoffMax ?? (setsDelays ? null : retry.BackoffMax),
            MaxAge = RetryMaxAge ?? retry.MaxAge,
        };
    }

    private static JobOptions Untimed(JobOptions? options) => options is null or { Delay: null, Due: null }
        ? options ?? new JobOptions()
        : throw new ArgumentException("The call sets the job's time. Remove Delay and Due.", nameof(options));

    private Sdk.UniqueKey? ToUniqueKey()
    {
        if (UniqueKey is null)
        {
            return OnConflict is null && UniqueScope is null
                ? null
                : throw new ArgumentException("OnConflict and UniqueScope require a UniqueKey. Set it or remove them.");
        }

        var unique = new Sdk.UniqueKey { Key = UniqueKey };
        return unique with { OnConflict = OnConflict ?? unique.OnConflict, Scope = UniqueScope ?? unique.Scope };
    }
}
