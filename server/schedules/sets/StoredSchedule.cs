using Sched.V1;

namespace Sched.Server.Schedules;

/// <summary>What applying a schedule set needs to know about an existing schedule.</summary>
/// <param name="Set">The set that the schedule belongs to; empty for none.</param>
internal sealed record StoredSchedule(string Set, string Etag, ScheduleState State)
{
    public bool IsPausedBySet { get; init; }

    public bool IsBackfill { get; init; }
}
