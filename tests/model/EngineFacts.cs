using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// The engine state that the model checks after each log entry, besides the entry's results and effects.
/// </summary>
/// <param name="FindState">Returns the state of an unfinished run, or <see cref="RunState.None"/>.</param>
/// <param name="HasDeadPayload">Returns whether a finished run's payload is retained.</param>
/// <param name="FindSchedule">Returns a schedule by its sequence number; null if it no longer exists.</param>
/// <param name="ListAudit">See <see cref="ClusterQueries.ListAuditEvents"/>.</param>
public readonly record struct EngineFacts(
    long ClockMs, long WheelTimeMs, long NextDueMs, Func<long, RunState> FindState, Func<long, bool> HasDeadPayload,
    Func<long, ScheduleView?> FindSchedule, Func<string, long, int, IReadOnlyList<AuditRow>> ListAudit);
