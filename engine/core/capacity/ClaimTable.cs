using System.Collections.Immutable;

namespace Sched.Engine;

/// <summary>
/// The live runs that wait for capacity, hold a reservation, or retry because the cluster was full. A reservation
/// counts toward the quotas and limits like the children and waits that it stands for.
/// </summary>
internal sealed class ClaimTable(ApplyContext entry, QueueTable queues, WaitTable waits) : ISnapshotPart
{
    // Ordered by namespace and path, so that a family's waiters are adjacent, and older families come first.
    private readonly SortedSet<CapacityClaim> _waiters = new(Comparer<CapacityClaim>.Create(
        static (one, other) => one.NamespaceNumber == other.NamespaceNumber
            ? one.Path.AsSpan().SequenceCompareTo(other.Path)
            : one.NamespaceNumber.CompareTo(other.NamespaceNumber)));

    // Immutable, so that a snapshot copies neither of them.
    private ImmutableSortedDictionary<long, CapacityClaim> _claims =
        ImmutableSortedDictionary<long, CapacityClaim>.Empty;

    private ImmutableSortedDictionary<long, Retry> _retries = ImmutableSortedDictionary<long, Retry>.Empty;
    private int _waitingNamespaceCount;
    private int _turnsLeft;
    private uint _lastServedNamespace;

    public bool IsEmpty => _claims.IsEmpty && _retries.IsEmpty;

    /// <summary>Whether a namespace with waiters has not had its turn in the current round.</summary>
    public bool HasTurnsLeft => _turnsLeft > 0 && _waiters.Count > 0;

    public CapacityClaim? Find(long seq) => _claims.TryGetValue(seq, out var claim) ? claim : null;

    /// <summary>The waiters of a namespace whose path starts with the given jobs, oldest family first.</summary>
    public SortedSet<CapacityClaim> ListWaiters(uint ns, params long[] subtree) =>
        _waiters.GetViewBetween(CreateBound(ns, subtree), CreateBound(ns, [.. subtree, long.MaxValue]));

    /// <summary>Gives each namespace with waiters another turn.</summary>
    public void StartRound() => _turnsLeft = _waitingNamespaceCount;

    /// <summary>Returns the first waiter of the namespace whose turn it is.</summary>
    public CapacityClaim TakeTurn()
    {
        var later = _waiters.GetViewBetween(CreateBound(_lastServedNamespace + 1, []), CreateBound(uint.MaxValue, []));
        var first = later.Min ?? _waiters.Min!;
        (_lastServedNamespace, _turnsLeft) = (first.NamespaceNumber, _turnsLeft - 1);
        return first;
    }

    /// <summary>Adds or replaces a run's claim. A reservation without jobs and references is not kept.</summary>
    public void Put(CapacityClaim claim)
    {
        Remove(claim.RunSeq);
        if (claim is not { IsWaiting: false, Need: { Jobs: 0, References: 0 } })
        {
            Add(claim);
            entry.XorIntoStateHash(claim.ComputeStateHash());
        }
    }

    public void Remove(long seq)
    {
        if (Find(seq) is { } claim)
        {
            _claims = _claims.Remove(seq);
            AdjustTotals(claim, -1);
            entry.XorIntoStateHash(claim.ComputeStateHash());
        }
    }

    /// <summary>Takes a new child's part out of its parent's reservation.</summary>
    public void DrawChild(long parent, long bytes)
    {
        var claim = _claims[parent];
        var (jobs, reservedBytes, references) = claim.Need;
        Put(claim with
        {
            Need = new(jobs - 1, Math.Max(0, reservedBytes - bytes), references - Limits.ReferencesPerChild),
        });
    }

    /// <summary>Whether <see cref="CountRetry"/> was last called for this lease.</summary>
    public bool IsRetryOf(long seq, long token) => _retries.TryGetValue(seq, out var retry) && retry.Token == token;

    /// <summary>Records that a lease ends because the cluster is full. Returns the delay of the next try.</summary>
    public long CountRetry(LeaseRef lease)
    {
        var lastMs = _retries.TryGetValue(lease.Seq, out var last) ? last.DelayMs : 0;
        var retry = new Retry(
            lease.Seq, lease.Token.Value, Math.Clamp(2 * lastMs, Limits.MinChildRetryMs, Limits.MaxChildRetryMs));
        ResetRetries(lease.Seq);
        _retries = _retries.Add(lease.Seq, retry);
        entry.XorIntoStateHash(retry.ComputeStateHash());
        return retry.DelayMs;
    }

    public void ResetRetries(long seq)
    {
        if (_retries.TryGetValue(seq, out var retry))
        {
            _retries = _retries.Remove(seq);
            entry.XorIntoStateHash(retry.ComputeStateHash());
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _turnsLeft = fields.Serialize(_turnsLeft);
        _lastServedNamespace = fields.Serialize(_lastServedNamespace);
        fields.SerializeImmutable<KeyValuePair<long, CapacityClaim>>(
            _claims,
            new(0, CreateBound(0, [])),
            static (ref fields, pair) => new(pair.Key, CapacityClaim.Serialize(ref fields, pair.Value)),
            pair => Add(pair.Value));
        fields.SerializeImmutable<KeyValuePair<long, Retry>>(
            _retries,
            default,
            static (ref fields, pair) => new(pair.Key, fields.Serialize(pair.Value)),
            pair => _retries = _retries.Add(pair.Value.Seq, pair.Value));
    }

    private static CapacityClaim CreateBound(uint ns, long[] path) => new(path, ns, default, default);

    private void Add(CapacityClaim claim)
    {
        _claims = _claims.Add(claim.RunSeq, claim);
        AdjustTotals(claim, 1);
    }

    private void AdjustTotals(CapacityClaim claim, int sign)
    {
        var ns = queues.GetNamespace(claim.NamespaceNumber);
        if (claim.IsWaiting)
        {
            _ = sign > 0 ? _waiters.Add(claim) : _waiters.Remove(claim);
            _waitingNamespaceCount += Math.Sign(ns.CapacityWaiterCount + sign) - Math.Sign(ns.CapacityWaiterCount);
            ns.CapacityWaiterCount += sign;
            return;
        }

        ns.ReservedChildCount += sign * claim.Need.Jobs;
        ns.ResumeBytes += sign * claim.Need.Bytes;
        waits.AdjustReferenceCount(ns.Number, sign * claim.Need.References);
    }

    private readonly record struct Retry(long Seq, long Token, long DelayMs)
    {
        public ulong ComputeStateHash() => HashMixer.CombineAll(~Seq, Token, DelayMs);
    }
}
