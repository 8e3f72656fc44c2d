namespace Sched.Engine;

/// <summary>
/// The highest version of each unique key and schedule name that has had a versioned operation. A version outlives its
/// job or schedule, so that a delayed operation cannot undo a later cancel or delete. All versions are retained equally
/// long, so they expire in the order of their last change.
/// </summary>
internal sealed class VersionTable(ApplyContext entry, QueueTable queues) : ISnapshotPart, IDisposable
{
    private const int ExpiredPerEntry = 1_024;

    private readonly PagedTable<VersionRow> _rows = new();
    private readonly SeqIndex _slots = new();
    private int _oldest = -1;
    private int _newest = -1;

    public VersionStamp StampForKey(NamespaceState space, ReadOnlySpan<byte> key, long version, long owner) =>
        CreateStamp(space, isSchedule: false, key, version, owner);

    public VersionStamp StampForSchedule(NamespaceState space, ReadOnlySpan<byte> name, long version, long owner) =>
        CreateStamp(space, isSchedule: true, name, version, owner);

    public bool IsSuperseded(in VersionStamp stamp) =>
        _slots.TryGet(stamp.Name, out var slot) && _rows.Peek(slot).Version >= stamp.Version;

    /// <summary>Whether recording the version would add a row.</summary>
    public bool IsNew(in VersionStamp stamp) => !stamp.IsNone && !_slots.TryGet(stamp.Name, out _);

    /// <summary>
    /// Checks the quotas for an operation that neither submits nor removes anything. A new row counts as a submission.
    /// </summary>
    /// <param name="space">The version's namespace.</param>
    /// <param name="stamp">The version.</param>
    /// <param name="needsBytes">Whether the byte quota can reject a new row.</param>
    public ResultCode CapacityFor(NamespaceState space, in VersionStamp stamp, bool needsBytes = true) =>
        IsNew(in stamp)
        && space.CapacityForChange(needsBytes ? Limits.VersionBytes : 0, entry.SteadyMs)
            is not ResultCode.Done and var full
            ? full
            : CapacityForRow(space, in stamp);

    /// <summary>Checks only the number of versions.</summary>
    /// <param name="space">The version's namespace.</param>
    /// <param name="stamp">The version.</param>
    /// <param name="isRemoval">
    /// Whether the operation cancels a job or deletes a schedule. It may then use twice the quota, so that a full
    /// namespace can be emptied, but creating and removing in a loop cannot add versions without bound.
    /// </param>
    public ResultCode CapacityForRow(NamespaceState space, in VersionStamp stamp, bool isRemoval = false) =>
        !IsNew(in stamp) ? ResultCode.Done
        : _rows.Count >= Limits.JobsMax ? ResultCode.TooManyJobs
        : space.Versions >= space.Quotas.Versions * (isRemoval ? 2 : 1) ? ResultCode.VersionQuota
        : ResultCode.Done;

    /// <summary>Records the version of an operation that was applied. Does nothing if it has no version.</summary>
    /// <param name="space">The version's namespace.</param>
    /// <param name="stamp">The version.</param>
    /// <param name="isSubmission">Whether a new row counts toward the submission rate.</param>
    public void Record(NamespaceState space, in VersionStamp stamp, bool isSubmission)
    {
        if (stamp.IsNone)
        {
            return;
        }

        Invariant.Holds(!IsSuperseded(in stamp));
        if (_slots.TryGet(stamp.Name, out var known))
        {
            Remove(known);
        }
        else if (isSubmission)
        {
            space.CountSubmits(entry.SteadyMs);
        }

        // One entry can add more rows than it expires at its start, so each new row also removes an expired row.
        RemoveExpired(1);
        var slot = _rows.Add();
        _rows[slot] = new VersionRow
        {
            Name = stamp.Name,
            Version = stamp.Version,
            ExpiresMs = entry.SteadyMs + Limits.VersionKeptMs,
            Namespace = space.Number,
            Previous = _newest,
            Next = -1,
        };
        Link(_newest, slot);
        _newest = slot;
        Index(slot);
        entry.ToggleStateHash(HashOf(slot));
    }

    public void RemoveExpired(int countMax = ExpiredPerEntry)
    {
        for (var i = 0; i < countMax && _oldest >= 0 && _rows.Peek(_oldest).ExpiresMs <= entry.SteadyMs; i++)
        {
            Remove(_oldest);
        }
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _oldest = fields.Serialize(_oldest);
        _newest = fields.Serialize(_newest);
        fields.Serialize(_rows, Index);
    }

    public void Dispose()
    {
        _rows.Dispose();
        _slots.Dispose();
    }

    private VersionStamp CreateStamp(
        NamespaceState space, bool isSchedule, ReadOnlySpan<byte> name, long version, long owner) =>
        version == 0
            ? default
            : new VersionStamp(JobIds.VersionNameOf(entry.HashKey, space.Number, isSchedule, owner, name), version);

    private void Index(int slot)
    {
        ref readonly var row = ref _rows.Peek(slot);
        _slots.Add(row.Name, slot);
        queues.Namespace(row.Namespace).Versions++;
    }

    private void Remove(int slot)
    {
        var row = _rows.Peek(slot);
        entry.ToggleStateHash(HashOf(slot));
        Link(row.Previous, row.Next);
        _slots.Remove(row.Name);
        _rows.Remove(slot);
        queues.Namespace(row.Namespace).Versions--;
    }

    // Makes two rows neighbors. A slot of -1 stands for the start or the end of the list.
    private void Link(int previous, int next)
    {
        (previous < 0 ? ref _oldest : ref _rows[previous].Next) = next;
        (next < 0 ? ref _newest : ref _rows[next].Previous) = previous;
    }

    private ulong HashOf(int slot) => HashMixer.Chain((ulong)_rows.Peek(slot).Name, (ulong)_rows.Peek(slot).Version);
}
