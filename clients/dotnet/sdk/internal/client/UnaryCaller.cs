using System.Globalization;
using System.Text;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Sched.Sdk.Internal;

/// <summary>
/// Retries a request across endpoints, with backoff, until it succeeds or the total timeout elapses. A request that is
/// not safe to repeat is retried only if the failed attempt is known to have had no effect.
/// </summary>
internal sealed class UnaryCaller(Connections connections, SchedClientOptions options, Func<ulong> random)
{
    private const int MaxClientChars = 100;

    // An operator can delete an empty queue, and the next job would recreate it unordered. So a declaration expires.
    private static readonly TimeSpan OrderingLifetime = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time = options.TimeProvider;
    private readonly string _clientName = HeaderOf(options.ClientName);

    // Null if the client has no ordered queues.
    private readonly V1.DeclareQueueOrderingRequest? _ordering = Messages.ToOrderingDeclaration(options);

    // The timestamp of the last declaration that left no queue missing.
    private long? _declaredAt;

    public PayloadEncoder Encoder { get; } = new(options.Codec);

    /// <summary>Applies the client's codec, if it has one, to a response.</summary>
    public ValueTask<T> DecodeAsync<T>(T response, CancellationToken cancellationToken) => Encoder.HasCodec
        ? new ResponseDecoder(Encoder, mustDecode: false, cancellationToken).DecodeAsync(response)
        : new(response);

    /// <summary>Returns the deadline for a request that starts now, as a time provider timestamp.</summary>
    public long NewDeadline() =>
        _time.GetTimestamp() + (long)(options.Timeout.TotalSeconds * _time.TimestampFrequency);

    /// <summary>Returns a number for <see cref="CallDeadline.Call"/>.</summary>
    public long NewCall() => (long)(random() >> 1);

    public TimeSpan Remaining(long deadline) => _time.GetElapsedTime(_time.GetTimestamp(), deadline);

