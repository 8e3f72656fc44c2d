using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Wire.Api;

namespace Sched.Sdk.Internal;

/// <summary>
/// Lets the concurrent calls to one node share requests, as multicalls. A call without company is sent as itself. Each
/// call gets the response or the error that it would get alone, so its caller retries it in the same way. Use it only
/// on the executor.
/// </summary>
internal sealed class Multiplexer(CallInvoker node, SerialExecutor executor, TimeProvider time) : Interceptor
{
    /// <summary>Further calls wait and share the next request, so requests grow with the load.</summary>
    public const int MaxRequestsInFlight = 2;

    /// <summary>A request that takes longer no longer counts, so that a slow call does not delay later calls.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(10);

    /// <summary>After a node or a proxy has rejected a multicall, calls are sent alone for this long.</summary>
    public static readonly TimeSpan AloneDuration = TimeSpan.FromSeconds(10);

    // A larger call gains little from sharing a request.
    private const int MaxCallBytes = 16 << 10;

    // By default, nginx accepts 1 MiB.
    private const int MaxRequestBytes = 448 << 10;

    private readonly List<Call> _waiting = [];
    private int _inFlight;
    private bool _isSendPlanned;
    private long? _rejectedAt;

    private bool MayShare => _rejectedAt is not { } at || time.GetElapsedTime(at) >= AloneDuration;

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        // Submissions share requests in their own way, which is faster. The calls of a rejected multicall are sent
        // again, and a proxy can reject it after it has run.
        if (!MayShare || request is V1.SubmitJobRequest or V1.SubmitJobsRequest || request is not IMessage message
            || V1.RpcOptions.Find(context.Method.FullName) is not { } rpc || !rpc.MayShareRequest(message)
            || !rpc.IsSafeToRepeat(message)
            || context.Options.Headers?.Any(static each => each.Key is not (CallHeaders.Client or CallHeaders.Number))
                == true
            || message.CalculateSize() is var bytes && bytes > MaxCallBytes)
        {
            return continuation(request, context);
        }

