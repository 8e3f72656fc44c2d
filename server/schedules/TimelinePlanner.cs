using Sched.Engine;

namespace Sched.Server.Schedules;

/// <summary>A schedule whose runs are predicted.</summary>
/// <param name="Revision">The sequence number of its definition record.</param>
/// <param name="QueueId">The queue of its runs.</param>
/// <param name="TypicalRunMs">How long a run usually takes.</param>
internal sealed record TimelineSchedule(long Revision, uint QueueId, long TypicalRunMs)
{
    /// <summary>The job type of the schedule's group; null if it is not in a group.</summary>
    public string? GroupJobType { get; init; }

    /// <summary>The number of schedules that this schedule represents: see <see cref="ScheduleSample"/>.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>Why the schedule will not start runs; empty if it will.</summary>
    public string BlockedReason { get; init; } = "";

    /// <summary>Whether the schedule itself is paused, as opposed to its queue.</summary>
    public bool IsPaused { get; init; }

    /// <summary>What happens to a run that is due while an earlier one is active.</summary>
    public ScheduleOverlap OverlapPolicy { get; set; }

    /// <summary>When the schedule's last planned run finishes.</summary>
    public long LastRunEndMs { get; set; }
}

/// <summary>A past or predicted run of a schedule.</summary>
/// <param name="Schedule">The schedule.</param>
/// <param name="DueMs">When the run is due.</param>
internal sealed record TimelineRun(TimelineSchedule Schedule, long DueMs)
{
    /// <summary>When the run starts; null if it will not start.</summary>
    public long? StartMs { get; set; }

    public long EndMs { get; set; }

    /// <summary>Whether the run is skipped because an earlier run of its schedule is active.</summary>
    public bool IsSkipped { get; set; }

    /// <summary>The recorded outcome of a past occurrence; None for the other runs.</summary>
    public ScheduleOutcome Outcome { get; init; }

    /// <summary>The number of consecutive skipped occurrences that the run represents.</summary>
    public int Count { get; init; } = 1;

    /// <summary>The run that blocks this one by holding a worker slot or a queue concurrency slot.</summary>
    public TimelineRun? BlockingRun { get; set; }

    /// <summary>The job's sequence number; 0 for a predicted run.</summary>
    public long JobSeq { get; init; }

    /// <summary>The final state; None if it has not finished.</summary>
    public RunState State { get; init; }

    /// <summary>Its worker's session; 0 for a predicted run.</summary>
    public uint WorkerSession { get; init; }

    /// <summary>The number of similar runs collapsed into this run.</summary>
    public long SimilarCount { get; set; }

    /// <summary>Describes the collapsed runs if they are of several schedules of one group; otherwise null.</summary>
    public V1.TimelineGroup? Group { get; set; }

    /// <summary>The revisions of the schedules whose runs are collapsed into this run, by due time.</summary>
    public long[] Revisions { get; set; } = [];

    public long StartDelayMs => (StartMs ?? DueMs) - DueMs;
}

/// <summary>
/// Predicts when runs start. Assumes that each run takes its typical duration and that the earliest due run gets the
/// first free worker slot. Directly submitted jobs are not known in advance and are ignored.
/// </summary>
internal sealed class TimelinePlanner
{
    private readonly List<(uint[] Queues, TimelineSlots Slots)> _workerGroups = [];
    private readonly Dictionary<uint, TimelineSlots> _concurrencySlotsByQueue = [];

    /// <summary>
    /// Adds a group of workers that serve the same queues. A group with no available slots is ignored.
    /// </summary>
    public void AddWorkerGroup(uint[] queues, int slots)
    {
        if (slots > 0)
        {
            _workerGroups.Add((queues, new TimelineSlots(slots)));
        }
    }

    /// <summary>Sets a queue's concurrency limit.</summary>
    public void SetQueueConcurrency(uint queue, int count) =>
        _concurrencySlotsByQueue[queue] = new TimelineSlots(count);

    /// <summary>Adds a run that is currently leased.</summary>
    public void AddLeasedRun(TimelineRun run)
    {
        if (FindEarliestFreeSlots(run.Schedule.QueueId, run.DueMs) is { } slots)
        {
            OccupySlots(run, slots, isPredicted: false);
        }
    }

