namespace Sched.Sdk.Relay;

/// <summary>Orders the puts of a schedule, because the cluster ignores a put that arrives after a later one.</summary>
internal static class OutboxPuts
{
    /// <summary>
    /// Makes each put a predecessor of its schedule's next put, and adds the puts that follow a row outside the page to
    /// <paramref name="held"/>.
    /// </summary>
    public static async Task LinkAsync(
        OutboxTable table, List<OutboxRow> page, HashSet<long> held, CancellationToken cancellationToken)
    {
        var schedules = page.Where(static row => row is { Effect: OutboxEffect.Put, IsSuperseded: false })
            .ToLookup(static row => row.KeyHash!);
        if (schedules.Count == 0)
        {
            return;
        }

        var outside = await table.ReadEarlierOfKeysAsync(
            page, [.. schedules.Select(static puts => puts.Key)], cancellationToken);
        foreach (var puts in schedules)
        {
            var first = outside[puts.Key].Min(static row => (long?)row.Position);
            held.UnionWith(puts.Select(static put => put.Position).Where(position => position > first));
            foreach (var (previous, put) in puts.Zip(puts.Skip(1)))
            {
                put.Predecessors = [.. put.Predecessors, previous.Position];
            }
        }
    }
}
