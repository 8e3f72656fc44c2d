namespace Sched.Wheel;

/// <summary>
/// Holds all of the cluster's tickets until they are due: a hierarchical timing wheel with four tiers (milliseconds,
/// minutes, hours, days). Each bucket is an append-only list of 16-byte tickets, with no per-ticket object, pointer or
/// search. A bucket's tickets cascade to lower tiers ahead of time; for example, an hour's bucket is emptied during the
/// hour before.
/// </summary>
/// <remarks>
/// Plain jobs due exactly on the minute ("aligned" jobs) often come in large numbers. They have their own minute
/// buckets, and move from there into lists by queue and priority (<see cref="MinuteBuckets"/>).
/// </remarks>
public sealed unsafe partial class TimingWheel : IDisposable
{
    private const int Milliseconds = 0;
    private const int Minutes = 1;
    private const int Hours = 2;
    private const int Days = 3;
    private const int Tiers = 4;

    private const long MinuteMs = 60_000;
    private const long HourMs = 60 * MinuteMs;
    private const long DayMs = 24 * HourMs;

    // The range of the millisecond, minute and hour tiers. Each is a whole number of the next tier's buckets, so that
    // no bucket is split between two tiers. Each range fits its ring: 2 minutes in 131,072 millisecond buckets, 68
    // hours in 4,096 minute buckets, and 170 days in 4,096 hour buckets. The 16,384 day buckets cover every possible
    // due time.
    private const int ReachMinutes = 2;
    private const int ReachHours = 68;
    private const int ReachDays = 170;

    private const int MaxQueueLook = 256;

    private readonly ChunkPool _pool;
    private readonly SeqBits _live;
    private readonly Ring _milliseconds;
    private readonly Ring _minutes;
    private readonly Ring _hours;
    private readonly Ring _days;
    private readonly Ring _alignedMinutes;
    private readonly Ring[] _tiers;
    private readonly Ring[] _tiersOfAligned;

    // The cascade plans of the upper tiers. They are ordered lowest tier first, because for the same due time a lower
    // tier holds the tickets that were inserted earlier.
    private readonly CascadePlan[] _owed;

    // The jobs that are due exactly on the current or next minute boundary. Even and odd minutes use separate fields.
    private readonly MinuteBuckets _sortedEven;
    private readonly MinuteBuckets _sortedOdd;
    private readonly TicketList _handedOver;

    // Runs whose on-the-minute ticket was replaced by another ticket. The old ticket is dropped when its bucket
    // cascades.
    private readonly SortedSet<long> _superseded = [];

    // The minute, hour and day that contain Time + 1.
    private long _minute;
    private long _hour;
    private long _day;

    private bool _isPartlyFired;
    private bool _isAdvancing;

    public TimingWheel(ChunkPool pool, SeqBits live)
    {
        _pool = pool;
        _live = live;
        _milliseconds = new Ring(pool, 1, 131_072);
        _minutes = new Ring(pool, MinuteMs, 4_096);
        _hours = new Ring(pool, HourMs, 4_096);
        _days = new Ring(pool, DayMs, 16_384);
        _alignedMinutes = new Ring(pool, MinuteMs, 4_096);
        _tiers = [_milliseconds, _minutes, _hours, _days];
        _tiersOfAligned = [_milliseconds, _alignedMinutes, _hours, _days];
        _owed = [new(_alignedMinutes), new(_minutes), new(_hours), new(_days)];
        _sortedEven = new MinuteBuckets(pool);
        _sortedOdd = new MinuteBuckets(pool);
        _handedOver = new TicketList(pool);
        _displaced = new TicketList(pool);
    }

    /// <summary>
    /// Everything due up to this time has fired. While tickets are firing, this is 1 ms before their due time.
    /// </summary>
    public long Time { get; private set; }

    /// <summary>Number of tickets, including cancelled tickets that have not been dropped yet.</summary>
    public long Count { get; private set; }

