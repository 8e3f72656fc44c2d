using System.Collections;

namespace Sched.Leader;

/// <summary>
/// A queue that serves owners round-robin. Each owner's items are FIFO, so an owner with many items delays only itself.
/// </summary>
internal sealed class RoundRobinQueue<TOwner, TItem> : IEnumerable<TItem>
    where TOwner : notnull
{
    private readonly Dictionary<TOwner, Queue<TItem>> _queuesByOwner = [];
    private readonly Queue<TOwner> _ownerRotation = new();

    public int Count { get; private set; }

    /// <summary>The number of owners that have items here.</summary>
    public int OwnerCount => _ownerRotation.Count;

    public void Enqueue(TOwner owner, TItem item)
    {
        if (!_queuesByOwner.TryGetValue(owner, out var queue))
        {
            _queuesByOwner.Add(owner, queue = new Queue<TItem>());
            _ownerRotation.Enqueue(owner);
        }

        queue.Enqueue(item);
        Count++;
    }

    /// <summary>The next item.</summary>
    public TItem Peek() => _queuesByOwner[_ownerRotation.Peek()].Peek();

    /// <summary>Removes the next item and ends its owner's turn.</summary>
    public TItem Dequeue()
    {
        var item = DequeueKeepingTurn(out var isLast);
        if (!isLast)
        {
            MoveToNextOwner();
        }

        return item;
    }

    /// <summary>Removes the next item. Its owner keeps the turn if it has more items.</summary>
    public TItem DequeueKeepingTurn(out bool isLast)
    {
        var owner = _ownerRotation.Peek();
        var queue = _queuesByOwner[owner];
        var item = queue.Dequeue();
        Count--;
        isLast = queue.Count == 0;
        if (isLast)
        {
            _ownerRotation.Dequeue();
            _queuesByOwner.Remove(owner);
        }

        return item;
    }

    public void MoveToNextOwner() => _ownerRotation.Enqueue(_ownerRotation.Dequeue());

    public void Clear()
    {
        _queuesByOwner.Clear();
        _ownerRotation.Clear();
        Count = 0;
    }

    /// <summary>Enumerates the items in dequeue order.</summary>
    public IEnumerator<TItem> GetEnumerator()
    {
        var queues = _ownerRotation.Select(owner => _queuesByOwner[owner].ToArray()).ToArray();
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
