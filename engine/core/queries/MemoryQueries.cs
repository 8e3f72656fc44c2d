using Sched.Wheel;

namespace Sched.Engine;

/// <summary>Reports the memory that the engine uses.</summary>
public sealed class MemoryQueries
{
    private readonly ChunkPool _chunkPool;
    private readonly QueueTable _queues;
    private readonly ScheduleTable _schedules;

    internal MemoryQueries(ChunkPool pool, QueueTable queues, ScheduleTable schedules) =>
        (_chunkPool, _queues, _schedules) = (pool, queues, schedules);

    /// <summary>Memory used by all tickets, in the wheel and in ready lists.</summary>
    public long TicketBytesInUse => _chunkPool.BytesInUse;

    /// <summary>Memory that is reserved for tickets.</summary>
    public long TicketBytesReserved => _chunkPool.BytesReserved;

    /// <summary>Memory used by queue and namespace stats, and by schedules' recent runs and daily stats.</summary>
    public long StatsBytes => _queues.StatsBytes + _schedules.History.MemoryBytes;
}
