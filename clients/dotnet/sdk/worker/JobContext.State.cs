using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Sched.Wire.Api;
using V1Workers = Sched.V1.WorkerService.WorkerServiceClient;

namespace Sched.Sdk;

/// <content>The requests that a handler makes with its lease: saves, suspensions, and reads of awaited jobs.</content>
public sealed partial class JobContext
{
    private volatile bool _isSuspended;
    private Action? _saveChecks;

    /// <summary>
    /// The value that an earlier attempt saved last; empty if there is none. This attempt's saves do not change it.
    /// </summary>
    internal ReadOnlyMemory<byte> SavedState => _message?.SavedState.Memory ?? default;

    /// <summary>Whether an earlier attempt has saved. A leader of an earlier release sends only the state.</summary>
    internal bool HasSaved => _message is { HasSaved: true } or { SavedState.IsEmpty: false };

    /// <summary>The step that was saved with <see cref="SavedState"/>; empty if there is none.</summary>
    internal string SavedStep => _message?.Step ?? "";

    /// <summary>The number of the lease's last save before it was redelivered; 0 if there is none.</summary>
    internal long SaveNumber => _message?.SaveNumber ?? 0;

    /// <summary>The worker's lease of this job; null in a context for a test.</summary>
    internal Lease? Lease { get; set; }

    /// <summary>Whether the cluster has confirmed a suspension, which ends the lease.</summary>
    internal bool IsSuspended
    {
        get => _isSuspended;
        set => _isSuspended = value;
    }

    /// <summary>Identifies the lease in requests outside the worker's stream.</summary>
    internal string LeaseHandle =>
        string.Create(CultureInfo.InvariantCulture, $"{Lease?.Holder?.Session}.{FencingToken}.{SequenceNumber}");

    /// <summary>
    /// Adds a check that runs before this attempt records a step, saves a cursor, waits or runs children, and rejects
    /// that by throwing. Use it to detect uncommitted work, which a later attempt would skip. Call it before the first
    /// step.
    /// </summary>
    /// <param name="check">The check. Its exception reaches the handler.</param>
    public void AddSaveCheck(Action check)
    {
        ArgumentNullException.ThrowIfNull(check);
        _saveChecks += check;
    }

    /// <summary>
    /// Reads the outcomes and results of the job's <see cref="JobRequest.After"/>: the jobs and then the batches, in
    /// their order.
    /// </summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="OperationCanceledException">The handler must stop; see <see cref="StopReason"/>.</exception>
    /// <exception cref="SchedException">The worker's codec cannot decode a result.</exception>
    public async Task<IReadOnlyList<AwaitedTarget>> GetDependenciesAsync(
        CancellationToken cancellationToken = default)
    {
        // The handler cannot resume at this call, so a failure is an ordinary exception.
        var decoder = new ResponseDecoder(Encoder, mustDecode: true, cancellationToken);
        return Messages.ToAwaited((await decoder.DecodeAsync(await ListAwaitedAsync(cancellationToken))).Dependencies);
    }

    /// <summary>
    /// Saves a raw value that every later attempt receives as <see cref="SavedState"/>. The request is retried until
    /// the handler is asked to stop, and is sent once even if the handler's token is already cancelled.
    /// </summary>
    /// <exception cref="OperationCanceledException">
    /// The handler must stop; see <see cref="StopReason"/>. A worker that is shutting down stops the handler after a
    /// successful save, and releases the job without using an attempt.
    /// </exception>
    /// <exception cref="SchedException">The cluster rejected the save.</exception>
    internal async Task SaveStateAsync(
        ReadOnlyMemory<byte> state, string step = "", CancellationToken cancellationToken = default)
    {
        RunSaveChecks();
        await SendSaveAsync(NewSaveRequest(state, step), UnlessStopping(cancellationToken));
    }

    /// <summary>Reads a page of the steps that earlier attempts have saved. A rejection ends the attempt.</summary>
    internal async Task<V1.ListStepsResponse> ListStepsAsync(int firstIndex)
    {
        if (Lease is null)
        {
            var steps = StateSteps.Parse(SavedState);
            return new V1.ListStepsResponse { Steps = { steps ?? [] }, HasRawState = steps is null };
        }

        var request = new V1.ListStepsRequest { Lease = LeaseHandle, FirstIndex = firstIndex };
        try
        {
            return await CallAsync((workers, options) => workers.ListStepsAsync(request, options), default);
        }
        catch (SchedException error)
        {
            throw EndWith(error, ToResult(error, "The steps cannot be read."));
        }
    }

    /// <summary>
    /// Saves a step, and throws if that has suspended the job. A rejection ends the attempt, which has already used the
    /// step, unless it concerns the targets of a wait.
    /// </summary>
    internal async Task<V1.SaveStepResponse> SaveStepAsync(
        V1.SaveStepRequest request, string step, CancellationToken cancellationToken)
    {
        var suspends = request.SuspensionCase != V1.SaveStepRequest.SuspensionOneofCase.None;
        cancellationToken = suspends ? UnlessStopping(cancellationToken) : cancellationToken;
        cancellationToken.ThrowIfCancellationRequested();
        if (IsSuspended || Lease is not { Holder.Worker: { } worker } lease)
        {
            return IsSuspended || suspends ? throw EndWith(new JobSuspendedException(Id)) : new V1.SaveStepResponse();
        }

        request.Lease = LeaseHandle;
        try
        {
            var response = await worker.SaveAsync(lease, request, cancellationToken)
                .WaitAsync(suspends ? default : cancellationToken);
            return response is not null && StopReason == StopReason.None ? response : throw await WhenStoppedAsync();
        }
        catch (SchedException error) when (request.Wait is null || error.Reason == ErrorReasons.StepsTooLarge)
        {
            throw EndWith(error, ToResult(error, $"Step '{step}' cannot be saved."));
        }
    }

