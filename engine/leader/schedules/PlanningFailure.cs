using Sched.Engine;

namespace Sched.Leader;

/// <summary>A schedule whose next occurrences the leader could not compute. The leader keeps trying.</summary>
/// <param name="Request">The last attempt.</param>
/// <param name="Error">Why that attempt failed.</param>
public sealed record PlanningFailure(PlanningRequest Request, Exception Error);
