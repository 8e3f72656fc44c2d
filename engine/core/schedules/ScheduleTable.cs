using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// All schedules: their rows, with the armed occurrences, and the indexes by ID and name. Other per-schedule state is
/// owned by the parts that the table exposes, and by <see cref="ScheduleRuns"/>.
/// </summary>
internal sealed class ScheduleTable : ISnapshotPart, IDisposable
{
    /// <summary>Maximum armed occurrences per schedule: one can fire while the leader plans the next.</summary>
    public const int MaxArmedOccurrences = 2;

    private readonly ApplyContext _applyContext;
    private readonly RunTable _runs;
    private readonly QueueTable _queues;
    private readonly RunHistory _runHistory;
    private readonly ScheduleChangeLog _changeLog;
    private readonly PagedTable<ScheduleRow> _rows = new();
    private readonly RowIndex<ScheduleRow> _slotById;
    private readonly SeqIndex _slotByNameHash = new();

    // Pause reasons by schedule ID. Stored outside the row, because most schedules have none.
    private readonly SortedDictionary<long, string> _pauseNoteById = [];

    public ScheduleTable(
        ApplyContext entry, EntryRecordCache reads, ChunkPool pool, RunTable runs, QueueTable queues,
        RunHistory history, ScheduleChangeLog changes)
    {
        (_applyContext, _runs, _queues, _runHistory, _changeLog) = (entry, runs, queues, history, changes);
        _slotById = new RowIndex<ScheduleRow>(_rows);
        Timers = new ScheduleTimers(pool, runs);
        History = new ScheduleHistory(entry, reads);
        WaitingOccurrences = new WaitingOccurrences(entry, runs, history, Timers, History);
        UnplannedSchedules = new UnplannedSchedules(entry);
        FiredRanges = new FiredRanges(entry);
    }

    public ScheduleTimers Timers { get; }
    public ScheduleHistory History { get; }
    public WaitingOccurrences WaitingOccurrences { get; }
    public UnplannedSchedules UnplannedSchedules { get; }
    public FiredRanges FiredRanges { get; }
    public CalendarTable Calendars { get; } = new();
    public OrphanRuns OrphanRuns { get; } = new();
    public NewestRevisions NewestRevisions { get; } = new();

    public int Count => _rows.Count;
    public int SlotCount => _rows.SlotCount;

    /// <summary>
    /// An upper bound on the number of schedule timers: one per schedule and one per waiting occurrence.
    /// </summary>
    public long MaxTimerCount => (long)_rows.Count + WaitingOccurrences.Count;

    public ref ScheduleRow this[int slot] => ref _rows[slot];

    /// <inheritdoc cref="PagedTable{T}.GetReadOnly"/>
    public ref readonly ScheduleRow PeekRow(int slot) => ref _rows.GetReadOnly(slot);

    /// <summary>The first used slot at or after the given slot; -1 if there is none.</summary>
    public int FindNextUsedSlot(int slot) => _rows.FindNextUsedSlot(slot);

    public IEnumerable<int> ListUsedSlots(int from, int end) => _rows.EnumerateUsedSlots(from, end);

    public bool TryGetSlot(long seq, out int slot) => _slotById.TryGetSlot(seq, out slot);

    /// <param name="name">A hash of the namespace and name: <see cref="JobIds.ComputeKeyHash"/>.</param>
    public bool TryGetSlotByName(long name, out int slot) => _slotByNameHash.TryGetSlot(name, out slot);

    public bool TryGetSlotByName(uint ns, ReadOnlySpan<byte> name, out int slot) =>
        _slotByNameHash.TryGetSlot(JobIds.ComputeKeyHash(_applyContext.HashKey, ns, name), out slot);

    /// <summary>The newest outcome of the schedule with this name, which may be deleted; 0 for none.</summary>
    public long GetNewestOutcomeSeqByName(long name) =>
        TryGetSlotByName(name, out var slot) ? PeekRow(slot).NewestOutcomeSeq : _changeLog.GetNewestOutcomeSeq(name);

    public void SetNewestOutcomeSeqByName(long name, long outcomeSeq)
    {
        if (TryGetSlotByName(name, out var slot))
        {
            _rows[slot].NewestOutcomeSeq = outcomeSeq;
        }
        else
        {
            _changeLog.SetNewestOutcomeSeq(name, outcomeSeq);
        }
    }

