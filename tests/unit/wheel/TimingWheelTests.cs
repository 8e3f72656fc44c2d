using System.Buffers;
using Sched.Wheel;
using Xunit;

namespace Sched.Tests.Wheel;

/// <summary>One test per timing wheel rule. The property tests cover combinations of rules.</summary>
public sealed class TimingWheelTests : IDueSink, IDisposable
{
    private const long MinuteMs = WheelOperation.MinuteMs;
    private const long DayMs = WheelOperation.DayMs;

    private readonly ChunkPool _pool = new();
    private readonly SeqBits _live = new();
    private readonly TimingWheel _wheel;
    private readonly List<long> _fired = [];

    public TimingWheelTests() => _wheel = new TimingWheel(_pool, _live);

    void IDueSink.OnTicketDue(in Ticket ticket) => _fired.Add(ticket.Seq);

    void IDueSink.OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live)
    {
        while (tickets.TryPeek(out _))
        {
            _fired.Add(tickets.RemoveFirst().Seq);
        }
    }

    public void Dispose()
    {
        _wheel.Dispose();
        _live.Dispose();
        _pool.Dispose();
    }

    [Fact]
    public void Stopping_inside_a_bucket_leaves_the_time_before_its_due_time()
    {
        Insert(due: 5, 1, 2, 3);

        Assert.Equal(2, _wheel.Advance(10, 2, this));
        Assert.Equal(4, _wheel.Time);
        Assert.Equal(5, _wheel.NextDue);
        Assert.False(_wheel.Holds(TicketOf(2, 5)));
        Assert.True(_wheel.Holds(TicketOf(3, 5)));

        Insert(due: 5, 4);
        Assert.Equal(2, _wheel.Advance(10, 100, this));
        Assert.Equal(10, _wheel.Time);
        Assert.Equal([1, 2, 3, 4], _fired);
    }

    [Fact]
    public void An_interrupted_step_continues_where_it_stopped()
    {
        const long due = (5 * MinuteMs) + 7;
        Insert(due, 1, 2, 3);

        const long step = (4 * MinuteMs) + (MinuteMs / 2);
        Assert.Equal(step, _wheel.NextDue);
        Assert.Equal(2, _wheel.Advance(due, 2, this));
        Assert.Equal(step - 1, _wheel.Time);
        Assert.Equal(step, _wheel.NextDue);

        // Ticket 3 has not been cascaded out of the minute tier yet, and ticket 4, inserted now, must still fire after
        // it.
        Insert(due, 4);
        Assert.Equal(2 + 4, _wheel.Advance(due, 100, this));
        Assert.Equal([1, 2, 3, 4], _fired);
    }

    [Fact]
    public void A_cancelled_job_is_dropped_when_it_is_found_and_costs_a_unit()
    {
        Insert(due: 5, 1, 2);
        Insert(due: 10 * MinuteMs, 3);
        _live.Clear(1);
        _live.Clear(3);

        Assert.Equal(2, _wheel.Advance(5, 100, this));
        Assert.Equal(1, _wheel.Advance(20 * MinuteMs, 100, this));
        Assert.Equal([2], _fired);
        Assert.Equal(0, _wheel.Count);
    }

    [Fact]
    public void A_sweep_frees_cancelled_timers_and_keeps_the_order_of_the_others()
    {
        long[] days = [1, 3, 40, 300];
        var seqs = Enumerable.Range(1, 40_000).Select(static seq => (long)seq).ToArray();
        Array.ForEach(seqs, seq => Insert(days[seq % days.Length] * DayMs, seq));
        var bytes = _pool.BytesInUse;
        Array.ForEach([.. seqs.Where(static seq => seq % 1_000 > 3)], seq => _live.Clear(seq));

        _wheel.Sweep(static (in Ticket ticket) => ticket.Seq != 1_000);

        Assert.Equal(159, _wheel.Count);
        Assert.True(_pool.BytesInUse < bytes / 20, $"{bytes} bytes became {_pool.BytesInUse}");
        _wheel.Advance(400 * DayMs, int.MaxValue, this);
        Assert.Equal(seqs.Where(static seq => seq % 1_000 <= 3 && seq != 1_000).OrderBy(seq => days[seq % 4]), _fired);
    }

    [Fact]
    public void Only_tickets_of_runs_need_a_live_bit()
    {
        _wheel.Insert(Ticket.Create(9, 0, 3 * MinuteMs, 0, 0, TicketKind.Schedule, isPlain: false));

        _wheel.Advance(DayMs, 100, this);
        Assert.Equal([9], _fired);
    }

    [Fact]
    public void Empty_years_take_one_step()
    {
        Insert(Ticket.MaxDue, 1);

        // The ticket costs one work unit for each move from the day tier down to the millisecond tier, and one to fire.
        // Skipping empty days costs nothing.
        Assert.InRange(_wheel.Advance(Ticket.MaxDue, 100, this), 2, 4);
        Assert.Equal([1], _fired);
        Assert.Equal(Ticket.MaxDue, _wheel.Time);
    }

    [Theory]
    [InlineData(1, 200_000)]
    [InlineData(MinuteMs, 4_400)]
    [InlineData(60 * MinuteMs, 4_400)]
    [InlineData(DayMs, 12_000)]
    public void The_farthest_unit_of_a_tier_does_not_collide_with_the_nearest(long unitMs, int units)
    {
        _wheel.Advance((3 * DayMs) - 1, 1, this);
        for (var i = 0; i < units; i++)
        {
            Insert((3 * DayMs) + (i * unitMs), i + 1);
        }

        _wheel.Advance(Ticket.MaxDue, int.MaxValue, this);
        Assert.Equal(Enumerable.Range(1, units).Select(seq => (long)seq), _fired);
    }

    [Fact]
    public void An_advance_without_work_units_stops_before_the_next_due_time()
    {
        Insert(due: 500, 1);

        Assert.Equal(0, _wheel.Advance(1_000, 0, this));
        Assert.Equal(499, _wheel.Time);
        Assert.Empty(_fired);
    }

    [Fact]
    public void NextQueues_lists_each_queue_once_and_only_when_a_ticket_fires_next()
    {
        Span<uint> queues = stackalloc uint[4];
        Assert.Equal(0, _wheel.NextQueues(queues));

        Insert(due: 3 * MinuteMs, 1);
        Assert.Equal(0, _wheel.NextQueues(queues));

        _live.Set(11);
        _live.Set(12);
        _wheel.Insert(Ticket.Create(11, 7, 100, 0, 0, TicketKind.Job, isPlain: true));
        _wheel.Insert(Ticket.Create(12, 8, 100, 0, 0, TicketKind.Job, isPlain: true));
        _wheel.Insert(Ticket.Create(13, 9, 100, 0, 0, TicketKind.Job, isPlain: true));
        _wheel.Insert(Ticket.Create(12, 8, 100, 0, 0, TicketKind.Job, isPlain: true));
        Assert.Equal(2, _wheel.NextQueues(queues));
        Assert.Equal([7, 8], queues[..2].ToArray());
        Assert.Equal(1, _wheel.NextQueues(queues[..1]));
    }

    [Fact]
    public void AddFirst_returns_runs_in_firing_order_up_to_the_capacity()
    {
        Insert(due: 20, 4, 5);
        Insert(due: 7, 1, 2, 3);
        Insert(due: MinuteMs, 7, 8);
        Insert(due: MinuteMs + 1, 9);
        _live.Clear(2);

        Assert.Equal([1, 3], First(untilMs: 7, capacity: 10));
        Assert.Equal([1, 3, 4, 5], First(untilMs: 20, capacity: 10));
        Assert.Equal([1, 3, 4, 5, 7, 8], First(MinuteMs, capacity: 10));
        Assert.Equal([1, 3, 4], First(MinuteMs, capacity: 3));
        Assert.Equal([1, 3], First(MinuteMs, capacity: 10, bytes: 2));

        _wheel.Advance(7, 100, this);
        Assert.Equal([4, 5, 7, 8, 9], First(MinuteMs + 1, capacity: 10));
    }

    [Fact]
    public void A_ticket_with_a_past_due_time_is_rejected()
    {
        _wheel.Advance(100, 1, this);

        Assert.ThrowsAny<Exception>(() => Insert(due: 100, 1));
        Insert(due: 101, 2);
    }

    [Fact]
    public void The_bytes_of_a_snapshot_never_change()
    {
        Insert(due: 0x0102, 0x0304);
        Insert(due: 2 * MinuteMs, 5);
        Insert(due: 100 * 60 * MinuteMs, 6);
        Insert(due: 200 * DayMs, 7);
        Insert(due: MinuteMs, 8);
        Insert(due: (3 * MinuteMs) + 1, 9);
        var output = new ArrayBufferWriter<byte>();

        var pieces = new SnapshotPieces();
        _wheel.WriteTo(pieces);
        pieces.WriteTo(output);

        const string expected =
            "05" + "0000000000000000" + "00" // version, Time, partly fired

            // The millisecond tier: the number of buckets, then each bucket's time unit and number of tickets.
            + "0100000000000000" + "0201000000000000" + "0100000000000000"
            + "3060040300000000" + "0200000201000000"

            // The aligned-minute tier: the number of tickets already moved out of the next minute, the number of
            // buckets, then each bucket's time unit and number of tickets.
            + "0000000000000000" + "0100000000000000" + "0200000000000000" + "0100000000000000"
            + "3060050000000000" + "020000C0D4010000"

            // The minute, hour and day tiers, in the same format.
            + "0000000000000000" + "0100000000000000" + "0300000000000000" + "0100000000000000"
            + "3060090000000000" + "02000021BF020000"
            + "0000000000000000" + "0100000000000000" + "6400000000000000" + "0100000000000000"
            + "3060060000000000" + "020000002A751500"
            + "0000000000000000" + "0100000000000000" + "C800000000000000" + "0100000000000000"
            + "3060070000000000" + "02000000E0F70504"

            // Sorted lists: none for the current minute. For the next minute: queue and priority, valid tickets, total
            // tickets.
            + "0000000000000000"
            + "0100000000000000" + "1300000000000000" + "0100000000000000" + "0100000000000000"
            + "3060080000000000" + "02000060EA000000"

            // Superseded tickets: none.
            + "0000000000000000"

            // Start position of the next sweep: ring, unit.
            + "0000000000000000" + "0000000000000000"

            // Tickets awaiting reinsertion: none.
            + "0000000000000000";
        Assert.Equal(expected, Convert.ToHexString(output.WrittenSpan));
    }

    [Fact]
    public void Chunk_overhead_is_small_and_chunks_are_freed()
    {
        for (var seq = 1; seq <= 100_000; seq++)
        {
            Insert(due: 10 * MinuteMs, seq);
        }

        // 16 bytes per ticket, plus at most 4% chunk overhead.
        Assert.InRange(_pool.BytesInUse, 1_600_000, 1_664_000);
        _wheel.Advance(10 * MinuteMs, int.MaxValue, this);
        Assert.Equal(0, _pool.BytesInUse);
    }

    private long[] First(long untilMs, int capacity, long bytes = long.MaxValue)
    {
        var window = new RunWindow(new long[capacity], bytes);
        _wheel.AddFirst(untilMs, ref window);
        return window.Seqs.ToArray();
    }

    private void Insert(long due, params ReadOnlySpan<long> seqs)
    {
        foreach (var seq in seqs)
        {
            _live.Set(seq);
            _wheel.Insert(TicketOf(seq, due));
        }
    }

    private static Ticket TicketOf(long seq, long due) =>
        Ticket.Create(seq, 2, due, 3, 0, TicketKind.Job, isPlain: true);
}
