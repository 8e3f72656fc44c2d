using System.Globalization;
using Google.Protobuf;

namespace Sched.Sdk;

/// <content>Saved state, suspension, and the outcomes of awaited jobs.</content>
public sealed partial class JobContext
{
    private volatile bool _isSuspended;
    private Action? _saveChecks;

    /// <summary>
    /// The value that an earlier attempt saved last; empty if there is none. This attempt's saves do not change it.
    /// </summary>
    public ReadOnlyMemory<byte> SavedState => _message?.SavedState.Memory ?? default;

    /// <summary>The step that was saved with <see cref="SavedState"/>; empty if there is none.</summary>
    public string SavedStep => _message?.Step ?? "";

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
    /// Saves a value that every later attempt receives as <see cref="SavedState"/>. When the task completes, the value
    /// is on disk on a majority of the nodes. The request is retried until the handler is asked to stop, and is sent
    /// once even if the handler's token is already cancelled. Commit the work that the value describes first.
    /// </summary>
    /// <param name="state">The value, up to 4 KiB. It replaces the previous value.</param>
    /// <param name="step">The name of the current step, for display. Up to 128 characters. Default: empty.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The value may still be saved.</param>
    /// <exception cref="OperationCanceledException">
    /// The handler must stop; see <see cref="StopReason"/>. A worker that is shutting down stops the handler after a
    /// successful save, and releases the job without using an attempt.
    /// </exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/>; <see cref="ErrorReasons.QuotaExceeded"/>;
    /// <see cref="ErrorReasons.InvalidState"/>: the job has only one attempt.
    /// </exception>
    public async Task SaveStateAsync(
        ReadOnlyMemory<byte> state, string step = "", CancellationToken cancellationToken = default)
    {
        _saveChecks?.Invoke();
        await SendSaveAsync(NewSaveRequest(state, step), UnlessStopping(cancellationToken));
    }

    /// <summary>
    /// Adds a check that runs before each save and suspension of this attempt, and rejects it by throwing. Use it to
    /// detect uncommitted work, which a later attempt would skip. Call it before the first save.
    /// </summary>
    /// <param name="check">The check. Its exception reaches the caller of the save.</param>
    public void AddSaveCheck(Action check)
    {
        ArgumentNullException.ThrowIfNull(check);
        _saveChecks += check;
    }

    /// <summary>
    /// Saves a value like <see cref="SaveStateAsync"/>, frees the slot, and ends the handler by throwing. The handler
    /// starts again from its beginning when all targets have finished, successfully or not, or after the timeout. It
    /// can then call <see cref="GetWaitOutcomeAsync"/>. A suspension lasts at least 1 s and uses no attempt. A job can
    /// be suspended 1,000 times. The handler's token is cancelled with <see cref="Sdk.StopReason.Suspended"/>.
    /// </summary>
    /// <param name="state">The value, up to 4 KiB. It replaces the previous value.</param>
    /// <param name="targets">What to wait for. The worker's API token must be allowed to read the results.</param>
    /// <param name="timeout">When the job starts again at the latest, 1 s to 30 days. Default: 1 day.</param>
    /// <param name="step">The name of the current step, for display. Up to 128 characters. Default: empty.</param>
    /// <param name="cancellationToken">Prevents further retries. The job may still be suspended.</param>
    /// <exception cref="JobSuspendedException">The job was suspended. The handler's result is ignored.</exception>
    /// <exception cref="OperationCanceledException">The handler must stop; see <see cref="StopReason"/>.</exception>
    /// <exception cref="SchedException">
    /// As for a save, or <see cref="ErrorReasons.JobNotFound"/>, <see cref="ErrorReasons.BatchNotFound"/>,
    /// <see cref="ErrorReasons.DependencyCycle"/> or <see cref="ErrorReasons.LimitReached"/>. Nothing was saved.
    /// </exception>
    public async Task SuspendAsync(
        ReadOnlyMemory<byte> state,
        WaitTargets targets,
        TimeSpan? timeout = null,
        string step = "",
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(targets);
        _saveChecks?.Invoke();
        var request = NewSaveRequest(state, step);
        request.Wait = new V1.Suspension
        {
            Jobs = { targets.Jobs },
            Batches = { targets.Batches },
            Timeout = Messages.ToDuration(timeout),
        };
        if (!IsSuspended && Lease is { Holder.Worker: { } worker } lease)
        {
            // The cluster rejects output after the lease has ended.
            await WhenOutputIsKeptAsync();
            _output?.Reopen();
            var isSuspended = await worker.SaveAsync(lease, request, UnlessStopping(cancellationToken));

            // The token is cancelled in both cases, but a suspension has its own exception.
            await ThrowWhenStoppedAsync(lease).ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext
                | (isSuspended ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None));
        }

        throw new JobSuspendedException(Id);
    }

    /// <summary>Reads the outcomes and results of the last suspension's targets. There are none before it.</summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="OperationCanceledException">The handler must stop; see <see cref="StopReason"/>.</exception>
    public async Task<WaitOutcome> GetWaitOutcomeAsync(CancellationToken cancellationToken = default)
    {
        var awaited = await ListAwaitedAsync(cancellationToken);
        return new WaitOutcome(Messages.ToAwaited(awaited.Targets), awaited.TimedOut);
    }

    /// <summary>
    /// Reads the outcomes and results of the job's <see cref="JobRequest.After"/>: the jobs and then the batches, in
    /// their order.
    /// </summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="OperationCanceledException">The handler must stop; see <see cref="StopReason"/>.</exception>
    public async Task<IReadOnlyList<AwaitedTarget>> GetParentsAsync(CancellationToken cancellationToken = default) =>
        Messages.ToAwaited((await ListAwaitedAsync(cancellationToken)).Parents);

    /// <summary>Saves a value that claims no new work, and ignores a failure.</summary>
    internal async Task TrySaveStateAsync(ReadOnlyMemory<byte> state, string step)
    {
        try
        {
            await SendSaveAsync(NewSaveRequest(state, step), CancellationToken.None);
        }
        catch (Exception error) when (error is SchedException or OperationCanceledException)
        {
            // The caller has a more important error to report.
        }
    }

    // The token is cancelled by another task. Waiting for it lets the handler's catch blocks rely on it.
    private static Task ThrowWhenStoppedAsync(Lease lease) => Task.Delay(Timeout.Infinite, lease.Stop.Token);

    private Task ThrowIfStoppedAsync() =>
        StopReason == StopReason.None ? Task.CompletedTask
        : Lease is { } lease ? ThrowWhenStoppedAsync(lease)
        : Task.FromCanceled(new CancellationToken(canceled: true));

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

        if (Lease is { Holder.Worker: { } worker } lease)
        {
            var mayContinue = await worker.SaveAsync(lease, request, cancellationToken).WaitAsync(cancellationToken);
            await (mayContinue ? ThrowIfStoppedAsync() : ThrowWhenStoppedAsync(lease));
        }
    }

    private V1.SaveStateRequest NewSaveRequest(ReadOnlyMemory<byte> state, string step) =>
        new() { Lease = LeaseHandle, State = ByteString.CopyFrom(state.Span), Step = step };

    private async Task<V1.ListAwaitedResponse> ListAwaitedAsync(CancellationToken cancellationToken)
    {
        if (Lease is not { Holder.Worker: { } worker } lease)
        {
            return new V1.ListAwaitedResponse();
        }

        var response = await worker.ListAwaitedAsync(lease, cancellationToken).WaitAsync(cancellationToken);
        if (response is null)
        {
            await ThrowWhenStoppedAsync(lease);
        }

        return response!;
    }
}
