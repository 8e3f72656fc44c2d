using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Grpc.Core;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Workers;

/// <summary>
/// Passes a worker's stream to the leader and back. A follower normally redirects a worker, but a worker behind a load
/// balancer may be unable to reach the leader's own address. The leader authorizes the stream again.
/// </summary>
internal sealed class WorkerRelay(LeaderRouter route, TimeProvider time)
{
    // The leader's messages are passed on without being parsed.
    private static readonly Method<WorkerMessage, byte[]> Work = new(
        MethodType.DuplexStreaming,
        WorkerService.Descriptor.FullName,
        nameof(Work),
        Marshallers.Create(static message => message.ToByteArray(), WorkerMessage.Parser.ParseFrom),
        Marshallers.Create(static bytes => bytes, static bytes => bytes));

    // The leader drops a worker that does not read. A blocked relay would not notice that, so it needs its own limit.
    private static readonly TimeSpan WorkerWriteTimeout = TimeSpan.FromSeconds(30);

    // The streams of one client share a connection, so that a fleet does not flood the leader with handshakes, and so
    // that it cannot hold up other clients or the traffic between the nodes. Used only on the scheduler.
    private readonly Dictionary<(string Client, CancellationToken Left), (PeerLink Link, int Streams)>
        _leaderLinksByClient = [];

    // Ends each open stream. Used only on the scheduler.
    private readonly HashSet<CancellationTokenSource> _streamCancellations = [];
    private bool _isStopping;

    /// <summary>Ends all streams with an error status, so that their workers reconnect to another node.</summary>
    public void CloseAllStreams()
    {
        _isStopping = true;
        Array.ForEach([.. _streamCancellations], static stream => stream.Cancel());
    }

    /// <summary>
    /// The leader, if the worker has reported that it cannot reach it; otherwise null. A worker that failed to reach an
    /// earlier leader is redirected as usual, because that leader has probably crashed.
    /// </summary>
    public (PeerLink Leader, CancellationToken Left)? FindRelayTarget(ServerCallContext context) =>
        context.RequestHeaders.GetValue(NodeHeaders.UnreachableLeader) is { } unreachable
        && !RequestClass.IsFromPeer(context) && !route.IsLocalLeader
        && route.ResolveRemoteLeader() is { } leader && leader.Leader.LastReport?.ApiAddress == unreachable
            ? leader
            : null;

    /// <summary>Relays until either side closes the stream, the leader changes or this node stops.</summary>
    public async Task RelayStreamAsync(
        string client,
        (PeerLink Leader, CancellationToken Left) target,
        IAsyncStreamReader<WorkerMessage> requests,
        IServerStreamWriter<Action<ProtobufOutput>> responses,
        ServerCallContext context)
    {
        var key = (client, target.Left);
        var (link, streams) =
            _leaderLinksByClient.TryGetValue(key, out var open) ? open : (route.ConnectToLeader(target.Leader), 0);
        _leaderLinksByClient[key] = (link, streams + 1);
        try
        {
            await RelayOverLinkAsync(link, requests, responses, context, target.Left);
        }
        finally
        {
            _leaderLinksByClient[key] = (link, _leaderLinksByClient[key].Streams - 1);
            if (_leaderLinksByClient[key].Streams == 0)
            {
                _leaderLinksByClient.Remove(key);
                link.Dispose();
            }
        }
    }

    [SuppressMessage("Reliability", "CA2025", Justification = "Disposing the call is what ends SendAllAsync.")]
    private async Task RelayOverLinkAsync(
        PeerLink link,
        IAsyncStreamReader<WorkerMessage> requests,
        IServerStreamWriter<Action<ProtobufOutput>> responses,
        ServerCallContext context,
        CancellationToken leadershipLost)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, leadershipLost);
        using var call = link.Invoker.AsyncDuplexStreamingCall(
            Work, host: null,
            new CallOptions(CallerHeaders.CreateForwardingHeaders(context), cancellationToken: ended.Token));
        _streamCancellations.Add(ended);
        route.BeginForward();
        var forwarding = ForwardRequestsAsync(requests, call, context.CancellationToken);
        try
        {
            while (await call.ResponseStream.MoveNext(CancellationToken.None))
            {
                var message = call.ResponseStream.Current;
                await responses.WriteAsync(output => output.Append(message), CancellationToken.None)
                    .WaitAsync(WorkerWriteTimeout, time, ended.Token);
            }
        }
        catch (TimeoutException)
        {
            throw ApiErrors.ClientNotReading(
                    $"The worker has not read a message for {WorkerWriteTimeout.TotalSeconds} s.")
                .ToException();
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            throw (forwarding.IsCompletedSuccessfully ? await forwarding : null)
                ?? (e is RpcException failed ? LeaderRouter.CopyLeaderError(failed) : null)
                ?? (_isStopping ? ApiErrors.NodeStopping() : route.CreateNotLeaderError()).ToException();
        }
        finally
        {
            route.EndForward();
            _streamCancellations.Remove(ended);
        }
    }

    // Returns the error with which this node has rejected a message of the worker, if any.
    private static async Task<RpcException?> ForwardRequestsAsync(
        IAsyncStreamReader<WorkerMessage> requests, AsyncDuplexStreamingCall<WorkerMessage, byte[]> call,
        CancellationToken token)
    {
        var isReading = true;
        try
        {
            while (await requests.MoveNext(token))
            {
                isReading = false;
                await call.RequestStream.WriteAsync(requests.Current, CancellationToken.None);
                isReading = true;
            }

            isReading = false;
            await call.RequestStream.CompleteAsync();
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException or OperationCanceledException
            or IOException)
        {
            // If the worker's side failed, end the call, because no ack would reach the leader. If the leader's side
            // failed, the loop that reads its messages reports why.
            if (isReading)
            {
                call.Dispose();
                return e as RpcException;
            }
        }

        return null;
    }
}
