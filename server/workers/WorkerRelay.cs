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
internal sealed class WorkerRelay(LeaderRoute route)
{
    // The leader's messages are passed on without being parsed.
    private static readonly Method<WorkerMessage, byte[]> Work = new(
        MethodType.DuplexStreaming,
        WorkerService.Descriptor.FullName,
        nameof(Work),
        Marshallers.Create(static message => message.ToByteArray(), WorkerMessage.Parser.ParseFrom),
        Marshallers.Create(static bytes => bytes, static bytes => bytes));

    // Ends each open stream. Used only on the scheduler.
    private readonly HashSet<CancellationTokenSource> _open = [];
    private bool _isStopping;

    /// <summary>Ends all streams with an error status, so that their workers reconnect to another node.</summary>
    public void Stop()
    {
        _isStopping = true;
        Array.ForEach([.. _open], static stream => stream.Cancel());
    }

    /// <summary>
    /// The leader, if the worker has reported that it cannot reach it; otherwise null. A worker that failed to reach an
    /// earlier leader is redirected as usual, because that leader has probably crashed.
    /// </summary>
    public (PeerLink Leader, CancellationToken Left)? LeaderFor(ServerCallContext context) =>
        context.RequestHeaders.GetValue(NodeHeaders.UnreachableLeader) is { } unreachable
        && !RequestClass.IsFromPeer(context) && !route.IsHere
        && route.Look() is { } leader && leader.Leader.Report?.ApiAddress == unreachable
            ? leader
            : null;

    /// <summary>Relays until either side closes the stream, the leader changes or this node stops.</summary>
    public async Task RunAsync(
        (PeerLink Leader, CancellationToken Left) target,
        IAsyncStreamReader<WorkerMessage> requests,
        IServerStreamWriter<Action<ProtobufOutput>> responses,
        ServerCallContext context)
    {
        // Each stream has its own connection, so that a slow worker cannot hold up the traffic between the nodes.
        using var link = route.Connect(target.Leader);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, target.Left);
        using var call = link.Invoker.AsyncDuplexStreamingCall(
            Work, host: null, new CallOptions(CallerHeaders.Forward(context), cancellationToken: ended.Token));
        _open.Add(ended);
        route.SetOut();
        try
        {
            _ = SendAllAsync(requests, call, context.CancellationToken);
            while (await call.ResponseStream.MoveNext(CancellationToken.None))
            {
                var message = call.ResponseStream.Current;
                await responses.WriteAsync(output => output.Append(message), CancellationToken.None)
                    .WaitAsync(ended.Token);
            }
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            throw (e is RpcException failed ? LeaderRoute.ErrorFromLeader(failed) : null)
                ?? (_isStopping ? ApiErrors.Stopping() : route.NotLeader()).ToException();
        }
        finally
        {
            route.ComeBack();
            _open.Remove(ended);
        }
    }

    private static async Task SendAllAsync(
        IAsyncStreamReader<WorkerMessage> requests, AsyncDuplexStreamingCall<WorkerMessage, byte[]> call,
        CancellationToken token)
    {
        try
        {
            while (await requests.MoveNext(token))
            {
                await call.RequestStream.WriteAsync(requests.Current, CancellationToken.None);
            }

            await call.RequestStream.CompleteAsync();
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException or OperationCanceledException)
        {
            // One side has closed the stream. The loop that reads the leader's messages reports why.
        }
        catch (IOException)
        {
            // The worker's connection broke, or its message is malformed.
            call.Dispose();
        }
    }
}
