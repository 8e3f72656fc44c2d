using Google.Protobuf;

namespace Sched.Sdk;

/// <summary>A job to submit.</summary>
public sealed record JobRequest
{
    /// <summary>Clones the message, so that <c>with</c> does not modify the original.</summary>
    private JobRequest(JobRequest other)
    {
        Proto = other.Proto.Clone();
        (Due, Delay, Content) = (other.Due, other.Delay, other.Content);
    }

    /// <summary>
    /// The protobuf message that backs the properties. <see cref="Due"/> and <see cref="Delay"/> are stored separately
    /// because they share a oneof. <see cref="Payload"/> is also separate, to avoid copying it until the job is sent.
    /// </summary>
    internal V1.JobSpec Proto { get; private init; } = new();

    /// <summary>
    /// Whether the client must generate the job's ID. It never does for a job in a batch, because a restarted
    /// application would add that job again under a new ID. The cluster rejects such jobs without an ID.
    /// </summary>
    internal bool NeedsGeneratedId => Proto.Id.Length == 0 && Proto.Batch.Length == 0;

    /// <summary>The payload, stored as a ByteString so that record equality compares its content.</summary>
    private ByteString Content { get; init; } = ByteString.Empty;

    /// <summary>
    /// The job ID, 1 to 128 characters, unique in the namespace. It makes the submission idempotent: resubmitting the
    /// same content returns the existing job, and different content is rejected
    /// (<see cref="ErrorReasons.JobIdReused"/>). Default: a new UUIDv7 (RFC 9562). Set your own ID if your process may
    /// exit before it receives the response.
    /// </summary>
    public string? Id
    {
        get => Proto.Id.OrNull();
        init => Proto.Id = value ?? "";
    }

    /// <summary>The job's type, 1 to 128 characters. It selects the handler.</summary>
    public required string Type
    {
        get => Proto.Type;
        init => Proto.Type = value;
    }

    /// <summary>
    /// The job's queue. Default: <c>default</c>; for a follow-up or a child, its predecessor's or parent's queue.
    /// </summary>
    public string Queue
    {
        get => Proto.Queue.OrNull() ?? "default";
        init => Proto.Queue = value;
    }

    /// <summary>
    /// The fairness key, such as a customer or tenant, up to 128 characters. The keys in a queue get equal shares of
    /// its workers. Default: none.
    /// </summary>
    public string? Key
    {
        get => Proto.Key.OrNull();
        init => Proto.Key = value ?? "";
    }

    /// <summary>
    /// When to run the job, rounded up to milliseconds. With a time in the past, the job can start now, but its start
    /// deadline counts from that time. Set this or <see cref="Delay"/>, not both. Default: now.
    /// </summary>
    public DateTimeOffset? Due { get; init; }

    /// <summary>
    /// How long after the submission to run the job, in whole milliseconds. Set this or <see cref="Due"/>, not both.
    /// Default: zero.
    /// </summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>The priority inside the queue: 0 is the most urgent, 7 the least. Default: 3.</summary>
    public int? Priority
    {
        get => Proto.HasPriority ? Proto.Priority : null;
        init
        {
            Proto.ClearPriority();
            if (value is { } priority) { Proto.Priority = priority; }
        }
    }

    /// <summary>The data for the handler, up to 256 KiB. Default: empty.</summary>
    public ReadOnlyMemory<byte> Payload
    {
        get => Content.Memory;
        init => Content = UnsafeByteOperations.UnsafeWrap(value);
    }

    /// <summary>The payload's format, such as <c>application/json</c>. Default: not given.</summary>
    public string? ContentType
    {
        get => Proto.ContentType.OrNull();
        init => Proto.ContentType = value ?? "";
    }

    /// <summary>
    /// Metadata for the handler, such as a trace context: up to 32 entries, 4 KiB in total. Default: none.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Headers
    {
        get => Proto.Headers.AsReadOnly();
        init => Messages.Copy(value, Proto.Headers);
    }

    /// <summary>Labels for display and filtering: up to 32 entries, 4 KiB in total. Default: none.</summary>
    public IReadOnlyDictionary<string, string>? Labels
    {
        get => Proto.Labels.AsReadOnly();
        init => Messages.Copy(value, Proto.Labels);
    }

