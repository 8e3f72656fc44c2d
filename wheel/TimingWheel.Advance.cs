namespace Sched.Wheel;

// Advances the wheel, jumping directly to the next time that has work.
public sealed unsafe partial class TimingWheel
{
    /// <summary>
    /// Fires everything due up to <paramref name="toMs"/>, ordered by due time, then by insertion. Firing, moving or
    /// dropping a ticket costs one work unit. If the budget runs out, it stops, possibly mid-bucket; <see cref="Time"/>
    /// is then the last fully processed time, and the next call continues there. Otherwise <see cref="Time"/> is
    /// <paramref name="toMs"/>. Returns the units used.
    /// </summary>
    public int Advance(long toMs, int maxUnits, IDueSink sink)
    {
        Invariant.Holds(toMs >= Time);
        Invariant.Holds(toMs <= Ticket.MaxDue);
        Invariant.Holds(maxUnits >= 0);
        Invariant.Holds(!_isAdvancing);
        _isAdvancing = true;
        var used = AdvanceTo(toMs, maxUnits, sink);
        _isAdvancing = false;
        Invariant.Holds(used <= maxUnits);
        Invariant.Holds(used == maxUnits || Time == toMs);
        return used;
    }

    private int AdvanceTo(long toMs, int maxUnits, IDueSink sink)
    {
        var used = 0;
        for (var next = NextDue; next <= toMs; next = NextDue)
        {
            MoveTo(next - 1);
            if (used == maxUnits)
            {
                return used;
            }

            // Fire due tickets first, so that a cascade step at the same time does not delay them.
            used += DeliverNext(maxUnits - used, sink);
            used += FireNext(maxUnits - used, sink);
            used += MoveOwed(maxUnits - used);
        }

        MoveTo(toMs);
        return used;
    }

    /// <summary>
    /// Delivers the per-queue lists of tickets that are due exactly at the start of the current minute. Each list costs
    /// one work unit. Returns the number of units used.
    /// </summary>
    private int DeliverNext(int maxUnits, IDueSink sink)
    {
        var lists = SortedAt(_minute);
        var used = 0;
        while (used < maxUnits && !lists.IsEmpty)
        {
            Invariant.Holds(Time + 1 == _minute * MinuteMs);
            lists.RemoveFirst(_handedOver, out var queue, out var priority, out var live);
            Count -= _handedOver.Count;
            used++;
            if (live == 0)
            {
                _handedOver.Clear();
                continue;
            }

            _isPartlyFired = true;
            sink.OnTicketsDueTogether(queue, priority, _handedOver, live);
            Invariant.Holds(_handedOver.Count == 0);
        }

        return used;
    }

    private int FireNext(int maxUnits, IDueSink sink)
    {
        var ring = _milliseconds;
        var time = Time + 1;
        var used = 0;
        while (used < maxUnits && ring.Has(time))
        {
            // Remove the ticket before calling the sink, because the sink may insert into the same bucket.
            var ticket = ring.RemoveFirst(time);
            Invariant.Holds(ticket.Due == time);
            Count--;
            used++;
            if (!IsDead(in ticket))
            {
                _isPartlyFired = true;
                sink.OnTicketDue(in ticket);
            }
        }

        return used;
    }

    /// <summary>
    /// Runs the cascade steps that are due in the next millisecond. Lower tiers go first to preserve insertion order,
    /// because their tickets were inserted before higher-tier tickets with the same due time. Returns the number of
    /// work units used.
    /// </summary>
    private int MoveOwed(int maxUnits)
    {
        var used = 0;
        for (var i = 0; i < _owed.Length; i++)
        {
            while (used < maxUnits && _owed[i].NextTime(Time) == Time + 1)
            {
                used += MoveStep(_owed[i], Math.Max(i, Minutes), maxUnits - used);
            }
        }

        return used;
    }

    private int MoveStep(CascadePlan steps, int tier, int maxUnits)
    {
        var tickets = (int)Math.Min(steps.LeftInStep, maxUnits);
        Invariant.Holds(tickets > 0);
        for (var left = tickets; left > 0; left--)
        {
            var ticket = steps.Take();
            if (IsSuperseded(in ticket) || IsDead(in ticket))
            {
                Count--;
            }
            else
            {
                Place(in ticket, tier);
            }
        }

        return tickets;
    }
}
