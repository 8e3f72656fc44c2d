using BenchmarkDotNet.Attributes;
using Sched.Wheel;

namespace Sched.Bench;

/// <summary>
/// Measures the time per timer in a timing wheel with a million timers. The timers are either all due together or
/// spread over a period. The longer the period, the more tiers of the wheel they pass through.
/// </summary>
[MemoryDiagnoser]
public class WheelBenchmarks : MillionTimers
{
    private const long StartMs = 10L * 24 * 3_600_000;

    private long _fired;
    private bool _isCancelled;

    /// <summary>
    /// The number of minutes over which the timers are spread; 0 makes them all due at the same time.
    /// </summary>
    [Params(0, 1, 60, 30 * 24 * 60)]
    public long SpanMinutes { get; set; }

    public override void OnTicketDue(in Ticket ticket) => _fired += ticket.Seq;

    public override void OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live)
    {
        _fired += live;
        tickets.Clear();
    }

    [GlobalSetup]
    public void MakeTickets()
    {
        var random = new Random(1);
        for (var i = 0; i < Timers; i++)
        {
            var due = StartMs + 120_001 + (SpanMinutes == 0 ? 0 : random.NextInt64(SpanMinutes * 60_000));
            Tickets[i] = Ticket.Create(i + 1, (uint)(i % 16), due, 3, 8, TicketKind.Job, isPlain: true);
        }
    }

    [IterationSetup(Target = nameof(Insert))]
    public void SetUpEmpty()
    {
        Restart();
        Wheel.Advance(StartMs, 1, this);
    }

    [IterationSetup(Targets = [nameof(Advance), nameof(Cancel), nameof(AdvanceOverDead)])]
    public void SetUpFull()
    {
        SetUpEmpty();
        Insert();
        if (_isCancelled)
        {
            Cancel();
        }
    }

    [GlobalSetup(Target = nameof(AdvanceOverDead))]
    public void MakeTicketsToCancel()
    {
        MakeTickets();
        _isCancelled = true;
    }

    /// <summary>
    /// Advances the wheel until all timers have fired, using the same work limit per step as the engine.
    /// </summary>
    [Benchmark(OperationsPerInvoke = Timers)]
    public long Advance()
    {
        while (Wheel.Count > 0)
        {
            Wheel.Advance(Ticket.MaxDue, MaxUnits, this);
        }

        return _fired;
    }

    [Benchmark(OperationsPerInvoke = Timers)]
    public void Cancel()
    {
        foreach (ref readonly var ticket in Tickets.AsSpan())
        {
            Live.Clear(ticket.Seq);
        }
    }

    [Benchmark(OperationsPerInvoke = Timers)]
    public long AdvanceOverDead() => Advance();
}