    /// <summary>Instructions or a link for handling a failure, up to 200 characters. Default: none.</summary>
    public string? Runbook
    {
        get => Proto.Runbook.OrNull();
        init => Proto.Runbook = value ?? "";
    }

    /// <summary>How often and when the job is retried. Default: the queue's retry policy.</summary>
    public RetryPolicy? Retry
    {
        get => Messages.ToRule(Proto.Retry);
        init => Proto.Retry = Messages.ToPolicy(value);
    }

    /// <summary>Whether the job may start more than once. Default: <see cref="Delivery.AtLeastOnce"/>.</summary>
    public Delivery Delivery
    {
        get => Messages.ToDelivery(Proto.Delivery);
        init => Proto.Delivery = Messages.ToDelivery(value);
    }

    /// <summary>
    /// How long after its due time the job may start, 1 ms to 1 year. If no worker has received it by then, it
    /// becomes <see cref="JobState.Expired"/>. Default: no limit.
    /// </summary>
    public TimeSpan? StartDeadline
    {
        get => Proto.StartDeadline?.ToTimeSpan();
        init => Proto.StartDeadline = Messages.ToDuration(value);
    }

    /// <summary>
    /// The run timeout per attempt, 1 s to 7 days. When it elapses, the handler is asked to stop and the attempt fails.
    /// <see cref="Timeout.InfiniteTimeSpan"/>: no timeout. Default: the queue's run timeout.
    /// </summary>
    public TimeSpan? RunTimeout
    {
        get => Proto.RunTimeout?.ToTimeSpan();
        init => Proto.RunTimeout = Messages.ToDuration(value);
    }

    /// <summary>
    /// A follow-up job (continuation) that the cluster submits exactly once when this job succeeds. It has no
    /// <see cref="Id"/>, and its <see cref="Delay"/> starts when this job finishes. It inherits this job's headers,
    /// plus headers that describe the outcome: <c>sched-parent</c> (the ID), <c>sched-parent-type</c>,
    /// <c>sched-parent-queue</c>, <c>sched-parent-state</c>, and <c>sched-parent-error</c> or
    /// <c>sched-parent-result</c>. The payloads of a job and its follow-ups may total at most 256 KiB. Default: none.
    /// </summary>
    public JobRequest? OnSuccess
    {
        get => Proto.OnSuccess is { } next ? Of(next) : null;
        init => Proto.OnSuccess = value?.ToMessage(value.Id);
    }

    /// <summary>
    /// Like <see cref="OnSuccess"/>, but submitted when this job becomes <see cref="JobState.Dead"/> or
    /// <see cref="JobState.Unknown"/>. Default: none.
    /// </summary>
    public JobRequest? OnDead
    {
        get => Proto.OnDead is { } next ? Of(next) : null;
        init => Proto.OnDead = value?.ToMessage(value.Id);
    }

    /// <summary>
    /// The name of an open batch to add the job to; see <see cref="BatchClient"/>. Requires an <see cref="Id"/> that is
    /// unique in the batch. Default: none.
    /// </summary>
    public string? Batch
    {
        get => Proto.Batch.OrNull();
        init => Proto.Batch = value ?? "";
    }

    /// <summary>Prevents duplicate unfinished jobs for the same entity, such as an order. Default: none.</summary>
    public UniqueKey? Unique
    {
        get => Messages.ToUnique(Proto.Unique);
        init => Proto.Unique = Messages.ToUnique(value);
    }

    /// <summary>
    /// The job's dependencies: it starts only when they have succeeded, and reads their results with
    /// <see cref="JobContext.GetDependenciesAsync"/>. They must exist, or come earlier in the same call. Not allowed in
    /// a follow-up or a schedule. Default: none.
    /// </summary>
    public WaitTargets? After
    {
        get => Messages.ToTargets(Proto.After);
        init => Proto.After = Messages.WithTargets(Proto.After, value);
    }

