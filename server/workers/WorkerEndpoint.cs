using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Output;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Workers;

/// <summary>Serves worker streams on the leader. Other nodes redirect or relay workers to it.</summary>
internal sealed partial class WorkerEndpoint(
    Replica node, NodeStatus status, LeaderRoute route, OutputReplicator outputs, ILoggerFactory loggers)
    : StreamingWorkerService
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);

    // The maximum total size of worker requests that are still being processed or whose responses have not been read.
    private const long PendingBytesMax = 512L << 20;

    private readonly PerClientQuota _streams = new(Limits.SessionsMax);
    private readonly PerClientQuota _pendingBytes = new(PendingBytesMax);

    // The open worker streams and the tasks that serve them. Used only on the scheduler.
    private readonly Dictionary<WorkerConnection, Task> _connections = [];

    private readonly WorkerRelay _relay = new(route, node.Time);

    /// <summary>The number of open worker streams. Any thread may read it.</summary>
    public int ConnectionCount => _connections.Count;

    public override Task Work(
        IAsyncStreamReader<WorkerMessage> requests,
        IServerStreamWriter<Action<ProtobufOutput>> responses,
        ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var client = CallerHeaders.ClientOf(context.GetHttpContext());
            if (!_streams.TryTake(client, 1))
            {
                throw ApiErrors.TooManyStreams(client, _streams.PerClient).ToException();
            }

            try
            {
                await (_relay.LeaderFor(context) is { } leader
                    ? _relay.RunAsync(client, leader, requests, responses, context)
                    : ServeAsync(client, requests, responses, context));
            }
            finally
            {
                _streams.Return(client, 1);
            }
        });

    /// <summary>
    /// Ends all streams with an error status so that workers reconnect to another node. Waits briefly for the statuses
    /// to be sent, because closing the connections first could lose them. Returns the number of streams.
    /// </summary>
    public Task<int> StopAsync() => node.Scheduler.RunAsync(async () =>
    {
        _relay.Stop();
        var served = _connections.Values.ToArray();
        foreach (var connection in _connections.Keys.ToArray())
        {
            connection.Stop();
        }

        await Task.WhenAny(Task.WhenAll(served), Task.Delay(ResponseTimeout, node.Time));
        return served.Length;
    });

    [SuppressMessage("Reliability", "CA2000", Justification = "Pending requests hold memory after the stream ends.")]
    private async Task ServeAsync(
        string client, IAsyncStreamReader<WorkerMessage> requests,
        IServerStreamWriter<Action<ProtobufOutput>> responses, ServerCallContext context)
    {
        var held = new MemoryReservation();
        var connection = new WorkerConnection(
            node, status, route, loggers, requests, responses, context,
            bytes => held.TryHold(_pendingBytes, client, bytes));
        var served = connection.ServeAsync();
        _connections.Add(connection, served);
        try
        {
            await served;
        }
        finally
        {
            _connections.Remove(connection);
        }
    }
}
