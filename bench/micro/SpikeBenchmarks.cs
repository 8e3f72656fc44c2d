using BenchmarkDotNet.Attributes;
using Sched.Wheel;

namespace Sched.Bench;

/// <summary>
/// Benchmarks the timing wheel with a million jobs that are due in the same minute. Measures the per-job cost of
/// sorting the jobs into per-queue lists in advance, and the cost of handing those lists to the queues at the due time.
/// </summary>
public class SpikeBenchmarks : MillionTimers
{
    private const long DueMs = 30 * 60_000;

    private TicketList[] _ready = [];

    [Params(16, 100_000)]
    public int Queues { get; set; }

    public override void OnTicketDue(in Ticket ticket) => _ready[ticket.Queue].Append(in ticket);

    public override void OnTicketsDueTogether(uint queue, int priority, TicketList tickets, long live) =>
        _ready[queue].TakeAll(tickets);

    [GlobalSetup]
    public void MakeTickets()
    {
        for (var i = 0; i < Timers; i++)
        {
            Tickets[i] = Ticket.Create(i + 1, (uint)(i % Queues), DueMs, 3, 8, TicketKind.Job, isPlain: true);
        }
    }

    [IterationSetup(Target = nameof(Insert))]
    public void SetUpEmpty()
    {
        Restart();
        _ready = [.. Enumerable.Range(0, Queues).Select(_ => new TicketList(Pool))];
    }

    [IterationSetup(Target = nameof(Sort))]
    public void SetUpUnsorted()
    {
        SetUpEmpty();
        Insert();
    }

    [IterationSetup(Target = nameof(HandOver))]
    public void SetUpSorted()
    {
        SetUpUnsorted();
        Sort();
    }

    /// <summary>
    /// Measures sorting the jobs into per-queue lists, which the wheel does during the minute before they are due.
    /// </summary>
    [Benchmark(OperationsPerInvoke = Timers)]
    public void Sort()
    {
        while (Wheel.Time < DueMs - 1)
        {
            Wheel.Advance(DueMs - 1, MaxUnits, this);
        }
    }

    /// <summary>Measures handing all sorted lists to their queues at the due time.</summary>
    [Benchmark]
    public void HandOver()
    {
        while (Wheel.Time < DueMs)
        {
            Wheel.Advance(DueMs, MaxUnits, this);
        }
    }
}
