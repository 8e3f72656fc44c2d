namespace Sched.Sdk.Relay;

/// <summary>
/// Creates the ordered queues that a row's client has declared, before the row can create them unordered. The client
/// cannot do that itself, because recording an operation must not need the cluster.
/// </summary>
internal sealed class OrderingDeclarer(SchedClient client, string space)
{
    // A queue is declared again after this long, because an operator can delete an empty queue.
    private const long IntervalMs = 10_000;

    private readonly Dictionary<V1.OrderedQueue, long> _dueMs = [];

    /// <exception cref="SchedException">The cluster is unavailable.</exception>
    public async Task DeclareAsync(List<OutboxRow> page, CancellationToken cancellationToken)
    {
        var nowMs = Environment.TickCount64;
        foreach (var queue in page.SelectMany(static row => row.Orderings).Distinct())
        {
            if (_dueMs.GetValueOrDefault(queue) <= nowMs && await TryDeclareAsync(queue, cancellationToken))
            {
                _dueMs[queue] = nowMs + IntervalMs;
            }
        }
    }

    private async Task<bool> TryDeclareAsync(V1.OrderedQueue queue, CancellationToken cancellationToken)
    {
        try
        {
            var response = await new V1.QueueService.QueueServiceClient(client.Invoker).DeclareQueueOrderingAsync(
                new() { Namespace = space, Queues = { queue } }, cancellationToken: cancellationToken);
            return response.MissingQueues.Count == 0;
        }
        catch (SchedException error) when (OutboxRelay.IsFinal(error))
        {
            // The queue's name is invalid, or the API token may not submit to it. Its jobs get the same error.
            return false;
        }
    }
}
