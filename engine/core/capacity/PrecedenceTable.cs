namespace Sched.Engine;

/// <summary>A row for each namespace in which an unfinished job has or had precedence.</summary>
internal sealed class PrecedenceTable(ApplyContext entry) : ISnapshotPart
{
    private readonly SortedDictionary<uint, PrecedenceView> _rows = [];
    private readonly SortedSet<(long SteadyMs, uint Namespace)> _expiries = [];
    private readonly SortedDictionary<long, Baseline> _baselines = [];

    /// <summary>
    /// When the next job loses its precedence, in cluster time; <see cref="long.MaxValue"/> for never.
    /// </summary>
    public long NextExpiryMs => _expiries.Count == 0 ? long.MaxValue : _expiries.Min.SteadyMs + entry.ClockCorrectionMs;

    public PrecedenceView Get(uint ns) => _rows.GetValueOrDefault(ns) ?? new PrecedenceView(ns, [], []);

    public bool HasHolder(uint ns) => _rows.GetValueOrDefault(ns) is { HolderSeq: > 0 };

    /// <summary>Whether no job has precedence, or a job on this path has.</summary>
    public bool IsAvailableTo(uint ns, long[] path) => !HasHolder(ns) || path.Contains(_rows[ns].HolderSeq);

    /// <summary>
    /// Whether children keep their namespace within one quota above its baseline, or above the margin. An outdated
    /// baseline is replaced with the current usage, so a namespace cannot get stuck, but grows by at most one quota
    /// per timeout. Follow-ups and abandoned children would otherwise let one holder after another add to it.
    /// </summary>
    public bool TryStayBelowCeiling(NamespaceState ns, CapacityNeed need)
    {
        if (_baselines.TryGetValue(ns.Number, out var old)
            && entry.SteadyMs - old.SteadyMs < Limits.PrecedenceTimeoutMs)
        {
            return Fits(ns.UsedQuotaJobs + need.Jobs, old.Jobs, ns.Quotas.Jobs)
                && Fits(ns.PayloadBytes + need.Bytes, old.Bytes, ns.Quotas.PayloadBytes);
        }

        var baseline = new Baseline(ns.Number, entry.SteadyMs, ns.UsedQuotaJobs, ns.PayloadBytes);
        _baselines[ns.Number] = baseline;
        entry.XorIntoStateHash((old.Namespace == 0 ? 0 : old.ComputeStateHash()) ^ baseline.ComputeStateHash());
        return true;

        static bool Fits(long usage, long baseline, long quota) => usage - quota <= Math.Max(baseline, 3 * quota / 2);
    }

    public void Grant(uint ns, long seq)
    {
        if (Get(ns) is var row && row.HolderSeq != seq)
        {
            Put(row with { Holders = [.. row.Holders, new PrecedenceHolder(seq, entry.SteadyMs)] });
        }
    }

    /// <summary>Restarts the timeout of the holders on a job's path.</summary>
    public void RecordActivity(uint ns, long[] path)
    {
        if (_rows.TryGetValue(ns, out var row) && Array.Exists(row.Holders, IsOutdated))
        {
            Put(row with
            {
                Holders = Array.ConvertAll(
                    row.Holders, each => IsOutdated(each) ? each with { ActiveSteadyMs = entry.SteadyMs } : each),
            });
        }

        bool IsOutdated(PrecedenceHolder holder) =>
            holder.ActiveSteadyMs != entry.SteadyMs && path.Contains(holder.Seq);
    }

    /// <summary>Forgets a job that has finished or starts over.</summary>
    public void Remove(uint ns, long seq)
    {
        if (_rows.TryGetValue(ns, out var row))
        {
            Remove(row, seq);
        }
    }

    /// <summary>Takes precedence from a job whose family has been idle for too long, if there is one.</summary>
    public bool TryExpireNext(out uint ns)
    {
        ns = _expiries.Min.Namespace;
        if (NextExpiryMs > entry.ClockMs)
        {
            return false;
        }

        var row = _rows[ns];
        Put(row with { Holders = row.Holders[..^1], Lapsed = [.. row.Lapsed.Union([row.HolderSeq])] });
        return true;
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.SerializeList(_rows.Values, new PrecedenceView(0, [], []), PrecedenceView.Serialize, Add);
        fields.SerializeList<Baseline>(
            _baselines.Values, default, static (ref fields, each) => fields.Serialize(each),
            each => _baselines.Add(each.Namespace, each));
    }

    private void Remove(PrecedenceView row, long seq)
    {
        if (row.Lapsed.Contains(seq) || Array.Exists(row.Holders, each => each.Seq == seq))
        {
            Put(row with
            {
                Holders = Array.FindAll(row.Holders, each => each.Seq != seq),
                Lapsed = Array.FindAll(row.Lapsed, each => each != seq),
            });
        }
    }

    private void Put(PrecedenceView row)
    {
        if (_rows.Remove(row.NamespaceNumber, out var old))
        {
            _expiries.Remove((old.ExpiresSteadyMs, old.NamespaceNumber));
            entry.XorIntoStateHash(old.ComputeStateHash());
        }

        if (row.Holders.Length + row.Lapsed.Length > 0)
        {
            Add(row);
            entry.XorIntoStateHash(row.ComputeStateHash());
        }
    }

    private void Add(PrecedenceView row)
    {
        _rows.Add(row.NamespaceNumber, row);
        if (row.HolderSeq > 0)
        {
            _expiries.Add((row.ExpiresSteadyMs, row.NamespaceNumber));
        }
    }

    // A namespace's jobs, and the bytes of its live jobs, when precedence admitted children. Saved states and results
    // are left out, because they grow without an admission.
    private readonly record struct Baseline(long Namespace, long SteadyMs, long Jobs, long Bytes)
    {
        public ulong ComputeStateHash() => HashMixer.CombineAll(Namespace, SteadyMs, Jobs, Bytes);
    }
}
