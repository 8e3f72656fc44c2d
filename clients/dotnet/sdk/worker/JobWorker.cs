namespace Sched.Sdk;

/// <summary>
/// Gets jobs from the cluster and calls a handler for each. Add a handler per job type with <see cref="On"/>, or pass a
/// single one to the constructor; then call <see cref="RunAsync"/>.
/// <para>
/// The worker follows the leader when it changes. If a worker loses its connection for too long, its jobs go to other
/// workers, so a job may run twice. Pass <see cref="JobContext.FencingToken"/> to the store that the handler writes to:
/// the store can then reject the older run.
/// </para>
/// </summary>
/// <example>
/// <code>
/// var worker = new JobWorker(new JobWorkerOptions { Queues = ["mail"], Slots = 8 });
/// worker.On("receipt", async (context, stopping) =&gt;
/// {
///     await File.WriteAllBytesAsync($"{context.ExecutionId}.txt", context.Payload.ToArray(), stopping);
///     return JobResult.Success();
/// });
/// await worker.RunAsync(cancellationToken);
/// </code>
/// </example>
public sealed class JobWorker
{
    internal static readonly int MaxLeasesPerSession = FieldRanges.Credit.Slots.Max;

    // The maximum number of thread pool threads to reserve for handlers. More threads would only add contention when
    // handlers are short.
    private const int MaxBusyHandlers = 64;

    private readonly JobWorkerOptions _options;
    private readonly HandlerTable _handlers;
    private readonly SerialExecutor _executor;
    private int _isStarted;

    /// <summary>Creates a worker without handlers. Add them with <see cref="On"/>.</summary>
    /// <param name="options">The queues, the number of slots and the timeouts.</param>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public JobWorker(JobWorkerOptions options)
        : this(options, new HandlerTable(null))
    {
    }

    /// <summary>Creates a worker with one handler for all job types.</summary>
    /// <param name="options">The queues, the number of slots and the timeouts.</param>
    /// <param name="handler">Called for every job whose type has no dedicated handler.</param>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public JobWorker(JobWorkerOptions options, JobHandler handler)
        : this(options, new HandlerTable(handler)) => ArgumentNullException.ThrowIfNull(handler);

    private JobWorker(JobWorkerOptions options, HandlerTable handlers)
    {
        ArgumentNullException.ThrowIfNull(options);
        Check(options);
        _options = options;
        _handlers = handlers;
        _executor = new SerialExecutor(options.Scheduler);
    }

    /// <summary>
    /// Adds the handler for a job type. A job without a handler is returned to its queue for another worker, without
    /// using an attempt.
    /// </summary>
    /// <param name="type">The type, as in <see cref="JobRequest.Type"/>.</param>
    /// <param name="handler">Called for every job of this type.</param>
    /// <returns>This worker, for chaining.</returns>
    /// <exception cref="ArgumentException">The type already has a handler.</exception>
    /// <exception cref="InvalidOperationException">The worker has been started.</exception>
    public JobWorker On(string type, JobHandler handler)
    {
        ArgumentException.ThrowIfNullOrEmpty(type);
        ArgumentNullException.ThrowIfNull(handler);
        if (_isStarted != 0)
        {
            throw new InvalidOperationException("Add handlers before the worker starts.");
        }

        _handlers.Add(type, handler);
        return this;
    }

    /// <summary>
    /// Runs jobs until cancelled. The worker then stops taking jobs, releases unstarted jobs, and waits for running
    /// handlers: first for <see cref="JobWorkerOptions.ShutdownTimeout"/>, then for
    /// <see cref="JobWorkerOptions.ShutdownGrace"/> after cancelling them. A retryable failure during that time
    /// releases the job. A worker can run only once.
    /// </summary>
    /// <param name="cancellationToken">Stops the worker. The task then completes without an exception.</param>
    /// <exception cref="SchedException">
    /// The cluster rejects this worker with a permanent error, such as <see cref="ErrorReasons.NamespaceNotFound"/>.
    /// </exception>
    /// <exception cref="InvalidOperationException">The worker has no handler, or was already started.</exception>
    public Task RunAsync(CancellationToken cancellationToken)
    {
        if (_handlers.IsEmpty)
        {
            throw new InvalidOperationException("The worker has no handler. Add one with On(type, handler).");
        }

        if (Interlocked.Exchange(ref _isStarted, 1) != 0)
        {
            throw new InvalidOperationException("A worker can run only once. Create a new one.");
        }

        if (_options.HandlerScheduler == TaskScheduler.Default)
        {
            MakeCapacityFor(Math.Min(_options.Slots, MaxBusyHandlers));
        }

        return _executor.RunAsync(async () =>
        {
            using var loop = new WorkerLoop(_options, _executor, _handlers);
            await loop.RunAsync(cancellationToken);
        });
    }

    /// <summary>
    /// Raises the thread pool's minimum thread count, so that busy handlers cannot starve the worker. Otherwise the
    /// pool could take seconds to add each thread, the worker could miss keep-alives, and its jobs would run again
    /// elsewhere.
    /// </summary>
    private static void MakeCapacityFor(int busyHandlers)
    {
        ThreadPool.GetMinThreads(out var threads, out var ports);
        ThreadPool.SetMinThreads(Math.Max(threads, busyHandlers + Environment.ProcessorCount), ports);
    }

    private static void Check(JobWorkerOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Slots, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(options.MaxLostSlots);
        ArgumentOutOfRangeException.ThrowIfNegative(options.Prefetch ?? 0, nameof(options.Prefetch));
        if (options.Slots + (long)(options.Prefetch ?? 0) > MaxLeasesPerSession)
        {
            throw new ArgumentException(
                $"Slots and Prefetch must total at most {MaxLeasesPerSession}. For more, add a worker.",
                nameof(options));
        }

        if (!FieldRanges.Hello.QueuesLength.Contains(options.Queues.Count))
        {
            throw new ArgumentException(
                $"A worker must have {FieldRanges.Hello.QueuesLength} queues.", nameof(options));
        }

        if (!new PayloadEncoder(options.Codec).HasCodec && options.EncodeErrors)
        {
            throw new ArgumentException("EncodeErrors requires a Codec.", nameof(options));
        }

        var ttl = new DurationRange(FieldRanges.Hello.TtlMs.Min, FieldRanges.Hello.TtlMs.Max);
        if (options.SessionTtl < ttl.Min || options.SessionTtl > ttl.Max)
        {
            throw new ArgumentException($"SessionTtl must be from {ttl}.", nameof(options));
        }
    }
}
