using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Records each call's operations and writes them immediately.</summary>
/// <param name="jobs">Creates the recorders.</param>
/// <param name="write">Writes operations to the transaction. Its flag selects asynchronous database calls.</param>
internal sealed class OutboxWriter(
    IJobClient jobs, Func<IReadOnlyList<OutboxOperation>, bool, CancellationToken, Task> write) : IOutboxWriter
{
    public Task<JobHandle> EnqueueAsync<T>(T message, JobOptions? options, CancellationToken cancellationToken) =>
        ReturnAsync(recorder => recorder.Enqueue(message, options), cancellationToken);

    public Task<JobHandle<TResult>> EnqueueAsync<TResult>(
        IReturns<TResult> message, JobOptions? options, CancellationToken cancellationToken) =>
        ReturnAsync(recorder => recorder.Enqueue(message, options), cancellationToken);

    public Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, Func<T, JobOptions?> options, CancellationToken cancellationToken) =>
        ReturnAsync(recorder => recorder.EnqueueMany(messages, options), cancellationToken);

    public Task EnqueueBatchAsync<T>(
        string name,
        IEnumerable<T> messages,
        BatchOptions? options,
        Func<T, JobOptions?> jobOptions,
        CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.EnqueueBatch(name, messages, options, jobOptions), cancellationToken);

    public Task<JobHandle> SetByUniqueKeyAsync<T>(
        string uniqueKey, T message, JobOptions? options, CancellationToken cancellationToken) =>
        ReturnAsync(recorder => recorder.SetByUniqueKey(uniqueKey, message, options), cancellationToken);

    public Task CancelByUniqueKeyAsync(string uniqueKey, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.CancelByUniqueKey(uniqueKey), cancellationToken);

    public Task SignalAsync<T>(string id, string name, T value, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.Signal(id, name, value), cancellationToken);

    public Task PutScheduleAsync<T>(
        string name,
        ScheduleTimes times,
        T message,
        ScheduleOptions? options,
        CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.PutSchedule(name, times, message, options), cancellationToken);

    public Task DeleteScheduleAsync(string name, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.DeleteSchedule(name), cancellationToken);

    public Task SetKeyOverrideAsync(string queue, string key, KeyLimits limits, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.SetKeyOverride(queue, key, limits), cancellationToken);

    public Task RemoveKeyOverrideAsync(string queue, string key, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.RemoveKeyOverride(queue, key), cancellationToken);

    public Task PauseKeyAsync(
        string queue, string key, DateTimeOffset? until, string? note, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.PauseKey(queue, key, until, note), cancellationToken);

    public Task PauseKeyAsync(
        string queue, string key, TimeSpan duration, string? note, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.PauseKey(queue, key, duration, note), cancellationToken);

    public Task ResumeKeyAsync(string queue, string key, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.ResumeKey(queue, key), cancellationToken);

    public Task WriteAsync(IReadOnlyList<OutboxOperation> operations, CancellationToken cancellationToken) =>
        write(operations, true, cancellationToken);

    // The task has already completed, because every call in it was synchronous.
    public void Write(IReadOnlyList<OutboxOperation> operations) =>
        write(operations, false, CancellationToken.None).GetAwaiter().GetResult();

    private async Task<T> ReturnAsync<T>(Func<JobRecorder, T> record, CancellationToken cancellationToken)
    {
        T result = default!;
        await RunAsync(recorder => result = record(recorder), cancellationToken);
        return result;
    }

    private Task RunAsync(Action<JobRecorder> record, CancellationToken cancellationToken)
    {
        var operations = new List<OutboxOperation>();
        record(jobs.RecordTo(operation =>
        {
            // If the call fails, the caller gets the exception, and has nothing left to save.
            operation.AllowUnsaved();
            operations.Add(operation);
        }));
        return WriteAsync(operations, cancellationToken);
    }
}
