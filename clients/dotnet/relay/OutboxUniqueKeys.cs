namespace Sched.Sdk.Relay;

/// <summary>
/// Orders a unique key's operations by position where their versions cannot: a job that is discarded on a conflict has
/// no version. Its row has a key hash of its own kind, so that no version supersedes it.
/// </summary>
internal static class OutboxUniqueKeys
{
    /// <summary>
    /// Adds the earlier rows of each row's unique key to its predecessors, and adds the rows that follow one outside
    /// the page to <paramref name="held"/>. Deletes the stuck jobs that a set or a cancel follows, because a later
    /// retry would undo that operation.
    /// </summary>
    public static async Task LinkAsync(
        OutboxTable table, List<OutboxRow> page, string space, HashSet<long> held, CancellationToken cancellationToken)
    {
        var keys = page.ToLookup(static row => row.IsSuperseded ? null : row.Operation.UniqueKey)
            .Where(static rows => rows.Key is not null)
            .Select(rows => (
                Rows: rows.ToList(),
                Versioned: OutboxHash.OfVersionedJob(space, rows.Key!),
                Unversioned: OutboxHash.OfUnversionedJob(space, rows.Key!)))
            .ToList();
        if (keys.Count == 0)
        {
            return;
        }

        var outside = await table.ReadEarlierOfKeysAsync(
            page, [.. keys.SelectMany(static key => (string[])[key.Versioned, key.Unversioned])], cancellationToken);
        foreach (var (rows, versioned, unversioned) in keys)
        {
            // A job that overtook a rejected cancel would be cancelled by its retry.
            var awaited = outside[versioned].Where(static each => !each.IsStuck || each.IsCancel).ToList();
            var jobs = outside[unversioned].ToLookup(static each => each.IsStuck);
            foreach (var row in rows)
            {
                if (jobs[false].Concat(row.HasVersion ? [] : awaited).Any(each => each.Position < row.Position))
                {
                    held.Add(row.Position);
                }
            }

            LinkInPage(rows, held);
            var last = rows.FindLast(static row => row.HasVersion)?.Position ?? 0;
            foreach (var job in jobs[true].Where(each => each.Position < last))
            {
                await table.RemoveAsync(job, cancellationToken);
            }
        }
    }

    private static void LinkInPage(List<OutboxRow> rows, HashSet<long> held)
    {
        foreach (var (index, row) in rows.Index().Skip(1))
        {
            // One call submits a unique key's jobs in order. So a job can share the round of the job before it, which
            // keeps a busy key from needing a transaction for each job.
            var previous = rows[index - 1];
            var predecessors = row.HasVersion || previous.HasVersion
                ? rows.Take(index).Select(static each => each.Position)
                : previous.Predecessors;
            row.Predecessors = [.. row.Predecessors.Union(predecessors)];
            if (held.Contains(previous.Position))
            {
                held.Add(row.Position);
            }
        }
    }
}