    /// <summary>Saves a raw value and suspends the job until the targets have finished. It always throws.</summary>
    /// <exception cref="JobSuspendedException">The job was suspended. The handler's result is ignored.</exception>
    /// <exception cref="OperationCanceledException">The handler must stop; see <see cref="StopReason"/>.</exception>
    /// <exception cref="SchedException">The cluster rejected the suspension, and saved nothing.</exception>
    internal async Task<WaitOutcome> SuspendAsync(
        ReadOnlyMemory<byte> state,
        WaitTargets targets,
        TimeSpan? timeout = null,
        string step = "",
        CancellationToken cancellationToken = default)
    {
        var request = NewSaveRequest(state, step);
        request.Wait = Messages.ToSuspension(targets, timeout);
        await PrepareSuspensionAsync();
        if (!IsSuspended && Lease is { Holder.Worker: { } worker } lease)
        {
            await worker.SaveAsync(lease, request, UnlessStopping(cancellationToken));
            throw await WhenStoppedAsync();
        }

        throw EndWith(new JobSuspendedException(Id));
    }

    /// <summary>Reads the outcomes and results of the last suspension's targets. There are none before it.</summary>
    internal async Task<WaitOutcome> GetWaitOutcomeAsync(CancellationToken cancellationToken = default)
    {
        var awaited = await DecodeAsync(await ListAwaitedAsync(cancellationToken), cancellationToken);
        return new WaitOutcome(Messages.ToAwaited(awaited.Targets), awaited.TimedOut);
    }

    /// <summary>Sends a request for a group of children, and throws if it has suspended the job.</summary>
    internal async Task<V1.RunChildrenResponse> SendChildrenAsync(
        V1.RunChildrenRequest request, CancellationToken cancellationToken)
    {
        if (Lease is { Holder.Worker: { } worker } lease)
        {
            return await worker.RunChildrenAsync(lease, request, cancellationToken) ?? throw await WhenStoppedAsync();
        }

        return request.Count == 0
            ? new V1.RunChildrenResponse { State = V1.ChildrenState.ChildrenFinished }
            : throw EndWith(new JobSuspendedException(Id));
    }

    /// <summary>Makes a request that changes nothing. In a context for a test, the response is empty.</summary>
    internal async Task<T> CallAsync<T>(
        Func<V1Workers, CallOptions, AsyncUnaryCall<T>> start, CancellationToken cancellationToken)
        where T : class, new() => Lease is { Holder.Worker: { } worker } lease
            ? await worker.CallAsync(lease, start, cancellationToken).WaitAsync(cancellationToken)
                ?? throw await WhenStoppedAsync()
            : new T();

    internal void RunSaveChecks() => _saveChecks?.Invoke();

    /// <summary>Runs the save checks, and uploads the output, which the cluster rejects after the lease.</summary>
    internal async Task PrepareSuspensionAsync()
    {
        RunSaveChecks();
        await WhenOutputIsKeptAsync();
        _output?.Reopen();
    }

    // Null lets the job's retry policy decide.
    private static JobResult? ToResult(SchedException error, string what) => error switch
    {
        { Reason: ErrorReasons.FeatureNotEnabled } or { Code: ErrorCode.Unimplemented } =>
            JobResult.Unsupported($"{what} The cluster needs an upgrade. {error.Message}"),
        {
            Reason: ErrorReasons.InvalidState or ErrorReasons.InvalidField or ErrorReasons.StepsTooLarge
                or ErrorReasons.LimitReached,
        } => JobResult.Fail($"{error.Reason}: {what} {error.Message}"),
        _ => null,
    };

    // A stop must not prevent the save of finished work. The worker ends its retries by itself.
    private CancellationToken UnlessStopping(CancellationToken token) =>
        Lease is { } lease
        && (token == lease.Stop.Token || (token.IsCancellationRequested && StopReason != StopReason.None))
            ? CancellationToken.None
            : token;

    private async Task SendSaveAsync(V1.SaveStateRequest request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (IsSuspended)
        {
            throw new JobSuspendedException(Id);
        }

        if (Lease is { Holder.Worker: { } worker } lease
            && (await worker.SaveAsync(lease, request, cancellationToken).WaitAsync(cancellationToken) is null
                || StopReason != StopReason.None))
        {
            throw await WhenStoppedAsync();
        }
    }

    private V1.SaveStateRequest NewSaveRequest(ReadOnlyMemory<byte> state, string step) =>
        new() { Lease = LeaseHandle, State = ByteString.CopyFrom(state.Span), Step = step };

    private Task<V1.ListAwaitedResponse> ListAwaitedAsync(CancellationToken cancellationToken)
    {
        var request = new V1.ListAwaitedRequest { Lease = LeaseHandle };
        return CallAsync((workers, options) => workers.ListAwaitedAsync(request, options), cancellationToken);
    }
}
