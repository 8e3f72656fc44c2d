using System.Text.Json;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Records operations in memory, to be written to a database transaction later, such as by EF Core's
/// <c>SaveChanges</c>. A message is serialized and a delay starts when the operation is recorded.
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
        Action<OutboxOperation> add) =>
        (_client, _json, _factory, _outbox, _add) = (client, json, factory, outbox, add);

    /// <summary>Records a job for a message.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="message">The message, up to 64 KiB as JSON.</param>
    /// <param name="change">Modifies the job. Default: it runs immediately after the commit.</param>
    public JobHandle Enqueue<T>(T message, Func<JobRequest, JobRequest>? change = null) =>
        new(_client, Add(_factory.For(typeof(T), message, change)));

    /// <inheritdoc cref="IJobWriter.StartAsync" path="/*[not(@name='cancellationToken')]"/>
    public JobHandle<TResult> Start<TResult>(
        IReturns<TResult> message, string? id = null, Func<JobRequest, JobRequest>? change = null) =>
        new(_client, Add(_factory.ForStart(message, id, change)), _json);

    /// <inheritdoc cref="IJobWriter.SetAsync" path="/*[not(@name='cancellationToken')]"/>
    public JobHandle Set<T>(
        string key,
        T message,
        TimeSpan? after = null,
        DateTimeOffset? at = null,
        Func<JobRequest, JobRequest>? change = null) =>
        new(_client, Add(_factory.ForSet(key, message, after, at, change)));

    /// <inheritdoc cref="IJobWriter.CancelByKeyAsync" path="/*[not(@name='cancellationToken')]"/>
    public void Cancel(string key)
    {
        JobFactory.CheckKey(key);
        _add(_outbox.NewCancel(key));
    }

    /// <inheritdoc cref="IJobWriter.PutScheduleAsync" path="/*[not(@name='cancellationToken')]"/>
    public void PutSchedule<T>(
        string name, ScheduleTimes times, T message, Func<ScheduleRequest, ScheduleRequest>? change = null) =>
        _add(_outbox.NewPut(_factory.ForSchedule(name, times, message, change)));

    /// <inheritdoc cref="IJobWriter.DeleteScheduleAsync" path="/*[not(@name='cancellationToken')]"/>
    public void DeleteSchedule(string name) => _add(_outbox.NewDelete(name));

    private OutboxOperation Add(JobRequest job)
    {
        var operation = _outbox.NewSubmit(job);
        _add(operation);
        return operation;
    }
}
