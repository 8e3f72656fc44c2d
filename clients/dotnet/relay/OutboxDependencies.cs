namespace Sched.Sdk.Relay;

/// <summary>Keeps a dependent in the outbox until the earlier rows of its dependencies have left it.</summary>
internal static class OutboxDependencies
{
    /// <summary>
    /// Adds each row's dependencies in the page to its predecessors. Adds the rows with a dependency outside the page
    /// to <paramref name="held"/>, and marks them if that dependency was rejected.
    /// </summary>
    public static async Task LinkAsync(
        OutboxTable table, List<OutboxRow> page, string space, HashSet<long> held, CancellationToken cancellationToken)
    {
        var dependents = new List<(OutboxRow Row, HashSet<string> Names)>();
        foreach (var row in page)
        {
            if (!row.IsSuperseded && row.Operation.After is { } after)
            {
                dependents.Add((row, ListNames(after, space)));
            }
        }

        var outside = await table.ReadDependenciesAsync(
            page, dependents.SelectMany(static each => each.Names).Distinct(), cancellationToken);
        foreach (var (row, names) in dependents)
        {
            bool IsDependency(long position, string id, string? orderHash) =>
                position < row.Position && (names.Contains(id) || (orderHash is not null && names.Contains(orderHash)));

            var inside = page.Where(each => IsDependency(each.Position, each.Id, each.OrderHash));
            row.Predecessors = [.. row.Predecessors, .. inside.Select(static each => each.Position)];
            var dependencies = outside.FindAll(each => IsDependency(each.Position, each.Id, each.OrderHash));

            // A repeated submission must not keep signals from the job that has the ID.
            dependencies.RemoveAll(each => row.IsSignal && each.IsIdInUse && names.Contains(each.Id));
            if (dependencies.Count > 0)
            {
                held.Add(row.Position);
            }

            if (dependencies.Find(static each => each.Rejection is not null) is { } rejected)
            {
                await table.BlockDependentAsync(row, rejected.Position, cancellationToken);
            }

            // A signal that was recorded before its job must not find that job, or it would win over a later signal.
            foreach (var job in page.Where(
                each => row.IsSignal && each.Position > row.Position && names.Contains(each.Id)))
            {
                job.Predecessors = [.. job.Predecessors, row.Position];
            }
        }
    }

    // Returns the IDs and order hashes that the dependencies' rows can have. The job BATCH/ID is in the rows of its
    // batch.
    private static HashSet<string> ListNames(WaitTargets after, string space)
    {
        var batches = after.Jobs
            .Where(static id => id.Contains('/', StringComparison.Ordinal))
            .Select(static id => id.Split('/')[0])
            .Concat(after.Batches);
        return [.. after.Jobs, .. batches.Select(name => OutboxHash.OfBatch(space, name))];
    }
}