    /// <summary>
    /// What happens if a dependency in <see cref="After"/> does not succeed. Default:
    /// <see cref="DependencyFailure.Wait"/>.
    /// </summary>
    public DependencyFailure? OnDependencyFailure
    {
        get => Messages.ToDependencyFailure(Proto.After);
        init
        {
            if (value is not null || Proto.After is not null)
            {
                (Proto.After ??= new V1.Dependencies()).OnFailure = Messages.ToDependencyFailure(value);
            }
        }
    }

    internal bool IsTooDeep => Wire.Api.Nesting.IsTooDeep(Proto);

    /// <summary>Appends a job that runs after this job and its existing follow-ups have succeeded.</summary>
    /// <param name="next">The job.</param>
    /// <returns>The job with the follow-up appended.</returns>
    public JobRequest Then(JobRequest next) => this with { OnSuccess = OnSuccess?.Then(next) ?? next };

    /// <summary>Adds a header, or replaces the one with this name.</summary>
    /// <param name="header">The name.</param>
    /// <param name="value">The value.</param>
    /// <returns>The job with the header.</returns>
    public JobRequest With(string header, string value)
    {
        var changed = this with { };
        changed.Proto.Headers[header] = value;
        return changed;
    }

    /// <summary>
    /// Reads a job from JSON, in the same format as <c>POST /v1/jobs</c>: <c>{"type": "mail", "queue": "mail", "delay":
    /// "5m"}</c>.
    /// </summary>
    /// <exception cref="FormatException">A field is unknown, invalid or missing. The message names it.</exception>
    public static JobRequest FromJson(string json) => Messages.JobFromJson(json);

    /// <summary>Serializes the job as JSON that <see cref="FromJson"/> can read.</summary>
    public string ToJson() => Messages.ToJson(ToMessage(Id));

    internal static JobRequest Of(V1.JobSpec job)
    {
        var message = job.Clone();
        message.ClearWhen();
        message.Payload = ByteString.Empty;
        return new JobRequest
        {
            Proto = message,
            Type = job.Type,
            Due = Messages.ToTime(job.Due),
            Delay = job.Delay?.ToTimeSpan(),
            Payload = job.Payload.Memory,
            Delivery = Messages.ToDelivery(job.Delivery),
        };
    }

    /// <summary>Throws if both Due and Delay are set, because the protocol allows only one of them.</summary>
    internal void ThrowIfDueAndDelay(string? parameter = null)
    {
        if (Due is not null && Delay is not null)
        {
            throw new ArgumentException("A job can have a due time or a delay, not both.", parameter);
        }
    }

    /// <summary>
    /// Returns the job as a new protobuf message. It must be a copy, because each submission adds its own trace headers
    /// to it.
    /// </summary>
    internal V1.JobSpec ToMessage(string? id)
    {
        var message = ToCommon(id);
        message.Payload = UndecodedValues.Has(Content) ? Content : ByteString.CopyFrom(Content.Span);
        return message;
    }

    /// <summary>
    /// Returns the job as a protobuf message without its payload, for use as the shared fields of several jobs
    /// submitted as one block.
    /// </summary>
    internal V1.JobSpec ToCommon(string? id)
    {
        ThrowIfDueAndDelay();
        var message = Proto.Clone();
        message.Id = id ?? "";
        if (Due is { } due)
        {
            message.Due = Messages.ToTimestamp(due);
        }
        else
        {
            message.Delay = Messages.ToDuration(Delay);
        }

        return message;
    }

    /// <summary>
    /// Whether the two jobs differ only in due time and payload, so that they can be submitted in one block. The
    /// protobuf messages are compared as a whole, so that fields added later are covered too.
    /// </summary>
    internal bool IsLike(JobRequest other) =>
        ReferenceEquals(this, other)
        || ((Due is null) == (other.Due is null) && Delay == other.Delay && Proto.Equals(other.Proto)
            && HaveSamePriorities(Proto, other.Proto));

    // Checks that both jobs, and their follow-ups, agree on whether a priority is set. Protobuf's Equals treats an
    // unset priority as equal to 0, although unset means the default priority, 3.
    private static bool HaveSamePriorities(V1.JobSpec? job, V1.JobSpec? other) => job is null || other is null
        || (job.HasPriority == other.HasPriority
            && HaveSamePriorities(job.OnSuccess, other.OnSuccess) && HaveSamePriorities(job.OnDead, other.OnDead));
}
