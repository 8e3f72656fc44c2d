using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

/// <content>Operations on jobs by unique key.</content>
public sealed partial class SchedClient
{
    /// <summary>
    /// Submits a job as the only waiting job of a unique key: it replaces a job that is waiting, and waits behind a job
    /// that is running. Equivalent to <see cref="SubmitAsync"/> with <see cref="UniqueConflict.Latest"/>.
    /// </summary>
    /// <param name="key">The unique key, 1 to 128 characters.</param>
    /// <param name="request">The job. Omit its ID, or use a new ID for each call.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    /// <exception cref="ArgumentException">The request has a unique key, or both a due time and a delay.</exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.PermissionDenied"/>: the key is held by a job that this API token may not cancel.
    /// </exception>
    public Task<SubmittedJob> SetAsync(string key, JobRequest request, CancellationToken cancellationToken = default) =>
        SetAsync(key, request, version: 0, cancellationToken);

    /// <summary>Sets the job of a unique key, unless the key already has this version or a higher one.</summary>
    /// <param name="key">The unique key, 1 to 128 characters.</param>
    /// <param name="request">The job. Omit its ID, or use a new ID for each version.</param>
    /// <param name="version">See <see cref="UniqueKey.Version"/>.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    /// <exception cref="ArgumentException">The request has a unique key, or both a due time and a delay.</exception>
    public Task<SubmittedJob> SetAsync(
        string key, JobRequest request, long version, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        ArgumentNullException.ThrowIfNull(request);
        if (request.Unique is not null)
        {
            throw new ArgumentException($"The job for key '{key}' has its own unique key. Remove it.", nameof(request));
        }

        var unique = new UniqueKey { Key = key, OnConflict = UniqueConflict.Latest, Version = version };
        return SubmitAsync(request with { Unique = unique }, cancellationToken);
    }

    /// <summary>
    /// Cancels the waiting job of a unique key. A running handler is asked to stop, and its job is not retried.
    /// Succeeds if the key has no job.
    /// </summary>
    /// <param name="key">The unique key, 1 to 128 characters.</param>
    /// <param name="cancellationToken">Cancels the request. The jobs may still be cancelled.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.PermissionDenied"/>: the key is held by a job that this API token may not cancel.
    /// </exception>
    public Task<CancelByKeyResult> CancelByKeyAsync(string key, CancellationToken cancellationToken = default) =>
        CancelByKeyAsync(key, version: 0, cancellationToken);

    /// <summary>Cancels the jobs of a unique key, unless the key already has this version or a higher one.</summary>
    /// <param name="key">The unique key, 1 to 128 characters.</param>
    /// <param name="version">See <see cref="UniqueKey.Version"/>.</param>
    /// <param name="cancellationToken">Cancels the request. The jobs may still be cancelled.</param>
    public Task<CancelByKeyResult> CancelByKeyAsync(
        string key, long version, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        var request = new V1.CancelByKeyRequest { Namespace = Namespace, Key = key, Version = version };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).CancelByKeyAsync(request, options),
            static response => Messages.ToCancel(response),
            cancellationToken);
    }
}
