using System.Buffers;
using Sched.Tests.Fakes;
using Sched.Wheel;
using Xunit;

namespace Sched.Tests.Wheel;

/// <summary>
/// Runs the same operations on a wheel and its model, and compares all observable state after each step. Progress per
/// work unit may vary, but the fired tickets and the reported time must match the model.
/// </summary>
internal sealed class WheelModel : IDueSink, IDisposable
{
    /// <summary>
    /// When a ticket of this queue fires, two more are inserted: one with the same due time, one later.
    /// </summary>
    private const uint EchoQueue = 1;

    private readonly SortedListModel _model = new();
    private readonly ChunkPool _pool = new();
    private readonly List<Ticket> _fired = [];
    private SeqBits _live = new();
    private TimingWheel _wheel;
    private long _lastSeq;
    private long _target;
    private int _unitsSeen;

    public WheelModel() => _wheel = new TimingWheel(_pool, _live);

    public void Do(WheelOperation step)
    {
        switch (step.Verb)
        {
            case WheelVerb.Insert:
                InsertMany(step, step.Time(_wheel.Time + 1));
                break;
            case WheelVerb.InsertBeside:
                InsertMany(step, _model.Count == 0 ? _wheel.Time + 1 : Pick(step).Due);
                break;
            case WheelVerb.Cancel when _model.Count > 0:
                CancelMany(step);
                break;
            case WheelVerb.Reschedule when _model.Count > 0:
                Cancel(Pick(step));
                Insert(step.Time(_wheel.Time + 1), step.Kind, 0, step.IsPlain);
                break;
            case WheelVerb.Advance:
                Advance(step.Time(_wheel.Time), step.Units);
                break;
            case WheelVerb.AdvanceToNextDue when _model.Count > 0:
                Advance(Math.Min(step.Time(_wheel.NextDue), _wheel.NextDue + step.Count), step.Units);
                break;
            case WheelVerb.Restore:
                Restore();
                break;
            case WheelVerb.Sweep:
                _wheel.Sweep(static (in Ticket _) => true);
                break;
            default:
                break;
        }

        Compare();
    }

    /// <summary>Runs the wheel to the end of time, with a limited number of work units per step.</summary>
    public void Finish(int units)
    {
        while (_wheel.Time < Ticket.MaxDue)
        {
            Advance(Ticket.MaxDue, units);
        }

        Assert.Equal(0, _model.Count);
        Assert.Equal(0, _wheel.Count);
        Assert.Equal(long.MaxValue, _wheel.NextDue);

        // All tickets have fired or were cancelled, so all memory is free again.
        Assert.Equal(0, _pool.BytesInUse);
        for (var i = 0; i < 100; i++)
        {
            _pool.Trim();
        }

        Assert.InRange(_pool.BytesReserved, 0, HugeBlock.Bytes);
        Assert.Equal(_live.Count == 0, _live.PagesInUse == 0);
    }

    public void OnTicketDue(in Ticket ticket)
    {
        _unitsSeen++;
        Fire(in ticket);
        Echo(in ticket);
    }