        var call = new Call(rpc, message, bytes, context.Options, Activity.Current, async () =>
        {
            using var alone = continuation(request, context);
            return ((IMessage)await alone.ResponseAsync, await alone.ResponseHeadersAsync);
        });
        _waiting.Add(call);
        PlanSend();
        return new AsyncUnaryCall<TResponse>(
            call.WaitAsync<TResponse>(), static state => Task.FromResult(((Call)state).ResponseHeaders),
            static _ => Status.DefaultSuccess, static _ => [], static _ => { }, call);
    }

    // The request's calls may succeed alone.
    private static bool IsRejection(SchedException error) => Errors.IsTooLarge(error) || error is
    {
        IsTransient: false,
        Code: ErrorCode.Unimplemented or ErrorCode.PermissionDenied or ErrorCode.Unauthenticated
            or ErrorCode.InvalidArgument or ErrorCode.ResourceExhausted,
    };

    private static Task SendEachAloneAsync(Call[] calls) =>
        Task.WhenAll(calls.Where(static call => call.IsOpen).Select(static call => call.SendAloneAsync()));

    // Runs after the tasks that are already queued, so that their calls go into the same request.
    private void PlanSend()
    {
        if (!_isSendPlanned && _waiting.Count > 0 && _inFlight < MaxRequestsInFlight)
        {
            _isSendPlanned = true;
            executor.Post(SendWaiting);
        }
    }

    private void SendWaiting()
    {
        _isSendPlanned = false;
        _waiting.RemoveAll(static call => !call.IsOpen);
        while (_waiting.Count > 0 && _inFlight < MaxRequestsInFlight)
        {
            var (client, bytes) = (_waiting[0].ClientName, 0);
            Call[] calls =
            [
                .. _waiting.Take((int)FieldRanges.MulticallRequest.CallsLength.Max)
                    .TakeWhile(call => call.ClientName == client && (bytes += call.Bytes) <= MaxRequestBytes),
            ];
            _waiting.RemoveRange(0, calls.Length);
            _ = SendCountedAsync(calls);
        }
    }

    private async Task SendCountedAsync(Call[] calls)
    {
        _inFlight++;
        var answered = new TaskCompletionSource();
        var sending = calls.Length > 1 && MayShare ? SendSharedAsync(calls, answered) : SendEachAloneAsync(calls);
        Task counted = Task.WhenAny(sending, answered.Task).WaitAsync(MaxWait, time);
        await counted.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _inFlight--;
        PlanSend();
    }

    private async Task SendSharedAsync(Call[] calls, TaskCompletionSource answered)
    {
        using var abandoned = new CancellationTokenSource();
        Action onAbandoned = () =>
        {
            if (!Array.Exists(calls, static call => call.IsOpen))
            {
                abandoned.Cancel();
            }
        };
        Array.ForEach(calls, call => call.OnAbandoned = onAbandoned);
        try
        {
            await ReadResultsAsync(calls, answered, abandoned.Token);
        }
        catch (RpcException error) when (!answered.Task.IsCompleted && IsRejection(Errors.From(error, "")))
        {
            _rejectedAt = time.GetTimestamp();
            await SendEachAloneAsync(calls);
        }
        catch (Exception error)
        {
            // A proxy may close the connection instead of reading a large request.
            _rejectedAt = error is RpcException rpc && Errors.IsReset(Errors.From(rpc, ""))
                && calls.Sum(static call => call.Bytes) > MaxCallBytes
                ? time.GetTimestamp()
                : _rejectedAt;

            // Nothing awaits the request, so pass the error to each call.
            Array.ForEach(calls, call => call.Fail(error));
        }
        finally
        {
            Array.ForEach(calls, static call => call.OnAbandoned = null);
        }
    }

    private async Task ReadResultsAsync(Call[] calls, TaskCompletionSource answered, CancellationToken token)
    {
        // A shared request belongs to no caller's trace.
        Activity.Current = null;
        Metadata headers = calls[0].ClientName is { } name ? new() { { CallHeaders.Client, name } } : [];
        using var stream = new V1.MulticallService.MulticallServiceClient(node).Multicall(
            new V1.MulticallRequest { Calls = { calls.Select(static call => call.ToItem()) } },
            new CallOptions(headers, cancellationToken: token));
        while (await stream.ResponseStream.MoveNext(token))
        {
            var responseHeaders = await stream.ResponseHeadersAsync;
            foreach (var result in stream.ResponseStream.Current.Results)
            {
                calls[result.Index].Complete(result, responseHeaders);
            }

            answered.TrySetResult();
        }

        if (Array.Exists(calls, static call => call.IsOpen))
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "The response has no result for this call."));
        }
    }

    /// <summary>One attempt at a call.</summary>
    private sealed class Call(
        V1.RpcOptions rpc, IMessage request, int bytes, CallOptions options, Activity? activity,
        Func<Task<(IMessage Response, Metadata Headers)>> sendAlone)
    {
        private readonly TaskCompletionSource<IMessage> _response = new();

        public int Bytes => bytes;

        public string? ClientName { get; } = options.Headers?.GetValue(CallHeaders.Client);

        public Metadata ResponseHeaders { get; private set; } = Metadata.Empty;

        /// <summary>Runs if the caller gives up.</summary>
        public Action? OnAbandoned { get; set; }

        public bool IsOpen => !_response.Task.IsCompleted && !options.CancellationToken.IsCancellationRequested;

        public V1.MulticallItem ToItem() => new()
        {
            Method = rpc.Path,
            Request = request.ToByteString(),
            Number = long.Parse(options.Headers?.GetValue(CallHeaders.Number) ?? "0", CultureInfo.InvariantCulture),
        };

        public async Task<T> WaitAsync<T>()
        {
            try
            {
                return (T)await _response.Task.WaitAsync(options.CancellationToken);
            }
            catch (OperationCanceledException)
            {
                OnAbandoned?.Invoke();
                throw;
            }
        }

        public async Task SendAloneAsync()
        {
            try
            {
                Activity.Current = activity;
                (var response, ResponseHeaders) = await sendAlone();
                _response.TrySetResult(response);
            }
            catch (Exception error)
            {
                Fail(error);
            }
        }

        public void Complete(V1.MulticallResult result, Metadata headers)
        {
            ResponseHeaders = headers;
            if (result.Error is { } error)
            {
                Fail(ErrorTrailer.ToException(error));
            }
            else
            {
                _response.TrySetResult(rpc.Method.OutputType.Parser.ParseFrom(result.Response));
            }
        }

        // A caller that has cancelled would not observe an exception.
        public void Fail(Exception error) => _ = IsOpen && _response.TrySetException(error);
    }
}
