using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Records each call's operations and writes them immediately.</summary>
/// <param name="jobs">Creates the recorders.</param>
/// <param name="write">Writes operations to the transaction. Its flag selects asynchronous database calls.</param>
internal sealed class OutboxWriter(
    IJobClient jobs, Func<IReadOnlyList<OutboxOperation>, bool, CancellationToken, Task> write) : IOutboxWriter
{
    public Task<JobHandle> EnqueueAsync<T>(T message, CancellationToken cancellationToken) =>
        EnqueueAsync(message, change: null, cancellationToken);

    public Task<JobHandle> EnqueueAsync<T>(
        T message, Func<JobRequest, JobRequest>? change, CancellationToken cancellationToken) =>
        ReturnAsync(recorder => recorder.Enqueue(message, change), cancellationToken);

    public Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, CancellationToken cancellationToken) =>
        EnqueueManyAsync(messages, change: null, cancellationToken);

    public Task<IReadOnlyList<JobHandle>> EnqueueManyAsync<T>(
        IEnumerable<T> messages, Func<T, JobRequest, JobRequest>? change, CancellationToken cancellationToken) =>
        ReturnAsync<IReadOnlyList<JobHandle>>(
            recorder => [.. messages.Select(each => recorder.Enqueue(each, job => change?.Invoke(each, job) ?? job))],
            cancellationToken);

    public Task<JobHandle<TResult>> StartAsync<TResult>(
        IReturns<TResult> message,
        string? id,
        Func<JobRequest, JobRequest>? change,
        CancellationToken cancellationToken) =>
        ReturnAsync(recorder => recorder.Start(message, id, change), cancellationToken);

    public Task<JobHandle> SetAsync<T>(
        string key,
        T message,
        TimeSpan? after,
        DateTimeOffset? at,
        Func<JobRequest, JobRequest>? change,
        CancellationToken cancellationToken) =>
        ReturnAsync(recorder => recorder.Set(key, message, after, at, change), cancellationToken);

    public Task CancelByKeyAsync(string key, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.Cancel(key), cancellationToken);

    public Task PutScheduleAsync<T>(
        string name,
        ScheduleTimes times,
        T message,
        Func<ScheduleRequest, ScheduleRequest>? change,
        CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.PutSchedule(name, times, message, change), cancellationToken);

    public Task DeleteScheduleAsync(string name, CancellationToken cancellationToken) =>
        RunAsync(recorder => recorder.DeleteSchedule(name), cancellationToken);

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
        record(jobs.RecordTo(operations.Add));
        return WriteAsync(operations, cancellationToken);
    }
}
