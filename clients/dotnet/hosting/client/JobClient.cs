using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Transactions;
using Sched.Sdk;

namespace Sched.Hosting;

/// <inheritdoc cref="IJobClient"/>
internal sealed class JobClient(
    SchedClient client, SchedOptions settings, JobFactory factory, Outbox outbox, DevNode devNode) : IJobClient
{
    public KeyClient Keys => client.Keys;

    public async Task<JobHandle> EnqueueAsync<T>(T message, JobOptions? options, CancellationToken cancellationToken) =>
        new(client, await SubmitAsync(factory.For(typeof(T), message, options), cancellationToken));

    public async Task<JobHandle<TResult>> EnqueueAsync<TResult>(
        IReturns<TResult> message, JobOptions? options, CancellationToken cancellationToken) =>
        new(client, await SubmitAsync(factory.ForResult(message, options), cancellationToken), settings.Json);

    public async Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, Func<T, JobOptions?> options, CancellationToken cancellationToken)
    {
        JobRequest[] jobs = [.. messages.Select(each => factory.For(typeof(T), each, options(each)))];
        await WaitForNodeAsync(cancellationToken);
        var results = await client.TrySubmitManyAsync(jobs, cancellationToken);
        return [.. results.Select(result => new JobHandle(client, result.Job ?? throw result.Error!))];
    }

    public async Task<JobHandle> SetByUniqueKeyAsync<T>(
        string uniqueKey, T message, JobOptions? options, CancellationToken cancellationToken) =>
        new(client, await SubmitAsync(factory.ForSet(uniqueKey, message, options), cancellationToken));

    public async Task CancelByUniqueKeyAsync(string uniqueKey, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.CancelByUniqueKeyAsync(uniqueKey, cancellationToken);
    }

    public async Task SignalAsync<T>(string id, string name, T value, CancellationToken cancellationToken)
    {
        var json = PayloadSerializer.WriteSignal(value, settings.Json);
        await WaitForNodeAsync(cancellationToken);
        await client.SignalAsync(id, name, json, cancellationToken);
    }

    public async Task PutScheduleAsync<T>(
        string name,
        ScheduleTimes times,
        T message,
        ScheduleOptions? options,
        CancellationToken cancellationToken)
    {
        var schedule = factory.ForSchedule(name, times, message, options);
        await WaitForNodeAsync(cancellationToken);
        await client.Schedules.PutAsync(schedule, cancellationToken);
    }

    public async Task<ScheduleInfo> GetScheduleAsync(string name, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.Schedules.GetAsync(name, cancellationToken);
    }

    public async IAsyncEnumerable<ScheduleInfo> ListSchedulesAsync(
        ScheduleFilter? filter, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await foreach (var schedule in client.Schedules.ListAsync(filter, cancellationToken))
        {
            yield return schedule;
        }
    }

    public async Task<SchedulePreview> PreviewScheduleAsync(
        ScheduleTimes times, string? name, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.Schedules.PreviewAsync(times, name, cancellationToken);
    }

    public async Task<string> BackfillScheduleAsync(
        string name,
        DateTimeOffset from,
        DateTimeOffset to,
        string? operationId,
        int maxConcurrency,
        CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.Schedules.BackfillAsync(name, from, to, operationId, maxConcurrency, cancellationToken);
    }

    public async Task<JobHandle> TriggerScheduleAsync(
        string name, string operationId, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return new JobHandle(client, await client.Schedules.TriggerAsync(name, operationId, cancellationToken));
    }

    public async Task PauseScheduleAsync(string name, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.Schedules.PauseAsync(name, cancellationToken: cancellationToken);
    }

    public async Task ResumeScheduleAsync(string name, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.Schedules.ResumeAsync(name, cancellationToken: cancellationToken);
    }

    public async Task<JobHandle> TriggerScheduleAsync(string name, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return new JobHandle(client, await client.Schedules.TriggerAsync(name, cancellationToken: cancellationToken));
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

    public async Task<JobInfo> GetAsync(string id, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.GetAsync(id, cancellationToken);
    }

    public async IAsyncEnumerable<JobInfo> ListAsync(
        JobFilter? filter, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await foreach (var job in client.ListAsync(filter, cancellationToken: cancellationToken))
        {
            yield return job;
        }
    }

    public async Task<JobInfo?> FindByUniqueKeyAsync(string uniqueKey, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.FindByUniqueKeyAsync(uniqueKey, cancellationToken);
    }

    public async Task<CancelResult> CancelAsync(string id, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        return await client.CancelAsync(id, cancellationToken: cancellationToken);
    }

    public async Task RequeueAsync(string id, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.RequeueAsync(id, cancellationToken: cancellationToken);
    }

    public async Task RescheduleAsync(string id, TimeSpan delay, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.RescheduleAsync(id, delay, cancellationToken: cancellationToken);
    }

    public async Task RescheduleAsync(string id, DateTimeOffset due, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.RescheduleAsync(id, due, cancellationToken: cancellationToken);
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

    public async Task<JobInfo> WaitAsync(string id, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        await WaitForNodeAsync(cancellationToken);
        return await client.WaitForPendingAsync(id, isExpected: null, cancellationToken);
    }

    public async Task<TResult> GetResultAsync<TResult>(string id, CancellationToken cancellationToken) =>
        PayloadSerializer.ReadResult<TResult>((await WaitAsync(id, cancellationToken)).EnsureResult(), settings.Json);

    public JobRequest JobFor<T>(T message, JobOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(message);
        return factory.For(typeof(T), message, options);
    }

    public async Task<JobBatch> OpenBatchAsync(string name, BatchOptions? options, CancellationToken cancellationToken)
    {
        await WaitForNodeAsync(cancellationToken);
        await client.Batches.OpenAsync(
            name, factory.ForBatchFollowUp(options?.OnSuccess), factory.ForBatchFollowUp(options?.OnFinish),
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

    public JobBatch BatchOf(string name, string writer = "") => new(name, client, factory, new BatchJobIds(writer));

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