    public int Add(long nameHash, NamespaceState ns, long seq, in ScheduleSpec spec)
    {
        Invariant.Holds(!TryGetSlotByName(nameHash, out _));
        ns.ScheduleCount++;
        var slot = _rows.Add();
        ref var row = ref _rows[slot];
        row.ScheduleId = seq;
        row.NameHash = nameHash;
        row.PlannedUntilMs = spec.BackfillAfterMs ?? _applyContext.RequestTimeMs;
        row.IsBackfill = spec.BackfillAfterMs is not null;
        row.IsPaused = spec.IsPaused;
        row.PausedUntilMs = long.MinValue;
        row.Terms.PolicyIndex = row.HistorySlot = -1;
        row.UnplannedListIndex = -1;
        row.NewestOutcomeSeq = _changeLog.GetNewestOutcomeSeq(nameHash);
        _slotById.Add(slot);
        _slotByNameHash.Add(nameHash, slot);
        if (_applyContext.RequestTimeMs > _applyContext.ClockMs && !row.IsBackfill)
        {
            History.RecordCreatedInClusterPause(ref row);
        }

        return slot;
    }

    /// <summary>Removes a schedule. It must have no live runs and no waiting occurrences.</summary>
    public void Remove(int slot)
    {
        ref var row = ref _rows[slot];
        Invariant.Holds(row.WaitingOccurrenceCount == 0);
        Invariant.Holds(row.LiveRunCount == 0);
        DisarmOccurrences(slot);
        _queues.GetNamespace(row.NamespaceId).ScheduleCount--;
        _queues.GetNamespace(row.NamespaceId).ScheduleBytes -= row.DefinitionBytes;
        _queues.AdjustScheduleCount(row.Terms.OriginalQueueId, -1);
        row.IsExhausted = true;
        UnplannedSchedules.UpdateMembership(ref row);
        FiredRanges.RemoveRangesUntil(row.ScheduleId, long.MaxValue);
        Calendars.UnlinkSchedule(in row);
        if (row.IsBackfill)
        {
            _runHistory.UnpinRecord(row.Revision);
        }

        _runs.ReleasePolicy(row.Terms.PolicyIndex);
        History.RemoveHistory(in row);
        SetPauseNote(slot, "");
        _slotByNameHash.Remove(row.NameHash);
        _slotById.RemoveRow(slot);
    }

    public void Pause(int slot)
    {
        ref var row = ref _rows[slot];
        DisarmOccurrences(slot);
        if (row is { IsPaused: false, IsBackfill: false })
        {
            MarkPauseStart(ref row);
        }

        row.IsPaused = true;
        History.StopLatenessTimer(in row);
        UnplannedSchedules.UpdateMembership(ref row);
    }

    public string GetPauseNote(long schedule) => _pauseNoteById.GetValueOrDefault(schedule, "");

    /// <summary>Sets the reason for a pause. An empty string removes the note.</summary>
    public void SetPauseNote(int slot, string note)
    {
        if (note.Length > 0)
        {
            _pauseNoteById[_rows[slot].ScheduleId] = note;
        }
        else
        {
            _pauseNoteById.Remove(_rows[slot].ScheduleId);
        }
    }

    /// <summary>Records a pause, resume or delete. Returns the change's sequence number; 0 for a backfill.</summary>
    public long WriteChange(int slot, ScheduleChangeKind kind, ChangeAuthor author, string note = "")
    {
        ref readonly var row = ref _rows.GetReadOnly(slot);
        var wasPaused = kind == ScheduleChangeKind.Delete ? !row.IsDeleting : kind == ScheduleChangeKind.Resume;
        return row.IsBackfill ? 0 : _changeLog.WriteChange(in row, kind, author, wasPaused, note);
    }

    /// <summary>Whether a schedule's next armed occurrence, or a waiting occurrence, is due at this time.</summary>
    public bool NeedsTimer(long schedule, long dueMs)
    {
        if (!TryGetSlot(schedule, out var slot))
        {
            return false;
        }

        ref readonly var row = ref _rows.GetReadOnly(slot);
        return (row.FirstArmed.RunSeq != 0 && row.FirstArmed.DueMs == dueMs)
            || WaitingOccurrences.HasDueAt(in row, dueMs);
    }

    /// <summary>Disarms the armed occurrences. The leader will replan them.</summary>
    public void DisarmOccurrences(int slot)
    {
        ref var row = ref _rows[slot];
        if (row.FirstArmed.RunSeq == 0)
        {
            return;
        }

        // Replan from the current time, because a new definition may fire before the armed occurrence.
        row.PlannedUntilMs = row.GetReplanFromMs(History.GetReplanAfterMs(in row));

        // The schedule's last occurrence may be among the armed ones.
        row.IsExhausted = false;
        ReleaseArmedResources(in row.FirstArmed);
        if (row.SecondArmed.RunSeq != 0)
        {
            ReleaseArmedResources(in row.SecondArmed);
        }

        row.FirstArmed = row.SecondArmed = default;
    }

