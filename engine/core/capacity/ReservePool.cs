namespace Sched.Engine;

/// <summary>
/// The reserve of one cluster-wide limit, from which jobs with precedence borrow when their namespace has used its
/// share. Whatever the namespace frees repays its loan first.
/// </summary>
/// <param name="entry">The context.</param>
/// <param name="kind">The limit.</param>
/// <param name="countUsage">Counts what a namespace and the cluster use, including loans.</param>
internal sealed class ReservePool(
    ApplyContext entry, FamilyLimit kind, Func<uint, (long InCluster, long InNamespace)> countUsage) : ISnapshotPart
{
    private const int ReserveDivisor = 10;

    private readonly SortedDictionary<uint, Loan> _loans = [];
    private long _totalUsed;

    /// <summary>Whether a namespace can add this many items without the reserve.</summary>
    public bool Fits(uint ns, long limit, long added)
    {
        var (inCluster, inNamespace) = countUsage(ns);
        return SharedCapacity.Allows(limit, inCluster, inNamespace, added);
    }

    /// <summary>
    /// Whether other jobs have left some of the namespace's share of the reserve. What the borrower needs and already
    /// keeps does not count, so the family that has borrowed last can always borrow again, and finish.
    /// </summary>
    /// <param name="ns">The namespace.</param>
    /// <param name="limit">The cluster's limit.</param>
    /// <param name="kept">What the borrower and its ancestors keep.</param>
    public bool CanBorrow(uint ns, long limit, long kept)
    {
        var used = _loans.GetValueOrDefault(ns).Used;
        var own = Math.Min(used, kept);
        return SharedCapacity.Allows(Math.Max(1, limit / ReserveDivisor), _totalUsed - own, used - own);
    }

    /// <summary>Records a loan. Call this before the items are added.</summary>
    public void Borrow(uint ns, long limit, long added)
    {
        var loan = _loans.TryGetValue(ns, out var old) ? old : new Loan(ns, countUsage(ns).InNamespace, 0, 0);
        Put(loan with { Used = loan.Used + added, Limit = limit });
    }

    /// <summary>Ends a namespace's loan, although it has not been repaid.</summary>
    public void WriteOff(uint ns) => Put(new Loan(ns, 0, 0, 0));

    public void WriteOffAll() => Array.ForEach([.. _loans.Keys], WriteOff);

    /// <summary>Brings the loans up to date, and ends those of namespaces that are within their share again.</summary>
    public void Refresh()
    {
        if (_loans.Count == 0)
        {
            return;
        }

        foreach (var loan in _loans.Values.ToArray())
        {
            var ns = (uint)loan.Namespace;
            var used = Fits(ns, loan.Limit, 1) ? 0 : countUsage(ns).InNamespace - loan.Floor;
            if (used != loan.Used)
            {
                Put(loan with { Used = used });
            }
        }
    }

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.SerializeList(_loans.Values, default, static (ref fields, loan) => fields.Serialize(loan), Add);

    private void Put(Loan loan)
    {
        if (_loans.Remove((uint)loan.Namespace, out var old))
        {
            _totalUsed -= old.Used;
            entry.XorIntoStateHash(ComputeStateHash(old));
        }

        if (loan.Used > 0)
        {
            Add(loan);
            entry.XorIntoStateHash(ComputeStateHash(loan));
        }
    }

    private void Add(Loan loan)
    {
        _loans.Add((uint)loan.Namespace, loan);
        _totalUsed += loan.Used;
    }

    private ulong ComputeStateHash(Loan loan) =>
        HashMixer.CombineAll((long)kind, loan.Namespace, loan.Floor, loan.Used, loan.Limit);

    /// <param name="Namespace">The borrower. It has 64 bits, because a snapshot's structs must have no padding.</param>
    /// <param name="Floor">What the namespace used when it began to borrow.</param>
    /// <param name="Used">What it uses beyond that.</param>
    /// <param name="Limit">The cluster's limit when it last borrowed.</param>
    private readonly record struct Loan(long Namespace, long Floor, long Used, long Limit);
}
