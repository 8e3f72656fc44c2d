using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Keeps a dependent in the outbox until the earlier rows of its parents have left it.</summary>
internal static class OutboxDependencies
{
    /// <summary>
    /// Adds each row's parents in the page to its predecessors. Returns the rows with a parent outside the page, and
    /// marks them if that parent was rejected.
    /// </summary>
    public static async Task<List<OutboxRow>> LinkAsync(
        OutboxTable table, List<OutboxRow> page, string space, CancellationToken cancellationToken)
    {
        var dependents = new List<(OutboxRow Row, HashSet<string> Names)>();
        foreach (var row in page)
        {
            if (!row.IsSuperseded && row.Operation.After is { } after)
            {
                dependents.Add((row, ListNames(after, space)));
            }
        }

        var outside = await table.ReadParentsAsync(
            page, dependents.SelectMany(static each => each.Names).Distinct(), cancellationToken);
        var held = new List<OutboxRow>();
        foreach (var (row, names) in dependents)
        {
            bool IsParent(long position, string id, string? orderHash) =>
                position < row.Position && (names.Contains(id) || (orderHash is not null && names.Contains(orderHash)));

            var inside = page.Where(each => IsParent(each.Position, each.Id, each.OrderHash));
            row.Predecessors = [.. row.Predecessors, .. inside.Select(static each => each.Position)];
            var parents = outside.FindAll(each => IsParent(each.Position, each.Id, each.OrderHash));
            if (parents.Count > 0)
            {
                held.Add(row);
            }

            if (parents.Find(static each => each.IsRejected) is { } rejected)
            {
                await table.BlockDependentAsync(row, rejected.Position, cancellationToken);
            }
        }

        return held;
    }

    // Returns the IDs and order hashes that the parents' rows can have. The job BATCH/ID is in the rows of its batch.
    private static HashSet<string> ListNames(WaitTargets after, string space)
    {
        var batches = after.Jobs
            .Where(static id => id.Contains('/', StringComparison.Ordinal))
            .Select(static id => id.Split('/')[0])
            .Concat(after.Batches);
        return [.. after.Jobs, .. batches.Select(name => Outbox.HashOfBatch(space, name))];
    }
}