    /// <summary>Plans a run. Runs must be added in order of due time.</summary>
    public void PlanRun(TimelineRun run)
    {
        var schedule = run.Schedule;
        run.IsSkipped = run.DueMs < schedule.LastRunEndMs && schedule.OverlapPolicy == ScheduleOverlap.Skip;
        if (run.IsSkipped || FindEarliestFreeSlots(schedule.QueueId, run.DueMs) is not { } slots)
        {
            return;
        }

        var (startMs, blockingRun) = slots.FindEarliestStart(run.DueMs);
        if (_concurrencySlotsByQueue.TryGetValue(schedule.QueueId, out var limit)
            && limit.FindEarliestStart(run.DueMs) is var (freeMs, last) && freeMs > startMs)
        {
            (startMs, blockingRun) = (freeMs, last);
        }

        (run.StartMs, run.EndMs, run.BlockingRun) = (startMs, AddDuration(startMs, schedule.TypicalRunMs), blockingRun);
        OccupySlots(run, slots, isPredicted: true);
    }

    // A backlog of long runs can add up to millennia, so predictions end at the latest possible due time.
    private static long AddDuration(long startMs, long durationMs) =>
        Math.Max(startMs, Math.Min(startMs + durationMs, Limits.MaxDueMs));

    // The runs that a sampled run represents spread over the slots. A predicted run gets the times of the last of them.
    private void OccupySlots(TimelineRun run, TimelineSlots slots, bool isPredicted)
    {
        var (schedule, limit) = (run.Schedule, _concurrencySlotsByQueue.GetValueOrDefault(run.Schedule.QueueId));
        var count = Math.Min(schedule.Weight, Math.Min(slots.Count, limit?.Count ?? int.MaxValue));
        var firstMs = run.StartMs ?? run.DueMs;
        var takenMs = Math.Max(slots.Take(count, firstMs), limit?.Take(count, firstMs) ?? firstMs);
        var laterRunsMs = (schedule.Weight - count) * schedule.TypicalRunMs / count;
        var delayMs = laterRunsMs + (isPredicted ? takenMs - firstMs : 0);
        var freeMs = AddDuration(run.EndMs, delayMs);
        if (isPredicted)
        {
            (run.StartMs, run.EndMs) = (AddDuration(firstMs, delayMs), freeMs);
        }

        slots.Occupy(run, count, freeMs);
        limit?.Occupy(run, count, freeMs);
        schedule.LastRunEndMs = Math.Max(schedule.LastRunEndMs, run.EndMs);
    }

    /// <summary>
    /// Among the worker groups that serve the queue, returns the slots of the one that is free first. Ties go to the
    /// group that serves fewer queues, because it is in less demand.
    /// </summary>
    private TimelineSlots? FindEarliestFreeSlots(uint queue, long dueMs) => _workerGroups
        .Where(workers => workers.Queues.Contains(queue))
        .OrderBy(workers => workers.Slots.FindEarliestStart(dueMs).FreeMs)
        .ThenBy(static workers => workers.Queues.Length)
        .FirstOrDefault().Slots;
}

/// <summary>A fixed number of slots for concurrent runs.</summary>
internal sealed class TimelineSlots(int count)
{
    // Each element is a group of slots, ordered by the time at which they are free again.
    private readonly PriorityQueue<(TimelineRun Run, int Slots), long> _occupied = new();
    private int _occupiedCount;

    public int Count => count;

    /// <summary>When a run with this due time can start, and which run it has to wait for.</summary>
    public (long FreeMs, TimelineRun? Before) FindEarliestStart(long dueMs)
    {
        while (_occupied.TryPeek(out _, out var endMs) && endMs <= dueMs)
        {
            _occupiedCount -= _occupied.Dequeue().Slots;
        }

        return _occupiedCount >= count && _occupied.TryPeek(out var before, out var freeMs)
            ? (freeMs, before.Run)
            : (dueMs, null);
    }

    /// <summary>Frees slots for <see cref="Occupy"/>, earliest first. Returns when they are free on average.</summary>
    public long Take(int slots, long earliestMs)
    {
        var totalWaitMs = 0L;
        while (_occupiedCount + slots > count && _occupied.TryDequeue(out var group, out var freeMs))
        {
            var taken = Math.Min(group.Slots, _occupiedCount + slots - count);
            _occupiedCount -= taken;
            totalWaitMs += taken * Math.Max(0, freeMs - earliestMs);
            if (taken < group.Slots)
            {
                _occupied.Enqueue((group.Run, group.Slots - taken), freeMs);
            }
        }

        return earliestMs + (totalWaitMs / slots);
    }

    public void Occupy(TimelineRun run, int slots, long freeMs)
    {
        _occupiedCount += slots;
        _occupied.Enqueue((run, slots), freeMs);
    }
}
