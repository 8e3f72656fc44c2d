using System.Runtime.CompilerServices;
using System.Text.Json;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Records operations in memory, to be written to a database transaction later, such as by EF Core's
/// <c>SaveChanges</c>. A message is serialized and a delay starts when the operation is recorded. An operation
/// that the cluster would reject for its form throws <see cref="SchedException"/> immediately.
/// </summary>
public sealed class JobRecorder
{
    private readonly SchedClient _client;
    private readonly JsonSerializerOptions _json;
    private readonly JobFactory _factory;
    private readonly Outbox _outbox;
    private readonly Action<OutboxOperation> _add;

    internal JobRecorder(
        SchedClient client,
        JsonSerializerOptions json,
        JobFactory factory,
        Outbox outbox,
        Action<OutboxOperation> add)
    {
        (_client, _json, _factory, _outbox) = (client, json, factory, outbox);
        _add = operation =>
        {
            operation.Tracker = UnsavedOperations.Track(operation);
            add(operation);
        };
    }

    /// <summary>Records a job for a message.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="message">The message, up to 256 KiB as JSON.</param>
    /// <param name="options">The job's options. Default: it runs immediately after the commit.</param>
    public JobHandle Enqueue<T>(T message, JobOptions? options = null) =>
        new(_client, Add(_factory.For(typeof(T), message, options)));

    /// <summary>Records a job whose handler returns a result; see <see cref="IJob{TMessage, TResult}"/>.</summary>
    [OverloadResolutionPriority(1)]
    public JobHandle<TResult> Enqueue<TResult>(IReturns<TResult> message, JobOptions? options = null) =>
        new(_client, Add(_factory.ForResult(message, options)), _json);

    /// <summary>Records a job for each message, and returns their handles in order.</summary>
    /// <exception cref="ArgumentException">The options have an ID or a unique key.</exception>
    [OverloadResolutionPriority(1)]
    public IReadOnlyList<JobHandle> EnqueueMany<T>(IEnumerable<T> messages, JobOptions? options = null) =>
        EnqueueMany(messages, JobOptions.ForAll<T>(options));

    /// <summary>Records a job for each message, with its own options.</summary>
    public IReadOnlyList<JobHandle> EnqueueMany<T>(IEnumerable<T> messages, Func<T, JobOptions?> options) =>
        [.. messages.Select(each => Enqueue(each, options(each)))];

    /// <summary>Records a whole batch, as <see cref="IOutboxWriter"/> stores it.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="name">The batch's name, 1 to 100 characters without a slash.</param>
    /// <param name="messages">Up to 10,000,000 messages. They are held in memory until they are written.</param>
    /// <param name="options">The follow-up jobs. Default: none.</param>
    /// <param name="jobOptions">The options of every job.</param>
    /// <exception cref="ArgumentException">A job has a unique key, or two jobs have the same ID.</exception>
    [OverloadResolutionPriority(1)]
    public void EnqueueBatch<T>(
        string name, IEnumerable<T> messages, BatchOptions? options = null, JobOptions? jobOptions = null) =>
        EnqueueBatch(name, messages, options, JobOptions.ForAll<T>(jobOptions));

    /// <summary>Records a whole batch whose jobs each have their own options.</summary>
    public void EnqueueBatch<T>(
        string name, IEnumerable<T> messages, BatchOptions? options, Func<T, JobOptions?> jobOptions)
    {
        ArgumentNullException.ThrowIfNull(messages);
        var jobs = messages.Select(each => _factory.For(typeof(T), each, jobOptions(each)));
        var onSuccess = _factory.ForBatchFollowUp(options?.OnSuccess);
        var onFinish = _factory.ForBatchFollowUp(options?.OnFinish);
        foreach (var operation in _outbox.NewBatch(name, jobs, onSuccess, onFinish))
        {
            _add(operation);
        }
    }

    /// <summary>Records a job that runs after a delay, measured from this call.</summary>
    public JobHandle Schedule<T>(T message, TimeSpan delay, JobOptions? options = null) =>
        Enqueue(message, JobOptions.WithDelay(options, delay));

    /// <summary>Records a job that runs at a given time.</summary>
    public JobHandle Schedule<T>(T message, DateTimeOffset due, JobOptions? options = null) =>
        Enqueue(message, JobOptions.WithDue(options, due));

    /// <inheritdoc cref="IJobWriter.SetByUniqueKeyAsync" path="/*[not(@name='cancellationToken')]"/>
    public JobHandle SetByUniqueKey<T>(string uniqueKey, T message, JobOptions? options = null) =>
        new(_client, Add(_factory.ForSet(uniqueKey, message, options)));

    /// <inheritdoc cref="IJobWriter.CancelByUniqueKeyAsync" path="/*[not(@name='cancellationToken')]"/>
    public void CancelByUniqueKey(string uniqueKey)
    {
        JobFactory.CheckUniqueKey(uniqueKey);
        _add(_outbox.NewCancel(uniqueKey));
    }

    /// <inheritdoc cref="IJobWriter.SignalAsync" path="/*[not(@name='cancellationToken')]"/>
    public void Signal<T>(string id, string name, T value) =>
        _add(_outbox.NewSignal(id, name, PayloadSerializer.WriteSignal(value, _json)));

    /// <inheritdoc cref="IJobWriter.PutScheduleAsync" path="/*[not(@name='cancellationToken')]"/>
    public void PutSchedule<T>(string name, ScheduleTimes times, T message, ScheduleOptions? options = null) =>
        _add(_outbox.NewPut(_factory.ForSchedule(name, times, message, options)));

    /// <inheritdoc cref="IJobWriter.DeleteScheduleAsync" path="/*[not(@name='cancellationToken')]"/>
    public void DeleteSchedule(string name) => _add(_outbox.NewDelete(name));

    /// <summary>Records a fairness key's override; see <see cref="KeyClient.SetOverrideAsync"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="limits">The complete override, with at least one property set.</param>
    public void SetKeyOverride(string queue, string key, KeyLimits limits) =>
        _add(_outbox.NewSetOverride(queue, key, limits));

    /// <summary>Records the removal of a fairness key's override, if it has one.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    public void RemoveKeyOverride(string queue, string key) => _add(_outbox.NewRemoveOverride(queue, key));

    /// <summary>Records the application's pause of a fairness key; see <see cref="KeyClient"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="until">When the key resumes, within 366 days. A past time ends the pause. Default: no end.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    public void PauseKey(string queue, string key, DateTimeOffset? until = null, string? note = null) =>
        _add(_outbox.NewPause(queue, key, until, note));

    /// <summary>Records a pause of a fairness key that ends after a duration, measured from this call.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="duration">The length of the pause, 1 s to 366 days.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    public void PauseKey(string queue, string key, TimeSpan duration, string? note = null) =>
        _add(_outbox.NewPause(queue, key, duration, note));

    /// <summary>Records the end of the application's pause of a fairness key, if there is one.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    public void ResumeKey(string queue, string key) => _add(_outbox.NewResume(queue, key));

    private OutboxOperation Add(JobRequest job)
    {
        var operation = _outbox.NewSubmit(job);
        _add(operation);
        return operation;
    }
}
