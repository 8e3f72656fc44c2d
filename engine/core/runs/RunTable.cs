using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// All live runs. A new run takes only one bit in this table and one ticket in the timing wheel or a ready list. It
/// gets a row when it is first leased or changed, and an options row if it overrides the queue's defaults.
/// </summary>
internal sealed partial class RunTable : ISnapshotPart, IDisposable
{
    private readonly ApplyContext _applyContext;
    private readonly PagedTable<RunRow> _rows = new();
    private readonly RowIndex<RunRow> _slotBySeq;

    // The slot of the most recently changed run; -1 for none. That run is hashed into the digest lazily, because most
    // runs change several times in a row or are removed right afterwards.
    private int _slotAwaitingHash = -1;

    public RunTable(ApplyContext entry, ChunkPool pool)
    {
        _applyContext = entry;
        _slotBySeq = new RowIndex<RunRow>(_rows);
        TimingWheel = new TimingWheel(pool, LiveSeqs);
        StartDeadlines = new StartDeadlines(entry, pool, this);
        RateLimitedRuns = new RateLimitedRuns(entry);
        LateRuns = new LateRuns(entry);
    }

    public SeqBits LiveSeqs { get; } = new();

    /// <summary>The tickets of scheduled runs, and the timers of runs and schedules.</summary>
    public TimingWheel TimingWheel { get; }

    public StartDeadlines StartDeadlines { get; }

    public RateLimitedRuns RateLimitedRuns { get; }

    public LateRuns LateRuns { get; }

    public RunOptionsTable OptionRows { get; } = new();

    public PolicyTable Policies { get; } = new();

    public UniqueKeyTakeovers KeyTakeovers { get; } = new();

    /// <summary>The last sequence number assigned to a run or schedule revision.</summary>
    public long LastSeq { get; set; }

    public bool IsFull => LiveSeqs.Count >= Limits.MaxLiveJobs;

    /// <summary>A run's row, read-only. Use <see cref="EditRow"/> to write.</summary>
    public ref readonly RunRow this[int slot] => ref _rows[slot];

    /// <summary>A run's row, for queries. Unlike the indexer, it does not trigger copy-on-write.</summary>
    public ref readonly RunRow PeekRow(int slot) => ref _rows.GetReadOnly(slot);

    /// <summary>
    /// Returns a writable reference to a run's row. Changing another run hashes this row into the digest, so do not
    /// write to it after that.
    /// </summary>
    public ref RunRow EditRow(int slot)
    {
        Invariant.Holds(_rows.GetReadOnly(slot).Seq > 0);
        if (slot != _slotAwaitingHash)
        {
            FlushStateHash();
            _applyContext.XorIntoStateHash(_rows.GetReadOnly(slot).ComputeStateHash());
            _slotAwaitingHash = slot;
        }

        NotifyWatchers(_rows.GetReadOnly(slot).Seq);
        return ref _rows[slot];
    }

    /// <summary>Reports to a run's watchers that it has changed but not finished.</summary>
    public void NotifyWatchers(long seq) =>
        _applyContext.Effects.StateChanges?.Add(new StateChange(seq, IsBatch: false, IsFinal: false));

    /// <summary>Brings the digest up to date. Call this after each log entry.</summary>
    public void FlushStateHash()
    {
        if (_slotAwaitingHash >= 0)
        {
            _applyContext.XorIntoStateHash(_rows.GetReadOnly(_slotAwaitingHash).ComputeStateHash());
            _slotAwaitingHash = -1;
        }
    }

    public long AllocateSeq()
    {
        Invariant.Holds(LastSeq < Ticket.MaxSeq);
        return ++LastSeq;
    }

    /// <summary>Whether a run is live. Tolerates out-of-range sequence numbers from clients.</summary>
    public bool IsLive(long seq) => seq is > 0 and <= Ticket.MaxSeq && LiveSeqs[seq];

    /// <summary>The next live sequence number; 0 if there is none.</summary>
    public long FindNextLiveSeq(long afterSeq) => afterSeq < Ticket.MaxSeq ? LiveSeqs.Next(afterSeq) : 0;

