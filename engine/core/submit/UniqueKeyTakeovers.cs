namespace Sched.Engine;

/// <summary>
/// Records that a newer job has taken over a unique key from an older job that has begun. If the newer job finishes
/// unsuccessfully, the key reverts to the older job.
/// </summary>
/// <param name="OlderRunSeq">The run that previously held the key.</param>
/// <param name="NewerRunSeq">The run that took over the key. It may have succeeded since.</param>
/// <param name="NewerMustWait">Whether the newer run must wait for the older run to finish.</param>
/// <param name="UniqueKey">The key.</param>
/// <param name="OlderRunTerms">The terms on which the older run holds the key.</param>
internal readonly record struct UniqueKeyTakeover(
    long OlderRunSeq, long NewerRunSeq, bool NewerMustWait, NameKey UniqueKey, UniqueKeyTerms OlderRunTerms);

/// <summary>
/// Tracks the runs whose unique key has been taken over by a newer job. Each run has at most one takeover.
/// </summary>
internal sealed class UniqueKeyTakeovers
{
    private readonly SortedDictionary<long, UniqueKeyTakeover> _takeoverByOlderSeq = [];
    private readonly SortedDictionary<long, long> _olderSeqByNewerSeq = [];

    public bool TryFindByOlderRun(long older, out UniqueKeyTakeover takeover) =>
        _takeoverByOlderSeq.TryGetValue(older, out takeover);

    public bool TryFindByNewerRun(long newer, out UniqueKeyTakeover takeover)
    {
        takeover = default;
        return _olderSeqByNewerSeq.TryGetValue(newer, out var older)
            && _takeoverByOlderSeq.TryGetValue(older, out takeover);
    }

    /// <summary>Whether a run must wait for an older run to finish.</summary>
    public bool MustWaitForOlderRun(long seq) => TryFindByNewerRun(seq, out var takeover) && takeover.NewerMustWait;

    /// <summary>The newer run that must wait for this run to finish; 0 for none.</summary>
    public long FindWaitingRun(long older) =>
        TryFindByOlderRun(older, out var takeover) && takeover.NewerMustWait ? takeover.NewerRunSeq : 0;

    public void Set(in UniqueKeyTakeover takeover)
    {
        Remove(takeover.OlderRunSeq);
        _takeoverByOlderSeq.Add(takeover.OlderRunSeq, takeover);
        _olderSeqByNewerSeq[takeover.NewerRunSeq] = takeover.OlderRunSeq;
    }

    public void Remove(long older)
    {
        if (_takeoverByOlderSeq.Remove(older, out var removed)
            && _olderSeqByNewerSeq.GetValueOrDefault(removed.NewerRunSeq) == older)
        {
            _olderSeqByNewerSeq.Remove(removed.NewerRunSeq);
        }
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.SerializeList(
        _takeoverByOlderSeq.Values,
        default,
        static (ref fields, each) => new UniqueKeyTakeover(
            fields.Serialize(each.OlderRunSeq),
            fields.Serialize(each.NewerRunSeq),
            fields.Serialize(each.NewerMustWait),
            fields.Serialize(each.UniqueKey),
            fields.Serialize(each.OlderRunTerms)),
        each => Set(in each));
}
