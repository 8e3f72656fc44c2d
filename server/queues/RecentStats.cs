using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Platform;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>
/// Keeps the last hour's stats of queues and namespaces in 5-second slots. Every node samples its own copy of the
/// replicated counters, so a leader change loses nothing, but a restart does. Must be used on the node's scheduler.
/// </summary>
internal sealed class RecentStats(Replica node)
{
    public const long SlotMs = 5_000;
    public const int SlotsMax = 720;

    // Each ring takes at most 12 MB, which holds an hour of about 700 constantly busy queues.
    private const int EntriesMax = 500_000;

    // The number of queues read each time the engine lock is taken, which is well under a millisecond of work.
    private const int QueuesPerTurn = 1_024;

    // A slot is closed at most this long after its end.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly StatsRing _queues = new(SlotsMax, EntriesMax);
    private readonly StatsRing _namespaces = new(SlotsMax, EntriesMax);
    private long _observedIndex = -1;

    private long CurrentSlot => node.Time.GetUtcNow().ToUnixTimeMilliseconds() / SlotMs;

    /// <param name="isCaughtUp">
    /// Whether the node's state is current. A node that replays the log must not sample, because old jobs would appear
    /// as a spike.
    /// </param>
    /// <param name="logger">Logs errors.</param>
    public PeriodicTask NewLoop(Func<bool> isCaughtUp, ILogger logger) => new(
        CheckInterval,
        stop => isCaughtUp() ? node.Scheduler.RunAsync(SampleAsync).WaitAsync(stop) : Task.CompletedTask,
        logger);

    /// <summary>Closes the open slot if its time is over.</summary>
    public async Task SampleAsync()
    {
        var (slot, index) = (CurrentSlot, node.Host.AppliedIndex);
        if (slot == _queues.OpenSlot)
        {
            return;
        }

        if (index != _observedIndex)
        {
            await ObserveAllAsync();
            _observedIndex = index;
        }

        _queues.Advance(slot);
        _namespaces.Advance(slot);
    }

    /// <summary>Returns the latest periods, whose length must be a multiple of <see cref="SlotMs"/>.</summary>
    public GetStatsResponse Read(PeriodOwner kind, uint owner, long periodMs, int count)
    {
        node.Host.Locked(engine => Observe(engine, kind, owner));
        var (current, slotsPerPeriod) = (CurrentSlot, periodMs / SlotMs);
        var first = ((current / slotsPerPeriod) - count + 1) * slotsPerPeriod;
        var slots = RingOf(kind).Read(owner, current).Where(slot => slot.Slot >= first)
            .ToLookup(slot => (slot.Slot - first) / slotsPerPeriod);
        var response = new GetStatsResponse { From = Times.FromUnixMs(first * SlotMs) };
        for (var i = 0; i < count; i++)
        {
            response.Periods.Add(new V1.JobStats
            {
                Started = slots[i].Sum(static slot => (long)slot.Counts.Started),
                Succeeded = slots[i].Sum(static slot => (long)slot.Counts.Succeeded),
                FailedAttempts = slots[i].Sum(static slot => (long)slot.Counts.Failed),
                Dead = slots[i].Sum(static slot => (long)slot.Counts.Dead),
                Expired = slots[i].Sum(static slot => (long)slot.Counts.Expired),
            });
            var elapsed = Math.Min(slotsPerPeriod, current + 1 - first - (i * slotsPerPeriod));
            if (slots[i].Count(static slot => slot.IsComplete) < elapsed)
            {
                response.IncompletePeriods.Add(i);
            }
        }

        return response;
    }

    private async Task ObserveAllAsync()
    {
        node.Host.Locked(engine =>
        {
            foreach (var name in engine.Namespaces.Names)
            {
                if (engine.Namespaces.TryGet(name, out var number))
                {
                    Observe(engine, PeriodOwner.Namespace, number);
                }
            }
        });
        foreach (var some in Enumerable.Range(1, node.Host.Read(static engine => engine.Queues.Count))
            .Chunk(QueuesPerTurn))
        {
            await Task.Yield();
            node.Host.Locked(engine => Array.ForEach(some, queue => Observe(engine, PeriodOwner.Queue, (uint)queue)));
        }
    }

    private void Observe(JobEngine engine, PeriodOwner kind, uint owner)
    {
        var stats = engine.Queues.StatsOf(kind, owner);
        var total = stats.Total.Counts;
        RingOf(kind).Observe(owner, stats.SinceMs, unchecked(new RingCounts(
            (int)total.Started, (int)total.Succeeded, (int)total.Failed, (int)total.Dead, (int)total.Expired)));
    }

    private StatsRing RingOf(PeriodOwner kind) => kind == PeriodOwner.Queue ? _queues : _namespaces;
}
