namespace Sched.Engine;

/// <summary>
/// Tracks recent changes to schedules, including deleted schedules. Each change is a record in the store. This log
/// determines which change records and old schedule revisions the store must keep.
/// </summary>
internal sealed class ScheduleChangeLog(
    ApplyContext entry, EntryRecordCache reads, RunTable runs, QueueTable queues, RunHistory history)
    : ISnapshotPart, IDisposable
{
    private const int MaxExpiredPerAdvance = 1_000;

    // Bounds the work of one change. It is more than a change adds, so a namespace returns to its quota.
    private const int MaxEvictionsPerChange = 64;

    private readonly PagedTable<ChangeRow> _rows = new();

    // Maps a schedule name's hash to the slot of its newest change.
    private readonly SeqIndex _newestSlotByName = new();

    // The changes that retain an old revision, oldest first in each namespace, and the size of those revisions.
    private readonly SortedSet<(uint Namespace, long Seq, int Slot)> _changesPinningRevisions = [];
    private readonly SortedDictionary<uint, long> _pinnedBytesByNamespace = [];
    private readonly EvictionOrder<uint, (long Seq, int Slot)> _evictionOrder = new();
    private int _oldestSlot = -1;
    private int _newestSlot = -1;

    /// <summary>
    /// Adds a newly written revision. The replaced revision stays pinned in the store until this change is evicted.
    /// </summary>
    public void AddRevision(in ScheduleRow replaced, uint ns, long seq) => AddChange(new ChangeRow
    {
        Seq = seq,
        ReplacedRevision = replaced.Revision,
        ReplacedRevisionBytes = replaced.DefinitionBytes,
        ScheduleNameHash = replaced.NameHash,
        NamespaceId = ns,
        HasCreatedRevision = true,
    });

    /// <summary>
    /// Records a pause, resume or delete and returns its sequence number. A delete also pins the schedule's last
    /// revision in the store.
    /// </summary>
    public long WriteChange(
        in ScheduleRow schedule, ScheduleChangeKind kind, ChangeAuthor author, bool wasPaused, string note)
    {
        var record = new JobRecord
        {
            Seq = runs.AllocateSeq(),
            NamespaceId = schedule.NamespaceId,
            QueueId = schedule.Terms.OriginalQueueId,
            SubmittedMs = entry.ClockMs,
            RecordedChange = new RecordedChange(kind, author, schedule.Revision, wasPaused) { PauseNote = note },
        };
        reads.Put(in record);
        history.PinRecord(record.Seq);
        AddChange(new ChangeRow
        {
            Seq = record.Seq,
            ReplacedRevision = kind == ScheduleChangeKind.Delete ? schedule.Revision : 0,
            ReplacedRevisionBytes = kind == ScheduleChangeKind.Delete ? schedule.DefinitionBytes : 0,
            NewestOutcomeSeq = kind == ScheduleChangeKind.Delete ? schedule.NewestOutcomeSeq : 0,
            ScheduleNameHash = schedule.NameHash,
            NamespaceId = schedule.NamespaceId,
        });
        return record.Seq;
    }

    /// <summary>Removes expired changes, oldest first.</summary>
    public void RemoveExpired()
    {
        for (var i = 0; i < MaxExpiredPerAdvance && _oldestSlot >= 0; i++)
        {
            if (entry.SteadyMs - _rows.GetReadOnly(_oldestSlot).ChangedAtMs < Limits.ScheduleChangeRetentionMs)
            {
                return;
            }

            RemoveChange(_oldestSlot);
        }
    }

    /// <summary>Removes the change that replaced or deleted a revision, and its schedule's earlier changes.</summary>
    public void RemoveRevision(long name, long revision)
    {
        var slot = _newestSlotByName.TryGetSlot(name, out var newest) ? newest : -1;
        while (slot >= 0 && _rows.GetReadOnly(slot).ReplacedRevision != revision)
        {
            slot = _rows.GetReadOnly(slot).PreviousSlotOfSchedule;
        }

        if (slot >= 0)
        {
            RemoveWithPredecessors(slot);
        }
    }

    /// <summary>Returns the sequence numbers of a schedule's changes and of the revisions they replaced.</summary>
    public SortedSet<long> ListChangeSeqs(long name)
    {
        var seqs = new SortedSet<long>();
        var slot = _newestSlotByName.TryGetSlot(name, out var newest) ? newest : -1;
        for (; slot >= 0; slot = _rows.GetReadOnly(slot).PreviousSlotOfSchedule)
        {
            seqs.Add(_rows.GetReadOnly(slot).Seq);
            if (_rows.GetReadOnly(slot).ReplacedRevision != 0)
            {
                seqs.Add(_rows.GetReadOnly(slot).ReplacedRevision);
            }
        }

        return seqs;
    }

    /// <summary>
    /// Whether the schedule was paused or resumed after the given sequence number, ignoring the changes in
    /// <c>except</c>.
    /// </summary>
    public bool HasPauseOrResumeAfter(long name, long seq, IReadOnlySet<long> except)
    {
        var slot = _newestSlotByName.TryGetSlot(name, out var newest) ? newest : -1;
        for (; slot >= 0 && _rows.GetReadOnly(slot).Seq > seq; slot = _rows.GetReadOnly(slot).PreviousSlotOfSchedule)
        {
            ref readonly var row = ref _rows.GetReadOnly(slot);
            if (row is { HasCreatedRevision: false, ReplacedRevision: 0 } && !except.Contains(row.Seq))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>For a deleted schedule, returns the sequence number of its newest run outcome; 0 for none.</summary>
    public long GetNewestOutcomeSeq(long name) =>
        _newestSlotByName.TryGetSlot(name, out var slot) ? _rows.GetReadOnly(slot).NewestOutcomeSeq : 0;

    /// <summary>Does nothing unless the deletion of a schedule with this name is retained.</summary>
    public void SetNewestOutcomeSeq(long name, long outcomeSeq)
    {
        if (_newestSlotByName.TryGetSlot(name, out var slot))
        {
            _rows[slot].NewestOutcomeSeq = outcomeSeq;
        }
    }

    /// <summary>Lists the changes of all schedules of a namespace, newest first.</summary>
    /// <param name="ns">The namespace; 0 for all.</param>
    /// <param name="from">The position to start at.</param>
    /// <param name="maxScanned">How many changes to scan.</param>
    /// <param name="maxListed">How many changes to list.</param>
    /// <param name="into">Receives the cursors of the changes.</param>
    /// <returns>The next cursor; null at the end.</returns>
    public ChangeCursor? ListChanges(uint ns, ChangeCursor from, int maxScanned, int maxListed, List<ChangeCursor> into)
    {
        // If the cursor's change was removed, rescan the list from the start.
        var isCursorValid = from.Seq > 0 && from.Slot < _rows.SlotCount && _rows.GetReadOnly(from.Slot).Seq == from.Seq;
        for (var slot = isCursorValid ? from.Slot : _newestSlot; slot >= 0; maxScanned--)
        {
            ref readonly var row = ref _rows.GetReadOnly(slot);
            var cursor = new ChangeCursor(Math.Min(row.Seq, from.StartSeq), row.Seq, slot);
            if (maxScanned == 0 || into.Count == maxListed)
            {
                return cursor;
            }

            if (row.Seq <= from.StartSeq && (ns == 0 || row.NamespaceId == ns))
            {
                into.Add(cursor);
            }

            slot = row.PreviousSlot;
        }

        return null;
    }

    public void Dispose()
    {
        _rows.Dispose();
        _newestSlotByName.Dispose();
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_rows, RestoreRow);

    private void RestoreRow(int slot)
    {
        ref readonly var row = ref _rows.GetReadOnly(slot);
        _oldestSlot = row.PreviousSlot < 0 ? slot : _oldestSlot;
        _newestSlot = row.NextSlot < 0 ? slot : _newestSlot;
        _evictionOrder.Add(row.NamespaceId, (row.Seq, slot));
        if (row.NextSlotOfSchedule < 0)
        {
            _newestSlotByName.Add(row.ScheduleNameHash, slot);
        }

        if (row.ReplacedRevision != 0)
        {
            history.PinRecord(row.ReplacedRevision);
            TrackPinnedRevision(slot);
        }

        if (!row.HasCreatedRevision)
        {
            history.PinRecord(row.Seq);
        }
    }

    private void AddChange(ChangeRow row)
    {
        var slot = _rows.Add();
        row.ChangedAtMs = entry.SteadyMs;
        row.PreviousSlot = _newestSlot;
        row.PreviousSlotOfSchedule = _newestSlotByName.TryGetSlot(row.ScheduleNameHash, out var before) ? before : -1;
        row.NextSlot = row.NextSlotOfSchedule = -1;
        _rows[slot] = row;
        _newestSlot = slot;
        _evictionOrder.Add(row.NamespaceId, (row.Seq, slot));
        if (row.PreviousSlot >= 0)
        {
            _rows[row.PreviousSlot].NextSlot = slot;
        }
        else
        {
            _oldestSlot = slot;
        }

        if (row.PreviousSlotOfSchedule >= 0)
        {
            _rows[row.PreviousSlotOfSchedule].NextSlotOfSchedule = slot;
            _newestSlotByName.Remove(row.ScheduleNameHash);
        }

        _newestSlotByName.Add(row.ScheduleNameHash, slot);
        if (row.ReplacedRevision != 0)
        {
            TrackPinnedRevision(slot);
        }

        EvictOverCountLimits(slot);
        EvictOverByteQuota(row.NamespaceId, slot);
    }

    private void TrackPinnedRevision(int slot)
    {
        ref readonly var row = ref _rows.GetReadOnly(slot);
        _changesPinningRevisions.Add((row.NamespaceId, row.Seq, slot));
        _pinnedBytesByNamespace[row.NamespaceId] =
            _pinnedBytesByNamespace.GetValueOrDefault(row.NamespaceId) + row.ReplacedRevisionBytes;
    }

    // Old revisions may use as many bytes again as the byte quota. They are evicted instead of being counted toward the
    // quota, so that deleting a schedule frees its bytes. The newest change can always be undone.
    private void EvictOverByteQuota(uint ns, int newest)
    {
        var maxBytes = queues.GetNamespace(ns).Quotas.PayloadBytes;
        for (var i = 0; i < MaxEvictionsPerChange && _pinnedBytesByNamespace.GetValueOrDefault(ns) > maxBytes; i++)
        {
            var slot = FindOldestPinningSlot(ns);
            if (slot == newest)
            {
                return;
            }

            RemoveWithPredecessors(slot);
        }
    }

    private int FindOldestPinningSlot(uint ns) =>
        _changesPinningRevisions.GetViewBetween((ns, 0, 0), (ns + 1, 0, 0)).Min.Slot;

    // Removes a change and the earlier changes of its schedule name.
    private void RemoveWithPredecessors(int slot)
    {
        if (_rows.GetReadOnly(slot).PreviousSlotOfSchedule is >= 0 and var previous)
        {
            RemoveWithPredecessors(previous);
        }

        RemoveChange(slot);
    }

    private void EvictOverCountLimits(int newest)
    {
        var (oldest, count) = (newest, 1);
        for (; _rows.GetReadOnly(oldest).PreviousSlotOfSchedule >= 0;
            oldest = _rows.GetReadOnly(oldest).PreviousSlotOfSchedule)
        {
            count++;
        }

        if (count > Limits.MaxChangesPerSchedule)
        {
            RemoveChange(oldest);
        }

        if (_rows.Count > Limits.MaxScheduleChangesPerCluster)
        {
            var isShared = entry.Rules.SharesLimitsFairly;
            RemoveWithPredecessors(isShared ? _evictionOrder.Next.Slot : _oldestSlot);
        }
    }

    /// <summary>Removes a change, which must be the oldest change for its schedule name.</summary>
    private void RemoveChange(int slot)
    {
        var row = _rows.GetReadOnly(slot);
        Invariant.Holds(row.PreviousSlotOfSchedule < 0);
        if (row.NextSlotOfSchedule >= 0)
        {
            _rows[row.NextSlotOfSchedule].PreviousSlotOfSchedule = -1;
        }
        else
        {
            _newestSlotByName.Remove(row.ScheduleNameHash);
        }

        if (row.PreviousSlot >= 0)
        {
            _rows[row.PreviousSlot].NextSlot = row.NextSlot;
        }

        if (row.NextSlot >= 0)
        {
            _rows[row.NextSlot].PreviousSlot = row.PreviousSlot;
        }

        _oldestSlot = slot == _oldestSlot ? row.NextSlot : _oldestSlot;
        _newestSlot = slot == _newestSlot ? row.PreviousSlot : _newestSlot;
        if (row.ReplacedRevision != 0)
        {
            history.UnpinRecord(row.ReplacedRevision);
            _changesPinningRevisions.Remove((row.NamespaceId, row.Seq, slot));
            _pinnedBytesByNamespace[row.NamespaceId] -= row.ReplacedRevisionBytes;
        }

        if (!row.HasCreatedRevision)
        {
            history.UnpinRecord(row.Seq);
        }

        _evictionOrder.Remove(row.NamespaceId, (row.Seq, slot));
        _rows.Remove(slot);
    }
}

/// <summary>A cursor into the list of schedule changes.</summary>
/// <param name="StartSeq">The change to start listing from.</param>
/// <param name="Seq">The change at the cursor; 0 for the start of the list.</param>
/// <param name="Slot">The table slot of the change at the cursor.</param>
public readonly record struct ChangeCursor(long StartSeq, long Seq, int Slot)
{
    public static readonly ChangeCursor Newest = new(long.MaxValue, 0, 0);
}
