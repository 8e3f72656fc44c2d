using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// The options of a schedule and of the job that it runs:
/// <c>new() { Queue = "mail", Policy = new() { Overlap = Overlap.BufferOne } }</c>. An option that is set overrides the
/// message's <see cref="JobAttribute"/>.
/// </summary>
public sealed record ScheduleOptions
{
    private readonly bool? _paused;

    /// <inheritdoc cref="JobOptions.Queue"/>
    public string? Queue { get; init; }

    /// <inheritdoc cref="JobOptions.Key"/>
    public string? Key { get; init; }

    /// <inheritdoc cref="JobOptions.Priority"/>
    public int? Priority { get; init; }

    /// <inheritdoc cref="JobOptions.MaxAttempts"/>
    public int? MaxAttempts { get; init; }

    /// <inheritdoc cref="JobOptions.RetryDelays"/>
    public IReadOnlyList<TimeSpan>? RetryDelays { get; init; }

    /// <inheritdoc cref="JobOptions.RetryBackoff"/>
    public TimeSpan? RetryBackoff { get; init; }

    /// <inheritdoc cref="JobOptions.RetryBackoffMax"/>
    public TimeSpan? RetryBackoffMax { get; init; }

    /// <inheritdoc cref="JobOptions.RetryMaxAge"/>
    public TimeSpan? RetryMaxAge { get; init; }

    /// <inheritdoc cref="JobOptions.RunTimeout"/>
    public TimeSpan? RunTimeout { get; init; }

    /// <inheritdoc cref="JobOptions.StartDeadline"/>
    public TimeSpan? StartDeadline { get; init; }

    /// <inheritdoc cref="JobOptions.Delivery"/>
    public Delivery? Delivery { get; init; }

    /// <inheritdoc cref="JobOptions.Headers"/>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <inheritdoc cref="JobOptions.OnSuccess"/>
    public object? OnSuccess { get; init; }

    /// <inheritdoc cref="JobOptions.OnDead"/>
    public object? OnDead { get; init; }

    /// <summary>The labels of each run's job. <see cref="Labels"/> are the schedule's. Default: none.</summary>
    public IReadOnlyDictionary<string, string>? JobLabels { get; init; }

    /// <summary>The runbook of each run's job. <see cref="Runbook"/> is the schedule's. Default: none.</summary>
    public string? JobRunbook { get; init; }

    /// <inheritdoc cref="ScheduleRequest.Policy"/>
    public SchedulePolicy Policy { get; init; } = new();

    /// <inheritdoc cref="ScheduleRequest.Labels"/>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <inheritdoc cref="ScheduleRequest.Runbook"/>
    public string? Runbook { get; init; }

    /// <inheritdoc cref="ScheduleRequest.Paused"/>
    public bool Paused { get => _paused ?? false; init => _paused = value; }

    /// <inheritdoc cref="ScheduleRequest.Set"/>
    public string? Set { get; init; }

    /// <inheritdoc cref="ScheduleRequest.Etag"/>
    /// <remarks>The outbox rejects it.</remarks>
    public string Etag { get; init; } = "";

    /// <inheritdoc cref="ScheduleRequest.Version"/>
    public long Version { get; init; }

    internal JobOptions ToJobOptions() => new()
    {
        Queue = Queue,
        Key = Key,
        Priority = Priority,
        MaxAttempts = MaxAttempts,
        RetryDelays = RetryDelays,
        RetryBackoff = RetryBackoff,
        RetryBackoffMax = RetryBackoffMax,
        RetryMaxAge = RetryMaxAge,
        RunTimeout = RunTimeout,
        StartDeadline = StartDeadline,
        Delivery = Delivery,
        Headers = Headers,
        OnSuccess = OnSuccess,
        OnDead = OnDead,
        Labels = JobLabels,
        Runbook = JobRunbook,
    };

    internal ScheduleRequest ToRequest(string name, ScheduleTimes times, JobRequest job)
    {
        var request = new ScheduleRequest
        {
            Name = name,
            Times = times,
            Job = job,
            Policy = Policy,
            Labels = Labels,
            Runbook = Runbook,
            Set = Set,
            Etag = Etag,
            Version = Version,
        };
        return _paused is { } paused ? request with { Paused = paused } : request;
    }
}