    public Task<TResponse> CallAsync<TResponse>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start, CancellationToken cancellationToken) =>
        CallAsync(start, CallDeadline.At(NewDeadline()), cancellationToken);

    public Task<TResponse> CallAsync<TResponse>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start,
        CallDeadline deadline,
        CancellationToken cancellationToken) =>
        _ordering is { } declaration && MustDeclareBefore(start)
            ? DeclareOrderingAndCallAsync(declaration, start, deadline, cancellationToken)
            : RetryAsync(start, deadline, cancellationToken);

    // Every change waits, because many can create a queue: submissions, moves, batches and schedules. The only read
    // that waits is GetQueueOrdering, from which a submitter decides whether to send a key's jobs concurrently.
    private bool MustDeclareBefore<TResponse>(Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start) =>
        (_declaredAt is not { } declaredAt || _time.GetElapsedTime(declaredAt) >= OrderingLifetime)
        && (typeof(TResponse) == typeof(V1.GetQueueOrderingResponse)
            || V1.RpcOptions.Find(RpcPathRecorder.FindPath(start, connections.CurrentInvoker))
                is not { IsReadOnly: true });

    private async Task<TResponse> DeclareOrderingAndCallAsync<TResponse>(
        V1.DeclareQueueOrderingRequest declaration,
        Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start,
        CallDeadline deadline,
        CancellationToken cancellationToken)
    {
        try
        {
            var response = await RetryAsync(
                (invoker, call) =>
                    new V1.QueueService.QueueServiceClient(invoker).DeclareQueueOrderingAsync(declaration, call),
                deadline with { ExtraTime = TimeSpan.Zero },
                cancellationToken);
            if (response.MissingQueues.Count == 0)
            {
                _declaredAt = _time.GetTimestamp();
            }
        }
        catch (SchedException error) when (error.Code is ErrorCode.PermissionDenied or ErrorCode.NotFound)
        {
            // A submission would be rejected for the same reason, but this request may be of another kind.
        }

        return await RetryAsync(start, deadline, cancellationToken);
    }

    private async Task<TResponse> RetryAsync<TResponse>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start,
        CallDeadline deadline,
        CancellationToken cancellationToken)
    {
        var headers = NewHeaders(deadline.Call == 0 ? NewCall() : deadline.Call);
        var rpc = new RpcPathRecorder();
        AsyncUnaryCall<TResponse> Start(CallInvoker invoker, CallOptions call) => start(invoker.Intercept(rpc), call);

        var (backoff, begun) = (new Backoff(random), _time.GetTimestamp());
        var isRejected = options.ConnectTimeout is not null;
        var resets = 0;
        SchedException? failure = null;
        for (var attempts = 1; ; attempts++)
        {
            TimeSpan pause;
            var endpoint = connections.Current;
            var remaining = Remaining(deadline.Response);
            var timeout = (remaining < options.PerNodeTimeout ? remaining : options.PerNodeTimeout)
                + deadline.ExtraTime;
            try
            {
                // An earlier error must not hide that a request which is not safe to repeat may have been applied.
                var before = rpc.IsSafeToRepeat ? failure : null;
                var response = await AttemptAsync(endpoint, headers, Start, timeout, before, cancellationToken);
                return response is V1.SubmitJobsResponse ? response : await DecodeAsync(response, cancellationToken);
            }
            catch (SchedException error) when (error.IsTransient)
            {
                Telemetry.CountFailure(error, endpoint);

                // A request that spent all its time in the client's queue says nothing about the node.
                if (timeout > TimeSpan.Zero)
                {
                    ChooseNext(endpoint, error);
                }

                if (!rpc.IsSafeToRepeat && !Errors.IsCertainlyNotDone(error))
                {
                    throw new SchedException(
                        error.Code,
                        error.Reason,
                        "The response was lost, so the change may have been applied. Check the jobs before you retry: "
                        + error.Message,
                        error.Metadata,
                        error);
                }

                if (Errors.IsReset(error) && ++resets == deadline.MaxResets)
                {
                    throw;
                }

                // Keep an earlier error from a node that responded, because it is more informative than a refused
                // connection.
                failure = failure is { Reason.Length: > 0 } && Errors.IsConnectionRefused(error) ? failure : error;
                isRejected &= Errors.IsConnectionRefused(error) || Errors.IsNameMismatch(error);
                pause = backoff.Next(connections.CountAfter(error));
            }

            // On a busy machine, one refused connection can take the whole connect timeout.
            if (isRejected && attempts >= options.Endpoints.Count
                && _time.GetElapsedTime(begun) >= options.ConnectTimeout)
            {
                throw failure;
            }

            await PauseAsync(pause, deadline.Start, failure, cancellationToken);
        }
    }

    // Retries reuse the call ID, so that the server can recognize a change made by an earlier attempt.
    private Metadata NewHeaders(long call)
    {
        var number = call.ToString(CultureInfo.InvariantCulture);
        var headers = new Metadata { { CallHeaders.Client, _clientName }, { CallHeaders.Number, number } };
        if (options.AllowStaleReads)
        {
            headers.Add(CallHeaders.AllowStale, "true");
        }

        return headers;
    }

    /// <summary>Makes one attempt at a request whose response the node may delay by <paramref name="wait"/>.</summary>
    public Task<TResponse> PollOnceAsync<TResponse>(
        string endpoint,
        Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start,
        TimeSpan wait,
        CancellationToken cancellationToken) =>
        AttemptAsync(
            endpoint, new Metadata { { CallHeaders.Client, _clientName } }, start, wait + options.PerNodeTimeout,
            before: null, cancellationToken);

    /// <summary>Waits before the next attempt. Throws if the deadline has passed.</summary>
    public async Task PauseAsync(
        TimeSpan pause, long deadline, SchedException failure, CancellationToken cancellationToken)
    {
        var remaining = Remaining(deadline);
        if (remaining > TimeSpan.Zero)
        {
            await Task.Delay(pause < remaining ? pause : remaining, _time, cancellationToken);
        }

        if (Remaining(deadline) <= TimeSpan.Zero)
        {
            throw new SchedException(
                failure.Code,
                failure.Reason,
                $"The call did not succeed within {options.Timeout.TotalSeconds:0.###} s: "
                    + failure.Message,
                failure.Metadata,
                failure);
        }
    }

    // Converts the client name to a valid ASCII header value. Non-ASCII letters and digits are percent-encoded, and
    // other unsafe characters become underscores.
    private static string HeaderOf(string name)
    {
        var header = new StringBuilder();
        foreach (var rune in name.EnumerateRunes())
        {
            var text = rune.Value is > ' ' and <= '~' and not ('(' or ')' or '%') ? $"{rune}"
                : Rune.IsLetterOrDigit(rune) ? Uri.EscapeDataString($"{rune}")
                : "_";
            if (header.Length + text.Length > MaxClientChars)
            {
                break;
            }

            header.Append(text);
        }

        return header.ToString();
    }

    private async Task<TResponse> AttemptAsync<TResponse>(
        string endpoint,
        Metadata headers,
        Func<CallInvoker, CallOptions, AsyncUnaryCall<TResponse>> start,
        TimeSpan waitTimeout,
        SchedException? before,
        CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(
            waitTimeout > TimeSpan.Zero ? waitTimeout : TimeSpan.Zero, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            using var call = start(
                connections.CurrentInvoker, new CallOptions(headers, cancellationToken: either.Token));
            var response = await call.ResponseAsync;
            connections.Learn(await call.ResponseHeadersAsync);
            return response;
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (timeout.IsCancellationRequested)
            {
                // This attempt timed out only because the overall deadline was near, so report the previous attempt's
                // more informative error.
                if (before is not null && waitTimeout < options.PerNodeTimeout)
                {
                    throw before;
                }

                // The node may be hung. Report it as unavailable, so that the request is retried on another node.
                throw new SchedException(
                    ErrorCode.Unavailable, "",
                    $"{endpoint} did not respond within {waitTimeout.TotalSeconds:0.###} s.");
            }

            throw error is RpcException rpc ? Errors.From(rpc, endpoint) : error;
        }
    }

    /// <summary>Selects the endpoint for the attempt after a failure.</summary>
    public void ChooseNext(string endpoint, SchedException failure)
    {
        if (failure.Code != ErrorCode.Unavailable)
        {
            return;
        }

        if (failure.Metadata.TryGetValue("leader", out var leader) && leader.Length > 0)
        {
            connections.Follow(leader);
        }
        else
        {
            connections.MoveOn(endpoint);
        }
    }
}
