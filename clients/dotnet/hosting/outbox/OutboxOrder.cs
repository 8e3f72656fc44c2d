using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Keeps the commit order of each fairness key in an ordered queue: a row is sent only after the cluster has accepted
/// all earlier rows of its key. This needs no lock. Whatever another relay or a delayed request still delivers is
/// either the key's next job or a duplicate.
/// </summary>
internal sealed class OutboxOrder(SchedClient client, string space)
{
    /// <summary>
    /// Splits a page into rounds, to be sent one after the other. A round has at most one row of each ordered key.
    /// Leaves out the rows that follow a row outside the page, and marks them if that row was rejected.
    /// </summary>
    /// <exception cref="SchedException">The cluster is unavailable.</exception>
    public async Task<IEnumerable<IEnumerable<OutboxRow>>> PlanRoundsAsync(
        OutboxTable table, List<OutboxRow> page, CancellationToken cancellationToken)
    {
        var keys = page.Where(static row => row is { OrderHash: not null, IsSuperseded: false })
            .ToLookup(static row => row.OrderHash!);
        if (keys.Count == 0)
        {
            return [page];
        }

        // This read follows the page's, so it sees every transaction that committed before one in the page began.
        var earlier = await table.ReadEarlierAsync(page, [.. keys.Select(static key => key.Key)], cancellationToken);
        var rounds = page.ToDictionary(static row => row.Position, static _ => (int?)0);
        var queues = keys.Where(key => key.Count() > 1 || earlier.ContainsKey(key.Key))
            .GroupBy(static key => key.First().Queue);
        foreach (var queue in queues)
        {
            foreach (var key in await IsOrderedAsync(queue.Key, cancellationToken) ? queue.ToArray() : [])
            {
                var (first, rejected) = earlier.GetValueOrDefault(key.Key, (long.MaxValue, 0));
                foreach (var (round, row) in key.Index())
                {
                    rounds[row.Position] = row.Position < first ? round : null;
                }

                if (rejected > 0 && key.Where(row => row.Position > rejected).ToList() is [_, ..] blocked)
                {
                    await table.BlockAsync(blocked, rejected, cancellationToken);
                }
            }
        }

        return page.GroupBy(row => rounds[row.Position])
            .Where(static round => round.Key is not null)
            .OrderBy(static round => round.Key);
    }

    // The result is not cached, because a queue's ordering can change whenever the queue is empty.
    private async Task<bool> IsOrderedAsync(string? queue, CancellationToken cancellationToken)
    {
        // The rows of a batch have no queue. Their order keeps it from being closed before it has all its jobs.
        if (queue is null)
        {
            return true;
        }

        try
        {
            var response = await new V1.QueueService.QueueServiceClient(client.Invoker).GetQueueOrderingAsync(
                new() { Namespace = space, Name = queue }, cancellationToken: cancellationToken);
            return response.Ordering > V1.Ordering.None;
        }
        catch (SchedException error) when (OutboxRelay.IsFinal(error))
        {
            // The queue's name is invalid, or the API token may not submit. The key's first row gets the same error.
            return true;
        }
    }
}
