namespace Sched.Engine;

/// <summary>
/// Records that a newer job has taken over a unique key from an older job that is leased. If the newer job finishes
/// unsuccessfully, the key reverts to the older job.
/// </summary>
/// <param name="Older">The run that previously held the key.</param>
/// <param name="Newer">The run that took over the key. It may have succeeded since.</param>
/// <param name="MustWait">Whether the newer run must wait for the older run to finish.</param>
/// <param name="Key">The key.</param>
/// <param name="Terms">The terms on which the older run holds the key.</param>
internal readonly record struct UniqueKeyTakeover(
    long Older, long Newer, bool MustWait, NameKey Key, KeyTerms Terms);

/// <summary>
/// Tracks the leased runs whose unique key has been taken over by a newer job. Each run has at most one takeover.
/// </summary>
internal sealed class UniqueKeyTakeovers
{
    private readonly SortedDictionary<long, UniqueKeyTakeover> _byOlder = [];
    private readonly SortedDictionary<long, long> _olderByNewer = [];

    public bool TryFindNewer(long older, out UniqueKeyTakeover takeover) => _byOlder.TryGetValue(older, out takeover);

    public bool TryFindOlder(long newer, out UniqueKeyTakeover takeover)
    {
        takeover = default;
        return _olderByNewer.TryGetValue(newer, out var older) && _byOlder.TryGetValue(older, out takeover);
    }

    /// <summary>Whether a run must wait for an older run to finish.</summary>
    public bool MustWait(long seq) => TryFindOlder(seq, out var takeover) && takeover.MustWait;

    public void Set(in UniqueKeyTakeover takeover)
    {
        Remove(takeover.Older);
        _byOlder.Add(takeover.Older, takeover);
        _olderByNewer[takeover.Newer] = takeover.Older;
    }

    public void Remove(long older)
    {
        if (_byOlder.Remove(older, out var removed) && _olderByNewer.GetValueOrDefault(removed.Newer) == older)
        {
            _olderByNewer.Remove(removed.Newer);
        }
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeList(
        _byOlder.Values,
        default,
        static (ref fields, each) => new UniqueKeyTakeover(
            fields.Serialize(each.Older),
            fields.Serialize(each.Newer),
            fields.Serialize(each.MustWait),
            fields.Serialize(each.Key),
            fields.Serialize(each.Terms)),
        each => Set(in each));
}
