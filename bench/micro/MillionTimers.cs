using BenchmarkDotNet.Attributes;
using Sched.Wheel;

namespace Sched.Bench;

/// <summary>Base class for benchmarks that insert a million live timers into a wheel.</summary>
public abstract class MillionTimers : IDueSink
{
    protected const int Timers = 1_000_000;

    // The maximum number of work units that the engine spends on one log entry.
    protected const int MaxUnits = 16_384;

    protected Ticket[] Tickets { get; } = new Ticket[Timers];
    protected ChunkPool Pool { get; private set; } = null!;
    protected SeqBits Live { get; private set; } = null!;
    protected TimingWheel Wheel { get; private set; } = null!;

    public abstract void OnTicketDue(in Ticket ticket);

    public abstract void OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live);

    [GlobalCleanup]
    public void Dispose()
    {
        Wheel?.Dispose();
        Live?.Dispose();
        Pool?.Dispose();
    }

    [Benchmark(OperationsPerInvoke = Timers)]
    public void Insert()
    {
        foreach (ref readonly var ticket in Tickets.AsSpan())
        {
            Wheel.Insert(in ticket);
        }
    }

    protected void Restart()
    {
        Dispose();
        Pool = new ChunkPool();
        Live = new SeqBits();
        Wheel = new TimingWheel(Pool, Live);
        foreach (ref readonly var ticket in Tickets.AsSpan())
        {
            Live.Set(ticket.Seq);
        }
    }
}
