namespace Sched.Engine;

/// <summary>
/// Holds stats for either queues or namespaces, with a row for each one that has had any activity. Stats for completed
/// hours and days are written to the store.
/// </summary>
internal sealed class StatsTable(ApplyContext entry, EntryReads reads, PeriodOwner kind) : IDisposable
{
    private const long HourKeptMs = 7 * 24 * StatsRow.HourMs;
    private const long DayKeptMs = 5 * 7 * 24 * StatsRow.HourMs;

    private readonly PagedTable<StatsRow> _rows = new();

    public long Bytes => _rows.Bytes;

    /// <summary>
    /// Returns a writable reference to the stats of a queue or namespace, after writing any completed hour or day to
    /// the store.
    /// </summary>
    public ref StatsRow this[uint owner]
    {
        get
        {
            var (slot, quarter) = ((int)owner - 1, entry.ClockMs / StatsRow.QuarterMs);
            if (!IsInUse(slot))
            {
                _rows.Restore(slot, new StatsRow { SinceMs = entry.ClockMs });
                _rows[slot].Begin(quarter);
            }
            else if (_rows.Peek(slot).Quarter != quarter)
            {
                Close(owner, quarter);
                _rows[slot].Begin(quarter);
            }

            return ref _rows[slot];
        }
    }

    public StatsView ViewOf(uint owner)
    {
        var slot = (int)owner - 1;
        if (!IsInUse(slot))
        {
            return default;
        }

        ref readonly var row = ref _rows.Peek(slot);
        return new StatsView(row.SinceMs, row.SucceededMs, row.Now, row.Recent(entry.ClockMs / StatsRow.HourMs));
    }

    /// <summary>The number of jobs started in the current and previous hour.</summary>
    public long RecentStarts(uint owner) => IsInUse((int)owner - 1)
        ? _rows.Peek((int)owner - 1).RecentStarts(entry.ClockMs / StatsRow.HourMs)
        : 0;

    /// <summary>
    /// Returns the partial stats for the current hour and day; empty if the queue or namespace has had no activity.
    /// </summary>
    public PeriodRecord[] OpenPeriods(uint owner) =>
        IsInUse((int)owner - 1) ? [HourOf(owner), DayOf(owner)] : [];

    /// <summary>Clears the stats of a queue or namespace, so that its ID can be reused.</summary>
    public void Forget(uint owner)
    {
        if (IsInUse((int)owner - 1))
        {
            _rows.Remove((int)owner - 1);
        }
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_rows);

    public void Dispose() => _rows.Dispose();

    private bool IsInUse(int slot) => slot < _rows.SlotCount && _rows.Peek(slot).QuarterNumber > 0;

    private void Close(uint owner, long quarter)
    {
        ref readonly var row = ref _rows.Peek((int)owner - 1);
        if (row.Hour != quarter / PeriodStats.QuartersPerHour)
        {
            reads.Put(HourOf(owner));
            entry.Spend(Limits.UnitsPerOutcome);
        }

        if (row.Day != quarter / StatsRow.QuartersPerDay)
        {
            reads.Put(DayOf(owner));
            entry.Spend(Limits.UnitsPerOutcome);
        }
    }

    private PeriodRecord HourOf(uint owner)
    {
        ref readonly var row = ref _rows.Peek((int)owner - 1);
        return Record(owner, PeriodLength.Hour, row.Hour, HourKeptMs, row.OpenHour());
    }

    private PeriodRecord DayOf(uint owner)
    {
        ref readonly var row = ref _rows.Peek((int)owner - 1);
        return Record(owner, PeriodLength.Day, row.Day, DayKeptMs, row.OpenDay());
    }

    private PeriodRecord Record(uint owner, PeriodLength length, int number, long keptMs, PeriodStats stats) =>
        new(new PeriodKey(kind, owner, length, number), entry.SteadyMs + keptMs, stats.Write());
}
