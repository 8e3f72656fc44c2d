using System.Runtime.CompilerServices;
using Grpc.Core;

namespace Sched.Sdk.Internal;

/// <summary>
/// Makes long polls and watch streams, and resumes them on another node for as long as the cluster is unavailable. A
/// channel opens further HTTP/2 connections when their streams are used up, so waits do not block other requests.
/// </summary>
internal sealed class WaitCaller(
    Connections connections, UnaryCaller caller, SerialExecutor executor, TimeProvider time, Func<ulong> random)
{
    /// <summary>The duration of one long poll. It is below the usual idle timeout of load balancers, 60 s.</summary>
    public static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(30);

    /// <summary>Returns the response to one long poll. Call this on the executor.</summary>
    /// <param name="start">Starts the call.</param>
    /// <param name="wait">How long the request lets the node delay its response.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<T> PollAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> start, TimeSpan wait, CancellationToken cancellationToken) =>
        RetryAsync(endpoint => caller.PollOnceAsync(endpoint, start, wait, cancellationToken), cancellationToken);

    /// <summary>Yields updates up to the first final one. Messages are read only as the caller asks for them.</summary>
    public async IAsyncEnumerable<T> WatchAsync<TMessage, T>(
        Func<CallInvoker, CallOptions, AsyncServerStreamingCall<TMessage>> start,
        Func<TMessage, T> read,
        Func<T, bool> isFinal,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var stream = new ResumableStream<TMessage>(connections, time, start, cancellationToken);
        T update;
        do
        {
            update = read(await executor.RunAsync(() => RetryAsync(_ => stream.NextAsync(), cancellationToken)));
            yield return update;
        }
        while (!isFinal(update));
    }

    private async Task<T> RetryAsync<T>(Func<string, Task<T>> attempt, CancellationToken cancellationToken)
    {
        var backoff = new Backoff(random);
        long? overloadDeadline = null;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var endpoint = connections.Current;
            try
            {
                return await caller.DecodeAsync(await attempt(endpoint), cancellationToken);
            }
            catch (SchedException error) when (error.IsTransient)
            {
                Telemetry.CountFailure(error, endpoint);
                caller.ChooseNext(endpoint, error);

                // An outage is waited out. Having too many waiters is reported, because only the caller can fix it.
                overloadDeadline = error.Code == ErrorCode.Unavailable
                    ? null
                    : overloadDeadline ?? caller.NewDeadline();
                var pause = backoff.Next(connections.CountAfter(error));
                await (overloadDeadline is { } deadline
                    ? caller.PauseAsync(pause, deadline, error, cancellationToken)
                    : Task.Delay(pause, time, cancellationToken));
            }
        }
    }

    /// <summary>A stream that is opened again, on the current endpoint, by the next read after a failure.</summary>
    private sealed class ResumableStream<T>(
        Connections connections,
        TimeProvider time,
        Func<CallInvoker, CallOptions, AsyncServerStreamingCall<T>> start,
        CancellationToken cancellationToken) : IDisposable
    {
        private AsyncServerStreamingCall<T>? _call;
        private string _endpoint = "";

        public async Task<T> NextAsync()
        {
            // A node sends the current state immediately. If that response is lost on a healthy connection
            // (dotnet/aspnetcore#53736), only a timeout reveals it. Later updates can take any time.
            using var timeout = new CancellationTokenSource(_call is null ? LongPoll : Timeout.InfiniteTimeSpan, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            SchedException failure;
            try
            {
                if (_call is null)
                {
                    _endpoint = connections.Current;
                    _call = start(connections.CurrentInvoker, new CallOptions(cancellationToken: cancellationToken));
                }

                if (await _call.ResponseStream.MoveNext(either.Token))
                {
                    return _call.ResponseStream.Current;
                }

                failure = new SchedException(
                    ErrorCode.Unavailable, "", $"{_endpoint} ended the stream before the final update.");
            }
            catch (Exception error)
                when (timeout.IsCancellationRequested && error is (RpcException or OperationCanceledException))
            {
                failure = new SchedException(
                    ErrorCode.Unavailable, "", $"{_endpoint} did not respond within {LongPoll.TotalSeconds:0} s.");
            }
            catch (RpcException error)
            {
                cancellationToken.ThrowIfCancellationRequested();
                failure = Errors.From(error, _endpoint);
            }

            Dispose();
            throw failure;
        }

        public void Dispose()
        {
            _call?.Dispose();
            _call = null;
        }
    }
}