    /// <summary>Marks a schedule that reached its run limit as having no further occurrences.</summary>
    public void MarkRunLimitReached(int slot)
    {
        ref var row = ref _rows[slot];
        DisarmOccurrences(slot);
        WaitingOccurrences.DropAllDueBy(ref row, ScheduleOutcome.DroppedBuffer);
        row.IsExhausted = row.HasReachedRunLimit = true;
    }

    /// <summary>
    /// Replans a schedule after the clock was rewound to correct a forward jump. Occurrences that were skipped because
    /// of that jump become eligible to fire again.
    /// </summary>
    /// <param name="slot">The schedule.</param>
    /// <param name="era">The clock era that just ended.</param>
    public void ReplanAfterRewind(int slot, int era)
    {
        ref var row = ref _rows[slot];
        WaitingOccurrences.SetTimers(in row);
        if (row.IsBackfill)
        {
            return;
        }

        FiredRanges.RemoveRangesUntil(row.ScheduleId, _applyContext.ClockMs);
        var firedToMs = row.GetReplanFromMs(long.MaxValue);
        DisarmOccurrences(slot);
        row.PlannedUntilMs = Math.Min(row.PlannedUntilMs, _applyContext.ClockMs);
        row.PausedUntilMs = Math.Min(row.PausedUntilMs, _applyContext.ClockMs);
        row.IsExhausted = row.HasReachedRunLimit;
        if (row.CalendarMovesRuns)
        {
            Calendars[row.ScheduleId] = Calendars[row.ScheduleId].WithClockRewoundTo(_applyContext.ClockMs);
        }

        History.ApplyClockRewind(in row, era, firedToMs, FiredRanges);
        WaitingOccurrences.RemoveFutureOccurrences(ref row, FiredRanges);
        UnplannedSchedules.UpdateMembership(ref row);
    }

    /// <summary>
    /// Forgets which time ranges have already fired, because they do not apply to the schedule's new definition.
    /// </summary>
    public void ClearFiredRanges(ref ScheduleRow row)
    {
        FiredRanges.RemoveRangesUntil(row.ScheduleId, long.MaxValue);
        History.ClearFiredRanges(in row);
        WaitingOccurrences.RemoveFutureOccurrences(ref row, FiredRanges);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Serialize(_rows, RestoreRow);
        History.SerializeFields(ref fields);
        WaitingOccurrences.SerializeFields(ref fields);
        FiredRanges.SerializeFields(ref fields);
        Calendars.SerializeFields(ref fields);
        OrphanRuns.SerializeFields(ref fields);
        fields.SerializeDeferred(
            _pauseNoteById,
            new(0, ""),
            static (ref fields, note) => new(fields.Serialize(note.Key), fields.Serialize(note.Value)),
            note => _pauseNoteById.Add(note.Key, note.Value));
        fields.Serialize(Timers.FiredTimers);
    }

    public void Dispose()
    {
        _rows.Dispose();
        History.Dispose();
        _slotById.Dispose();
        _slotByNameHash.Dispose();
        UnplannedSchedules.Dispose();
    }

    /// <summary>Rebuilds the state derived from a schedule's row.</summary>
    private void RestoreRow(int slot)
    {
        ref readonly var row = ref _rows.GetReadOnly(slot);
        _slotById.Add(slot);
        _slotByNameHash.Add(row.NameHash, slot);
        NewestRevisions.Record(slot, row.Revision);
        foreach (var record in (ReadOnlySpan<long>)[row.Revision, row.FirstArmed.RunSeq, row.SecondArmed.RunSeq])
        {
            if (record != 0)
            {
                _runHistory.PinRecord(record);
            }
        }

        UnplannedSchedules.RestoreMembership(in row);
    }

    // A definition that is put during the pause applies from the start of the pause, and not earlier.
    private void MarkPauseStart(ref ScheduleRow row)
    {
        if (row.IsExhausted || row.HasFixedDelay)
        {
            row.PlannedUntilMs = Math.Max(row.PlannedUntilMs, _applyContext.ClockMs);
        }

        if (row.CalendarMovesRuns)
        {
            Calendars[row.ScheduleId] = Calendars[row.ScheduleId] with { MergeBoundaryMs = _applyContext.ClockMs };
        }
    }

    private void ReleaseArmedResources(in ArmedOccurrence armed)
    {
        _queues.AdjustDueCount(armed.DueMs, -1);
        _runHistory.UnpinRecord(armed.RunSeq);
    }
}