    /// <summary>
    /// The next time at which <see cref="Advance"/> has work: a ticket to fire or a cascade step. <c>Time + 1</c> if it
    /// stopped mid-bucket; <see cref="long.MaxValue"/> if the wheel is empty.
    /// </summary>
    public long NextDue
    {
        get
        {
            var next = NextToFire;
            foreach (var steps in _owed)
            {
                next = Math.Min(next, steps.NextTime(Time));
            }

            return next;
        }
    }

    public void Insert(in Ticket ticket)
    {
        Invariant.Holds(ticket.Due > Time);
        Count++;
        if (IsDisplaced)
        {
            // During a rewind, queue the ticket behind the displaced tickets to preserve insertion order.
            _displaced.Append(in ticket);
            return;
        }

        Place(in ticket, Tiers);
    }

    /// <summary>
    /// Withdraws a waiting ticket whose run is no longer live. Most tickets need no action, because they are checked
    /// individually when they fire. But on-the-minute tickets are delivered as whole lists, so their list's live count
    /// must be updated now.
    /// </summary>
    public void Withdraw(in Ticket ticket)
    {
        Invariant.Holds(ticket.Due > Time);
        if (IsInSortedList(in ticket))
        {
            SortedAt(ticket.Due / MinuteMs).Withdraw(in ticket);
        }
    }

    /// <summary>
    /// Marks a live run's ticket as replaced. Usually a no-op, because the sink drops stale tickets when they fire.
    /// Minute-aligned tickets are delivered as whole lists, so their list's live count must be decremented here.
    /// </summary>
    public void Supersede(in Ticket ticket)
    {
        Invariant.Holds(ticket.Due > Time);
        if (IsInSortedList(in ticket))
        {
            SortedAt(ticket.Due / MinuteMs).Withdraw(in ticket);
        }
        else if (IsForWholeMinute(in ticket))
        {
            _superseded.Add(ticket.Seq);
        }
    }

    /// <summary>
    /// Returns whether a previously inserted ticket has yet to fire. Normally this only compares its due time with the
    /// wheel's time. If only some of the tickets with that due time have fired, the rest of the bucket is searched, at
    /// about a nanosecond per ticket.
    /// </summary>
    public bool Holds(in Ticket ticket)
    {
        if (!_isPartlyFired || ticket.Due != Time + 1)
        {
            return ticket.Due > Time;
        }

        return IsInSortedList(in ticket) || _milliseconds.Bucket(ticket.Due).Has(ticket.Seq);
    }

    /// <summary>
    /// Writes the distinct queue IDs of the next 256 tickets to fire, and returns their count. Returns 0 if a cascade
    /// step is due before any ticket.
    /// </summary>
    public int NextQueues(Span<uint> queues)
    {
        var next = NextDue;
        if (next != NextToFire || next == long.MaxValue)
        {
            return 0;
        }

        var found = next % MinuteMs == 0 ? SortedAt(next / MinuteMs).AddQueues(queues, 0, MaxQueueLook) : 0;
        var tickets = new TicketList.Enumerator(in _milliseconds.Bucket(next));
        for (var left = MaxQueueLook; left > 0 && tickets.MoveNext(); left--)
        {
            found = AddDistinct(queues, found, tickets.Current);
        }

        return found;
    }

    public void Dispose()
    {
        // Return the chunks, because the pool outlives the wheel when an engine reloads its state. At process exit the
        // pool may already be disposed.
        if (!_pool.IsDisposed)
        {
            Clear();
        }

        _milliseconds.Dispose();
        _minutes.Dispose();
        _hours.Dispose();
        _days.Dispose();
        _alignedMinutes.Dispose();
        _sortedEven.Dispose();
        _sortedOdd.Dispose();
    }

    private long NextToFire
    {
        get
        {
            var next = _milliseconds.FirstUnit(Time + 1);
            next = SortedAt(_minute + 1).IsEmpty ? next : Math.Min(next, (_minute + 1) * MinuteMs);
            return SortedAt(_minute).IsEmpty ? next : Time + 1;
        }
    }

    private MinuteBuckets SortedAt(long minute) => minute % 2 == 0 ? _sortedEven : _sortedOdd;

