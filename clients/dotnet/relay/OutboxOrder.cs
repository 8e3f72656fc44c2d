namespace Sched.Sdk.Relay;

/// <summary>
/// Keeps the commit order of each fairness key in an ordered queue: a row is sent only after the cluster has accepted
/// all earlier rows of its key. This needs no lock. Whatever another relay or a delayed request still delivers is
/// either the key's next job or a duplicate.
/// </summary>
internal sealed class OutboxOrder(SchedClient client, string space)
{
    /// <summary>
    /// Splits a page into rounds, to be sent one after the other. A row comes in a later round than its
    /// predecessors: the previous row of its ordered key, its dependencies, and earlier operations on its unique key or
    /// schedule. Leaves out the rows that follow a row outside the page, and marks them if that row was rejected.
    /// </summary>
    /// <exception cref="SchedException">The cluster is unavailable.</exception>
    public async Task<IEnumerable<IEnumerable<OutboxRow>>> PlanRoundsAsync(
        OutboxTable table, List<OutboxRow> page, CancellationToken cancellationToken)
    {
        var held = new HashSet<long>();
        await OrderKeysAsync(table, page, held, cancellationToken);
        await OutboxDependencies.LinkAsync(table, page, space, held, cancellationToken);
        await OutboxUniqueKeys.LinkAsync(table, page, space, held, cancellationToken);
        await OutboxPuts.LinkAsync(table, page, held, cancellationToken);
        var rounds = page.ToDictionary(static row => row.Position, row => held.Contains(row.Position) ? null : (int?)0);

        // Predecessors come earlier in the page, so their rounds are final.
        foreach (var row in page)
        {
            foreach (var predecessor in row.Predecessors)
            {
                rounds[row.Position] = rounds[row.Position] is { } own && rounds[predecessor] is { } previous
                    ? Math.Max(own, previous + 1)
                    : null;
            }
        }

        return page.GroupBy(row => rounds[row.Position])
            .Where(static round => round.Key is not null)
            .OrderBy(static round => round.Key);
    }

    private async Task OrderKeysAsync(
        OutboxTable table, List<OutboxRow> page, HashSet<long> held, CancellationToken cancellationToken)
    {
        var keys = page.Where(static row => row is { OrderHash: not null, IsSuperseded: false })
            .ToLookup(static row => row.OrderHash!);
        if (keys.Count == 0)
        {
            return;
        }

        // This read follows the page's, so it sees every transaction that committed before one in the page began.
        var earlier = await table.ReadEarlierAsync(page, [.. keys.Select(static key => key.Key)], cancellationToken);
        var queues = keys.Where(key => key.Count() > 1 || earlier.ContainsKey(key.Key))
            .GroupBy(static key => key.First().Queue);
        foreach (var queue in queues)
        {
            foreach (var key in await IsOrderedAsync(queue.Key, cancellationToken) ? queue.ToArray() : [])
            {
                var (first, rejected) = earlier.GetValueOrDefault(key.Key, (long.MaxValue, 0));
                held.UnionWith(key.Select(static row => row.Position).Where(position => position >= first));
                foreach (var (previous, row) in key.Zip(key.Skip(1)))
                {
                    row.Predecessors = [previous.Position];
                }

                if (rejected > 0 && key.Where(row => row.Position > rejected).ToList() is [_, ..] blocked)
                {
                    await table.BlockAsync(blocked, rejected, cancellationToken);
                }
            }
        }
    }

    // The result is not cached, because a queue's ordering can change whenever the queue is empty.
    private async Task<bool> IsOrderedAsync(string? queue, CancellationToken cancellationToken)
    {
        // Signals and the rows of a batch have no queue. A batch must not be closed before it has all its jobs.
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
