using Sched.Wheel;

namespace Sched.Engine;

/// <summary>The fairness keys that have runs, in all queues.</summary>
internal sealed class FairnessKeys(ApplyContext entry, RunTable runs) : IDisposable
{
    public const int NoKey = -1;

    private readonly PagedTable<FairnessKeyRow> _rows = new();

    // Maps a hash of the queue and the key to the key's slot.
    private readonly SeqIndex _slotByHash = new();

    public int Count => _rows.Count;

    public ref FairnessKeyRow this[int key] => ref _rows[key];

    public ref readonly FairnessKeyRow Peek(int key) => ref _rows.GetReadOnly(key);

    public int FindNextUsedSlot(int from) => _rows.FindNextUsedSlot(from);

    /// <summary>The number of a live run's fairness key; 0 if it has no key.</summary>
    public long GetHash(long seq) =>
        runs.TryGetOptionSlot(seq, out var optionSlot)
            ? runs.OptionRows.GetKeyHash(optionSlot)
            : 0;

    public bool TryGetSlot(long keyHash, out int key) => _slotByHash.TryGetSlot(keyHash, out key);

    public int GetOrAddSlot(QueueState queue, in Ticket ticket) =>
        ticket.IsPlain ? NoKey : GetOrAddSlot(queue, ticket.Seq);

    public int GetOrAddSlot(QueueState queue, in RunRow row) =>
        row.HasDefaultOptions ? NoKey : GetOrAddSlot(queue, row.Seq);

    public bool TryFind(QueueState queue, ReadOnlySpan<byte> name, out FairnessKeyRow key) =>
        TryFind(queue, JobIds.ComputeKeyHash(entry.HashKey, queue.Number, name), out key);

    public bool TryFind(QueueState queue, long keyHash, out FairnessKeyRow key)
    {
        key = default;
        while (keyHash != 0 && _slotByHash.TryGetSlot(keyHash, out var slot))
        {
            key = Peek(slot);
            if (key.QueueId == queue.Number)
            {
                return true;
            }

            keyHash = JobIds.GetNextKeyHash(keyHash);
        }

        return false;
    }

    public void Remove(int key)
    {
        _slotByHash.Remove(Peek(key).KeyHash);
        _rows.Remove(key);
    }

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.Serialize(_rows, key => _slotByHash.Add(Peek(key).KeyHash, key));

    public void Dispose()
    {
        _rows.Dispose();
        _slotByHash.Dispose();
    }

    private int GetOrAddSlot(QueueState queue, long seq)
    {
        var keyHash = GetHash(seq);
        if (keyHash == 0)
        {
            return NoKey;
        }

        // Key hashes from different queues can collide. On a collision, probe for the next free hash value and store it
        // in the run, so that later lookups find the same key row.
        while (_slotByHash.TryGetSlot(keyHash, out var existingSlot))
        {
            if (Peek(existingSlot).QueueId == queue.Number)
            {
                return existingSlot;
            }

            runs.TryGetOptionSlot(seq, out var optionSlot);
            runs.OptionRows.SetKeyHash(optionSlot, keyHash = JobIds.GetNextKeyHash(keyHash));
        }

        var key = _rows.Add();
        _rows[key] = new FairnessKeyRow
        {
            KeyHash = keyHash,
            QueueId = queue.Number,
            FirstSubqueueSlot = -1,
            IsThrottled = queue.GetKeySettings(keyHash).IsPaused,
        };
        _slotByHash.Add(keyHash, key);
        return key;
    }
}
