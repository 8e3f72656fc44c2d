using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Applies a clock rewind. Absolute due times are unchanged; due times computed from a delay move back with the clock.
/// Ready runs that are no longer due return to waiting, and schedules are replanned. All wheel and ready-list entries
/// are scanned once, incrementally, and nothing becomes due until the scan finishes.
/// </summary>
internal sealed class ClockRewinder(
    ApplyContext entry,
    ChunkPool pool,
    RunTable runs,
    QueueTable queues,
    ReadyRuns ready,
    ScheduleTable schedules) : ISnapshotPart, IDisposable
{
    private const int ReplanDoneSentinel = -1;

    // Runs that the rewind moved from Ready back to Scheduled and that have no row to record it. Only needed during the
    // scan after a rewind.
    private SeqBits _rescheduledSeqs = new();

    // These four fields describe the current rewind: its size in ms, the clock era that it ended, and the first and
    // last run sequence numbers of that era.
    private long _rewindMs;
    private int _endedClockEra;
    private long _eraFirstSeq;
    private long _eraLastSeq;

    // Tickets of runs that were ready before the rewind are scanned first. _unscannedReadyTicketCount counts those
    // still to scan, and _wheelTimeBeforeRewindMs is the timing wheel's time before the rewind.
    private long _unscannedReadyTicketCount;
    private long _wheelTimeBeforeRewindMs;
    private int _nextScheduleSlot = ReplanDoneSentinel;

    /// <summary>Whether any tickets or schedules remain to be scanned.</summary>
    public bool IsScanUnfinished => runs.TimingWheel.IsDisplaced || _nextScheduleSlot != ReplanDoneSentinel;

    /// <summary>
    /// Whether a run without a row is still ready although its due time is now in the future. This is the case if it
    /// became ready before the rewind and the scan has not reached it yet.
    /// </summary>
    public bool IsStillReady(in Ticket run) =>
        _unscannedReadyTicketCount > 0 && run.Seq <= _eraLastSeq && run.Due <= _wheelTimeBeforeRewindMs
        && !_rescheduledSeqs[run.Seq];

    /// <summary>Starts the scan after a rewind. Call <see cref="ContinueScan"/> until it finishes.</summary>
    /// <param name="byMs">How far the clock was rewound.</param>
    /// <param name="endedEra">The clock era before the rewind, and the sequence number of that era's first run.</param>
    public void BeginScan(long byMs, (int Era, long FirstSeq) endedEra)
    {
        Invariant.Holds(!IsScanUnfinished);
        (_rewindMs, (_endedClockEra, _eraFirstSeq), _eraLastSeq) = (byMs, endedEra, runs.LastSeq);
        var readyTickets = new TicketList(pool);
        ready.Subqueues.DrainTickets(readyTickets);
        var ordered = new TicketList(pool);
        if (entry.Rules.KeepsKeyOrderInRewinds && ready.Lines.HasOrderedKeys)
        {
            MoveHeads(readyTickets, ordered);
        }

        (_unscannedReadyTicketCount, _wheelTimeBeforeRewindMs) = (readyTickets.Count, runs.TimingWheel.Time);
        runs.TimingWheel.Rewind(Math.Min(runs.TimingWheel.Time, entry.ClockMs), readyTickets);
        _nextScheduleSlot = 0;

        // The runs of ordered keys are put back at once, heads first, so that no new run can get between them.
        var headCount = ordered.Count;
        ready.Lines.DrainTickets(ordered);
        var noLongerDue = new List<long>();
        while (ordered.Count > 0)
        {
            var (ticket, isHead) = (ordered.RemoveFirst(), headCount-- > 0);
            if (runs.IsReadyTicketValid(in ticket) && (isHead || ready.Lines.IsWaitingBehindHead(in ticket))
                && !ReinsertReadyTicket(in ticket))
            {
                noLongerDue.Add(ticket.Seq);
            }
        }

        noLongerDue.ForEach(seq => ready.ReleaseKeyHead(seq, isForced: false));
        if (entry.Rules.KeepsKeyOrderInRewinds)
        {
            ClearIfReadyTicketsAreScanned();
        }
    }

    /// <summary>
    /// Continues the scan of tickets and schedules after a rewind. Returns false if this log entry's work budget ran
    /// out before the scan finished.
    /// </summary>
    public bool ContinueScan()
    {
        while (runs.TimingWheel.IsDisplaced)
        {
            if (!entry.TrySpendWorkUnits(1))
            {
                return false;
            }

            runs.TimingWheel.TryTakeDisplaced(out var ticket);
            if (_unscannedReadyTicketCount == 0)
            {
                ReinsertWheelTicket(in ticket);
                continue;
            }

            if (runs.IsReadyTicketValid(in ticket) && !ReinsertReadyTicket(in ticket))
            {
                ready.ReleaseKeyHead(ticket.Seq, isForced: false);
            }

            _unscannedReadyTicketCount--;
            ClearIfReadyTicketsAreScanned();
        }

        return ReplanSchedules();
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _rewindMs = fields.Serialize(_rewindMs);
        _endedClockEra = fields.Serialize(_endedClockEra);
        _eraFirstSeq = fields.Serialize(_eraFirstSeq);
        _eraLastSeq = fields.Serialize(_eraLastSeq);
        _unscannedReadyTicketCount = fields.Serialize(_unscannedReadyTicketCount);
        _wheelTimeBeforeRewindMs = fields.Serialize(_wheelTimeBeforeRewindMs);
        _nextScheduleSlot = fields.Serialize(_nextScheduleSlot);
        fields.Serialize(_rescheduledSeqs);
    }

    public void Dispose() => _rescheduledSeqs.Dispose();

    private void ClearIfReadyTicketsAreScanned()
    {
        if (_unscannedReadyTicketCount == 0)
        {
            _rescheduledSeqs.Dispose();
            _rescheduledSeqs = new SeqBits();
        }
    }

    private void MoveHeads(TicketList tickets, TicketList heads)
    {
        var moved = new SortedSet<long>();
        for (var left = tickets.Count; left > 0; left--)
        {
            var ticket = tickets.RemoveFirst();
            if (ticket.IsPlain || !runs.IsReadyTicketValid(in ticket) || !ready.Lines.HasOrderedKey(in ticket))
            {
                tickets.Append(in ticket);
            }
            else if (!ready.Lines.IsWaitingBehindHead(in ticket) && moved.Add(ticket.Seq))
            {
                heads.Append(in ticket);
            }
        }
    }

    private bool ReplanSchedules()
    {
        while (_nextScheduleSlot != ReplanDoneSentinel)
        {
            if (!entry.TrySpendWorkUnits(Limits.WorkUnitsPerOccurrence))
            {
                return false;
            }

            var slot = schedules.FindNextUsedSlot(_nextScheduleSlot);
            _nextScheduleSlot = slot < 0 ? ReplanDoneSentinel : slot + 1;
            if (slot >= 0)
            {
                schedules.ReplanAfterRewind(slot, _endedClockEra);
            }
        }

        return true;
    }

    // Returns whether the run is still ready.
    private bool ReinsertReadyTicket(in Ticket ticket)
    {
        var queue = queues[ticket.Queue];
        if (ticket.Due <= entry.ClockMs)
        {
            ready.ReinsertTicket(queue, in ticket);
            return true;
        }

        var hasRow = runs.TryGetSlot(ticket.Seq, out var slot);
        if (hasRow
            ? runs[slot].DueClockEra == RunRow.ImmediateDueEraMarker || runs[slot].DueClockEra == _endedClockEra
            : StaysReadyAfterRewind(in ticket))
        {
            // The run's due time moves back with the clock, so add a row to override the stale time in its stored
            // record. A plain run submitted without a delay needs no row, because it is ready regardless of that time.
            if (!hasRow && (ticket.Basis == DueTimeBase.Delay || !ticket.IsPlain))
            {
                (slot, hasRow) = (runs.AddRow(in ticket, RunState.Ready), true);
            }

            if (hasRow)
            {
                RewindDueTime(slot, ticket.Due);
            }

            ready.ReinsertTicket(queue, ticket.At(Math.Max(0, ticket.Due - _rewindMs)));
            return true;
        }

        // If the run has a row, use the row's ticket, so that the timing wheel delivers it individually. Only runs
        // without a row may be delivered in bulk.
        var waiting = hasRow ? runs[slot].Ticket : ticket;
        if (!ready.Lines.TryRemoveWaitingRun(queue, in ticket))
        {
            ready.DecrementReadyCounts(queue, ready.Keys.GetOrAddSlot(queue, in ticket));
        }

        queues.AdjustScheduledCount(queue, ticket.Due, 1);
        if (hasRow)
        {
            runs.MarkScheduled(slot);
        }
        else if (runs.GetScheduleId(ticket.Seq) != 0)
        {
            // This run needs a row in the run table, because a schedule run without one is assumed to be ready.
            runs.AddRow(in ticket, RunState.Scheduled);
        }
        else
        {
            _rescheduledSeqs.Set(ticket.Seq);
        }

        runs.TimingWheel.PutBack(in waiting);
        return false;
    }

    private bool StaysReadyAfterRewind(in Ticket ticket) =>
        ticket.Basis == DueTimeBase.Now || IsDelayInRewoundEra(in ticket);

    private bool IsDelayInRewoundEra(in Ticket ticket) =>
        ticket.Basis == DueTimeBase.Delay && ticket.Seq >= _eraFirstSeq && ticket.Seq <= _eraLastSeq;

    private void ReinsertWheelTicket(in Ticket ticket)
    {
        if (ticket.Kind is TicketKind.Job or TicketKind.Retry)
        {
            if (!TryRewindDelay(in ticket))
            {
                runs.TimingWheel.PutBack(in ticket);
            }

            return;
        }

        // A completed backfill's cleanup timer is relative, so it moves back with the clock. All other timers are
        // absolute and stay unchanged.
        runs.TimingWheel.PutBack(ticket.Kind == TicketKind.DoneBackfill
            ? ticket.At(Math.Max(ticket.Due - _rewindMs, runs.TimingWheel.Time + 1))
            : ticket);
    }

    /// <summary>
    /// Moves a run's due time back by the size of the rewind if it was computed from a delay while the clock was wrong.
    /// Otherwise returns false.
    /// </summary>
    private bool TryRewindDelay(in Ticket ticket)
    {
        var hasRow = runs.TryGetSlot(ticket.Seq, out var slot);
        if (!runs.LiveSeqs[ticket.Seq] || ticket.Due == Ticket.MaxDue
            || !(hasRow
                ? runs[slot].DueClockEra == _endedClockEra && runs.IsWheelTicketValid(in ticket)
                : IsDelayInRewoundEra(in ticket)))
        {
            return false;
        }

        var queue = queues[ticket.Queue];
        queues.AdjustScheduledCount(queue, ticket.Due, -1);
        slot = hasRow ? slot : runs.AddRow(in ticket, RunState.Scheduled);
        RewindDueTime(slot, ticket.Due);
        var moved = runs[slot].Ticket;
        if (moved.Due > runs.TimingWheel.Time)
        {
            queues.AdjustScheduledCount(queue, moved.Due, 1);
            runs.TimingWheel.PutBack(in moved);
        }
        else
        {
            runs.MarkReady(slot);
            ready.AddRun(queue, in moved);
        }

        return true;
    }

    private void RewindDueTime(int slot, long dueMs)
    {
        ref var row = ref runs.EditRow(slot);
        row.DueMs = Math.Max(0, dueMs - _rewindMs);
        row.FirstDueMs = Math.Min(row.FirstDueMs, row.DueMs);

        // Tag the delay with the new era, in case the clock is still wrong and is rewound again.
        row.DueClockEra =
            row.DueClockEra == RunRow.ImmediateDueEraMarker ? RunRow.ImmediateDueEraMarker : entry.ClockEra;
        runs.StartDeadlines.SetTimer(slot);
    }
}
