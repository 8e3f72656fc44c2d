using Google.Protobuf.WellKnownTypes;
using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

/// <summary>
/// Manages batches: groups of jobs, with follow-up jobs that run when the whole group has finished. Open a batch,
/// submit jobs with <see cref="JobRequest.Batch"/>, and close it. After a crash, an application can safely repeat these
/// steps: the existing batch is reused, and its jobs are not added twice.
/// </summary>
/// <example>
/// <code>
/// await client.Batches.OpenAsync("import-7", onSuccess: new JobRequest { Type = "publish" });
/// await client.SubmitAsync(new JobRequest { Batch = "import-7", Id = "part-1", Type = "import" });
/// await client.SubmitAsync(new JobRequest { Batch = "import-7", Id = "part-2", Type = "import" });
/// await client.Batches.CloseAsync("import-7");
/// </code>
/// </example>
public sealed class BatchClient
{
    private readonly ClientCore _core;
    private readonly string _namespace;

    internal BatchClient(ClientCore core, string namespaceName)
    {
        _core = core;
        _namespace = namespaceName;
    }

    /// <summary>Opens a batch, or returns the existing batch with the same name and follow-ups.</summary>
    /// <param name="name">1 to 100 characters.</param>
    /// <param name="onSuccess">
    /// A job to submit when the batch is done and has not failed (<see cref="BatchInfo.HasFailed"/>). Its queue,
    /// fairness key and headers default to those of the batch's first job. Default: none.
    /// </param>
    /// <param name="onFinish">A job to submit when the batch is done, regardless of the outcome. Default: none.</param>
    /// <param name="cancellationToken">Cancels the request. The batch may still be opened.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.BatchExists"/>: a batch with this name has different follow-up jobs;
    /// <see cref="ErrorReasons.QuotaExceeded"/>: the follow-up jobs would exceed the namespace's job quota.
    /// </exception>
    public Task<BatchInfo> OpenAsync(
        string name,
        JobRequest? onSuccess = null,
        JobRequest? onFinish = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        AmbientTransaction.ThrowIfAny();
        var request = new V1.OpenBatchRequest
        {
            Namespace = _namespace,
            Name = name,
            OnSuccess = onSuccess?.ToMessage(onSuccess.Id),
            OnFinish = onFinish?.ToMessage(onFinish.Id),
        };
        return _core.Executor.RunAsync(async () =>
        {
            var encoded = await _core.Caller.Encoder.EncodeAsync(request, cancellationToken);
            return new BatchInfo(await _core.Caller.CallAsync(
                (invoker, options) => new V1Jobs(invoker).OpenBatchAsync(encoded, options), cancellationToken));
        });
    }

    /// <summary>
    /// Closes a batch, so that it completes when its last job finishes. A batch is never closed implicitly, even after
    /// a crash.
    /// </summary>
    /// <param name="name">The batch.</param>
    /// <param name="cancellationToken">Cancels the request. The batch may still be closed.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BatchNotFound"/>.</exception>
    public Task<BatchInfo> CloseAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        AmbientTransaction.ThrowIfAny();
        var request = new V1.CloseBatchRequest { Namespace = _namespace, Name = name };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).CloseBatchAsync(request, options),
            static batch => new BatchInfo(batch),
            cancellationToken);
    }

    /// <summary>Cancels a batch's jobs, asks running handlers to stop, and drops its follow-ups.</summary>
    /// <param name="name">The batch.</param>
    /// <param name="cancellationToken">Cancels the request. The batch may still be cancelled.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.BatchNotFound"/>; <see cref="ErrorReasons.BatchDone"/>.
    /// </exception>
    public Task<BatchInfo> CancelAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var request = new V1.CancelBatchRequest { Namespace = _namespace, Name = name };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).CancelBatchAsync(request, options),
            static batch => new BatchInfo(batch),
            cancellationToken);
    }

    /// <summary>
    /// Overrides a batch's failure and treats the batch as succeeded: its <c>onSuccess</c> job is submitted exactly
    /// once, and the alert about the failure resolves. Does nothing if the batch has succeeded.
    /// </summary>
    /// <param name="name">The batch.</param>
    /// <param name="cancellationToken">Cancels the request. The batch may still be accepted.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.BatchNotFound"/>; <see cref="ErrorReasons.InvalidState"/>: the batch is open or
    /// cancelled, has unfinished jobs, or was created by a scheduled job that has not succeeded.
    /// </exception>
    public Task<BatchInfo> AcceptAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        AmbientTransaction.ThrowIfAny();
        var request = new V1.AcceptBatchRequest { Namespace = _namespace, Name = name };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).AcceptBatchAsync(request, options),
            static batch => new BatchInfo(batch),
            cancellationToken);
    }

    /// <summary>Returns a batch and its progress.</summary>
    /// <param name="name">The batch.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BatchNotFound"/>.</exception>
    public Task<BatchInfo> GetAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var request = new V1.GetBatchRequest { Namespace = _namespace, Name = name };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).GetBatchAsync(request, options),
            static batch => new BatchInfo(batch),
            cancellationToken);
    }

    /// <summary>
    /// Waits until a batch is done or cancelled; then check <see cref="BatchInfo.HasFailed"/>. An open batch is not
    /// done before it is closed. The wait resumes like <see cref="SchedClient.WaitAsync"/>.
    /// </summary>
    /// <param name="name">The batch.</param>
    /// <param name="cancellationToken">Ends the wait. The batch is not cancelled.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BatchNotFound"/>.</exception>
    public Task<BatchInfo> WaitAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var wait = WaitCaller.LongPoll;
        var request = new V1.GetBatchRequest
        {
            Namespace = _namespace,
            Name = name,
            Wait = Duration.FromTimeSpan(wait),
        };
        return _core.Executor.RunAsync(async () =>
        {
            BatchInfo batch;
            do
            {
                batch = new BatchInfo(await _core.Waits.PollAsync(
                    (invoker, options) => new V1Jobs(invoker).GetBatchAsync(request, options), wait,
                    cancellationToken));
            }
            while (!batch.IsFinished);
            return batch;
        });
    }

    /// <summary>
    /// Yields a batch's current counts and then their changes, and ends when the batch is done or cancelled. Otherwise
    /// like <see cref="SchedClient.WatchAsync"/>.
    /// </summary>
    /// <param name="name">The batch.</param>
    /// <param name="cancellationToken">Ends the stream. The batch is not cancelled.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BatchNotFound"/>.</exception>
    public IAsyncEnumerable<BatchInfo> WatchAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var request = new V1.WatchBatchRequest { Namespace = _namespace, Name = name };
        return _core.Waits.WatchAsync(
            (invoker, options) => new V1Jobs(invoker).WatchBatch(request, options),
            static batch => new BatchInfo(batch),
            static batch => batch.IsFinished,
            cancellationToken);
    }

    /// <summary>Lists the most recent batches, newest first.</summary>
    /// <param name="count">The maximum number of batches, 1 to 1,000.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1.</exception>
    public Task<IReadOnlyList<BatchInfo>> ListAsync(int count = 100, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        var request = new V1.ListBatchesRequest { Namespace = _namespace, PageSize = count };
        return _core.CallAsync<V1.ListBatchesResponse, IReadOnlyList<BatchInfo>>(
            (invoker, options) => new V1Jobs(invoker).ListBatchesAsync(request, options),
            static page => [.. page.Batches.Select(static batch => new BatchInfo(batch))],
            cancellationToken);
    }
}
