using Sched.V1;
using ScheduleChange = Sched.Engine.ScheduleChange;

namespace Sched.Server.Jobs;

/// <summary>
/// The action needed to revert a schedule: restoring an earlier definition, or applying a change such as a pause or
/// deletion. Holds an error instead if the revert is impossible.
/// </summary>
internal sealed record RevertPlan(string Name, ScheduleChange? Change)
{
    public PutSchedule? Put { get; private init; }

    /// <summary>The owner of the revision that <see cref="Put"/> restores; 0 for none.</summary>
    public long Owner { get; private init; }

    public ApiError? Error { get; private init; }

    /// <summary>The schedule is already in the target state.</summary>
    public bool IsDone { get; init; }

    public static RevertPlan Of(PutSchedule put, long owner) =>
        new(put.Schedule.Name, Change: null) { Put = put, Owner = owner };

    public static RevertPlan Rejected(string name, ApiError error) => new(name, Change: null) { Error = error };
}
