using Sched.Wheel;
using Xunit;

namespace Sched.Tests.Wheel;

/// <summary>
/// Plain jobs due exactly on a minute boundary are presorted by queue and priority, then delivered as whole lists.
/// </summary>
public sealed class AlignedMinuteTests : IDisposable
{
    private const long MinuteMs = WheelOperation.MinuteMs;
    private const int Units = 16_384;

    private readonly ChunkPool _pool = new();
    private readonly SeqBits _live = new();
    private readonly TimingWheel _wheel;
    private readonly RecordingSink _sink = new();
    private long _lastSeq;

    public AlignedMinuteTests() => _wheel = new TimingWheel(_pool, _live);

    public void Dispose()
    {
        _wheel.Dispose();
        _live.Dispose();
        _pool.Dispose();
    }

    [Fact]
    public void A_million_jobs_of_one_queue_due_together_cost_one_unit()
    {
        const long due = 10 * MinuteMs;
        for (var i = 0; i < 1_000_000; i++)
        {
            Insert(due, queue: 1);
        }

        var commands = AdvanceTo(due - 1);
        var used = _wheel.Advance(due, Units, _sink);

        Assert.Equal((1_000_000 + Units - 1) / Units, commands);
        Assert.Equal((1, 1), (used, _sink.Lists));
        Assert.Equal(Enumerable.Range(1, 1_000_000).Select(seq => (long)seq), _sink.Fired.Select(ticket => ticket.Seq));
    }

    [Fact]
    public void A_hundred_thousand_one_job_queues_keep_each_step_within_the_limit()
    {
        const long due = 10 * MinuteMs;
        for (var queue = 1u; queue <= 100_000; queue++)
        {
            Insert(due, queue);
        }

        var sorting = AdvanceTo(due - 1);
        Assert.Empty(_sink.Fired);
        var firing = AdvanceTo(due);

        // Sorting and firing take seven steps each. AdvanceTo has already checked that no step exceeded the work limit.
        Assert.Equal((7, 7), (sorting, firing));
        Assert.Equal(Enumerable.Range(1, 100_000).Select(queue => (uint)queue), _sink.Fired.Select(one => one.Queue));
        Assert.Equal(0, _pool.BytesInUse);
    }

    [Fact]
    public void Aligned_tickets_fire_first_within_a_due_time_in_insertion_order()
    {
        const long due = 3 * MinuteMs;
        Insert(due, queue: 1, isPlain: false);
        Insert(due, queue: 1);
        AdvanceTo(due - MinuteMs);
        Insert(due, queue: 1, TicketKind.Retry);
        Insert(due, queue: 1);
        AdvanceTo(due - 1);
        Insert(due, queue: 1);
        Insert(due, queue: 1, isPlain: false);

        AdvanceTo(due);

        Assert.Equal([2, 4, 5, 1, 3, 6], _sink.Fired.Select(ticket => ticket.Seq));
        Assert.Equal(1, _sink.Lists);
    }

    [Fact]
    public void A_ticket_for_this_minute_or_the_next_needs_no_step()
    {
        AdvanceTo((2 * MinuteMs) - 1);
        Insert(2 * MinuteMs, queue: 1);
        Insert(3 * MinuteMs, queue: 1);

        Assert.Equal(2 * MinuteMs, _wheel.NextDue);
        Assert.Equal(1, _wheel.Advance(2 * MinuteMs, Units, _sink));
        Assert.Equal(3 * MinuteMs, _wheel.NextDue);
        Assert.Equal(1, _wheel.Advance(3 * MinuteMs, Units, _sink));
    }

    [Fact]
    public void Withdrawn_tickets_are_not_counted()
    {
        const long due = 3 * MinuteMs;
        var tickets = Enumerable.Range(0, 20_000).Select(_ => Insert(due, queue: 1)).ToArray();
        _wheel.Advance(due - MinuteMs, Units, _sink);
        _wheel.Advance(due - MinuteMs + (MinuteMs / 2), Units, _sink);

        // The first ticket is already in a sorted list, and the last ticket is not sorted yet.
        Withdraw(tickets[0]);
        Withdraw(tickets[^1]);
        var sink = new LiveSink();
        _wheel.Advance(due, int.MaxValue, sink);

        Assert.Equal(19_998, sink.Live);
        Assert.Equal(19_999, sink.Count);
    }

    [Fact]
    public void A_list_with_only_withdrawn_tickets_is_dropped()
    {
        var ticket = Insert(MinuteMs, queue: 1);
        Withdraw(ticket);

        Assert.Equal(1, _wheel.Advance(MinuteMs, Units, _sink));
        Assert.Empty(_sink.Fired);
        Assert.Equal(0, _pool.BytesInUse);
    }

    [Fact]
    public void NextQueues_returns_the_queues_of_sorted_lists_first()
    {
        Insert(MinuteMs, queue: 3, isPlain: false);
        Insert(MinuteMs, queue: 1);
        Withdraw(Insert(MinuteMs, queue: 4));
        Insert(MinuteMs, queue: 2);
        Insert(MinuteMs, queue: 2);
        Span<uint> queues = stackalloc uint[8];

        var found = _wheel.NextQueues(queues);

        Assert.Equal([1, 2, 3], queues[..found].ToArray());
    }

    private int AdvanceTo(long toMs)
    {
        var commands = 0;
        while (_wheel.NextDue <= toMs)
        {
            Assert.InRange(_wheel.Advance(_wheel.NextDue, Units, _sink), 1, Units);
            commands++;
        }

        _wheel.Advance(toMs, 0, _sink);
        return commands;
    }

    private Ticket Insert(long due, uint queue, TicketKind kind = TicketKind.Job, bool isPlain = true)
    {
        var ticket = Ticket.Create(++_lastSeq, queue, due, 3, 0, kind, isPlain);
        _live.Set(ticket.Seq);
        _wheel.Insert(in ticket);
        return ticket;
    }

    private void Withdraw(in Ticket ticket)
    {
        _live.Clear(ticket.Seq);
        _wheel.Withdraw(in ticket);
    }

    private sealed class LiveSink : IDueSink
    {
        public long Live { get; private set; }
        public long Count { get; private set; }

        public void OnTicketDue(in Ticket ticket) => Count++;

        public void OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live)
        {
            Live += live;
            Count += tickets.Count;
            tickets.Clear();
        }
    }
}
