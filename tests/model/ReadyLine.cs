namespace Sched.Tests.Model;

/// <summary>
/// A list of runs in the order in which they became ready. Runs that one command returned to the queue share a single
/// position, because the engine may order them in any way.
/// </summary>
internal sealed class ReadyLine
{
    // The order of a row that AddToFront has added.
    private const long FrontOrder = long.MinValue;

    private readonly LinkedList<Row> _rows = [];

    public bool IsEmpty => _rows.Count == 0;

    /// <summary>When the first run became ready.</summary>
    public long HeadMs => _rows.First!.Value.ReadyMs;

    /// <summary>When the last run became ready.</summary>
    public long TailMs => _rows.Last!.Value.ReadyMs;

    /// <summary>The runs that may be granted next.</summary>
    public IReadOnlySet<ModelRun> Heads => _rows.First!.Value.Runs;

    public void Add(ModelRun run) => Add(run, run.Order);

    /// <summary>Adds a run before all runs except the older runs that were also added to the front.</summary>
    public void AddToFront(ModelRun run)
    {
        var next = _rows.First;
        while (next is { Value.Order: FrontOrder } && IsOlder(next.Value.Runs.Single(), run))
        {
            next = next.Next;
        }

        var row = new Row(run.ReadyMs, FrontOrder, [run]);
        if (next is null)
        {
            _rows.AddLast(row);
        }
        else
        {
            _rows.AddBefore(next, row);
        }
    }

    /// <summary>Adds runs at a single shared position, so that they may be granted in any order.</summary>
    public void AddUnordered(IEnumerable<ModelRun> runs)
    {
        foreach (var run in runs)
        {
            Add(run, order: 0);
        }
    }

    public bool Remove(ModelRun run)
    {
        for (var row = _rows.First; row is not null; row = row.Next)
        {
            if (row.Value.Runs.Remove(run))
            {
                if (row.Value.Runs.Count == 0)
                {
                    _rows.Remove(row);
                }

                return true;
            }
        }

        return false;
    }

    private static bool IsOlder(ModelRun run, ModelRun other) =>
        (run.FirstDueMs, run.Seq).CompareTo((other.FirstDueMs, other.Seq)) < 0;

    private void Add(ModelRun run, long order)
    {
        if (_rows.Last is null || _rows.Last.Value.ReadyMs != run.ReadyMs || _rows.Last.Value.Order != order)
        {
            _rows.AddLast(new Row(run.ReadyMs, order, []));
        }

        _rows.Last!.Value.Runs.Add(run);
    }

    private sealed record Row(long ReadyMs, long Order, HashSet<ModelRun> Runs);
}
