using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The jobs that running bulk operations have selected, but not yet changed. No marked job is leased. Marks belong to
/// an operation's ID, so they last when a forced cancellation of a batch replaces an unforced one.
/// </summary>
internal sealed class BulkMarks(ApplyContext entry) : ISnapshotPart, IDisposable
{
    private readonly SortedDictionary<uint, List<MarkSet>> _setsByNamespace = [];

    /// <summary>Whether any operation of a namespace has marked the job.</summary>
    public bool IsMarked(uint ns, long seq)
    {
        if (_setsByNamespace.Count > 0 && _setsByNamespace.TryGetValue(ns, out var sets))
        {
            foreach (var set in sets)
            {
                if (set.Seqs[seq])
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>An operation's next marked job; 0 if there is none.</summary>
    public long FindNext(uint ns, string id, long afterSeq = 0) => Find(ns, id)?.Seqs.Next(afterSeq) ?? 0;

    public void Mark(uint ns, string id, long seq)
    {
        if (Find(ns, id) is not { } set)
        {
            Add(set = new MarkSet(ns, id));
        }

        if (!set.Seqs[seq])
        {
            set.Seqs.Set(seq);
            ToggleInHash(set, HashMixer.Combine(ns, (ulong)seq));
        }
    }

    /// <summary>Returns whether the job was marked.</summary>
    public bool Unmark(uint ns, string id, long seq)
    {
        if (Find(ns, id) is not { } set || !set.Seqs.Clear(seq))
        {
            return false;
        }

        ToggleInHash(set, HashMixer.Combine(ns, (ulong)seq));
        return true;
    }

    /// <summary>
    /// Removes and returns the marks that a sweep's step has passed over. The leader leaves out the jobs whose records
    /// are gone or corrupt, and those that an erasure's caller may not change.
    /// </summary>
    public long[] UnmarkOmitted(uint ns, string id, BulkStep step)
    {
        var (omitted, lastSeq) = (new List<long>(), step.DeferredRunCount == 0 ? BulkStep.FindSeq(step.Cursor) : null);
        while (omitted.Count < Limits.MaxRunsPerBulkStep && FindNext(ns, id) is > 0 and var seq && seq <= lastSeq)
        {
            Unmark(ns, id, seq);
            omitted.Add(seq);
        }

        return [.. omitted];
    }

    public void RemoveAll(uint ns, string id)
    {
        if (Find(ns, id) is not { } set)
        {
            return;
        }

        ToggleInHash(set, set.Hash);
        set.Seqs.Dispose();
        _setsByNamespace[ns].Remove(set);
        if (_setsByNamespace[ns].Count == 0)
        {
            _setsByNamespace.Remove(ns);
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        var placeholder = new MarkSet(0, "");
        fields.SerializeList([.. _setsByNamespace.Values.SelectMany(static sets => sets)], placeholder, Serialize, Add);
        placeholder.Seqs.Dispose();
    }

    public void Dispose()
    {
        foreach (var set in _setsByNamespace.Values.SelectMany(static sets => sets))
        {
            set.Seqs.Dispose();
        }
    }

    private static MarkSet Serialize(ref SnapshotFields fields, MarkSet set)
    {
        var (ns, id) = (fields.Serialize(set.Namespace), fields.Serialize(set.Id));
        set = fields.IsReading ? new MarkSet(ns, id) : set;
        set.Hash = fields.Serialize(set.Hash);
        fields.Serialize(set.Seqs);
        return set;
    }

    private MarkSet? Find(uint ns, string id) => _setsByNamespace.GetValueOrDefault(ns)?.Find(set => set.Id == id);

    private void Add(MarkSet set)
    {
        _setsByNamespace.TryAdd(set.Namespace, []);
        _setsByNamespace[set.Namespace].Add(set);
    }

    private void ToggleInHash(MarkSet set, ulong hash)
    {
        set.Hash ^= hash;
        entry.XorIntoStateHash(hash);
    }

    private sealed class MarkSet(uint ns, string id)
    {
        public uint Namespace => ns;
        public string Id => id;
        public SeqBits Seqs { get; } = new();

        /// <summary>The marks' part of the digest, so that removing them all takes one step.</summary>
        public ulong Hash { get; set; }
    }
}