    public bool TryGetSlot(long seq, out int slot) => _slotBySeq.TryGetSlot(seq, out slot);

    public bool TryGetOptionSlot(long seq, out int slot) => OptionRows.TryGetSlot(seq, out slot);

    /// <summary>The schedule to which a live run belongs; 0 for none.</summary>
    public long GetScheduleId(long seq) =>
        TryGetOptionSlot(seq, out var optionSlot) ? OptionRows[optionSlot].ScheduleId : 0;

    /// <summary>The tag of a live run's fairness key in its current queue.</summary>
    public int GetKeyTag(long seq) => TryGetOptionSlot(seq, out var optionSlot)
        ? KeyTags.FromHash(OptionRows.GetKeyHash(optionSlot))
        : KeyTags.None;

    public void MarkLive(long seq)
    {
        Invariant.Holds(!LiveSeqs[seq]);
        LiveSeqs.Set(seq);
        _applyContext.XorIntoStateHash(HashMixer.Mix((ulong)seq));
        NotifyWatchers(seq);
    }

    public void MarkFinished(long seq)
    {
        var wasLive = LiveSeqs.Clear(seq);
        Invariant.Holds(wasLive);
        _applyContext.XorIntoStateHash(HashMixer.Mix((ulong)seq));
        _applyContext.Effects.StateChanges?.Add(new StateChange(seq, IsBatch: false, IsFinal: true));
    }

    public void RemoveOptionRow(int slot)
    {
        ReleasePolicy(OptionRows[slot].Options.PolicyIndex);
        OptionRows.Remove(slot);
    }

    /// <summary>Creates a row for a run from its ticket.</summary>
    public int AddRow(in Ticket ticket, RunState state)
    {
        Invariant.Holds(LiveSeqs[ticket.Seq]);
        var slot = _rows.Add();
        ref var row = ref _rows[slot];
        row.Seq = ticket.Seq;

        // Cap a ready run's due time at the current time, because after a clock rewind the due time in its record may
        // be in the future.
        row.DueMs = row.FirstDueMs = state == RunState.Ready ? Math.Min(ticket.Due, _applyContext.ClockMs) : ticket.Due;
        row.DueClockEra = ticket.Basis switch
        {
            DueTimeBase.Now => RunRow.ImmediateDueEraMarker,
            DueTimeBase.Delay when ticket.Seq >= _applyContext.EraFirstRunSeq => _applyContext.ClockEra,
            _ => RunRow.AbsoluteDueEraMarker,
        };
        row.QueueId = ticket.Queue;
        row.Priority = (byte)ticket.Priority;
        row.SizeBytesLog2 = (byte)ticket.SizeBytesLog2;
        row.HasDefaultOptions = ticket.IsPlain;
        row.State = state;
        row.LeaseBlockSlot = row.PreviousLeaseSlot = row.NextLeaseSlot = row.NewerFailedSlot = row.OlderFailedSlot = -1;
        _slotBySeq.Add(slot);
        FlushStateHash();
        _slotAwaitingHash = slot;
        return slot;
    }

    public int FindOrAddRow(in Ticket ticket) =>
        TryGetSlot(ticket.Seq, out var slot) ? slot : AddRow(in ticket, RunState.Ready);

