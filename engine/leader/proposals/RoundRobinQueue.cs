using System.Collections;

namespace Sched.Leader;

/// <summary>
/// A queue that serves owners round-robin. Each owner's items are FIFO, so an owner with many items delays only itself.
/// </summary>
internal sealed class RoundRobinQueue<TOwner, TItem> : IEnumerable<TItem>
    where TOwner : notnull
{
    private readonly Dictionary<TOwner, Queue<TItem>> _queues = [];
    private readonly Queue<TOwner> _turns = new();

    public int Count { get; private set; }

    /// <summary>The number of owners that have items here.</summary>
    public int Owners => _turns.Count;

    public void Add(TOwner owner, TItem item)
    {
        if (!_queues.TryGetValue(owner, out var queue))
        {
            _queues.Add(owner, queue = new Queue<TItem>());
            _turns.Enqueue(owner);
        }

        queue.Enqueue(item);
        Count++;
    }

    /// <summary>The next item.</summary>
    public TItem Peek() => _queues[_turns.Peek()].Peek();

    /// <summary>Removes the next item and ends its owner's turn.</summary>
    public TItem Take()
    {
        var item = TakeKeepingTurn(out var isLast);
        if (!isLast)
        {
            EndTurn();
        }

        return item;
    }

    /// <summary>Removes the next item. Its owner keeps the turn if it has more items.</summary>
    public TItem TakeKeepingTurn(out bool isLast)
    {
        var owner = _turns.Peek();
        var queue = _queues[owner];
        var item = queue.Dequeue();
        Count--;
        isLast = queue.Count == 0;
        if (isLast)
        {
            _turns.Dequeue();
            _queues.Remove(owner);
        }

        return item;
    }

    public void EndTurn() => _turns.Enqueue(_turns.Dequeue());

    public void Clear()
    {
        _queues.Clear();
        _turns.Clear();
        Count = 0;
    }

    /// <summary>Enumerates the items in dequeue order.</summary>
    public IEnumerator<TItem> GetEnumerator()
    {
        var queues = _turns.Select(owner => _queues[owner].ToArray()).ToArray();
        for (var position = 0; queues.Any(queue => position < queue.Length); position++)
        {
            foreach (var queue in queues.Where(queue => position < queue.Length))
            {
                yield return queue[position];
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
