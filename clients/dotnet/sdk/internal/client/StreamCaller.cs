using Grpc.Core;

namespace Sched.Sdk.Internal;

/// <summary>Receives a stream of messages. After the first message, a retry must start the stream over.</summary>
internal sealed class StreamCaller(Connections connections, UnaryCaller caller, Func<ulong> random)
{
    /// <param name="preferred">The endpoints to try first, in this order. The configured endpoints follow.</param>
    /// <param name="start">Starts the call.</param>
    /// <param name="take">Receives each message.</param>
    /// <param name="tryStartOver">
    /// Discards the messages so far, or returns false if it cannot. Called at most once per preferred endpoint.
    /// </param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public async Task ReceiveAsync<T>(
        IReadOnlyList<string> preferred,
        Func<CallInvoker, CallOptions, AsyncServerStreamingCall<T>> start,
        Func<T, Task> take,
        Func<bool> tryStartOver,
        CancellationToken cancellationToken)
    {
        var deadline = caller.NewDeadline();
        var backoff = new Backoff(random);
        for (var (attempt, failedStreams) = (0, 0); ; attempt++)
        {
            if (attempt < preferred.Count)
            {
                connections.Follow(preferred[attempt]);
            }

            var endpoint = connections.Current;
            var hasBegun = false;
            try
            {
                using var call = start(
                    connections.CurrentInvoker, new CallOptions(cancellationToken: cancellationToken));
                while (await call.ResponseStream.MoveNext(cancellationToken))
                {
                    hasBegun = true;
                    await take(call.ResponseStream.Current);
                }

                return;
            }
            catch (RpcException error)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var failure = Errors.From(error, endpoint);
                if (!failure.IsTransient || (hasBegun && (++failedStreams >= preferred.Count || !tryStartOver())))
                {
                    throw failure;
                }

                // An attempt can outlast the timeout, which must not keep the next node from being tried.
                deadline = hasBegun || attempt + 1 < preferred.Count ? caller.NewDeadline() : deadline;
                connections.MoveOn(endpoint);
                var pause = backoff.Next(connections.CountAfter(failure));
                await caller.PauseAsync(pause, deadline, failure, cancellationToken);
            }
        }
    }
}
