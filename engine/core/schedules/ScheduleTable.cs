using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// All schedules: their rows, with the armed occurrences, and the indexes by ID and name. Other per-schedule state is
/// owned by the parts that the table exposes, and by <see cref="ScheduleRuns"/>.
/// </summary>
internal sealed class ScheduleTable : ISnapshotPart, IDisposable
{
    /// <summary>Maximum armed occurrences per schedule: one can fire while the leader plans the next.</summary>
    public const int OccurrencesAhead = 2;

    private readonly ApplyContext _entry;
    private readonly RunTable _runs;
    private readonly QueueTable _queues;
    private readonly RunHistory _history;
    private readonly PagedTable<ScheduleRow> _rows = new();
    private readonly SeqIndex _slots = new();
    private readonly SeqIndex _names = new();

    // Pause reasons by schedule ID. Stored outside the row, because most schedules have none.
    private readonly SortedDictionary<long, string> _notes = [];

    public ScheduleTable(
        ApplyContext entry, EntryReads reads, ChunkPool pool, RunTable runs, QueueTable queues, RunHistory history,
        ChangeLog changes)
    {
        (_entry, _runs, _queues, _history, Changes) = (entry, runs, queues, history, changes);
        Timers = new ScheduleTimers(pool, runs);
        History = new ScheduleHistory(entry, reads);
        Waiting = new WaitingOccurrences(entry, runs, history, Timers, History);
        Unplanned = new UnplannedSchedules(entry);
        FiredRanges = new FiredRanges(entry);
    }

    public ScheduleTimers Timers { get; }
    public ScheduleHistory History { get; }
    public WaitingOccurrences Waiting { get; }
    public UnplannedSchedules Unplanned { get; }
    public FiredRanges FiredRanges { get; }
    public CalendarTable Calendars { get; } = new();
    public OrphanRuns Orphans { get; } = new();

    /// <summary>The log of changes that can be undone. Changes to backfills are not logged.</summary>
    public ChangeLog Changes { get; }

    public int Count => _rows.Count;
    public int SlotCount => _rows.SlotCount;

    /// <summary>
    /// An upper bound on the number of schedule timers: one per schedule and one per waiting occurrence.
    /// </summary>
    public long TimersMax => (long)_rows.Count + Waiting.Count;

    public ref ScheduleRow this[int slot] => ref _rows[slot];

    /// <inheritdoc cref="PagedTable{T}.Peek"/>
    public ref readonly ScheduleRow Peek(int slot) => ref _rows.Peek(slot);

    /// <summary>The first used slot at or after the given slot; -1 if there is none.</summary>
    public int Next(int slot) => _rows.Next(slot);

    public IEnumerable<int> Between(int from, int end) => _rows.Between(from, end);

    public bool TryGetSlot(long seq, out int slot) => _slots.TryGet(seq, out slot);

    /// <param name="name">A hash of the namespace and name: <see cref="JobIds.KeyNumberOf"/>.</param>
    public bool TryGetSlotByName(long name, out int slot) => _names.TryGet(name, out slot);

    public bool TryGetSlotByName(uint space, ReadOnlySpan<byte> name, out int slot) =>
        _names.TryGet(JobIds.KeyNumberOf(_entry.HashKey, space, name), out slot);

    public int Add(long name, NamespaceState space, long seq, in ScheduleSpec spec)
    {
        Invariant.Holds(!TryGetSlotByName(name, out _));
        space.Schedules++;
        var slot = _rows.Add();
        ref var row = ref _rows[slot];
        row.Seq = seq;
        row.Name = name;
        row.PlannedUntilMs = spec.BackfillAfterMs ?? _entry.RequestMs;
        row.IsBackfill = spec.BackfillAfterMs is not null;
        row.IsPaused = spec.IsPaused;
        row.PausedUntilMs = long.MinValue;
        row.Terms.Policy = row.History = -1;
        row.UnplannedList = -1;
        row.NewestOutcome = Changes.NewestOutcomeOf(name);
        _slots.Add(seq, slot);
        _names.Add(name, slot);
        if (_entry.RequestMs > _entry.ClockMs && !row.IsBackfill)
        {
            History.RecordCreatedDuringPause(ref row);
        }

        return slot;
    }

    /// <summary>Removes a schedule. It must have no live runs and no waiting occurrences.</summary>
    public void Remove(int slot)
    {
        ref var row = ref _rows[slot];
        Invariant.Holds(row.Waiting == 0);
        Invariant.Holds(row.Running == 0);
        Disarm(slot);
        _queues.Namespace(row.Namespace).Schedules--;
        _queues.Namespace(row.Namespace).ScheduleBytes -= row.Bytes;
        _queues.CountSchedule(row.Terms.Queue, -1);
        row.IsExhausted = true;
        Unplanned.Update(ref row);
        FiredRanges.Remove(row.Seq, long.MaxValue);
        Calendars.Unlink(in row);
        if (row.IsBackfill)
        {
            _history.UnpinRecord(row.Revision);
        }

        _runs.ReleasePolicy(row.Terms.Policy);
        History.Remove(in row);
        SetNote(slot, "");
        _slots.Remove(row.Seq);
        _names.Remove(row.Name);
        _rows.Remove(slot);
    }

    public void Pause(int slot)
    {
        ref var row = ref _rows[slot];
        Disarm(slot);
        if (row is { IsPaused: false, IsBackfill: false })
        {
            MarkPauseStart(ref row);
        }

        row.IsPaused = true;
        History.StopExpectingSuccess(in row);
        Unplanned.Update(ref row);
    }

    public string NoteOf(long schedule) => _notes.GetValueOrDefault(schedule, "");

