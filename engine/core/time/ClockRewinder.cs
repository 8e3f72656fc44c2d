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
    private const int AllPlanned = -1;

    // Runs that the rewind moved from Ready back to Scheduled and that have no row to record it. Only needed during the
    // scan after a rewind.
    private SeqBits _rescheduled = new();

    // These four fields describe the current rewind: its size in ms, the clock era that it ended, and the first and
    // last run sequence numbers of that era.
    private long _byMs;
    private int _era;
    private long _firstSeq;
    private long _lastSeq;

    // Tickets of runs that were ready before the rewind are scanned first. _firedLeft counts those still to scan, and
    // _firedToMs is the timing wheel's time before the rewind.
    private long _firedLeft;
    private long _firedToMs;
    private int _nextSchedule = AllPlanned;

    /// <summary>Whether any tickets or schedules remain to be scanned.</summary>
    public bool IsUnfinished => runs.Wheel.IsDisplaced || _nextSchedule != AllPlanned;

    /// <summary>
    /// Whether a run without a row is still ready although its due time is now in the future. This is the case if it
    /// became ready before the rewind and the scan has not reached it yet.
    /// </summary>
    public bool IsStillReady(in Ticket run) =>
        _firedLeft > 0 && run.Seq <= _lastSeq && run.Due <= _firedToMs && !_rescheduled[run.Seq];

    /// <summary>Starts the scan after a rewind. Call <see cref="ContinueScan"/> until it finishes.</summary>
    /// <param name="byMs">How far the clock was rewound.</param>
    /// <param name="ended">The clock era before the rewind, and the sequence number of that era's first run.</param>
    public void Begin(long byMs, (int Era, long FirstSeq) ended)
    {
        Invariant.Holds(!IsUnfinished);
        (_byMs, (_era, _firstSeq), _lastSeq) = (byMs, ended, runs.LastSeq);
        var fired = new TicketList(pool);
        ready.Drain(fired);
        (_firedLeft, _firedToMs) = (fired.Count, runs.Wheel.Time);
        runs.Wheel.Rewind(Math.Min(runs.Wheel.Time, entry.ClockMs), fired);
        _nextSchedule = 0;

        // Runs behind the head of an ordered key are put back at once, so that no new run can get between them.
        var ordered = new TicketList(pool);
        ready.DrainOrdered(ordered);
        var noLongerDue = new List<long>();
        while (ordered.Count > 0)
        {
            var ticket = ordered.RemoveFirst();
            if (runs.IsReadyFor(in ticket) && ready.IsBehindHead(in ticket) && !ReinsertFired(in ticket))
            {
                noLongerDue.Add(ticket.Seq);
            }
        }

        noLongerDue.ForEach(seq => ready.ReleaseHead(seq, isForced: false));
    }

    /// <summary>
    /// Continues the scan of tickets and schedules after a rewind. Returns false if this log entry's work budget ran
    /// out before the scan finished.
    /// </summary>
    public bool ContinueScan()
    {
        while (runs.Wheel.IsDisplaced)
        {
            if (!entry.TrySpend(1))
            {
                return false;
            }

            runs.Wheel.TryTakeDisplaced(out var ticket);
            if (_firedLeft == 0)
            {
                PutBack(in ticket);
                continue;
            }

            if (runs.IsReadyFor(in ticket) && !ReinsertFired(in ticket))
            {
                ready.ReleaseHead(ticket.Seq, isForced: false);
            }

            _firedLeft--;
            if (_firedLeft == 0)
            {
                _rescheduled.Dispose();
                _rescheduled = new SeqBits();
            }
        }

        return PlanSchedules();
    }

    public void SerializeFields(ref SnapshotFields fields)
    {
        _byMs = fields.Serialize(_byMs);
        _era = fields.Serialize(_era);
        _firstSeq = fields.Serialize(_firstSeq);
        _lastSeq = fields.Serialize(_lastSeq);
        _firedLeft = fields.Serialize(_firedLeft);
        _firedToMs = fields.Serialize(_firedToMs);
        _nextSchedule = fields.Serialize(_nextSchedule);
        fields.Serialize(_rescheduled);
    }

    public void Dispose() => _rescheduled.Dispose();

    private bool PlanSchedules()
    {
        while (_nextSchedule != AllPlanned)
        {
            if (!entry.TrySpend(Limits.UnitsPerOccurrence))
            {
                return false;
            }

            var slot = schedules.Next(_nextSchedule);
            _nextSchedule = slot < 0 ? AllPlanned : slot + 1;
            if (slot >= 0)
            {
                schedules.Replan(slot, _era);
            }
        }

        return true;
    }

    // Returns whether the run is still ready.
    private bool ReinsertFired(in Ticket ticket)
    {
        var queue = queues[ticket.Queue];
        if (ticket.Due <= entry.ClockMs)
        {
            ready.PutBack(queue, in ticket);
            return true;
        }

        var hasRow = runs.TryGetSlot(ticket.Seq, out var slot);
        if (hasRow ? runs[slot].DelayEra == RunRow.Immediate || runs[slot].DelayEra == _era : StaysReady(in ticket))
        {
            // The run's due time moves back with the clock, so add a row to override the stale time in its stored
            // record. A plain run submitted without a delay needs no row, because it is ready regardless of that time.
            if (!hasRow && (ticket.Basis == DueTimeBase.Delay || !ticket.IsPlain))
            {
                (slot, hasRow) = (runs.AddRow(in ticket, RunState.Ready), true);
            }

            if (hasRow)
            {
                RewindRow(slot, ticket.Due);
            }

            ready.PutBack(queue, ticket.At(Math.Max(0, ticket.Due - _byMs)));
            return true;
        }

        // If the run has a row, use the row's ticket, so that the timing wheel delivers it individually. Only runs
        // without a row may be delivered in bulk.
        var waiting = hasRow ? runs[slot].Ticket : ticket;
        if (!ready.TryLeaveOrder(queue, in ticket))
        {
            ready.Leave(queue, ticket.IsPlain ? ReadyRuns.NoKey : ready.KeyOf(queue, ticket.Seq));
        }

        queues.CountScheduled(queue, ticket.Due, 1);
        if (hasRow)
        {
            runs.MarkScheduled(slot);
        }
        else if (runs.ScheduleOf(ticket.Seq) != 0)
        {
            // This run needs a row in the run table, because a schedule run without one is assumed to be ready.
            runs.AddRow(in ticket, RunState.Scheduled);
        }
        else
        {
            _rescheduled.Set(ticket.Seq);
        }

        runs.Wheel.PutBack(in waiting);
        return false;
    }

    private bool StaysReady(in Ticket ticket) => ticket.Basis == DueTimeBase.Now || IsDelayInRewoundEra(in ticket);

    private bool IsDelayInRewoundEra(in Ticket ticket) =>
        ticket.Basis == DueTimeBase.Delay && ticket.Seq >= _firstSeq && ticket.Seq <= _lastSeq;

    private void PutBack(in Ticket ticket)
    {
        if (ticket.Kind is TicketKind.Job or TicketKind.Retry)
        {
            if (!TryRewindDelay(in ticket))
            {
                runs.Wheel.PutBack(in ticket);
            }

            return;
        }

        // A completed backfill's cleanup timer is relative, so it moves back with the clock. All other timers are
        // absolute and stay unchanged.
        runs.Wheel.PutBack(ticket.Kind == TicketKind.DoneBackfill
            ? ticket.At(Math.Max(ticket.Due - _byMs, runs.Wheel.Time + 1))
            : ticket);
    }

    /// <summary>
    /// Moves a run's due time back by the size of the rewind if it was computed from a delay while the clock was wrong.
    /// Otherwise returns false.
    /// </summary>
    private bool TryRewindDelay(in Ticket ticket)
    {
        var hasRow = runs.TryGetSlot(ticket.Seq, out var slot);
        if (!runs.Live[ticket.Seq] || ticket.Due == Ticket.DueMax
            || !(hasRow ? runs[slot].DelayEra == _era && runs.IsWaitingFor(in ticket) : IsDelayInRewoundEra(in ticket)))
        {
            return false;
        }

        var queue = queues[ticket.Queue];
        queues.CountScheduled(queue, ticket.Due, -1);
        slot = hasRow ? slot : runs.AddRow(in ticket, RunState.Scheduled);
        RewindRow(slot, ticket.Due);
        var moved = runs[slot].Ticket;
        if (moved.Due > runs.Wheel.Time)
        {
            queues.CountScheduled(queue, moved.Due, 1);
            runs.Wheel.PutBack(in moved);
        }
        else
        {
            runs.MarkReady(slot);
            ready.Add(queue, in moved);
        }

        return true;
    }

    private void RewindRow(int slot, long dueMs)
    {
        ref var row = ref runs.Change(slot);
        row.DueMs = Math.Max(0, dueMs - _byMs);
        row.FirstDueMs = Math.Min(row.FirstDueMs, row.DueMs);

        // Tag the delay with the new era, in case the clock is still wrong and is rewound again.
        row.DelayEra = row.DelayEra == RunRow.Immediate ? RunRow.Immediate : entry.Era;
        runs.StartDeadlines.Arm(slot);
    }
}
