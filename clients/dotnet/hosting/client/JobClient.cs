using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Transactions;
using Sched.Sdk;

namespace Sched.Hosting;

/// <inheritdoc cref="IJobClient"/>
internal sealed class JobClient(
    SchedClient client, SchedOptions settings, JobFactory factory, Outbox outbox, DevNode devNode) : IJobClient
{
    public Task<JobHandle> EnqueueAsync<T>(T message, CancellationToken cancellationToken) =>
        EnqueueAsync(message, change: null, cancellationToken);

    public async Task<JobHandle> EnqueueAsync<T>(
        T message, Func<JobRequest, JobRequest>? change, CancellationToken cancellationToken) =>
        new(client, await SubmitAsync(factory.For(typeof(T), message, change), cancellationToken));

    public Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, CancellationToken cancellationToken) =>
        EnqueueManyAsync(messages, change: null, cancellationToken);

    public async Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, Func<T, JobRequest, JobRequest>? change, CancellationToken cancellationToken)
    {
        JobRequest[] jobs =
            [.. messages.Select(each => factory.For(typeof(T), each, job => change?.Invoke(each, job) ?? job))];
        await WaitForNodeAsync(cancellationToken);
        var results = await client.SubmitManyAsync(jobs, cancellationToken);
        return [.. results.Select(result => new JobHandle(client, result.Job ?? throw result.Error!))];
    }

    public async Task<JobHandle<TResult>> StartAsync<TResult>(
        IReturns<TResult> message,
        string? id,
        Func<JobRequest, JobRequest>? change,
        CancellationToken cancellationToken) =>
        new(client, await SubmitAsync(factory.ForStart(message, id, change), cancellationToken), settings.Json);

    public async Task<JobHandle> SetAsync<T>(
        string key,
        T message,
        TimeSpan? after,
        DateTimeOffset? at,
        Func<JobRequest, JobRequest>? change,
        CancellationToken cancellationToken) =>
        new(client, await SubmitAsync(factory.ForSet(key, message, after, at, change), cancellationToken));

    public async Task CancelByKeyAsync(string key, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.CancelByKeyAsync(key, cancellationToken);
    }

    public async Task PutScheduleAsync<T>(
        string name,
        ScheduleTimes times,
        T message,
        Func<ScheduleRequest, ScheduleRequest>? change,
        CancellationToken cancellationToken)
    {
        var schedule = factory.ForSchedule(name, times, message, change);
        await WaitForNodeAsync(cancellationToken);
        await client.Schedules.PutAsync(schedule, cancellationToken);
    }

    public async Task<JobHandle> TriggerScheduleAsync<T>(
        string name, T message, string? operationId, CancellationToken cancellationToken)
    {
        var job = factory.For(typeof(T), message);

        // Inside a TransactionScope, nothing is awaited before the trigger; see WaitForNodeAsync.
        if (Transaction.Current is null)
        {
            await WaitForNodeAsync(cancellationToken);
            var type = (await client.Schedules.GetAsync(name, cancellationToken)).Request.Job.Type;
            if (type != job.Type)
            {
                throw new ArgumentException(
                    $"The schedule '{name}' runs jobs of type '{type}', not '{job.Type}'. Pass a message of that type.",
                    nameof(message));
            }
        }

        return new JobHandle(
            client, await client.Schedules.TriggerWithPayloadAsync(name, job.Payload, operationId, cancellationToken));
    }

    public async Task DeleteScheduleAsync(string name, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.Schedules.DeleteAsync(name, cancellationToken: cancellationToken);
    }

    public IOutboxWriter In(DbTransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return new OutboxWriter(this, (operations, isAsync, cancellationToken) =>
            outbox.WriteAsync(transaction, operations, isAsync, cancellationToken));
    }

    public IOutboxWriter In(DbConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return new OutboxWriter(this, (operations, isAsync, cancellationToken) =>
            outbox.WriteAsync(connection, operations, isAsync, cancellationToken));
    }

    public JobRecorder RecordTo(Action<OutboxOperation> add)
    {
        ArgumentNullException.ThrowIfNull(add);
        return new JobRecorder(client, settings.Json, factory, outbox, add);
    }

    public async Task<CancelResult> CancelByIdAsync(string id, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.CancelAsync(id, cancellationToken: cancellationToken);
    }

    public async Task RescheduleAsync(
        string id, TimeSpan? after, DateTimeOffset? at, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await ((after, at) switch
        {
            ({ } delay, null) => client.RescheduleAsync(id, delay, cancellationToken: cancellationToken),
            (null, { } due) => client.RescheduleAsync(id, due, cancellationToken: cancellationToken),
            _ => throw new ArgumentException("Pass exactly one of 'after' and 'at'.", nameof(after)),
        });
    }

    public async IAsyncEnumerable<JobInfo> WatchAsync(
        string id, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await foreach (var update in client.WatchAsync(id, cancellationToken))
        {
            yield return update;
        }
    }

    public JobHandle<TResult> GetHandle<TResult>(string id)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        return new JobHandle<TResult>(client, id, devNode.Found, settings.Json);
    }

    public JobRequest JobFor(object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return factory.For(message.GetType(), message);
    }

    public async Task<JobBatch> OpenBatchAsync(
        string name, object? onSuccess, object? onFinish, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.Batches.OpenAsync(
            name, onSuccess is null ? null : JobFor(onSuccess), onFinish is null ? null : JobFor(onFinish),
            cancellationToken);
        return BatchOf(name);
    }

    public async Task<BatchInfo> GetBatchAsync(string name, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.Batches.GetAsync(name, cancellationToken);
    }

    public async IAsyncEnumerable<BatchInfo> WatchBatchAsync(
        string name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await foreach (var update in client.Batches.WatchAsync(name, cancellationToken))
        {
            yield return update;
        }
    }

    public JobBatch BatchOf(string name) => new(name, client, factory);

    private async Task<SubmittedJob> SubmitAsync(JobRequest job, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.SubmitAsync(job, cancellationToken);
    }

    // Waits for the development node, except inside a TransactionScope. SchedClient must see the scope to reject the
    // call, and a thread-bound scope may not flow across an await.
    private Task WaitForNodeAsync(CancellationToken cancellationToken) =>
        Transaction.Current is null ? devNode.Found.WaitAsync(cancellationToken) : Task.CompletedTask;
}