    /// <summary>Sets the reason for a pause. An empty string removes the note.</summary>
    public void SetNote(int slot, string note)
    {
        if (note.Length > 0)
        {
            _notes[_rows[slot].Seq] = note;
        }
        else
        {
            _notes.Remove(_rows[slot].Seq);
        }
    }

    /// <summary>Records a pause, resume or delete. Returns the change's sequence number; 0 for a backfill.</summary>
    public long WriteChange(int slot, ScheduleChangeKind kind, ChangeAuthor by, string note = "")
    {
        ref readonly var row = ref _rows.Peek(slot);
        var wasPaused = kind == ScheduleChangeKind.Delete ? !row.IsDeleting : kind == ScheduleChangeKind.Resume;
        return row.IsBackfill ? 0 : Changes.Write(in row, kind, by, wasPaused, note);
    }

    /// <summary>Whether a schedule's next armed occurrence, or a waiting occurrence, is due at this time.</summary>
    public bool NeedsTimer(long schedule, long dueMs)
    {
        if (!TryGetSlot(schedule, out var slot))
        {
            return false;
        }

        ref readonly var row = ref _rows.Peek(slot);
        return (row.First.Seq != 0 && row.First.DueMs == dueMs) || Waiting.HasDueAt(in row, dueMs);
    }

    /// <summary>Disarms the armed occurrences. The leader will replan them.</summary>
    public void Disarm(int slot)
    {
        ref var row = ref _rows[slot];
        if (row.First.Seq == 0)
        {
            return;
        }

        // Replan from the current time, because a new definition may fire before the armed occurrence.
        row.PlannedUntilMs = row.ArmedAfterMs(History.OpenAfterMs(in row));

        // The schedule's last occurrence may be among the armed ones.
        row.IsExhausted = false;
        Release(in row.First);
        if (row.Second.Seq != 0)
        {
            Release(in row.Second);
        }

        row.First = row.Second = default;
    }

    /// <summary>Marks a schedule that reached its run limit as having no further occurrences.</summary>
    public void Exhaust(int slot)
    {
        ref var row = ref _rows[slot];
        Disarm(slot);
        Waiting.DropAll(ref row, ScheduleOutcome.DroppedBuffer);
        row.IsExhausted = row.HasReachedRunLimit = true;
    }

    /// <summary>
    /// Replans a schedule after the clock was rewound to correct a forward jump. Occurrences that were skipped because
    /// of that jump become eligible to fire again.
    /// </summary>
    /// <param name="slot">The schedule.</param>
    /// <param name="era">The clock era that just ended.</param>
    public void Replan(int slot, int era)
    {
        ref var row = ref _rows[slot];
        Waiting.SetTimers(in row);
        if (row.IsBackfill)
        {
            return;
        }

        FiredRanges.Remove(row.Seq, _entry.ClockMs);
        var firedToMs = row.ArmedAfterMs(long.MaxValue);
        Disarm(slot);
        row.PlannedUntilMs = Math.Min(row.PlannedUntilMs, _entry.ClockMs);
        row.PausedUntilMs = Math.Min(row.PausedUntilMs, _entry.ClockMs);
        row.IsExhausted = row.HasReachedRunLimit;
        if (row.MovesOccurrences)
        {
            Calendars[row.Seq] = Calendars[row.Seq].Rewind(_entry.ClockMs);
        }

        History.Rewind(in row, era, firedToMs, FiredRanges);
        Waiting.RemoveFuture(ref row, FiredRanges);
        Unplanned.Update(ref row);
    }

    /// <summary>
    /// Forgets which time ranges have already fired, because they do not apply to the schedule's new definition.
    /// </summary>
    public void ClearFiredRanges(ref ScheduleRow row)
    {
        FiredRanges.Remove(row.Seq, long.MaxValue);
        History.ClearFiredRanges(in row);
        Waiting.RemoveFuture(ref row, FiredRanges);
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        fields.Serialize(_rows, Restore);
        History.SerializeFields(ref fields);
        Waiting.SerializeFields(ref fields);
        FiredRanges.SerializeFields(ref fields);
        Calendars.SerializeFields(ref fields);
        Orphans.SerializeFields(ref fields);
        fields.SerializeLargeList(
            _notes,
            new(0, ""),
            static (ref fields, note) => new(fields.Serialize(note.Key), fields.Serialize(note.Value)),
            note => _notes.Add(note.Key, note.Value));
        fields.Serialize(Timers.Fired);
    }

    public void Dispose()
    {
        _rows.Dispose();
        History.Dispose();
        _slots.Dispose();
        _names.Dispose();
        Unplanned.Dispose();
    }

    /// <summary>Rebuilds the state derived from a schedule's row.</summary>
    private void Restore(int slot)
    {
        ref readonly var row = ref _rows.Peek(slot);
        _slots.Add(row.Seq, slot);
        _names.Add(row.Name, slot);
        foreach (var record in (ReadOnlySpan<long>)[row.Revision, row.First.Seq, row.Second.Seq])
        {
            if (record != 0)
            {
                _history.PinRecord(record);
            }
        }

        Unplanned.Restore(in row);
    }

    // A definition that is put during the pause applies from the start of the pause, and not earlier.
    private void MarkPauseStart(ref ScheduleRow row)
    {
        if (row.IsExhausted || row.HasFixedDelay)
        {
            row.PlannedUntilMs = Math.Max(row.PlannedUntilMs, _entry.ClockMs);
        }

        if (row.MovesOccurrences)
        {
            Calendars[row.Seq] = Calendars[row.Seq] with { SplitMs = _entry.ClockMs };
        }
    }

    private void Release(in ArmedOccurrence armed)
    {
        _queues.CountDue(armed.DueMs, -1);
        _history.UnpinRecord(armed.Seq);
    }
}
