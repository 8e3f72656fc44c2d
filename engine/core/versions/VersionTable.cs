namespace Sched.Engine;

/// <summary>
/// The highest version of each unique key and schedule name that has had a versioned operation. A version outlives its
/// job or schedule, so that a delayed operation cannot undo a later cancel or delete. All versions are retained equally
/// long, so they expire in the order of their last change.
/// </summary>
internal sealed class VersionTable(ApplyContext entry, QueueTable queues) : ISnapshotPart, IDisposable
{
    private const int MaxExpiredPerEntry = 1_024;

    private readonly PagedTable<VersionRow> _rows = new();
    private readonly SeqIndex _slotByNameHash = new();
    private int _oldestSlot = -1;
    private int _newestSlot = -1;

    public VersionStamp CreateKeyStamp(NamespaceState ns, ReadOnlySpan<byte> key, long version, long owner) =>
        CreateStamp(ns, isSchedule: false, key, version, owner);

    public VersionStamp CreateScheduleStamp(NamespaceState ns, ReadOnlySpan<byte> name, long version, long owner) =>
        CreateStamp(ns, isSchedule: true, name, version, owner);

    /// <summary>The version of a fairness key's override or pause. All callers share it.</summary>
    public VersionStamp CreateKeySettingStamp(NamespaceState ns, byte kind, ReadOnlySpan<byte> name, long version) =>
        version == 0
            ? default
            : new VersionStamp(JobIds.HashKeySettingName(entry.HashKey, ns.Number, kind, name), version);

    public bool IsSuperseded(in VersionStamp stamp) =>
        _slotByNameHash.TryGetSlot(stamp.NameHash, out var slot) && _rows.GetReadOnly(slot).Version >= stamp.Version;

    /// <summary>Whether recording the version would add a row.</summary>
    public bool NeedsNewRow(in VersionStamp stamp) =>
        !stamp.IsNone && !_slotByNameHash.TryGetSlot(stamp.NameHash, out _);

    /// <summary>
    /// Checks the quotas for an operation that neither submits nor removes anything. A new row counts as a submission.
    /// </summary>
    /// <param name="ns">The version's namespace.</param>
    /// <param name="stamp">The version.</param>
    /// <param name="needsBytes">Whether the byte quota can reject a new row.</param>
    public ResultCode CheckQuotas(NamespaceState ns, in VersionStamp stamp, bool needsBytes = true) =>
        NeedsNewRow(in stamp)
        && ns.CheckChangeQuotas(needsBytes ? Limits.QuotaBytesPerVersion : 0, entry.SteadyMs)
            is not ResultCode.Done and var rejection
            ? rejection
            : CheckRowQuota(ns, in stamp);

    /// <summary>Checks only the number of versions.</summary>
    /// <param name="ns">The version's namespace.</param>
    /// <param name="stamp">The version.</param>
    /// <param name="isRemoval">
    /// Whether the operation cancels a job or deletes a schedule. It may then use twice the quota, so that a full
    /// namespace can be emptied, but creating and removing in a loop cannot add versions without bound.
    /// </param>
    public ResultCode CheckRowQuota(NamespaceState ns, in VersionStamp stamp, bool isRemoval = false) =>
        !NeedsNewRow(in stamp) ? ResultCode.Done
        : _rows.Count >= Limits.MaxLiveJobs ? ResultCode.TooManyJobs
        : ns.RetainedVersionCount >= ns.Quotas.MaxRetainedKeyVersions * (isRemoval ? 2 : 1) ? ResultCode.VersionQuota
        : ResultCode.Done;

    /// <summary>Records the version of an operation that was applied. Does nothing if it has no version.</summary>
    /// <param name="ns">The version's namespace.</param>
    /// <param name="stamp">The version.</param>
    /// <param name="isSubmission">Whether a new row counts toward the submission rate.</param>
    public void RecordVersion(NamespaceState ns, in VersionStamp stamp, bool isSubmission)
    {
        if (stamp.IsNone)
        {
            return;
        }

        Invariant.Holds(!IsSuperseded(in stamp));
        if (_slotByNameHash.TryGetSlot(stamp.NameHash, out var existingSlot))
        {
            RemoveRow(existingSlot);
        }
        else if (isSubmission)
        {
            ns.ChargeSubmitRate(entry.SteadyMs);
        }

        // One entry can add more rows than it expires at its start, so each new row also removes an expired row.
        RemoveExpired(1);
        var slot = _rows.Add();
        _rows[slot] = new VersionRow
        {
            NameHash = stamp.NameHash,
            Version = stamp.Version,
            ExpiresMs = entry.SteadyMs + Limits.KeyVersionRetentionMs,
            NamespaceId = ns.Number,
            PreviousSlot = _newestSlot,
            NextSlot = -1,
        };
        LinkRows(_newestSlot, slot);
        _newestSlot = slot;
        IndexRow(slot);
        entry.XorIntoStateHash(ComputeRowHash(slot));
    }

    public void RemoveExpired(int maxCount = MaxExpiredPerEntry)
    {
        for (var i = 0;
            i < maxCount && _oldestSlot >= 0 && _rows.GetReadOnly(_oldestSlot).ExpiresMs <= entry.SteadyMs; i++)
        {
            RemoveRow(_oldestSlot);
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _oldestSlot = fields.Serialize(_oldestSlot);
        _newestSlot = fields.Serialize(_newestSlot);
        fields.Serialize(_rows, IndexRow);
    }

    public void Dispose()
    {
        _rows.Dispose();
        _slotByNameHash.Dispose();
    }

    private VersionStamp CreateStamp(
        NamespaceState ns, bool isSchedule, ReadOnlySpan<byte> name, long version, long owner) =>
        version == 0
            ? default
            : new VersionStamp(JobIds.HashVersionName(entry.HashKey, ns.Number, isSchedule, owner, name), version);

    private void IndexRow(int slot)
    {
        ref readonly var row = ref _rows.GetReadOnly(slot);
        _slotByNameHash.Add(row.NameHash, slot);
        queues.GetNamespace(row.NamespaceId).RetainedVersionCount++;
    }

    private void RemoveRow(int slot)
    {
        var row = _rows.GetReadOnly(slot);
        entry.XorIntoStateHash(ComputeRowHash(slot));
        LinkRows(row.PreviousSlot, row.NextSlot);
        _slotByNameHash.Remove(row.NameHash);
        _rows.Remove(slot);
        queues.GetNamespace(row.NamespaceId).RetainedVersionCount--;
    }

    // Makes two rows neighbors. A slot of -1 stands for the start or the end of the list.
    private void LinkRows(int previous, int next)
    {
        (previous < 0 ? ref _oldestSlot : ref _rows[previous].NextSlot) = next;
        (next < 0 ? ref _newestSlot : ref _rows[next].PreviousSlot) = previous;
    }

    private ulong ComputeRowHash(int slot) =>
        HashMixer.Combine((ulong)_rows.GetReadOnly(slot).NameHash, (ulong)_rows.GetReadOnly(slot).Version);
}
