using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

/// <content>Operations on jobs by unique key.</content>
public sealed partial class SchedClient
{
    /// <summary>Reads the unfinished job that holds a unique key.</summary>
    /// <param name="uniqueKey">The unique key, 1 to 128 characters.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <returns>The job; null if there is none, or if it is still in an outbox.</returns>
    public async Task<JobInfo?> FindByUniqueKeyAsync(string uniqueKey, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(uniqueKey);
        var request = new V1.GetJobByUniqueKeyRequest { Namespace = Namespace, UniqueKey = uniqueKey };
        try
        {
            return await _core.CallAsync(
                (invoker, options) => new V1Jobs(invoker).GetJobByUniqueKeyAsync(request, options),
                static job => new JobInfo(job),
                cancellationToken);
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.JobNotFound)
        {
            return null;
        }
    }

    /// <summary>
    /// Submits a job as the only waiting job of a unique key: it replaces a job that is waiting, and waits behind a job
    /// that is running. Equivalent to <see cref="SubmitAsync"/> with <see cref="UniqueConflict.Latest"/>.
    /// </summary>
    /// <param name="uniqueKey">The unique key, 1 to 128 characters.</param>
    /// <param name="request">The job. Omit its ID, or use a new ID for each call.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    /// <exception cref="ArgumentException">The request has a unique key, or both a due time and a delay.</exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.PermissionDenied"/>: this API token may not cancel the job that holds the unique key.
    /// </exception>
    public Task<SubmittedJob> SetByUniqueKeyAsync(
        string uniqueKey, JobRequest request, CancellationToken cancellationToken = default) =>
        SetByUniqueKeyAsync(uniqueKey, request, version: 0, cancellationToken);

    /// <summary>Sets the job of a unique key, unless it already has this version or a higher one.</summary>
    /// <param name="uniqueKey">The unique key, 1 to 128 characters.</param>
    /// <param name="request">The job. Omit its ID, or use a new ID for each version.</param>
    /// <param name="version">See <see cref="UniqueKey.Version"/>.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    /// <exception cref="ArgumentException">The request has a unique key, or both a due time and a delay.</exception>
    public Task<SubmittedJob> SetByUniqueKeyAsync(
        string uniqueKey, JobRequest request, long version, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(uniqueKey);
        ArgumentNullException.ThrowIfNull(request);
        if (request.Unique is not null)
        {
            throw new ArgumentException(
                $"The job has two unique keys, '{uniqueKey}' and '{request.Unique.Key}'. Remove the second.",
                nameof(request));
        }

        var unique = new UniqueKey { Key = uniqueKey, OnConflict = UniqueConflict.Latest, Version = version };
        return SubmitAsync(request with { Unique = unique }, cancellationToken);
    }

    /// <summary>
    /// Cancels the waiting job of a unique key. A running handler is asked to stop, and its job is not retried.
    /// Succeeds if the unique key has no job.
    /// </summary>
    /// <param name="uniqueKey">The unique key, 1 to 128 characters.</param>
    /// <param name="cancellationToken">Cancels the request. The jobs may still be cancelled.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.PermissionDenied"/>: this API token may not cancel the job that holds the unique key.
    /// If the message reports a lost response, the jobs may or may not have been cancelled. The request is not retried
    /// then, because a retry would also cancel a job that was submitted in the meantime.
    /// </exception>
    public Task<CancelByUniqueKeyResult> CancelByUniqueKeyAsync(
        string uniqueKey, CancellationToken cancellationToken = default) =>
        CancelByUniqueKeyAsync(uniqueKey, version: 0, cancellationToken);

    /// <summary>
    /// Cancels the jobs of a unique key, unless it already has this version or a higher one. With a version other than
    /// 0, the request is retried after a lost response.
    /// </summary>
    /// <param name="uniqueKey">The unique key, 1 to 128 characters.</param>
    /// <param name="version">See <see cref="UniqueKey.Version"/>.</param>
    /// <param name="cancellationToken">Cancels the request. The jobs may still be cancelled.</param>
    public Task<CancelByUniqueKeyResult> CancelByUniqueKeyAsync(
        string uniqueKey, long version, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(uniqueKey);
        var cancellation = new V1.UniqueKeyCancellation { UniqueKey = uniqueKey, Version = version };
        return _core.Executor.RunAsync(() => CancelKeyAsync(cancellation, cancellationToken));
    }

    private async Task<CancelByUniqueKeyResult> CancelKeyAsync(
        V1.UniqueKeyCancellation cancellation, CancellationToken cancellationToken)
    {
        // A request is retried only if all its cancellations have a version, so the two kinds do not share requests.
        var kind = (Namespace, nameof(CancelByUniqueKeyAsync), HasVersion: cancellation.Version != 0);
        var result = await _core.Changes.CallAsync<V1.UniqueKeyCancellation, CancelledKey>(
            kind, cancellation, CancelKeysAsync, cancellationToken);
        return Messages.ToCancel(result.Response!);
    }

    private async Task<IEnumerable<CancelledKey>> CancelKeysAsync(
        V1.UniqueKeyCancellation[] cancellations, RequestSender sender)
    {
        if (cancellations is [var only])
        {
            // Older clusters have only this RPC.
            var one = new V1.CancelByUniqueKeyRequest
            {
                Namespace = Namespace,
                UniqueKey = only.UniqueKey,
                Version = only.Version,
            };
            var cancelled = await sender.SendAsync(
                (invoker, options) => new V1Jobs(invoker).CancelByUniqueKeyAsync(one, options));
            return [new CancelledKey(cancelled, Error: null)];
        }

        var request = new V1.CancelByUniqueKeysRequest { Namespace = Namespace, Cancellations = { cancellations } };
        var response = await sender.SendAsync(
            (invoker, options) => new V1Jobs(invoker).CancelByUniqueKeysAsync(request, options));
        return response.Results.Select(static result =>
            new CancelledKey(result.Cancelled, result.Cancelled is null ? Messages.ToError(result.Error) : null));
    }

    private sealed record CancelledKey(V1.CancelByUniqueKeyResponse? Response, SchedException? Error) : IItemResult;
}