    public void RemoveRow(int slot)
    {
        ref readonly var row = ref EditRow(slot);
        Invariant.Holds(!LiveSeqs[row.Seq]);
        Invariant.Holds(row.LeaseBlockSlot < 0);
        Invariant.Holds(row.FailureId == 0);
        RateLimitedRuns.Remove(row.Seq);
        LateRuns.Remove(row.Seq);
        _slotBySeq.RemoveRow(slot);
        _slotAwaitingHash = -1;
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
    public void LinkLeaseToSession(SessionState session, int slot)
    {
        ref var row = ref _rows[slot];
        Invariant.Holds(row.SessionNumber == session.Number);
        row.PreviousLeaseSlot = session.LastLeaseSlot;
        row.NextLeaseSlot = -1;
        if (session.LastLeaseSlot >= 0)
        {
            _rows[session.LastLeaseSlot].NextLeaseSlot = slot;
        }
        else
        {
            session.FirstLeaseSlot = slot;
        }

        session.LastLeaseSlot = slot;
    }

    public void UnlinkLeaseFromSession(SessionState session, int slot)
    {
        ref var row = ref _rows[slot];
        Invariant.Holds(row.SessionNumber == session.Number);
        if (row.PreviousLeaseSlot >= 0)
        {
            _rows[row.PreviousLeaseSlot].NextLeaseSlot = row.NextLeaseSlot;
        }
        else
        {
            session.FirstLeaseSlot = row.NextLeaseSlot;
        }

        if (row.NextLeaseSlot >= 0)
        {
            _rows[row.NextLeaseSlot].PreviousLeaseSlot = row.PreviousLeaseSlot;
        }
        else
        {
            session.LastLeaseSlot = row.PreviousLeaseSlot;
        }

        row.PreviousLeaseSlot = row.NextLeaseSlot = -1;
    }

    /// <summary>
    /// Whether a wheel ticket is still valid for its run. Changing a run's due time or queue creates a new ticket and
    /// leaves the old one stale.
    /// </summary>
    public bool IsWheelTicketValid(in Ticket ticket)
    {
        if (ticket.Kind is not (TicketKind.Job or TicketKind.Retry) || !TryGetSlot(ticket.Seq, out var slot))
        {
            return true;
        }

        ref readonly var row = ref _rows.GetReadOnly(slot);
        return row.State == RunState.Scheduled && row.DueMs == ticket.Due && row.QueueId == ticket.Queue;
    }

    /// <summary>Whether a ready list ticket is still valid for its run.</summary>
    public bool IsReadyTicketValid(in Ticket ticket)
    {
        if (!LiveSeqs[ticket.Seq])
        {
            return false;
        }

        if (!TryGetSlot(ticket.Seq, out var slot))
        {
            return true;
        }

        ref readonly var row = ref _rows.GetReadOnly(slot);
        return row.State == RunState.Ready && row.DueMs == ticket.Due && row.QueueId == ticket.Queue;
    }

    /// <summary>Whether a run has missed its start deadline.</summary>
    public bool IsPastStartDeadline(in RunRow row, long nowMs) => StartDeadlines.GetDeadlineMs(in row) <= nowMs;

    /// <summary>What is left of a run's start deadline at its <see cref="RunRow.FirstDueMs"/>.</summary>
    public long GetStartWindowMs(int optionSlot)
    {
        var row = OptionRows[optionSlot];
        return row.Options.StartDeadlineMs - LateRuns.GetLatenessMs(row.RunSeq);
    }

    public void ReleasePolicy(int policy)
    {
        if (policy >= 0)
        {
            Policies.ReleaseReference(policy);
        }
    }

    public void Dispose()
    {
        TimingWheel.Dispose();
        LiveSeqs.Dispose();
        _rows.Dispose();
        _slotBySeq.Dispose();
        OptionRows.Dispose();
        RateLimitedRuns.Dispose();
        LateRuns.Dispose();
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        LastSeq = fields.Serialize(LastSeq);
        NewestFailedSlot = fields.Serialize(NewestFailedSlot);
        OldestFailedSlot = fields.Serialize(OldestFailedSlot);
        Policies.SerializeFields(ref fields);
        OptionRows.SerializeFields(ref fields);
        fields.Serialize(_rows, _slotBySeq.Add);
        fields.Serialize(LiveSeqs);
        fields.Serialize(TimingWheel);
        StartDeadlines.SerializeFields(ref fields);
        KeyTakeovers.SerializeFields(ref fields);
        if (fields.Version >= 2)
        {
            RateLimitedRuns.SerializeFields(ref fields);
        }

        if (fields.Version >= 3)
        {
            LateRuns.SerializeFields(ref fields);
        }
    }
}
