using System.Runtime.CompilerServices;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// An open batch of jobs. It stays open until <see cref="CloseAsync"/> is called, so after a crash the application can
/// reopen it and enqueue all messages again. Jobs that were already added are skipped by ID.
/// </summary>
public sealed class JobBatch
{
    // The number of jobs passed to each SubmitManyAsync call.
    private const int Together = 4_000;

    private readonly SchedClient _client;
    private readonly JobFactory _factory;

    internal JobBatch(string name, SchedClient client, JobFactory factory) =>
        (Name, _client, _factory) = (name, client, factory);

    /// <summary>The batch's name.</summary>
    public string Name { get; }

    /// <summary>Submits jobs for many messages. The jobs can start before the batch is closed.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="messages">The messages. They are enumerated once and not buffered.</param>
    /// <param name="id">
    /// Returns a deterministic ID for each message, such as an email address or a number. If the batch has a job with
    /// this ID, type and queue, that job is left unchanged and the message counts as a duplicate.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. Some jobs may still be submitted.</param>
    /// <returns>The number of added jobs and duplicates.</returns>
    /// <exception cref="SchedException">
    /// A job was rejected, or no node responded. Other jobs may still have been submitted.
    /// </exception>
    public Task<BatchEnqueueResult> EnqueueManyAsync<T>(
        IEnumerable<T> messages, Func<T, string> id, CancellationToken cancellationToken = default)
        where T : notnull => EnqueueManyAsync(messages, id, options: null, cancellationToken);

    /// <summary>Submits jobs for many messages, with options.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="messages">The messages. They are enumerated once and not buffered.</param>
    /// <param name="id">Returns a deterministic ID for each message.</param>
    /// <param name="options">Returns each job's options: <c>row => new() { Priority = 7 }</c>.</param>
    /// <param name="cancellationToken">Cancels the request. Some jobs may still be submitted.</param>
    /// <returns>The number of added jobs and duplicates.</returns>
    /// <exception cref="ArgumentException">The options have an ID.</exception>
    public async Task<BatchEnqueueResult> EnqueueManyAsync<T>(
        IEnumerable<T> messages,
        Func<T, string> id,
        Func<T, JobOptions?>? options,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(messages);
        ArgumentNullException.ThrowIfNull(id);
        var (added, duplicates) = (0L, 0L);
        foreach (var some in messages.Chunk(Together))
        {
            var results = await _client.SubmitManyAsync(
                [.. some.Select(message => JobFor(message, id(message), options))], cancellationToken);
            if (results.FirstOrDefault(static result => result.Error is not null)?.Error is { } error)
            {
                throw error;
            }

            var known = results.Count(static result => result.Job is { IsDuplicate: true } or { IsExisting: true });
            (added, duplicates) = (added + some.Length - known, duplicates + known);
        }

        return new BatchEnqueueResult(added, duplicates);
    }

    /// <summary>Submits the job for one message.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="message">The message.</param>
    /// <param name="id">A deterministic ID for this message.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    public Task<BatchEnqueueResult> EnqueueAsync<T>(T message, string id, CancellationToken cancellationToken = default)
        where T : notnull => EnqueueManyAsync([message], _ => id, cancellationToken);

    /// <summary>Submits the job for one message, with options.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="message">The message.</param>
    /// <param name="id">A deterministic ID for this message.</param>
    /// <param name="options">The job's options.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    [OverloadResolutionPriority(1)]
    public Task<BatchEnqueueResult> EnqueueAsync<T>(
        T message, string id, JobOptions? options, CancellationToken cancellationToken = default)
        where T : notnull =>
        EnqueueManyAsync([message], _ => id, _ => options, cancellationToken);

    /// <summary>
    /// Closes the batch. When its last job finishes, the batch is done and its follow-ups are submitted.
    /// </summary>
    /// <param name="cancellationToken">Stops waiting for the response. The batch may still be closed.</param>
    /// <exception cref="SchedException">The batch does not exist, or no node responded.</exception>
    public Task CloseAsync(CancellationToken cancellationToken = default) =>
        _client.Batches.CloseAsync(Name, cancellationToken);

    /// <summary>Waits until the batch is done or cancelled. It cannot be done before it is closed.</summary>
    /// <param name="cancellationToken">Ends the wait. The batch continues.</param>
    /// <returns>The batch, with the counts of its jobs by state.</returns>
    public Task<BatchInfo> WaitAsync(CancellationToken cancellationToken = default) =>
        _client.Batches.WaitAsync(Name, cancellationToken);

    private JobRequest JobFor<T>(T message, string id, Func<T, JobOptions?>? options)
    {
        var chosen = options?.Invoke(message);
        if (chosen?.Id is not null || message as JobRequest is { Id: not null } or { Batch: not null })
        {
            throw new ArgumentException(
                $"The batch '{Name}' sets the ID and the batch of its jobs. Pass the ID as 'id'.", nameof(options));
        }

        return _factory.For(typeof(T), message, chosen) with { Batch = Name, Id = id };
    }
}
