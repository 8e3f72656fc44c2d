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

    public ApiError? Error { get; private init; }

    /// <summary>The schedule is already in the target state.</summary>
    public bool IsAlreadyReverted { get; init; }

    public static RevertPlan ForPut(PutSchedule put, long owner) =>
        new(put.Schedule.Name, StateChange: null) { RestoreScheduleCommand = put, RestoredOwnerId = owner };

    public static RevertPlan ForError(string name, ApiError error) => new(name, StateChange: null) { Error = error };
}
