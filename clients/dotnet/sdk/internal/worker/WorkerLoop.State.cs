using Grpc.Core;
using V1Workers = Sched.V1.WorkerService.WorkerServiceClient;

namespace Sched.Sdk.Internal;

/// <content>The requests that handlers make with their leases. The public methods are thread-safe.</content>
internal sealed partial class WorkerLoop
{
    private const string SavedStateCapability = "saved_state";
    private const string StepsCapability = "steps";
    private const string LargeResultsCapability = "large_results";

    // After this time, the request is sent again, because the worker may have found another leader.
    private static readonly TimeSpan LeaseCallTimeout = TimeSpan.FromSeconds(5);

    public JobWorkerOptions Options => _options;

    /// <inheritdoc cref="SaveInOrderAsync"/>
    public Task<V1.SaveStateResponse?> SaveAsync(
        Lease job, V1.SaveStateRequest request, CancellationToken cancellationToken) => SaveInOrderAsync(
        job, number => request.Number = number, (workers, options) => workers.SaveStateAsync(request, options),
        response => (request.Wait is not null || response.WaitsForCapacity, response.Cancelling), cancellationToken);

    /// <inheritdoc cref="SaveInOrderAsync"/>
    public Task<V1.SaveStepResponse?> SaveAsync(
        Lease job, V1.SaveStepRequest request, CancellationToken cancellationToken) => SaveInOrderAsync(
        job, number => request.Number = number, (workers, options) => workers.SaveStepAsync(request, options),
        static response => (response.Suspended, response.Cancelling), cancellationToken);

    /// <summary>Returns null if the handler was asked to stop.</summary>
    public Task<T?> CallAsync<T>(
        Lease job, Func<V1Workers, CallOptions, AsyncUnaryCall<T>> start, CancellationToken cancellationToken)
        where T : class => _executor.RunAsync(() => CallWithLeaseAsync(job, start, cancellationToken));

    /// <summary>Returns null if the handler was asked to stop, for example because the job is now suspended.</summary>
    public Task<V1.RunChildrenResponse?> RunChildrenAsync(
        Lease job, V1.RunChildrenRequest request, CancellationToken cancellationToken) =>
        _executor.RunAsync(async () =>
        {
            var response = await CallWithLeaseAsync(
                job, (workers, options) => workers.RunChildrenAsync(request, options), cancellationToken);
            if (response?.State != V1.ChildrenState.ChildrenSuspended)
            {
                return response;
            }

            _leases.Suspend(job);
            return null;
        });

    /// <summary>Tries once, because the report must not hold up the job or the worker's stop. Never throws.</summary>
    public Task ReportCaughtInterruptionAsync(string lease) => _executor.RunAsync(async () =>
    {
        try
        {
            var request = new V1.ReportCaughtInterruptionRequest { Lease = lease };
            return await AttemptAsync((workers, options) => workers.ReportCaughtInterruptionAsync(request, options));
        }
        catch (SchedException)
        {
            // The worker's log has the warning too.
            return null;
        }
    });

    /// <summary>
    /// Asks the handler to stop, so that the job is released, if the worker is shutting down or a test resumes the job
    /// at this point.
    /// </summary>
    public bool TryStopForRelease(Lease job, string? resumePoint)
    {
        if (!_isStoppingInTime && (resumePoint is null || _options.ResumesAt?.Invoke(job.Context, resumePoint) != true))
        {
            return false;
        }

        _executor.Post(() => _leases.Stop(job, StopReason.WorkerStopping));
        return true;
    }

    /// <summary>
    /// Numbers a save, and sends it after the lease's earlier saves. Returns null if the handler was asked to stop.
    /// </summary>
    /// <exception cref="SchedException">The cluster rejected the save.</exception>
    private Task<T?> SaveInOrderAsync<T>(
        Lease job, Action<long> setNumber, Func<V1Workers, CallOptions, AsyncUnaryCall<T>> start,
        Func<T, (bool IsSuspended, bool IsCancelling)> read, CancellationToken cancellationToken)
        where T : class
    {
        return _executor.RunAsync(() =>
        {
            setNumber(job.Context.SaveNumber + ++job.SaveCount);
            var save = SaveAfterAsync(job.LastSave ?? Task.CompletedTask);
            job.LastSave = save;
            return save;
        });

        async Task<T?> SaveAfterAsync(Task previous)
        {
            // The previous save reports its error to its own caller.
            await previous.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return await CallWithLeaseAsync(job, start, cancellationToken) is { } response
                && !TryStopAfterSave(job, read(response))
                    ? response
                    : null;
        }
    }

    private bool TryStopAfterSave(Lease job, (bool IsSuspended, bool IsCancelling) save)
    {
        // A suspension ends the lease even if the job is being cancelled.
        if (save.IsSuspended)
        {
            _leases.Suspend(job);
        }
        else if (save.IsCancelling || _isStoppingInTime)
        {
            _leases.Stop(job, save.IsCancelling ? StopReason.Cancelled : StopReason.WorkerStopping);
        }

        return save.IsSuspended || save.IsCancelling || _isStoppingInTime;
    }

    // Retries until the handler is asked to stop, and then returns null. A handler that is already stopping gets one
    // attempt, so that it can save its position.
    private async Task<T?> CallWithLeaseAsync<T>(
        Lease job, Func<V1Workers, CallOptions, AsyncUnaryCall<T>> start, CancellationToken cancellationToken)
        where T : class
    {
        var backoff = new Backoff(_random);
        while (!_ended.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                return await AttemptAsync(start);
            }
            catch (SchedException error) when (error.Reason is ErrorReasons.LeaseLost or ErrorReasons.SessionExpired)
            {
                break;
            }
            catch (SchedException error) when (error.IsTransient)
            {
                // The stream finds the new leader, and the next attempt follows it.
            }

            if (job.State != LeaseState.Running)
            {
                break;
            }

            if (!await _time.TryWaitAsync(backoff.Next(), job.Stop.Token))
            {
                return null;
            }
        }

        _leases.Stop(job, StopReason.LeaseLost);
        _stream?.Wake();
        return null;
    }

    private async Task<T> AttemptAsync<T>(Func<V1Workers, CallOptions, AsyncUnaryCall<T>> start)
    {
        var endpoint = _connections.Current;
        using var timeout = new CancellationTokenSource(LeaseCallTimeout, _time);
        try
        {
            using var call = start(
                new V1Workers(_connections.CurrentInvoker), new CallOptions(cancellationToken: timeout.Token));
            return await call.ResponseAsync;
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            throw error is RpcException rpc && !timeout.IsCancellationRequested && !_ended.IsCancellationRequested
                ? Errors.From(rpc, endpoint)
                : new SchedException(ErrorCode.Unavailable, "", $"{endpoint} did not respond.", null, error);
        }
    }
}