    public void OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live)
    {
        _unitsSeen++;
        var all = new List<Ticket>();
        while (tickets.TryPeek(out _))
        {
            all.Add(tickets.RemoveFirst());
        }

        var counting = all.Where(ticket => _live[ticket.Seq]).ToList();
        Assert.Equal(live, counting.Count);
        Assert.True(live > 0, "Nothing of it counts.");
        Assert.All(all, ticket => Assert.Equal((queue, priority), (ticket.Queue, ticket.Priority)));
        counting.ForEach(ticket => Fire(in ticket));
        counting.ForEach(ticket => Echo(in ticket));
    }

    public void Dispose()
    {
        _wheel.Dispose();
        _live.Dispose();
        _pool.Dispose();
    }

    private bool IsBegun(long due) => _fired.Count > 0 && _fired[^1].Due == due;

    private void Fire(in Ticket ticket)
    {
        Assert.InRange(ticket.Due, _wheel.Time + 1, _target);
        _model.Fire(in ticket);
        Assert.False(_wheel.Holds(in ticket));
        _fired.Add(ticket);
        _live.Clear(ticket.Seq);
    }

    private void Echo(in Ticket ticket)
    {
        if (ticket.Queue == EchoQueue)
        {
            Insert(ticket.Due, TicketKind.Job, 0, isPlain: true);
            Insert(Math.Min(ticket.Due + 90_000, Ticket.MaxDue), TicketKind.Retry, 0, isPlain: true);
        }
    }

    private void InsertMany(WheelOperation step, long due)
    {
        for (var i = 0; i < step.Count; i++)
        {
            var queue = i == 0 && step.Pick % 4 == 0 ? EchoQueue : 2 + (uint)((step.Pick + i) % 3);
            Insert(due, step.Kind, queue, step.IsPlain);
        }
    }

    private void Insert(long due, TicketKind kind, uint queue, bool isPlain)
    {
        var ticket = Ticket.Create(++_lastSeq, queue, due, (int)(_lastSeq % 2), 0, kind, isPlain);
        _live.Set(ticket.Seq);
        _model.Insert(in ticket, IsBegun(due));
        _wheel.Insert(in ticket);
    }

    private void CancelMany(WheelOperation step)
    {
        for (var i = 0; i < step.Count && _model.Count > 0; i++)
        {
            Cancel(Pick(step));
        }
    }

    private void Cancel(in Ticket ticket)
    {
        _live.Clear(ticket.Seq);
        if (ticket.Kind is TicketKind.Job or TicketKind.Retry)
        {
            _wheel.Withdraw(in ticket);
        }

        _model.Cancel(in ticket);
    }

    private Ticket Pick(WheelOperation step) => _model.Waiting.ElementAt(step.Pick % _model.Count);

    private void Advance(long toMs, int units)
    {
        var before = (_wheel.Time, _wheel.Count, _wheel.NextDue);
        var snapshotBefore = Bytes(_wheel);
        _unitsSeen = 0;
        _target = toMs;

        var used = _wheel.Advance(toMs, units, this);

        Assert.InRange(_wheel.Time, before.Time, toMs);
        Assert.InRange(used, _unitsSeen, units);
        Assert.True(_model.EarliestDue > _wheel.Time, "A ticket was left behind.");
        Assert.True(used == units || _wheel.Time == toMs, "It stopped with units left.");
        Assert.True(_wheel.Time == toMs || _wheel.NextDue <= toMs, "It stopped with nothing to do.");
        if (units > 0 && before.NextDue <= toMs)
        {
            Assert.True(used > 0, "No progress.");
            Assert.NotEqual(snapshotBefore, Bytes(_wheel));
        }
    }

    private void Restore()
    {
        var bitBytes = Bytes(_live.WriteTo);
        var wheelBytes = Bytes(_wheel);
        var live = new SeqBits();
        var bits = new SnapshotInput(Blocks.Of(bitBytes));
        live.ReadFrom(ref bits);
        var wheel = new TimingWheel(_pool, live);
        var input = new SnapshotInput(Blocks.Of([.. wheelBytes, 1, 2, 3]));
        wheel.ReadFrom(ref input);

        Assert.True(bits.IsAtEnd);
        Assert.Equal(1, input.ReadByte());
        Assert.Equal(bitBytes, Bytes(live.WriteTo));
        Assert.Equal(wheelBytes, Bytes(wheel));
        Assert.Equal((_wheel.Time, _wheel.Count, _wheel.NextDue), (wheel.Time, wheel.Count, wheel.NextDue));

        _wheel.Dispose();
        _live.Dispose();
        (_wheel, _live) = (wheel, live);
    }

    private void Compare()
    {
        Assert.True(_wheel.Count >= _model.Count);
        Assert.True(_wheel.NextDue > _wheel.Time);
        Assert.True(_wheel.NextDue <= _model.EarliestDue, "NextDue is late.");
        Assert.Equal(_wheel.Count == 0, _wheel.NextDue == long.MaxValue);
        CompareFirst(_wheel.Time + 10_000);
        foreach (var ticket in _model.Waiting.Take(300))
        {
            Assert.True(_wheel.Holds(in ticket));
        }

        foreach (var ticket in _fired.TakeLast(300))
        {
            Assert.False(_wheel.Holds(in ticket));
        }
    }

    private void CompareFirst(long untilMs)
    {
        var window = new RunWindow(new long[100], long.MaxValue);
        _wheel.AddFirst(untilMs, ref window);
        var dues = new List<long>();
        foreach (var seq in window.Seqs)
        {
            var ticket = _model.Find(seq);
            Assert.True(ticket.Kind is TicketKind.Job or TicketKind.Retry);
            dues.Add(ticket.Due);
        }

        Assert.Equal(dues.Order(), dues);
        Assert.True(dues.Count == 0 || dues[^1] <= untilMs);
        Assert.Equal(dues.Count, window.Seqs.ToArray().Distinct().Count());
    }

    private static byte[] Bytes(TimingWheel wheel)
    {
        var pieces = new SnapshotPieces();
        wheel.WriteTo(pieces);
        return Bytes(pieces.WriteTo);
    }

    private static byte[] Bytes(Action<IBufferWriter<byte>> write)
    {
        var output = new ArrayBufferWriter<byte>();
        write(output);
        return output.WrittenSpan.ToArray();
    }
}
