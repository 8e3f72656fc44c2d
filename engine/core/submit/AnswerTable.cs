namespace Sched.Engine;

/// <summary>
/// The final answers to signals, and to jobs that were not created, so that a retried call is not decided again. A
/// created job needs no answer, because its ID finds it. A namespace that has its share loses its oldest answer.
/// </summary>
internal sealed class AnswerTable(ApplyContext entry) : ISnapshotPart, IDisposable
{
    private const int MaxRemovalsPerAdvance = 4_096;

    private readonly PagedTable<AnswerRow> _rows = new();
    private readonly SeqIndex _slotByKey = new();
    private readonly SortedDictionary<uint, AnswerList> _listsByNamespace = [];

    /// <summary>Returns the answer that a job has got in this call; null if there is none.</summary>
    public ItemResult? Find(uint ns, long call, in NewJob job) =>
        call != 0 && _rows.Count > 0 ? Find(ComputeHash(ns, call, job.Id.Span, job.ContentHash)) : null;

    /// <summary>Whether any job of a block has got an answer in this call.</summary>
    public bool HasAny(uint ns, long call, JobBlock jobs) =>
        call != 0 && _listsByNamespace.ContainsKey(ns) && Enumerable.Range(0, jobs.Count)
            .Any(i => Find(ComputeHash(ns, call, jobs.GetJobId(i), jobs.GetContentHash(i))) is not null);

    /// <summary>Returns the answer to the request with this hash; null if there is none.</summary>
    public ItemResult? Find(ulong hash) =>
        _slotByKey.TryGetSlot(ToKey(hash), out var slot)
        && _rows.GetReadOnly(slot) is var row && entry.SteadyMs < row.ExpiresMs
            ? new ItemResult(row.Code, row.RunSeq, row.State)
            : null;

    /// <summary>Records a job's answer, unless the job exists, or a limit may allow it later.</summary>
    public void Record(uint ns, long call, in NewJob job, in ItemResult answer)
    {
        if (call == 0 || job.Id.IsEmpty || job.Child is not null
            || answer.Code is ResultCode.Done or ResultCode.Duplicate || SubmitOrder.IsLimitRejection(answer.Code))
        {
            return;
        }

        Record(ns, ComputeHash(ns, call, job.Id.Span, job.ContentHash), in answer);
    }

    /// <summary>Records the answer to the request with this hash, unless it has one.</summary>
    public void Record(uint ns, ulong hash, in ItemResult answer)
    {
        var key = ToKey(hash);
        if (_slotByKey.TryGetSlot(key, out _))
        {
            return;
        }

        if (_listsByNamespace.TryGetValue(ns, out var list)
            && !SharedCapacity.Allows(Limits.MaxAnswers, _rows.Count, list.Count))
        {
            RemoveOldest(list);
        }

        Append(ns, new AnswerRow
        {
            Key = key,
            ExpiresMs = entry.SteadyMs + Limits.MinRetentionMs,
            RunSeq = answer.RunSeq,
            Code = answer.Code,
            State = answer.State,
        });
    }

    public void RemoveExpired()
    {
        var left = MaxRemovalsPerAdvance;
        foreach (var ns in _rows.Count == 0 ? [] : _listsByNamespace.Keys.ToArray())
        {
            for (; left > 0 && _listsByNamespace.TryGetValue(ns, out var list)
                && _rows.GetReadOnly(list.OldestSlot).ExpiresMs <= entry.SteadyMs; left--)
            {
                RemoveOldest(list);
            }
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Serialize(_rows, slot => _slotByKey.Add(_rows.GetReadOnly(slot).Key, slot));
        fields.SerializeList(
            _listsByNamespace.Values, default, static (ref fields, list) => fields.Serialize(list),
            list => _listsByNamespace.Add(list.Namespace, list));
    }

    public void Dispose()
    {
        _rows.Dispose();
        _slotByKey.Dispose();
    }

    // The content counts, because one request can hold different jobs with one ID.
    private ulong ComputeHash(uint ns, long call, ReadOnlySpan<byte> jobId, ulong contentHash)
    {
        var id = JobIds.ComputeIdKey(entry.HashKey, ns, jobId);
        return HashMixer.CombineAll((long)id.High, (long)id.Low, call, (long)contentHash);
    }

    // The key has 62 bits and is not 0.
    private static long ToKey(ulong hash) => (long)(hash >> 2) | 1;

    private void Append(uint ns, in AnswerRow row)
    {
        var slot = _rows.Add();
        _rows[slot] = row;
        _slotByKey.Add(row.Key, slot);
        entry.XorIntoStateHash(row.ComputeStateHash());
        if (_listsByNamespace.TryGetValue(ns, out var list))
        {
            _rows[list.NewestSlot].NextSlot = slot;
        }

        _listsByNamespace[ns] = new AnswerList(ns, list.Count > 0 ? list.OldestSlot : slot, slot, list.Count + 1);
    }

    private void RemoveOldest(AnswerList list)
    {
        var row = _rows.GetReadOnly(list.OldestSlot);
        _rows.Remove(list.OldestSlot);
        _slotByKey.Remove(row.Key);
        entry.XorIntoStateHash(row.ComputeStateHash());
        if (list.Count == 1)
        {
            _listsByNamespace.Remove(list.Namespace);
        }
        else
        {
            _listsByNamespace[list.Namespace] = list with { OldestSlot = row.NextSlot, Count = list.Count - 1 };
        }
    }

    /// <summary>A namespace's answers, linked from the oldest to the newest.</summary>
    private readonly record struct AnswerList(uint Namespace, int OldestSlot, int NewestSlot, int Count);
}
