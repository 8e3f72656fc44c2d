using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Occurrences that have fired, and whose runs wait for their due time or for schedule capacity.</summary>
internal sealed class WaitingOccurrences(
    ApplyContext entry, RunTable runs, RunHistory history, ScheduleTimers timers, ScheduleHistory outcomes)
{
    private readonly SortedSet<WaitingOccurrence> _waiting = [];

    public int Count => _waiting.Count;

    /// <summary>Buffers an occurrence until it is due and its schedule has capacity.</summary>
    public void Add(ref ScheduleRow row, in WaitingOccurrence occurrence)
    {
        Invariant.Holds(row.Seq == occurrence.Schedule);
        _waiting.Add(occurrence);
        row.Waiting++;
        timers.Set(in row, in occurrence);
    }

    /// <summary>Whether a waiting occurrence was due by the given time.</summary>
    public bool HasDue(in ScheduleRow row, long dueMs) => row.Waiting > 0 && Of(in row).Min.Ticket.Due <= dueMs;

    /// <summary>Whether a waiting occurrence is due at exactly the given time.</summary>
    public bool HasDueAt(in ScheduleRow row, long dueMs)
    {
        var first = WaitingOccurrence.FirstOf(row.Seq) with { Ticket = default(Ticket).At(dueMs) };
        return row.Waiting > 0
            && _waiting.GetViewBetween(first, first with { FireTimeMs = long.MaxValue }).Min.Schedule == row.Seq;
    }

    /// <summary>Dequeues a schedule's first waiting occurrence, if it was due by the given time.</summary>
    public bool TryTake(ref ScheduleRow row, out WaitingOccurrence first, long dueMs = long.MaxValue)
    {
        first = default;
        if (!HasDue(in row, dueMs))
        {
            return false;
        }

        first = Of(in row).Min;
        Invariant.Holds(first.Schedule == row.Seq);
        _waiting.Remove(first);
        row.Waiting--;
        entry.Spend(Limits.UnitsPerOccurrence);
        return true;
    }

    /// <summary>Releases the resources of a waiting occurrence that will not run.</summary>
    public void Release(in WaitingOccurrence occurrence)
    {
        history.UnpinRecord(occurrence.Seq);
        runs.ReleasePolicy(occurrence.OptionRow.Options.Policy);
    }

    /// <summary>Releases an occurrence that will not run, and records why.</summary>
    public void Drop(ref ScheduleRow row, in WaitingOccurrence occurrence, ScheduleOutcome outcome)
    {
        Release(in occurrence);
        outcomes.AddDropped(ref row, outcome, in occurrence);
    }

    /// <summary>Drops the waiting occurrences that were due by the given time.</summary>
    public void DropAll(ref ScheduleRow row, ScheduleOutcome outcome, long dueMs = long.MaxValue)
    {
        while (TryTake(ref row, out var waiting, dueMs))
        {
            Drop(ref row, in waiting, outcome);
        }
    }

    /// <summary>Sets the timers again after a clock rewind, because the due times may now be in the future.</summary>
    public void SetTimers(in ScheduleRow row)
    {
        if (row.Waiting > 0)
        {
            foreach (var waiting in Of(in row))
            {
                timers.Set(in row, in waiting);
            }
        }
    }

    /// <summary>
    /// Drops waiting occurrences that are now in the future and will fire again, so that they are counted only once.
    /// </summary>
    public void RemoveFuture(ref ScheduleRow row, FiredRanges fired)
    {
        if (row.Waiting == 0 || row.IsBackfill)
        {
            return;
        }

        var ranges = fired.Of(row.Seq, entry.ClockMs);
        var afterMs = Math.Max(entry.ClockMs, outcomes.Of(in row).ProcessedMs);
        foreach (var waiting in Of(in row).Where(waiting => waiting.FireTimeMs > afterMs).ToArray())
        {
            if (!Array.Exists(ranges, range => range.Contains(waiting.FireTimeMs)))
            {
                _waiting.Remove(waiting);
                row.Waiting--;
                Release(in waiting);
            }
        }
    }

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.SerializeLargeList(_waiting, default, SerializeWaiting, Restore);

    private static WaitingOccurrence SerializeWaiting(ref SnapshotFields fields, WaitingOccurrence waiting) => new(
        fields.Serialize(waiting.Schedule),
        fields.Serialize(waiting.FireTimeMs),
        fields.Serialize(waiting.Ticket),
        fields.SerializeRow(waiting.OptionRow),
        fields.Serialize(waiting.IsLate));

    private void Restore(WaitingOccurrence waiting)
    {
        _waiting.Add(waiting);
        history.PinRecord(waiting.Seq);
    }

    private SortedSet<WaitingOccurrence> Of(in ScheduleRow row) =>
        _waiting.GetViewBetween(WaitingOccurrence.FirstOf(row.Seq), WaitingOccurrence.FirstOf(row.Seq + 1));
}
