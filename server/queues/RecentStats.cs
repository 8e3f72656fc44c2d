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
    public const long SlotDurationMs = 5_000;
    public const int MaxSlots = 720;

    // Each ring takes at most 12 MB, which holds an hour of about 700 constantly busy queues.
    private const int MaxEntriesPerRing = 500_000;

    // The number of queues read each time the engine lock is taken, which is well under a millisecond of work.
    private const int QueuesPerLock = 1_024;

    // A slot is closed at most this long after its end.
    private static readonly TimeSpan SlotCheckInterval = TimeSpan.FromSeconds(1);

    private readonly StatsRing _queueRing = new(MaxSlots, MaxEntriesPerRing);
    private readonly StatsRing _namespaceRing = new(MaxSlots, MaxEntriesPerRing);
    private long _lastSampledLogIndex = -1;

    private long CurrentSlotNumber => node.Time.GetUtcNow().ToUnixTimeMilliseconds() / SlotDurationMs;

    /// <param name="isCaughtUp">
    /// Whether the node's state is current. A node that replays the log must not sample, because old jobs would appear
    /// as a spike.
    /// </param>
    /// <param name="logger">Logs errors.</param>
    public PeriodicTask CreateSamplingLoop(Func<bool> isCaughtUp, ILogger logger) => new(
        SlotCheckInterval,
        stop => isCaughtUp() ? node.Scheduler.RunAsync(SampleAsync).WaitAsync(stop) : Task.CompletedTask,
        logger);

    /// <summary>Closes the open slot if its time is over.</summary>
    public async Task SampleAsync()
    {
        var (slot, index) = (CurrentSlotNumber, node.Host.AppliedIndex);
        if (slot == _queueRing.OpenSlotNumber)
        {
            return;
        }

        if (index != _lastSampledLogIndex)
        {
            await RecordAllCountersAsync();
            _lastSampledLogIndex = index;
        }

        _queueRing.AdvanceToSlot(slot);
        _namespaceRing.AdvanceToSlot(slot);
    }

    /// <summary>Returns the latest periods, whose length must be a multiple of <see cref="SlotDurationMs"/>.</summary>
    public GetStatsResponse ReadLatestPeriods(PeriodOwner kind, uint owner, long periodMs, int count)
    {
        node.Host.RunLocked(engine => RecordCounters(engine, kind, owner));
        var (current, slotsPerPeriod) = (CurrentSlotNumber, periodMs / SlotDurationMs);
        var first = ((current / slotsPerPeriod) - count + 1) * slotsPerPeriod;
        var slots = GetRing(kind).ReadSlots(owner, current).Where(slot => slot.Slot >= first)
            .ToLookup(slot => (slot.Slot - first) / slotsPerPeriod);
        var response = new GetStatsResponse { From = Times.FromUnixMs(first * SlotDurationMs) };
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

    private async Task RecordAllCountersAsync()
    {
        node.Host.RunLocked(engine =>
        {
            foreach (var name in engine.Namespaces.Names)
            {
                if (engine.Namespaces.TryGetNumber(name, out var number))
                {
                    RecordCounters(engine, PeriodOwner.Namespace, number);
                }
            }
        });
        foreach (var chunk in Enumerable.Range(1, node.Host.Read(static engine => engine.Queues.Count))
            .Chunk(QueuesPerLock))
        {
            await node.Scheduler.YieldAsync();
            node.Host.RunLocked(
                engine => Array.ForEach(chunk, queue => RecordCounters(engine, PeriodOwner.Queue, (uint)queue)));
        }
    }

    private void RecordCounters(JobEngine engine, PeriodOwner kind, uint owner)
    {
        var stats = engine.Queues.GetStats(kind, owner);
        var total = stats.AllTime.Counts;
        GetRing(kind).RecordCounters(owner, stats.FirstSampleMs, unchecked(new RingCounts(
            (int)total.StartedAttempts, (int)total.Succeeded, (int)total.FailedAttempts,
            (int)total.Dead, (int)total.Expired)));
    }

    private StatsRing GetRing(PeriodOwner kind) => kind == PeriodOwner.Queue ? _queueRing : _namespaceRing;
}
