namespace Sched.Engine;

/// <summary>Finds waits by target. It is rebuilt from the waits in a snapshot.</summary>
internal sealed class WaitIndex
{
    private readonly SortedSet<(long Seq, bool IsBatch, long Number)> _edges = [];
    private readonly SortedDictionary<uint, SortedSet<long>> _blockedRunsByNamespace = [];

    // Unlike the other indexes, it includes the waits that have ended.
    private readonly SortedDictionary<long, int> _referenceCountByBatch = [];

    /// <summary>Whether all waits have ended.</summary>
    public bool IsEmpty => _edges.Count == 0;

    /// <summary>The lowest number in a range of the waits for a target; 0 if there is none.</summary>
    public long FindFirst(WaitTarget target, long firstNumber, long lastNumber) =>
        IsEmpty || firstNumber > lastNumber ? 0 : GetEdges(target, firstNumber, lastNumber).Min.Number;

    /// <summary>The numbers of the waits for a target, oldest first.</summary>
    public IEnumerable<long> List(WaitTarget target) =>
        GetEdges(target, 0, long.MaxValue).Select(static edge => edge.Number);

    public IReadOnlyList<BlockedDependents> ListBlocked() =>
    [
        .. _blockedRunsByNamespace.Select(
            static each => new BlockedDependents(each.Key, each.Value.Count, each.Value.Min)),
    ];

    public bool NamesBatch(long number) => _referenceCountByBatch.ContainsKey(number);

    public void AdjustBatchReferences(long number, int delta)
    {
        var count = _referenceCountByBatch[number] = _referenceCountByBatch.GetValueOrDefault(number) + delta;
        if (count == 0)
        {
            _referenceCountByBatch.Remove(number);
        }
    }

    /// <summary>Records a change to a wait.</summary>
    /// <param name="old">The wait before the change; null if it is new.</param>
    /// <param name="current">The wait after the change; null if it was removed.</param>
    public void Update(WaitView? old, WaitView? current)
    {
        var wait = (current ?? old)!;
        var (hadEdges, hasEdges) = (old is { HasEnded: false }, current is { HasEnded: false });
        if (hadEdges != hasEdges)
        {
            foreach (var (target, _, _) in wait.Targets)
            {
                var edge = (target.Seq, target.IsBatch, wait.Number);
                _ = hasEdges ? _edges.Add(edge) : _edges.Remove(edge);
            }
        }

        var isBlocked = current is not null && WaitRules.IsBlocked(current);
        if (isBlocked != (old is not null && WaitRules.IsBlocked(old)))
        {
            SetBlocked(wait, isBlocked);
        }
    }

    private void SetBlocked(WaitView wait, bool isBlocked)
    {
        if (!_blockedRunsByNamespace.TryGetValue(wait.NamespaceNumber, out var blocked))
        {
            _blockedRunsByNamespace.Add(wait.NamespaceNumber, blocked = []);
        }

        _ = isBlocked ? blocked.Add(wait.RunSeq) : blocked.Remove(wait.RunSeq);
        if (blocked.Count == 0)
        {
            _blockedRunsByNamespace.Remove(wait.NamespaceNumber);
        }
    }

    // Do not count the view: that visits all its edges.
    private SortedSet<(long Seq, bool IsBatch, long Number)> GetEdges(WaitTarget target, long first, long last) =>
        _edges.GetViewBetween((target.Seq, target.IsBatch, first), (target.Seq, target.IsBatch, last));
}
