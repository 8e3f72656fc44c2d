using Sched.V1;
using ScheduleChange = Sched.Engine.ScheduleChange;

namespace Sched.Server.Jobs;

/// <summary>
/// The action needed to revert a schedule: restoring an earlier definition, or applying a change such as a pause or
/// deletion. Holds an error instead if the revert is impossible.
/// </summary>
internal sealed record RevertPlan(string ScheduleName, ScheduleChange? StateChange)
{
    public PutSchedule? RestoreScheduleCommand { get; private init; }

    /// <summary>The owner of the revision that <see cref="RestoreScheduleCommand"/> restores; 0 for none.</summary>
    public long RestoredOwnerId { get; private init; }

    /// <summary>The note of the pause that the plan restores; empty for none.</summary>
    public string PauseNote { get; init; } = "";

    public ApiError? Error { get; private init; }

    /// <summary>The schedule is already in the target state.</summary>
    public bool IsAlreadyReverted { get; init; }

    public static RevertPlan ForPut(PutSchedule put, long owner, string pauseNote) =>
        new(put.Schedule.Name, StateChange: null)
        {
            RestoreScheduleCommand = put,
            RestoredOwnerId = owner,
            PauseNote = put.Schedule.Paused ? pauseNote : "",
        };

    public static RevertPlan ForError(string name, ApiError error) => new(name, StateChange: null) { Error = error };
}
