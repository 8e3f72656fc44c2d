namespace Sched.Engine;

/// <summary>
/// Tracks recent changes to schedules, including deleted schedules. Each change is a record in the store. This log
/// determines which change records and old schedule revisions the store must keep.
/// </summary>
internal sealed class ChangeLog(
    ApplyContext entry, EntryReads reads, RunTable runs, QueueTable queues, RunHistory history)
    : ISnapshotPart, IDisposable
{
    private const int ExpiredPerAdvance = 1_000;

    // Bounds the work of one change. It is more than a change adds, so a namespace returns to its quota.
    private const int EvictedPerChange = 64;

    private readonly PagedTable<ChangeRow> _rows = new();

    // Maps a schedule name's hash to the slot of its newest change.
    private readonly SeqIndex _newestOfName = new();

    // The changes that retain an old revision, oldest first in each namespace, and the size of those revisions.
    private readonly SortedSet<(uint Namespace, long Seq, int Slot)> _retaining = [];
    private readonly SortedDictionary<uint, long> _retainedBytes = [];
    private int _oldest = -1;
    private int _newest = -1;

    /// <summary>
    /// Adds a newly written revision. The replaced revision stays pinned in the store until this change is evicted.
    /// </summary>
    public void AddRevision(in ScheduleRow replaced, uint space, long seq) => Add(new ChangeRow
    {
        Seq = seq,
        ReplacedRevision = replaced.Revision,
        ReplacedBytes = replaced.Bytes,
        Name = replaced.Name,
        Namespace = space,
        IsRevision = true,
    });

    /// <summary>
    /// Records a pause, resume or delete and returns its sequence number. A delete also pins the schedule's last
    /// revision in the store.
    /// </summary>
    public long Write(in ScheduleRow schedule, ScheduleChangeKind kind, ChangeAuthor by, bool wasPaused, string note)
    {
        var record = new JobRecord
        {
            Seq = runs.NextSeq(),
            Namespace = schedule.Namespace,
            Queue = schedule.Terms.Queue,
            SubmittedMs = entry.ClockMs,
            Change = new RecordedChange(kind, by, schedule.Revision, wasPaused) { Note = note },
        };
        reads.Put(in record);
        history.PinRecord(record.Seq);
        Add(new ChangeRow
        {
            Seq = record.Seq,
            ReplacedRevision = kind == ScheduleChangeKind.Delete ? schedule.Revision : 0,
            ReplacedBytes = kind == ScheduleChangeKind.Delete ? schedule.Bytes : 0,
            NewestOutcome = kind == ScheduleChangeKind.Delete ? schedule.NewestOutcome : 0,
            Name = schedule.Name,
            Namespace = schedule.Namespace,
        });
        return record.Seq;
    }

    /// <summary>Removes expired changes, oldest first.</summary>
    public void RemoveExpired()
    {
        for (var i = 0; i < ExpiredPerAdvance && _oldest >= 0; i++)
        {
            if (entry.SteadyMs - _rows.Peek(_oldest).AtMs < Limits.ChangesKeptMs)
            {
                return;
            }

            Remove(_oldest);
        }
    }

    /// <summary>Returns the sequence numbers of a schedule's changes and of the revisions they replaced.</summary>
    public SortedSet<long> ListOf(long name)
    {
        var seqs = new SortedSet<long>();
        var slot = _newestOfName.TryGet(name, out var newest) ? newest : -1;
        for (; slot >= 0; slot = _rows.Peek(slot).PreviousOfName)
        {
            seqs.Add(_rows.Peek(slot).Seq);
            if (_rows.Peek(slot).ReplacedRevision != 0)
            {
                seqs.Add(_rows.Peek(slot).ReplacedRevision);
            }
        }

        return seqs;
    }

    /// <summary>
    /// Whether the schedule was paused or resumed after the given sequence number, ignoring the changes in
    /// <c>except</c>.
    /// </summary>
    public bool HasPauseAfter(long name, long seq, IReadOnlySet<long> except)
    {
        var slot = _newestOfName.TryGet(name, out var newest) ? newest : -1;
        for (; slot >= 0 && _rows.Peek(slot).Seq > seq; slot = _rows.Peek(slot).PreviousOfName)
        {
            ref readonly var row = ref _rows.Peek(slot);
            if (row is { IsRevision: false, ReplacedRevision: 0 } && !except.Contains(row.Seq))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>For a deleted schedule, returns the sequence number of its newest run outcome; 0 for none.</summary>
    public long NewestOutcomeOf(long name) =>
        _newestOfName.TryGet(name, out var slot) ? _rows.Peek(slot).NewestOutcome : 0;

    /// <summary>Lists the changes of all schedules of a namespace, newest first.</summary>
    /// <param name="space">The namespace; 0 for all.</param>
    /// <param name="from">The position to start at.</param>
    /// <param name="scanMax">How many changes to scan.</param>
    /// <param name="listedMax">How many changes to list.</param>
    /// <param name="into">Receives the cursors of the changes.</param>
    /// <returns>The next cursor; null at the end.</returns>
    public ChangeCursor? List(uint space, ChangeCursor from, int scanMax, int listedMax, List<ChangeCursor> into)
    {
        // If the cursor's change was removed, rescan the list from the start.
        var isCursorValid = from.Seq > 0 && from.Slot < _rows.SlotCount && _rows.Peek(from.Slot).Seq == from.Seq;
        for (var slot = isCursorValid ? from.Slot : _newest; slot >= 0; scanMax--)
        {
            ref readonly var row = ref _rows.Peek(slot);
            var cursor = new ChangeCursor(Math.Min(row.Seq, from.Start), row.Seq, slot);
            if (scanMax == 0 || into.Count == listedMax)
            {
                return cursor;
            }

            if (row.Seq <= from.Start && (space == 0 || row.Namespace == space))
            {
                into.Add(cursor);
            }

            slot = row.Previous;
        }

        return null;
    }

    public void Dispose()
    {
        _rows.Dispose();
        _newestOfName.Dispose();
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_rows, Restore);

    private void Restore(int slot)
    {
        ref readonly var row = ref _rows.Peek(slot);
        _oldest = row.Previous < 0 ? slot : _oldest;
        _newest = row.Next < 0 ? slot : _newest;
        if (row.NextOfName < 0)
        {
            _newestOfName.Add(row.Name, slot);
        }

        if (row.ReplacedRevision != 0)
        {
            history.PinRecord(row.ReplacedRevision);
            Retain(slot);
        }

        if (!row.IsRevision)
        {
            history.PinRecord(row.Seq);
        }
    }

    private void Add(ChangeRow row)
    {
        var slot = _rows.Add();
        row.AtMs = entry.SteadyMs;
        row.Previous = _newest;
        row.PreviousOfName = _newestOfName.TryGet(row.Name, out var before) ? before : -1;
        row.Next = row.NextOfName = -1;
        _rows[slot] = row;
        _newest = slot;
        if (row.Previous >= 0)
        {
            _rows[row.Previous].Next = slot;
        }
        else
        {
            _oldest = slot;
        }

        if (row.PreviousOfName >= 0)
        {
            _rows[row.PreviousOfName].NextOfName = slot;
            _newestOfName.Remove(row.Name);
        }

        _newestOfName.Add(row.Name, slot);
        if (row.ReplacedRevision != 0)
        {
            Retain(slot);
        }

        KeepWithinLimits(slot);
        KeepWithinQuota(row.Namespace, slot);
    }

    private void Retain(int slot)
    {
        ref readonly var row = ref _rows.Peek(slot);
        _retaining.Add((row.Namespace, row.Seq, slot));
        _retainedBytes[row.Namespace] = _retainedBytes.GetValueOrDefault(row.Namespace) + row.ReplacedBytes;
    }

    // Old revisions may use as many bytes again as the byte quota. They are evicted instead of being counted toward the
    // quota, so that deleting a schedule frees its bytes. The newest change can always be undone.
    private void KeepWithinQuota(uint space, int newest)
    {
        var bytesMax = queues.Namespace(space).Quotas.PayloadBytes;
        for (var i = 0; i < EvictedPerChange && _retainedBytes.GetValueOrDefault(space) > bytesMax; i++)
        {
            var slot = OldestRetaining(space);
            if (slot == newest)
            {
                return;
            }

            RemoveThrough(slot);
        }
    }

    private int OldestRetaining(uint space) => _retaining.GetViewBetween((space, 0, 0), (space + 1, 0, 0)).Min.Slot;

    // Removes a change and the earlier changes of its schedule name.
    private void RemoveThrough(int slot)
    {
        if (_rows.Peek(slot).PreviousOfName is >= 0 and var previous)
        {
            RemoveThrough(previous);
        }

        Remove(slot);
    }

    private void KeepWithinLimits(int newest)
    {
        var (oldest, count) = (newest, 1);
        for (; _rows.Peek(oldest).PreviousOfName >= 0; oldest = _rows.Peek(oldest).PreviousOfName)
        {
            count++;
        }

        if (count > Limits.ChangesPerSchedule)
        {
            Remove(oldest);
        }

        if (_rows.Count > Limits.ChangesPerCluster)
        {
            Remove(_oldest);
        }
    }

    /// <summary>Removes a change, which must be the oldest change for its schedule name.</summary>
    private void Remove(int slot)
    {
        var row = _rows.Peek(slot);
        Invariant.Holds(row.PreviousOfName < 0);
        if (row.NextOfName >= 0)
        {
            _rows[row.NextOfName].PreviousOfName = -1;
        }
        else
        {
            _newestOfName.Remove(row.Name);
        }

        if (row.Previous >= 0)
        {
            _rows[row.Previous].Next = row.Next;
        }

        if (row.Next >= 0)
        {
            _rows[row.Next].Previous = row.Previous;
        }

        _oldest = slot == _oldest ? row.Next : _oldest;
        _newest = slot == _newest ? row.Previous : _newest;
        if (row.ReplacedRevision != 0)
        {
            history.UnpinRecord(row.ReplacedRevision);
            _retaining.Remove((row.Namespace, row.Seq, slot));
            _retainedBytes[row.Namespace] -= row.ReplacedBytes;
        }

        if (!row.IsRevision)
        {
            history.UnpinRecord(row.Seq);
        }

        _rows.Remove(slot);
    }
}

/// <summary>A cursor into the list of schedule changes.</summary>
/// <param name="Start">The change to start listing from.</param>
/// <param name="Seq">The change at the cursor; 0 for the start of the list.</param>
/// <param name="Slot">The table slot of the change at the cursor.</param>
public readonly record struct ChangeCursor(long Start, long Seq, int Slot)
{
    public static readonly ChangeCursor Newest = new(long.MaxValue, 0, 0);
}
