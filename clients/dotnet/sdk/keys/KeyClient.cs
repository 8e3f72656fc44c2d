using V1Queues = Sched.V1.QueueService.QueueServiceClient;

namespace Sched.Sdk;

/// <summary>
/// Manages the limits, weight and pause of individual fairness keys, such as one customer's. Get it from
/// <see cref="SchedClient.Keys"/>. The app role suffices for the queues that the API token may poll.
/// <para>
/// Every change is idempotent, and applies to jobs that are already waiting. It throws <see cref="SchedException"/>
/// with <see cref="ErrorReasons.FeatureNotEnabled"/> if the cluster is below feature level 2.
/// </para>
/// </summary>
public sealed class KeyClient
{
    private readonly ClientCore _core;
    private readonly string _namespace;
    private readonly PauseSource _source;

    internal KeyClient(ClientCore core, string namespaceName, PauseSource source)
    {
        _core = core;
        _namespace = namespaceName;
        _source = source;
    }

    /// <summary>
    /// Gives a key its own limits and weight, replacing its previous override. A lower limit stops no running job.
    /// </summary>
    /// <param name="queue">The queue's name. The queue is created if necessary.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="limits">The complete override, with at least one property set.</param>
    /// <param name="cancellationToken">Cancels the request. The key may still be changed.</param>
    /// <returns>The key after the change.</returns>
    /// <exception cref="ArgumentOutOfRangeException">A limit or the weight is less than 1.</exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/>; <see cref="ErrorReasons.QuotaExceeded"/>.
    /// </exception>
    public Task<KeySettings> SetOverrideAsync(
        string queue, string key, KeyLimits limits, CancellationToken cancellationToken = default)
    {
        var request = Messages.ToPutOverride(_namespace, queue, key, limits);
        return _core.CallAsync(
            (invoker, options) => new V1Queues(invoker).PutKeyOverrideAsync(request, options),
            ToSettings,
            cancellationToken);
    }

    /// <summary>Returns a key to the queue's per-key limits and to weight 1. Succeeds if it has no override.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="cancellationToken">Cancels the request. The key may still be changed.</param>
    /// <returns>The key after the change.</returns>
    public Task<KeySettings> RemoveOverrideAsync(
        string queue, string key, CancellationToken cancellationToken = default)
    {
        var request = Messages.ToDeleteOverride(_namespace, queue, key);
        return _core.CallAsync(
            (invoker, options) => new V1Queues(invoker).DeleteKeyOverrideAsync(request, options),
            ToSettings,
            cancellationToken);
    }

    /// <summary>
    /// Pauses a key, replacing the application's previous pause of it. The key still accepts jobs and keeps their
    /// order. Running jobs continue, and workers release the jobs that have not started.
    /// </summary>
    /// <param name="queue">The queue's name. The queue is created if necessary.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="until">When the key resumes. A past time ends the pause. Default: no end.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="cancellationToken">Cancels the request. The pause may take effect anyway.</param>
    /// <returns>The key after the change.</returns>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/>; <see cref="ErrorReasons.QuotaExceeded"/>.
    /// </exception>
    public Task<KeySettings> PauseAsync(
        string queue,
        string key,
        DateTimeOffset? until = null,
        string? note = null,
        CancellationToken cancellationToken = default) =>
        SendAsync(Messages.ToPauseKey(_namespace, queue, key, _source, until, note), cancellationToken);

    /// <summary>Pauses a key for a duration, measured on the cluster's clock.</summary>
    /// <param name="queue">The queue's name. The queue is created if necessary.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="duration">The length of the pause, 1 s to 366 days.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="cancellationToken">Cancels the request. The pause may take effect anyway.</param>
    /// <returns>The key after the change.</returns>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/>; <see cref="ErrorReasons.QuotaExceeded"/>.
    /// </exception>
    public Task<KeySettings> PauseAsync(
        string queue, string key, TimeSpan duration, string? note = null, CancellationToken cancellationToken = default)
    {
        var request = Messages.ToPauseKey(_namespace, queue, key, _source, until: null, note);
        request.Duration = Messages.ToDuration(duration);
        return SendAsync(request, cancellationToken);
    }

    /// <summary>
    /// Ends the application's pause of a key, if there is one. An operator's or a handler's pause continues.
    /// </summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="cancellationToken">Cancels the request. The key may still be resumed.</param>
    /// <returns>The key after the change, with its remaining pauses.</returns>
    public Task<KeySettings> ResumeAsync(string queue, string key, CancellationToken cancellationToken = default)
    {
        var request = Messages.ToResumeKey(_namespace, queue, key, _source);
        return _core.CallAsync(
            (invoker, options) => new V1Queues(invoker).ResumeKeyAsync(request, options),
            ToSettings,
            cancellationToken);
    }

    /// <summary>Reads a key's effective limits, override and pauses. The key need not have any jobs.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.QueueNotFound"/>.</exception>
    public Task<KeySettings> GetAsync(string queue, string key, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        ArgumentException.ThrowIfNullOrEmpty(key);
        var request = new V1.GetKeyRequest { Namespace = _namespace, Queue = queue, Key = key };
        return _core.CallAsync(
            (invoker, options) => new V1Queues(invoker).GetKeyAsync(request, options),
            static settings => new KeySettings(settings),
            cancellationToken);
    }

    /// <summary>Lists a queue's keys that have an override or a pause, across all pages.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.QueueNotFound"/>.</exception>
    public IAsyncEnumerable<KeySettings> ListAsync(
        string queue, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        var request = new V1.ListKeysRequest { Namespace = _namespace, Queue = queue };
        return _core.ListAsync(
            (invoker, options, token) =>
                new V1Queues(invoker).ListKeysAsync(new(request) { PageToken = token }, options),
            static page => (page.Keys.Select(static each => new KeySettings(each)), page.NextPageToken),
            cancellationToken);
    }

    private static KeySettings ToSettings(V1.ChangeKeyResponse response) =>
        new(response.Settings ?? new V1.KeySettings());

    private Task<KeySettings> SendAsync(V1.PauseKeyRequest request, CancellationToken cancellationToken) =>
        _core.CallAsync(
            (invoker, options) => new V1Queues(invoker).PauseKeyAsync(request, options),
            ToSettings,
            cancellationToken);
}
