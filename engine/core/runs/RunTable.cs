using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// All live runs. A new run takes only one bit in this table and one ticket in the timing wheel or a ready list. It
/// gets a row when it is first leased or changed, and an options row if it overrides the queue's defaults.
/// </summary>
internal sealed partial class RunTable : ISnapshotPart, IDisposable
{
    private readonly ApplyContext _entry;
    private readonly PagedTable<RunRow> _rows = new();
    private readonly SeqIndex _slots = new();
    private readonly SeqIndex _optionSlots = new();

    // The slot of the most recently changed run; -1 for none. That run is hashed into the digest lazily, because most
    // runs change several times in a row or are removed right afterwards.
    private int _changed = -1;

    public RunTable(ApplyContext entry, ChunkPool pool)
    {
        _entry = entry;
        Wheel = new TimingWheel(pool, Live);
        StartDeadlines = new StartDeadlines(entry, pool, this);
    }

    public SeqBits Live { get; } = new();

    /// <summary>The tickets of scheduled runs, and the timers of runs and schedules.</summary>
    public TimingWheel Wheel { get; }

    public StartDeadlines StartDeadlines { get; }

    public PagedTable<RunOptionsRow> OptionRows { get; } = new();

    public PolicyTable Policies { get; } = new();

    public UniqueKeyTakeovers KeyTakeovers { get; } = new();

    /// <summary>The last sequence number assigned to a run or schedule revision.</summary>
    public long LastSeq { get; set; }

    public bool IsFull => Live.Count >= Limits.JobsMax;

    /// <summary>A run's row, read-only. Use <see cref="Change"/> to write.</summary>
    public ref readonly RunRow this[int slot] => ref _rows[slot];

    /// <summary>A run's row, for queries. Unlike the indexer, it does not trigger copy-on-write.</summary>
    public ref readonly RunRow Peek(int slot) => ref _rows.Peek(slot);

    /// <summary>
    /// Returns a writable reference to a run's row. Changing another run hashes this row into the digest, so do not
    /// write to it after that.
    /// </summary>
    public ref RunRow Change(int slot)
    {
        Invariant.Holds(_rows.Peek(slot).Seq > 0);
        if (slot != _changed)
        {
            CompleteDigest();
            _entry.ToggleStateHash(_rows.Peek(slot).Fingerprint());
            _changed = slot;
        }

        ReportChange(_rows.Peek(slot).Seq);
        return ref _rows[slot];
    }

    /// <summary>Reports to a run's watchers that it has changed but not finished.</summary>
    public void ReportChange(long seq) =>
        _entry.Effects.Changes?.Add(new StateChange(seq, IsBatch: false, IsFinal: false));

    /// <summary>Brings the digest up to date. Call this after each log entry.</summary>
    public void CompleteDigest()
    {
        if (_changed >= 0)
        {
            _entry.ToggleStateHash(_rows.Peek(_changed).Fingerprint());
            _changed = -1;
        }
    }

    public long NextSeq()
    {
        Invariant.Holds(LastSeq < Ticket.SeqMax);
        return ++LastSeq;
    }

    /// <summary>Whether a run is live. Tolerates out-of-range sequence numbers from clients.</summary>
    public bool IsLive(long seq) => seq is > 0 and <= Ticket.SeqMax && Live[seq];

    /// <summary>The next live sequence number; 0 if there is none.</summary>
    public long NextLive(long afterSeq) => afterSeq < Ticket.SeqMax ? Live.Next(afterSeq) : 0;

    public bool TryGetSlot(long seq, out int slot) => _slots.TryGet(seq, out slot);

    public bool TryGetOptionSlot(long seq, out int slot) => _optionSlots.TryGet(seq, out slot);

    /// <summary>The schedule to which a live run belongs; 0 for none.</summary>
    public long ScheduleOf(long seq) =>
        TryGetOptionSlot(seq, out var optionSlot) ? OptionRows.Peek(optionSlot).Schedule : 0;

    public void MarkLive(long seq)
    {
        Invariant.Holds(!Live[seq]);
        Live.Set(seq);
        _entry.ToggleStateHash(HashMixer.Mix((ulong)seq));
        ReportChange(seq);
    }

    public void MarkFinished(long seq)
    {
        var wasLive = Live.Clear(seq);
        Invariant.Holds(wasLive);
        _entry.ToggleStateHash(HashMixer.Mix((ulong)seq));
        _entry.Effects.Changes?.Add(new StateChange(seq, IsBatch: false, IsFinal: true));
    }

    public int AddOptionRow(in RunOptionsRow row)
    {
        Invariant.Holds(row.Seq > 0);
        var slot = OptionRows.Add();
        OptionRows[slot] = row;
        _optionSlots.Add(row.Seq, slot);
        return slot;
    }

    public void RemoveOptionRow(int slot)
    {
        Invariant.Holds(OptionRows.Peek(slot).Seq > 0);
        ReleasePolicy(OptionRows.Peek(slot).Options.Policy);
        _optionSlots.Remove(OptionRows.Peek(slot).Seq);
        OptionRows.Remove(slot);
    }

