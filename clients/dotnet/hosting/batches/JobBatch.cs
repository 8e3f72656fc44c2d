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
    private readonly BatchJobIds _ids;

    internal JobBatch(string name, SchedClient client, JobFactory factory, BatchJobIds ids) =>
        (Name, _client, _factory, _ids) = (name, client, factory, ids);

    /// <summary>The batch's name.</summary>
    public string Name { get; }

    /// <summary>
    /// Submits a job for each message. The jobs can start before the batch is closed. A job's default ID derives from
    /// its message, queue, key, delay, priority and follow-ups, so it is a duplicate if a failed call, or the
    /// application before it reopened the batch, has added it. Each default ID takes about 50 bytes of memory. Set the
    /// IDs of jobs that differ only in other options, such as the due time. Each step of a handler has its own default
    /// IDs, and a step with a cursor must set the IDs.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="messages">The messages. They are enumerated once and not buffered.</param>
    /// <param name="options">The options of every job.</param>
    /// <param name="cancellationToken">Cancels the request. Some jobs may still be submitted.</param>
    /// <returns>The number of added jobs and duplicates.</returns>
    /// <exception cref="ArgumentException">The options have an ID or a unique key.</exception>
    /// <exception cref="InvalidOperationException">The calling step has saved a cursor, so it must set IDs.</exception>
    /// <exception cref="SchedException">
    /// A job was rejected, or no node responded. Other jobs may still have been submitted.
    /// </exception>
    [OverloadResolutionPriority(1)]
    public Task<BatchEnqueueResult> EnqueueManyAsync<T>(
        IEnumerable<T> messages, JobOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull => EnqueueManyAsync(messages, JobOptions.ForAll<T>(options), cancellationToken);

    /// <summary>Submits a job for each message, without options.</summary>
    public Task<BatchEnqueueResult> EnqueueManyAsync<T>(IEnumerable<T> messages, CancellationToken cancellationToken)
        where T : notnull => EnqueueManyAsync(messages, options: null, cancellationToken);

    /// <summary>
    /// Submits a job for each message, with its own options: <c>row => new() { Id = $"{row.Line}" }</c>. If the batch
    /// has a job with the same ID, type and queue, that job is left unchanged and the message counts as a duplicate.
    /// </summary>
    public async Task<BatchEnqueueResult> EnqueueManyAsync<T>(
        IEnumerable<T> messages, Func<T, JobOptions?> options, CancellationToken cancellationToken = default)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(messages);
        ArgumentNullException.ThrowIfNull(options);
        var step = StepExecution.Current;
        var ids = step is null ? _ids : _ids.ForStep(step);
        var defaultIds = new List<(ulong, int)>();
        try
        {
            return await SubmitAsync(
                messages.Select(message => WithId(JobFor(message, options(message)))), cancellationToken);
        }
        catch
        {
            ids.Return(defaultIds);
            throw;
        }

        JobRequest WithId(JobRequest job)
        {
            if (job.Id is not null)
            {
                return job;
            }

            ThrowIfHasCursor(step);
            defaultIds.Add(ids.CreateId(job));
            return job with { Id = BatchJobIds.Format(defaultIds[^1]) };
        }
    }

    /// <summary>Submits the job for one message.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="message">The message.</param>
    /// <param name="options">The job's options. The default ID derives from the job's content.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    [OverloadResolutionPriority(1)]
    public Task<BatchEnqueueResult> EnqueueAsync<T>(
        T message, JobOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull => EnqueueManyAsync([message], _ => options, cancellationToken);

    /// <summary>Submits the job for one message, without options.</summary>
    public Task<BatchEnqueueResult> EnqueueAsync<T>(T message, CancellationToken cancellationToken)
        where T : notnull => EnqueueAsync(message, options: null, cancellationToken);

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

    private async Task<BatchEnqueueResult> SubmitAsync(IEnumerable<JobRequest> jobs, CancellationToken token)
    {
        var (added, duplicates) = (0L, 0L);
        foreach (var some in jobs.Chunk(Together))
        {
            var results = await _client.TrySubmitManyAsync(some, token);
            if (results.FirstOrDefault(static result => result.Error is not null)?.Error is { } error)
            {
                throw error;
            }

            var known = results.Count(static result => result.Job is { IsDuplicate: true } or { IsExisting: true });
            (added, duplicates) = (added + some.Length - known, duplicates + known);
        }

        return new BatchEnqueueResult(added, duplicates);
    }

    private JobRequest JobFor<T>(T message, JobOptions? options)
    {
        if (message is JobRequest { Batch: not null })
        {
            throw new ArgumentException($"The batch '{Name}' sets the Batch of its jobs. Remove it.", nameof(message));
        }

        return _factory.For(typeof(T), message, options) with { Batch = Name };
    }

    // A resumed step has not seen the messages before its cursor, so counting equal messages would drop a job. An ID
    // that included the cursor would double a job instead, because two attempts can save at different positions.
    private void ThrowIfHasCursor(StepExecution? step)
    {
        if (step is { HasCursor: true })
        {
            throw new InvalidOperationException(
                $"Step '{step.Name}' has a cursor, so the jobs that it adds to batch '{Name}' need IDs. Without them, "
                + "a resumed step cannot tell a new job from an equal job that it has already added. Derive each ID "
                + "from the item: row => new() { Id = $\"{row.Line}\" }.");
        }
    }
}