    private bool IsInSortedList(in Ticket ticket) =>
        IsForWholeMinute(in ticket)
        && ticket.Due / MinuteMs <= _minute + 1
        && SortedAt(ticket.Due / MinuteMs).Has(in ticket);

    // Whether a ticket is a plain job due exactly on the minute. Such tickets are delivered in bulk, as whole lists.
    // Retries and jobs with their own options are excluded because they need individual checks.
    private static bool IsForWholeMinute(in Ticket ticket) =>
        ticket.IsPlain && ticket.Kind == TicketKind.Job && ticket.Due % MinuteMs == 0;

    // Whether a ticket goes into the on-the-minute lists. Those lists fire first, so a ticket cannot be added to them
    // once its due time has started firing.
    private bool IsAligned(in Ticket ticket) =>
        IsForWholeMinute(in ticket) && !(_isPartlyFired && ticket.Due == Time + 1);

    private int AddDistinct(Span<uint> queues, int found, in Ticket ticket)
    {
        if (found == queues.Length || IsDead(in ticket) || queues[..found].Contains(ticket.Queue))
        {
            return found;
        }

        queues[found] = ticket.Queue;
        return found + 1;
    }

    /// <summary>
    /// Moves a ticket below the given tier. Picks the highest tier where the bucket for its due time is not empty, so
    /// that it cannot overtake earlier tickets with the same due time. If all are empty, picks the lowest tier that can
    /// hold it.
    /// </summary>
    private void Place(in Ticket ticket, int belowTier)
    {
        var due = ticket.Due;
        var isAligned = IsAligned(in ticket);
        var tiers = isAligned ? _tiersOfAligned : _tiers;
        var lowest = LowestTier(due);
        Invariant.Holds(lowest < belowTier);
        var tier = belowTier - 1;
        while (tier > lowest && !tiers[tier].Has(UnitOf(tier, due)))
        {
            tier--;
        }

        if (isAligned && tier == Milliseconds)
        {
            SortedAt(due / MinuteMs).Append(in ticket);
        }
        else
        {
            tiers[tier].Append(UnitOf(tier, due), in ticket);
        }
    }

    private int LowestTier(long due)
    {
        if (due / MinuteMs < _minute + ReachMinutes)
        {
            return Milliseconds;
        }

        if (due / HourMs < _hour + ReachHours)
        {
            return Minutes;
        }

        return due / DayMs < _day + ReachDays ? Hours : Days;
    }

    private static long UnitOf(int tier, long due) => tier switch
    {
        Milliseconds => due,
        Minutes => due / MinuteMs,
        Hours => due / HourMs,
        _ => due / DayMs,
    };

    private bool IsDead(in Ticket ticket) =>
        ticket.Kind is TicketKind.Job or TicketKind.Retry or TicketKind.StartDeadline && !_live[ticket.Seq];

    private bool IsSuperseded(in Ticket ticket) =>
        _superseded.Count > 0 && IsForWholeMinute(in ticket) && _superseded.Remove(ticket.Seq);

    private void MoveTo(long time)
    {
        Invariant.Holds(time >= Time);
        if (time > Time)
        {
            _isPartlyFired = false;
        }

        SetTime(time);
        _owed[0].MoveTo(_minute);
        _owed[Minutes].MoveTo(_minute);
        _owed[Hours].MoveTo(_hour);
        _owed[Days].MoveTo(_day);
    }

    private void SetTime(long time)
    {
        Time = time;
        _minute = (time + 1) / MinuteMs;
        _hour = (time + 1) / HourMs;
        _day = (time + 1) / DayMs;
    }

    private void Clear()
    {
        foreach (var tier in _tiers)
        {
            tier.Clear();
        }

        _alignedMinutes.Clear();
        _sortedEven.Clear();
        _sortedOdd.Clear();
        _superseded.Clear();
        _displaced.Clear();
        Count = 0;
        _isPartlyFired = false;
        (_sweptRing, _sweptUnit) = (0, 0);
    }
}
