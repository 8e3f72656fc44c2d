using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Sched.Server.Membership;
using Sched.Server.Output;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Workers;

/// <summary>Serves worker streams on the leader. Other nodes redirect or relay workers to it.</summary>
internal sealed partial class WorkerEndpoint(
    Replica node, NodeStatus status, LeaderRouter route, OutputReplicator outputs, ILoggerFactory loggers)
    : StreamingWorkerService
{
    private static readonly TimeSpan StopFlushTimeout = TimeSpan.FromSeconds(1);

    // The maximum total size of worker requests that are still being processed or whose responses have not been read.
    private const long MaxPendingBytes = 512L << 20;

    // A client's quarter of this holds all acks of a session, with the largest results.
    private const long MinPendingBytes = 128L << 20;

    private readonly PerClientQuota _pendingBytesQuota =
        new(Math.Max(MinPendingBytes, node.MemoryBudget.ScaleToMemoryLimit(MaxPendingBytes)));

    // The open worker streams and the tasks that serve them. Used only on the scheduler.
    private readonly Dictionary<WorkerConnection, Task> _serveTaskByConnection = [];

    private readonly WorkerRelay _leaderRelay = new(route, node.Time);

    /// <summary>The number of open worker streams. Any thread may read it.</summary>
    public int ConnectionCount => _serveTaskByConnection.Count;

    public override Task Work(
        IAsyncStreamReader<WorkerMessage> requests,
        IServerStreamWriter<Action<ProtobufOutput>> responses,
        ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var client = CallerHeaders.GetQuotaKey(context.GetHttpContext());
            await (_leaderRelay.FindRelayTarget(context) is { } leader
                ? _leaderRelay.RelayStreamAsync(client, leader, requests, responses, context)
                : ServeStreamAsync(client, requests, responses, context));
        });

    /// <summary>
    /// Ends all streams with an error status so that workers reconnect to another node. Waits briefly for the statuses
    /// to be sent, because closing the connections first could lose them. Returns the number of streams.
    /// </summary>
    public Task<int> CloseAllStreamsAsync() => node.Scheduler.RunAsync(async () =>
    {
        _leaderRelay.CloseAllStreams();
        var served = _serveTaskByConnection.Values.ToArray();
        foreach (var connection in _serveTaskByConnection.Keys.ToArray())
        {
            connection.CloseForShutdown();
        }

        await Task.WhenAny(Task.WhenAll(served), Task.Delay(StopFlushTimeout, node.Time));
        return served.Length;
    });

    [SuppressMessage("Reliability", "CA2000", Justification = "Pending requests hold memory after the stream ends.")]
    private async Task ServeStreamAsync(
        string client, IAsyncStreamReader<WorkerMessage> requests,
        IServerStreamWriter<Action<ProtobufOutput>> responses, ServerCallContext context)
    {
        var reservation = new MemoryReservation();
        var connection = new WorkerConnection(
            node, status, route, loggers, requests, responses, context,
            bytes => reservation.TryReserve(_pendingBytesQuota, client, bytes));
        var served = connection.ServeAsync();
        _serveTaskByConnection.Add(connection, served);
        try
        {
            await served;
        }
        finally
        {
            _serveTaskByConnection.Remove(connection);
        }
    }
}