    /// <summary>Creates a row for a run from its ticket.</summary>
    public int AddRow(in Ticket ticket, RunState state)
    {
        Invariant.Holds(Live[ticket.Seq]);
        var slot = _rows.Add();
        ref var row = ref _rows[slot];
        row.Seq = ticket.Seq;

        // Cap a ready run's due time at the current time, because after a clock rewind the due time in its record may
        // be in the future.
        row.DueMs = row.FirstDueMs = state == RunState.Ready ? Math.Min(ticket.Due, _entry.ClockMs) : ticket.Due;
        row.DelayEra = ticket.Basis switch
        {
            DueTimeBase.Now => RunRow.Immediate,
            DueTimeBase.Delay when ticket.Seq >= _entry.EraFirstSeq => _entry.Era,
            _ => RunRow.Absolute,
        };
        row.Queue = ticket.Queue;
        row.Priority = (byte)ticket.Priority;
        row.SizeClass = (byte)ticket.SizeClass;
        row.IsPlain = ticket.IsPlain;
        row.State = state;
        row.Block = row.Previous = row.Next = row.NewerFailed = row.OlderFailed = -1;
        _slots.Add(ticket.Seq, slot);
        CompleteDigest();
        _changed = slot;
        return slot;
    }

    public int FindOrAddRow(in Ticket ticket) =>
        TryGetSlot(ticket.Seq, out var slot) ? slot : AddRow(in ticket, RunState.Ready);

    public void RemoveRow(int slot)
    {
        ref readonly var row = ref Change(slot);
        Invariant.Holds(!Live[row.Seq]);
        Invariant.Holds(row.Block < 0);
        Invariant.Holds(row.Failure == 0);
        _slots.Remove(row.Seq);
        _rows.Remove(slot);
        _changed = -1;
    }

    /// <summary>
    /// Marks a due run as ready. The digest does not distinguish Scheduled from Ready, so it is unchanged.
    /// </summary>
    public void MarkReady(int slot)
    {
        Invariant.Holds(_rows[slot].State == RunState.Scheduled);
        _rows[slot].State = RunState.Ready;
    }

    /// <summary>Returns a ready run to Scheduled, because the clock was rewound to before its due time.</summary>
    public void MarkScheduled(int slot)
    {
        Invariant.Holds(_rows[slot].State == RunState.Ready);
        _rows[slot].State = RunState.Scheduled;
    }

    /// <summary>
    /// Appends a lease to its session's list. The links are stored in the rows but excluded from the digest.
    /// </summary>
    public void Link(SessionState session, int slot)
    {
        ref var row = ref _rows[slot];
        Invariant.Holds(row.Session == session.Number);
        row.Previous = session.LastLease;
        row.Next = -1;
        if (session.LastLease >= 0)
        {
            _rows[session.LastLease].Next = slot;
        }
        else
        {
            session.FirstLease = slot;
        }

        session.LastLease = slot;
    }

    public void Unlink(SessionState session, int slot)
    {
        ref var row = ref _rows[slot];
        Invariant.Holds(row.Session == session.Number);
        if (row.Previous >= 0)
        {
            _rows[row.Previous].Next = row.Next;
        }
        else
        {
            session.FirstLease = row.Next;
        }

        if (row.Next >= 0)
        {
            _rows[row.Next].Previous = row.Previous;
        }
        else
        {
            session.LastLease = row.Previous;
        }

        row.Previous = row.Next = -1;
    }

    /// <summary>
    /// Whether a wheel ticket is still valid for its run. Changing a run's due time or queue creates a new ticket and
    /// leaves the old one stale.
    /// </summary>
    public bool IsWaitingFor(in Ticket ticket)
    {
        if (ticket.Kind is not (TicketKind.Job or TicketKind.Retry) || !TryGetSlot(ticket.Seq, out var slot))
        {
            return true;
        }

        ref readonly var row = ref _rows.Peek(slot);
        return row.State == RunState.Scheduled && row.DueMs == ticket.Due && row.Queue == ticket.Queue;
    }

    /// <summary>Whether a ready list ticket is still valid for its run.</summary>
    public bool IsReadyFor(in Ticket ticket)
    {
        if (!Live[ticket.Seq])
        {
            return false;
        }

        if (!TryGetSlot(ticket.Seq, out var slot))
        {
            return true;
        }

        ref readonly var row = ref _rows.Peek(slot);
        return row.State == RunState.Ready && row.DueMs == ticket.Due && row.Queue == ticket.Queue;
    }

    /// <summary>
    /// Whether a run has missed its start deadline. Applies only to runs that were never leased, or were released
    /// before they started.
    /// </summary>
    public bool IsTooLateToStart(in RunRow row, long nowMs) =>
        row.State != RunState.Leased
        && row.Attempts == 0
        && row.Token == 0
        && !row.MayHaveStarted
        && !row.IsPlain
        && TryGetOptionSlot(row.Seq, out var optionSlot)
        && OptionRows.Peek(optionSlot).Options.StartDeadlineMs > 0
        && row.FirstDueMs + OptionRows.Peek(optionSlot).Options.StartDeadlineMs <= nowMs;

    public void ReleasePolicy(int policy)
    {
        if (policy >= 0)
        {
            Policies.Release(policy);
        }
    }

    public void Dispose()
    {
        Wheel.Dispose();
        Live.Dispose();
        _rows.Dispose();
        _slots.Dispose();
        OptionRows.Dispose();
        _optionSlots.Dispose();
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        LastSeq = fields.Serialize(LastSeq);
        NewestFailed = fields.Serialize(NewestFailed);
        OldestFailed = fields.Serialize(OldestFailed);
        Policies.SerializeFields(ref fields);
        fields.Serialize(OptionRows, slot => _optionSlots.Add(OptionRows.Peek(slot).Seq, slot));
        fields.Serialize(_rows, slot => _slots.Add(_rows.Peek(slot).Seq, slot));
        fields.Serialize(Live);
        fields.Serialize(Wheel);
        StartDeadlines.SerializeFields(ref fields);
        KeyTakeovers.SerializeFields(ref fields);
    }
}
